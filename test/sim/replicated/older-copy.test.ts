import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { AnySystem } from '../../../sim/index.js';
import { runListened } from '../../../sim/system/run.js';
import { system } from './count-system.js';

type Storm = ReturnType<AnySystem['storm']>;

function outcomeOf(scenario: Storm) {
  let hasOlderCopy = false;
  const diskSwapped = (_node: number, copiedUs: number | undefined) =>
    void (hasOlderCopy ||= copiedUs !== undefined);
  const { verdict, failure } = runListened(system as AnySystem, scenario, { listeners: [{ diskSwapped }] });
  return { verdict, failure, hasOlderCopy };
}

it.each(['older-copy', 'older-copy-results'])('the saved scenario %s is valid', (name) => {
  const text = readFileSync(join(import.meta.dirname, `../../../traces/replicated/${name}.json`), 'utf8');

  expect(outcomeOf(JSON.parse(text) as Storm)).toEqual({ verdict: 'valid', hasOlderCopy: true });
});

it('storms swap in older copies, and stay valid', () => {
  const storms = Array.from({ length: 30 }, (_, i) => system.storm(i + 1)).filter(({ faults }) =>
    faults.some((fault) => fault.type === 'SwapDisk' && fault.disk === 'older copy'),
  );

  const outcomes = storms.map(outcomeOf);

  expect(outcomes.filter(({ verdict }) => verdict !== 'valid')).toEqual([]);
  expect(outcomes.some(({ hasOlderCopy }) => hasOlderCopy)).toBe(true);
});
