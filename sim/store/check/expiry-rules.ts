/**
 * Checks that nothing expires early. If a leader's command ends a key or a lock, the log must have given it that time to live,
 * and the time must have passed in true time, which only the simulator knows.
 *
 * True time is checked only in runs whose clocks stay within the configured drift. A leader starts a time to live when it applies
 * the entry that sets it, which is never before the commit. So the rule counts from the commit. A later expiry is allowed.
 * A key may also end by its date, which `date-rules.ts` judges.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { PropertyBroken } from '../../world/state.js';
import type { DateRules } from './date-rules.js';
import type { Raft } from './raft/group-history.js';
import { armedBy, type Reference } from './reference.js';
import type { KeyFact } from './reference/keys.js';

export interface ExpiryRules {
  /** Records that all entries which the reference model has executed are committed by now. */
  executed(reference: Reference): void;
  /** Checks the entries that a group's leader has proposed in a turn. */
  checkProposed(reference: Reference, before: Raft | undefined, after: Raft): void;
}

/** Clocks that are slowed down or sped up lose fractions of a millisecond. */
const ROUNDING_US = 2_000;

/** @param trustsClocks whether the clocks stay within the configured drift. */
export function createExpiryRules(
  trustsClocks: boolean,
  driftPercent: number,
  nowUs: () => number,
  reach: (feature: string) => void,
  dates?: DateRules,
): ExpiryRules {
  /** By group: when each index was first known to be committed. */
  const committedAtUs: number[][] = [];
  const timesOf = (group: number): number[] => (committedAtUs[group] ??= [0]);
  return {
    executed({ group, effects, receiving }) {
      const times = timesOf(group);
      while (times.length < effects.length) times.push(nowUs());
      for (const { key, source, had, has } of receiving.carried.splice(0)) {
        const livedUs = (times[has.armedAt] ?? 0) - (timesOf(source)[had.armedAt] ?? 0);
        const lostMs = had.expiresMs - has.expiresMs;
        if (lostMs > 0) reach('time to live continued by the target of a move');
        if (lostMs >= 0 && (!trustsClocks || lostMs * 1_000 <= livedUs + ROUNDING_US)) continue;
        throw new PropertyBroken(
          'nothing ends before its time',
          `group ${group}: the key ${key} arrives with ${has.expiresMs} ms to live, ${Math.floor(livedUs / 1_000)} ms after it got ${had.expiresMs} ms in group ${source}`,
        );
      }
    },
    checkProposed(reference, before, after) {
      if (after.role !== 'leader' || before?.log === after.log) return;
      const first = (before?.log.lastIndex ?? after.log.baseIndex) + 1;
      for (let index = first; index <= after.log.lastIndex; index += 1) {
        const entry = radixGet(after.log.entries, index);
        // Entries of other leaders were checked when those proposed them.
        if (entry === undefined || entry.payload.length === 0 || entry.term !== after.term) continue;
        const decoded = decodeEntry(entry.payload);
        if (decoded.ok) dates?.proposed(decoded.value);
        if (decoded.ok && decoded.value.isUndated) reach('time to live given without a date');
        for (const expiry of (decoded.ok ? decoded.value.lapsed : undefined) ?? []) {
          const { space, name, armedAt, agoMs = 0 } = expiry;
          const say = (what: string): never => {
            throw new PropertyBroken(
              'nothing ends before its time',
              `group ${after.group}, node ${after.self}: at index ${index} it ends the ${space} ${name} armed at ${armedAt}, ${what}`,
            );
          };
          const expiresMs = armedBy(reference, expiry);
          if (expiresMs === undefined) return say('where nothing gave it a time to live');
          reach(`${space} came to its end`);
          // `agoMs` says how long ago the key expired, by the leader's clock. That clock may be fast, so scale the time down by
          // the maximum drift.
          const agoUs = (agoMs * 100_000) / (100 + driftPercent);
          const livedUs = nowUs() - agoUs - (timesOf(after.group)[armedAt] ?? nowUs());
          const dated = space === 'key' ? factArmedAt(reference, name, armedAt) : undefined;
          const isByDate = dated !== undefined && dates?.hasPassed(name, dated, agoUs / 1_000) === true;
          if (isByDate) reach('key ended after its date');
          if (!trustsClocks || isByDate || livedUs >= expiresMs * 1_000 - ROUNDING_US) continue;
          say(`${Math.floor(livedUs / 1_000)} ms after that, but it was to live for ${expiresMs} ms`);
        }
      }
    },
  };
}

function factArmedAt({ keys }: Reference, key: string, armedAt: number): KeyFact | undefined {
  return keys.get(key)?.findLast(({ state }) => state.armedAt === armedAt)?.state;
}
