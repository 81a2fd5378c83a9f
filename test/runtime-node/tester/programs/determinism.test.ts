import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { IS_TESTED_NODE } from '../../../../runtime-node/tester/programs/node-internals/tested-versions.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { subjectOf } from '../../../../sim/system/plain-subject.js';
import { recordSystem } from '../../../../sim/system/record.js';
import { command as debugCommand } from '../../../../sim/trace/debugger.js';
import { openSession } from '../../../../sim/trace/debugger/session.js';
import { TRACE_FORMAT, type TurnLine } from '../../../../sim/trace/record.js';
import { buildTimeline } from '../../../../sim/trace/timeline.js';
import { long, standard } from '../../../support/tiers.js';
import { report } from './report.js';
import { system as journal } from './systems/journal.js';

const digestOf = (...args: string[]): string =>
  createHash('sha256')
    .update(JSON.stringify(report('hashes', ...args)))
    .digest('hex')
    .slice(0, 16);

/** Programs run Node's own HTTP code, which differs between releases. Renew the values when seeds are meant to give other runs. */
const DIGESTS: Readonly<Record<string, string>> = {
  '20.20.2': '4bec880ba0eeb839',
  '22.24.0': '718f53964c7fcec4',
  '24.24.0': '3f3492f3a66c4ac1',
  '26.15.1': '645467c22ebd6ad8',
};
/** On an untested release of Node, a second run must give the same digest. */
const expected = (): string | undefined => (IS_TESTED_NODE ? DIGESTS[process.versions.node] : digestOf());

async function recordJournal() {
  const scenario = journal.storm(2);
  const subject = subjectOf(journal);
  const header = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    version: '',
    about: '',
    scenario,
    failure: null,
  } as const;
  const { lines } = await inOwnTask(() => recordSystem(journal, scenario));
  return { header, lines, subject };
}

describe('runs of programs', { timeout: 900_000 }, () => {
  standard.it('have the recorded hashes', () => {
    expect(digestOf()).toBe(expected());
  });

  long.it('have the same hashes without the deprecated function of Node', () => {
    expect(digestOf('without-tick-callback')).toBe(expected());
  });

  it('replay, and can take a step again from an old state', async () => {
    const { header, lines, subject } = await recordJournal();

    const { moments, parted } = await inOwnTask(() => buildTimeline({ header, lines }, subject));
    const old = moments.findLast(
      ({ line, effects }) =>
        'turn' in line && line.node === 1 && effects.some(({ type }) => type === 'Persist'),
    );
    const again = await inOwnTask(() =>
      subject.machineOf(header, 1, 0).step(old?.before, subject.turnOf(old?.line as TurnLine)),
    );

    expect(parted).toBeUndefined();
    expect(again).toEqual({ state: old?.after, effects: old?.effects });
  });

  it('let the debugger find a change of a field', async () => {
    const { header, lines, subject } = await recordJournal();
    const start = openSession(await inOwnTask(() => buildTimeline({ header, lines }, subject)));

    const { session } = debugCommand(debugCommand(start, 'break changed(1, file)').session, 'continue');

    expect(debugCommand(session, 'why node 1 file').lines[0]).toMatch(new RegExp(` in line ${session.at}$`));
  });
});
