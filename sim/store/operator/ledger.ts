/**
 * What the clients were given by all clusters of a run. A restore may lose the writes since its backup, but the clients know nothing
 * of it: they count on their leases, and the resources that they use remember the highest numbers.
 */

import { PropertyBroken } from '../../world/state.js';

export const ONE_HOLDER = 'a lock has one holder';
export const NUMBERS_GROW = 'tokens, revisions and sequences grow';
export const WRITES_STAY = 'acknowledged writes stay';

/** What a cluster has acknowledged, itself or through the backup from which it was restored. */
export interface Kept {
  /** The newest revision of each key. */
  readonly revisions: Map<string, number>;
  longestLeaseMs: number;
}

export interface Ledger {
  /** Call it before a request for a number, and its result with the number. @param counter such as `the revision of "a"`. */
  expectHigher(counter: string): (given: number) => void;
  /** Call it before a request for a lock, and its result with the granted lease. The client counts on that until it calls `letGo`. */
  expectLease(lock: string, holder: string): (forMs: number) => void;
  letGo(lock: string, holder: string): void;
  /** Call it before a write, and its result with the write's revision. */
  expectWrite(key: string, value: string): (revision: number) => void;
  /** Call it before a read, and its result with what was read; undefined if the key was missing. */
  expectRead(
    key: string,
  ): (found: { readonly revision: number; readonly value: string | null } | undefined) => void;
  /** What a backup that begins now must have. */
  kept(): Kept;
  /** From now on, the clients use a cluster that was restored from a backup with this. */
  restored(kept: Kept): void;
}

const MS = 1_000;
/** Clocks show whole milliseconds. */
const ROUNDING_MS = 2;

export function createLedger(nowUs: () => number): Ledger {
  const highest = new Map<string, { readonly given: number; readonly atUs: number }>();
  const holders = new Map<string, { readonly holder: string; readonly untilUs: number }>();
  const values = new Map<string, string>();
  let kept: Kept = { revisions: new Map(), longestLeaseMs: 0 };

  const expectHigher: Ledger['expectHigher'] = (counter) => {
    const before = highest.get(counter);
    return (given) => {
      if (before !== undefined && given <= before.given)
        throw new PropertyBroken(
          NUMBERS_GROW,
          `${counter} is ${given}, but a client got ${before.given} at ${Math.floor(before.atUs / MS)} ms`,
        );
      if (given > (highest.get(counter)?.given ?? -Infinity)) highest.set(counter, { given, atUs: nowUs() });
    };
  };

  return {
    expectHigher,
    expectLease(lock, holder) {
      const [ofCluster, sentUs] = [kept, nowUs()];
      return (forMs) => {
        ofCluster.longestLeaseMs = Math.max(ofCluster.longestLeaseMs, forMs);
        const untilUs = sentUs + (forMs - ROUNDING_MS) * MS;
        if (untilUs <= nowUs()) return;
        const other = holders.get(lock);
        if (other !== undefined && other.untilUs > nowUs())
          throw new PropertyBroken(
            ONE_HOLDER,
            `${holder} gets "${lock}", but the lease of ${other.holder} lasts another ${Math.ceil((other.untilUs - nowUs()) / MS)} ms`,
          );
        holders.set(lock, { holder, untilUs });
      };
    },
    letGo(lock, holder) {
      if (holders.get(lock)?.holder === holder) holders.delete(lock);
    },
    expectWrite(key, value) {
      const [ofCluster, isHigher] = [kept.revisions, expectHigher(`the revision of "${key}"`)];
      return (revision) => {
        isHigher(revision);
        values.set(`${revision} ${key}`, value);
        ofCluster.set(key, Math.max(revision, ofCluster.get(key) ?? revision));
      };
    },
    expectRead(key) {
      const least = kept.revisions.get(key) ?? -1;
      return (found) => {
        const { revision = -1, value = null } = found ?? {};
        const written = values.get(`${revision} ${key}`) ?? value;
        if (revision >= least && value === written) return;
        const seen = found === undefined ? 'is missing' : `has "${value}" at revision ${revision}`;
        const expected =
          revision < least ? `revision ${least} was acknowledged` : `that revision was "${written}"`;
        throw new PropertyBroken(WRITES_STAY, `"${key}" ${seen}, but ${expected}`);
      };
    },
    kept: () => copyOf(kept),
    restored(ofBackup) {
      kept = copyOf(ofBackup);
    },
  };
}

function copyOf({ revisions, longestLeaseMs }: Kept): Kept {
  return { revisions: new Map(revisions), longestLeaseMs };
}
