/**
 * Finds lost and repeated puts by the revisions of their keys. Each put adds one to the revision. So after a lost put, either a later put
 * is acknowledged with the same revision, or the key ends with a lower one. A loss is missed only if a put without an answer takes its revision.
 */

export interface PutHistory {
  /** @param revision undefined for a put that was not acknowledged: it may have been applied. */
  record(key: string, revision: number | undefined): void;
  acknowledged(): number;
  /** One line for each wrong key. @param stored the revision of each key after the last put. */
  problems(stored: ReadonlyMap<string, number>): readonly string[];
}

interface KeyPuts {
  sent: number;
  readonly revisions: number[];
}

export function createPutHistory(): PutHistory {
  const keys = new Map<string, KeyPuts>();
  return {
    record(key, revision) {
      const puts = keys.get(key) ?? { sent: 0, revisions: [] };
      keys.set(key, puts);
      puts.sent += 1;
      if (revision !== undefined) puts.revisions.push(revision);
    },
    acknowledged: () => [...keys.values()].reduce((sum, { revisions }) => sum + revisions.length, 0),
    problems: (stored) =>
      [...keys].flatMap(([key, puts]) => {
        const problem = problemWith(puts, stored.get(key) ?? -1);
        return problem === undefined ? [] : [`${key}: ${problem}`];
      }),
  };
}

/** @param stored -1 for a missing key; the first put gives revision 0. */
function problemWith({ sent, revisions }: KeyPuts, stored: number): string | undefined {
  const sorted = revisions.toSorted((a, b) => a - b);
  const twice = sorted.find((revision, i) => revision === sorted[i + 1]);
  if (twice !== undefined) return `two puts were acknowledged with revision ${twice}`;
  const highest = sorted.at(-1) ?? -1;
  if (stored < highest) return `revision ${highest} was acknowledged, but the key has ${stored}`;
  return stored >= sent ? `${sent} puts were sent, but the key has revision ${stored}` : undefined;
}
