import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { nodeSubject, parseCondition } from '../../../../sim/index.js';

const guide = readFileSync(new URL('../../../../sim/docs/traces.md', import.meta.url), 'utf8');
const table = /^\| Condition .*\n\| -.*\n((?:\|.*\n)+)/m.exec(guide)?.[1] ?? '';
const conditions = [...table.matchAll(/^\| `([^`]+)`/gm)].map(([, condition]) => condition as string);

describe('the conditions in the guide to traces', () => {
  it('stand in a table', () => {
    expect(conditions.length).toBeGreaterThan(3);
  });

  it.each(conditions)('%s is understood', (condition) => {
    expect(() => parseCondition(condition, nodeSubject)).not.toThrow();
  });
});
