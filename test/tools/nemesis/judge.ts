/** Checks the clients' histories with the checkers of the simulator. */

import { checkLinearizable } from '../../../sim/index.js';
import { keyValueModel } from '../../../sim/check/linearizability/key-value-model.js';
import { explainCounterexample } from '../../../sim/check/linearizability/report.js';
import { checkLocks, explainLocks, type LockRule } from '../../../sim/check/locks/check.js';
import { checkSequences, explainSequences } from '../../../sim/check/sequences/check.js';
import { checkClientHistory } from '../../../sim/store/client-history/check.js';
import { isPresent } from '../../../sim/store/client-history/history.js';
import type { Histories } from './load.js';
import { wrongTransfer } from './transfer-work.js';

/** All clients run on one clock, and a lease may last longer than asked for, never shorter. */
const LOCK_RULES: readonly LockRule[] = [
  'mutual exclusion',
  'lease cut short',
  'token went back',
  'token names two grants',
  'not the holder',
];
/** Nodes count whole milliseconds. */
const ROUNDING_MS = 2;

/** The violations, as text; empty for none. A history that tested nothing is a violation too. */
export function judge({ keys, locks, sequences, transfers, observed }: Histories): readonly string[] {
  const problems: string[] = [];
  const linearizable = checkLinearizable(keyValueModel, keys);
  if (linearizable.verdict !== 'valid') problems.push(`keys: ${explainCounterexample(linearizable)}`);
  const held = checkLocks(locks, { driftMs: ROUNDING_MS, rules: LOCK_RULES });
  if (held.verdict !== 'valid') problems.push(`locks: ${explainLocks(held)}`);
  const given = checkSequences(sequences);
  if (given.verdict !== 'valid') problems.push(`sequences: ${explainSequences(given)}`);
  const transfer = wrongTransfer(transfers);
  if (transfer !== undefined) problems.push(`transfers: ${transfer}`);
  const seen = checkClientHistory(observed, { keepsToDrift: true });
  problems.push(...seen.map(({ property, detail }) => `${property}: ${detail}`));
  if (!observed.some(({ outcome, reads }) => outcome === 'committed' && reads.some(isPresent)))
    problems.push('observers: none has read a key');
  return problems;
}
