/** Adds threads to the nodes of any scenario. They are drawn from a separate stream, so the rest of the scenario stays as it is. */

import type { KeyValueScenario } from '../settings.js';
import { drawOne, streamOf } from '../../world/chance.js';
import type { ThreadSettings } from './settings.js';

/**
 * The scenario with 2 to `most` threads on each node. Without `most`, the limit is drawn, and some starts have one thread. The nodes
 * of an operator who follows the guides keep their one thread.
 */
export function withThreads(scenario: KeyValueScenario, most?: number): KeyValueScenario {
  const { seed, settings, faults } = scenario;
  if (settings.guides !== undefined) return scenario;
  const stream = streamOf(seed, 'fault', 'threads');
  const { electionTimeoutMs } = settings.node;
  // Some checks of runs without faults allow no delays, so their threads get only short delays, and no stalls or crashes.
  const isFaultless = faults.length === 0 || settings.transactions?.orderly === true;
  const threads: ThreadSettings = {
    least: most === undefined ? drawOne(stream, [1, 2, 2], 0) : 2,
    most: most ?? drawOne(stream, [2, 3, 4], 1),
    maxDelayUs: drawOne(stream, isFaultless ? [20, 300] : [20, 300, 2_000, 8_000], 2),
    directPercent: drawOne(stream, [0, 30, 60, 95], 3),
    moveChance: drawOne(stream, [2_000, 6_000, 15_000, 40_000], 4),
    copiesParcels: drawOne(stream, [false, false, true], 8),
    stallEveryMs: isFaultless ? 0 : drawOne(stream, [0, 1_000, 5_000], 5),
    crashEveryMs: isFaultless ? 0 : drawOne(stream, [0, 0, 15_000], 6),
    maxStallMs: drawOne(stream, [20, electionTimeoutMs >>> 1, 3 * electionTimeoutMs], 7),
  };
  // A node with threads hosts no entities.
  const { entities: _, sideClients, ...rest } = settings;
  const others = sideClients && { sideClients: sideClients.filter((name) => name !== 'diaries') };
  return { ...scenario, settings: { ...rest, ...others, threads } };
}

/** Simpler thread settings for shrinking, the most promising first. */
export function plainerThreads(threads: ThreadSettings): readonly ThreadSettings[] {
  const { most, maxDelayUs, directPercent, moveChance, stallEveryMs, crashEveryMs } = threads;
  return [
    ...(crashEveryMs > 0 ? [{ crashEveryMs: 0 }] : []),
    ...(stallEveryMs > 0 ? [{ stallEveryMs: 0 }] : []),
    ...(directPercent > 0 ? [{ directPercent: 0 }] : []),
    ...(most > 2 ? [{ least: 2, most: 2 }] : []),
    ...(maxDelayUs > 20 ? [{ maxDelayUs: 20 }] : []),
    ...(threads.copiesParcels ? [{ copiesParcels: false }] : []),
    ...(moveChance > 2_000 ? [{ moveChance: moveChance >>> 2 }] : []),
  ].map((changed) => ({ ...threads, ...changed }));
}
