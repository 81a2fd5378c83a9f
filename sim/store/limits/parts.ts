/** The parts of the store that few seeds use, and their limits. */

import type { KeyValueScenario, KeyValueSettings } from '../settings.js';
import type { LimitName } from './tiny-values.js';

interface Part {
  readonly isIn: (settings: KeyValueSettings) => boolean;
  readonly limits: readonly LimitName[];
}

const RARE_PARTS: readonly Part[] = [
  {
    isIn: ({ bitFlips }) => bitFlips !== undefined,
    limits: ['damagedRecords', 'recordsRepairedAtOnce', 'readsForPeers'],
  },
  {
    isIn: ({ sideClients }) => sideClients?.includes('pairs') === true,
    limits: ['retryWindow', 'waitingFinishes', 'blockedScriptRuns'],
  },
];

export function isOfRarePart(name: LimitName, { settings }: KeyValueScenario): boolean {
  return RARE_PARTS.some(({ isIn, limits }) => limits.includes(name) && isIn(settings));
}
