import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { loadSystem } from '../../runtime-node/tools/systems/load-system.js';
import { parseTrace, recordSystem } from '../../sim/index.js';
import { buildTimeline } from '../sim/store/trace/store-timeline.js';
import { subjectOf } from '../../sim/system/plain-subject.js';
import { command as debugCommand } from '../../sim/trace/debugger.js';
import { openSession } from '../../sim/trace/debugger/session.js';
import { formatTrace } from '../../sim/trace/record.js';

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
const table = /^\| Condition .*\n\| -.*\n((?:\|.*\n)+)/m.exec(read('sim/docs/traces.md'))?.[1] ?? '';
const conditions = [...table.matchAll(/^\| `([^`]+)`/gm)].map(([, condition]) => condition as string);

const system = await loadSystem('runtime-node/examples/gallery/raft/system.ts');
const scenario = JSON.parse(read('runtime-node/examples/gallery/raft/failures/duplicate-votes.json'));
const header = { version: 'test', about: 'a test', scenario, failure: null };
const trace = parseTrace(formatTrace(header, recordSystem(system, scenario).lines));
const start = openSession(buildTimeline(trace, subjectOf(system)));

describe('the conditions in the guide to traces', () => {
  it('stand in a table', () => {
    expect(conditions.length).toBeGreaterThan(3);
  });

  it.each(conditions)("%s stops in the guide's trace", (condition) => {
    const { session } = debugCommand(start, `break ${condition}`);

    expect(debugCommand(session, 'continue').lines[0]).toBe(`breakpoint 1: ${condition}`);
  });
});
