/** Checks an operation that a test gives to a ready workload. The checker would misjudge one with a missing field or an unknown key. */

import { isRecord } from '../../core/machine/value-checks.js';
import type { Scenario } from '../scenario/scenario.js';
import { drawOperation } from '../system/run-hooks.js';
import type { Workload } from '../workload/workload.js';
import { inWords } from '../world/authored.js';
import { streamOf } from '../world/chance.js';

const SAMPLES = 100;

/** @throws TypeError with examples of the workload's operations. */
export function requireOperation(
  workload: Workload<unknown, unknown, unknown>,
  scenario: Scenario,
  given: unknown,
): void {
  const client = { number: 1, stream: streamOf(scenario.seed, 'client', 1) };
  const first = drawOperation(workload, scenario, client, 1, []);
  // The operations of `clients` are their requests.
  if (!isRecord(first) || workload.toRequest(first) === first) return;
  const samples = Array.from({ length: SAMPLES }, (_, i) =>
    drawOperation(workload, scenario, client, i + 1, []),
  ).filter(isRecord);
  const keys = new Set(samples.map((sample) => workload.key?.(sample)));
  const fits = (): boolean => {
    if (!isRecord(given) || workload.toRequest(given) === undefined || !keys.has(workload.key?.(given)))
      return false;
    const like = samples.find(({ type }) => type === given['type']);
    return like === undefined || Object.keys(like).every((field) => field in given);
  };
  try {
    if (fits()) return;
  } catch {
    // The workload has no request for this type.
  }
  const examples = [...new Map(samples.map((sample) => [sample['type'], inWords(sample)])).values()];
  const ofKeys =
    keys.size > 1
      ? `. Its keys are ${[...keys]
          .sort()
          .map((key) => inWords(key))
          .join(', ')}`
      : '';
  throw new TypeError(
    `ask got ${inWords(given)}, but takes an operation of the system's workload, such as ${examples.join(' or ')}${ofKeys}`,
  );
}
