/** Makes some limits of a replicated service's nodes tiny, so that a short run reaches them. A new internal limit takes part by itself. */

import { DEFAULT_LIMITS, type InternalLimits } from '../../core/replicated/internal-limits.js';
import type { Tuning } from '../../core/replicated/state.js';
import { tinyValuesByUnit } from '../faults/tiny-values.js';

const SETTINGS = [
  'maxAppendBytes',
  'maxInflightAppends',
  'maxInflightBytes',
  'maxUncommittedBytes',
  'maxKeepEntries',
  'maxKeepBytes',
] as const;

type LimitName = keyof InternalLimits | (typeof SETTINGS)[number];

export const LIMIT_NAMES: readonly LimitName[] = [
  ...(Object.keys(DEFAULT_LIMITS) as LimitName[]),
  ...SETTINGS,
];

/** The other limits only delay commands and elections, which shows no bug of a user's code. */
const FOR_USERS: readonly LimitName[] = ['watches', 'usedKeys', 'usedSpans', 'callWindow', 'expiredCalls'];

/** Half of the seeds have tiny limits. With all of them tiny, one would hide the other. */
export function drawTinyLimits(
  below: (name: string, n: number) => number,
  checksNode: boolean,
): Partial<Tuning> {
  if (below('has tiny limits', 2) > 0) return {};
  const names = (checksNode ? LIMIT_NAMES : FOR_USERS).filter((name) => below(`is tiny: ${name}`, 2) === 0);
  return Object.fromEntries(
    names.map((name) => {
      const values = tinyValuesByUnit(name);
      return [name, values[below(name, values.length)]];
    }),
  );
}
