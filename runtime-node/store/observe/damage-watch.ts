/** Runs the scrubber of the data folder, reports its findings to the machine, and logs damage and its repair. */

import { setTimeout as sleep } from 'node:timers/promises';

import { isStateUnusable } from '../../../core/actors/damage.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { hostRequest } from '../../../core/messages/admin.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Scrubber } from '../../adapter/storage/scrubber.js';
import { reasonOf } from '../../adapter/storage/trouble.js';
import type { Log } from '../../adapter/support/log.js';
import type { DamageStatus, NodeHost } from '../node-host.js';
import { describeDamage, isDatabaseDamaged } from './damage-text.js';
import { createDifferenceLog } from './difference-watch.js';

export interface DamageWatch {
  status(): DamageStatus;
  stop(): void;
}

const HEAL_EVERY_MS = 1_000;
/** The longest pause between repair attempts, for damage that persists. */
const SLOWEST_HEAL_MS = 30_000;
/** After a pass, the scrubber pauses for `REST_FACTOR` times the duration of the pass, within these limits. */
const [REST_FACTOR, SHORTEST_REST_MS, LONGEST_REST_MS] = [4, 10_000, 86_400_000];

export function watchDamage(
  scrubber: Scrubber,
  bytesPerSecond: number,
  host: Pick<NodeHost, 'request' | 'state'>,
  log: Log,
): DamageWatch {
  const stopping = new AbortController();
  const { signal } = stopping;
  const status = (): DamageStatus => ({
    ...scrubber.status(),
    damagedPartitions: damagedPartitionsOf(host.state()),
  });
  const logDifferences = createDifferenceLog(log);
  let told = '';
  let known: DamageStatus | undefined;
  let wasDatabaseDamaged = false;
  let [changedAt, healedAt] = [0, 0];

  /** Repeats `round` until the watch stops. @param restMs computes the pause before a round from the duration of the previous round. */
  async function repeat(round: () => Promise<void>, restMs: (tookMs: number) => number): Promise<void> {
    for (let tookMs = 0; await sleep(restMs(tookMs), true, { signal, ref: false }).catch(() => false);) {
      const began = performance.now();
      await round().catch((error: unknown) => {
        if (!signal.aborted)
          log.warn(
            { event: 'scrub-failed' },
            `the check of the data folder failed, and is repeated: ${reasonOf(error)}`,
          );
      });
      tookMs = performance.now() - began;
    }
  }

  async function heal(): Promise<void> {
    tell();
    // The report is repeated, because a node that becomes a member begins with a new state.
    const isDamaged = isDatabaseDamaged(scrubber.status());
    if (isDamaged || wasDatabaseDamaged)
      await host.request(hostRequest({ type: 'ReportDatabase', isDamaged }));
    wasDatabaseDamaged = isDamaged;
    const now = performance.now();
    if (now - healedAt < Math.min((now - changedAt) / 4, SLOWEST_HEAL_MS)) return;
    healedAt = now;
    const { repaired } = scrubber.status();
    const keys = await scrubber.heal();
    if (scrubber.status().repaired > repaired) changedAt = now;
    if (keys.length > 0) await host.request(hostRequest({ type: 'ReportDamage', keys }));
  }

  function tell(): void {
    logDifferences(host.state());
    const before = known;
    known = status();
    const words = describeDamage(known);
    if (words === told) return;
    [told, changedAt] = [words, performance.now()];
    if (words === '')
      return log.info({ event: 'damage-repaired' }, 'all known damage in the data folder is repaired');
    if (before === undefined || hasGrown(before, known)) log.error({ event: 'damage-found' }, words);
  }

  tell();
  void repeat(heal, (tookMs) => Math.max(HEAL_EVERY_MS, tookMs));
  void repeat(
    () => scrubber.pass(bytesPerSecond),
    (tookMs) => Math.min(Math.max(REST_FACTOR * tookMs, SHORTEST_REST_MS), LONGEST_REST_MS),
  );
  return { status, stop: () => stopping.abort() };
}

/** Whether new damage was found. The list also changes while a repair shortens it. */
function hasGrown(before: DamageStatus, now: DamageStatus): boolean {
  return (
    now.damagedRecords > before.damagedRecords ||
    now.damagedFiles.some((name) => !before.damagedFiles.includes(name)) ||
    // The machine learns of known records bit by bit, and then lists their partitions.
    (now.damagedRecords === 0 &&
      now.damagedPartitions.some((group) => !before.damagedPartitions.includes(group)))
  );
}

function damagedPartitionsOf({ groups, values }: NodeState): readonly number[] {
  const damaged: number[] = [];
  radixForEach(groups, (view, group) => {
    if (isStateUnusable(view) || (values && radixGet(values.groups, group)?.damaged) !== undefined)
      damaged.push(group);
  });
  return damaged;
}
