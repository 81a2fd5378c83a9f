/**
 * Checks each state that a mirror of the real client shows (`runtime-node/store/simulated/callers/mirrors.ts`). The keys `left`
 * and `right` of a bucket are only written together, with one value. A key that was added once is written no more until its removal.
 */

export type ShownKey = readonly [key: string, revision: number, value: string];

/** These facts have no `type`, so the simulator aims no fault at them. */
export type MirrorFact = { readonly type?: undefined } &
  /** The client asks for a new mirror. It has closed its previous one. */
  (
    | { readonly mirror: 'opens' }
    | { readonly mirror: 'shows'; readonly keys: readonly ShownKey[]; readonly changed: readonly string[] }
    /** `added` and `removed` follow the acknowledgement, and `removes` precedes the request. */
    | { readonly mirror: 'added' | 'removes' | 'removed'; readonly key: string }
  );

interface Mirrored {
  /** The keys that existed, and those that were gone, when the mirror was asked for. */
  readonly owed: readonly string[];
  readonly gone: ReadonlySet<string>;
  /** By key: the highest revision that the mirror has shown. */
  readonly highest: Map<string, number>;
  shown: ReadonlyMap<string, number>;
}

/** The result checks one fact, and returns the broken property, if any. */
export function watchMirrors(): (fact: MirrorFact, process: string) => string | undefined {
  const present = new Set<string>();
  const removed = new Set<string>();
  const mirrors = new Map<string, Mirrored>();

  function problemWith(mirror: Mirrored, keys: readonly ShownKey[], changed: readonly string[]) {
    const { owed, gone, highest, shown: before } = mirror;
    const shown = new Map(keys.map(([key, revision]) => [key, revision]));
    const values = new Map(keys.map(([key, , value]) => [key, value]));
    mirror.shown = shown;
    for (const [key, revision, value] of keys) {
      const last = highest.get(key) ?? -1;
      highest.set(key, revision);
      if (revision < last || (revision === last && !before.has(key)))
        return [
          'never goes back',
          `revision ${revision} of ${key} after ${before.has(key) ? 'revision' : 'the end of revision'} ${last}`,
        ];
      if (gone.has(key)) return ['has every earlier write', `${key}, which was removed before it opened`];
      const partner = key.replace(/(left|right)$/, (side) => (side === 'left' ? 'right' : 'left'));
      if (values.get(partner) !== value)
        return [
          'shows whole commits',
          `${key} as ${value}, and ${partner} as ${values.get(partner) ?? 'absent'}`,
        ];
    }
    const lacking = [...owed, ...before.keys()].find((key) => present.has(key) && !shown.has(key));
    if (lacking !== undefined) return ['has every earlier write', `no ${lacking}, which nobody has removed`];
    const untold = [...shown.keys(), ...before.keys()].find(
      (key) => shown.get(key) !== before.get(key) && !changed.includes(key),
    );
    return untold === undefined
      ? undefined
      : ['tells each change', `a change of ${untold} that onChange does not name`];
  }

  return (fact, process) => {
    switch (fact.mirror) {
      case 'added':
        return void present.add(fact.key);
      case 'removes':
        return void present.delete(fact.key);
      case 'removed':
        return void removed.add(fact.key);
      case 'opens':
        return void mirrors.set(process, {
          owed: [...present],
          gone: new Set(removed),
          highest: new Map(),
          shown: new Map(),
        });
      case 'shows': {
        const problem = problemWith(mirrors.get(process) as Mirrored, fact.keys, fact.changed);
        return problem && `a mirror ${problem[0]}: the mirror of ${process} shows ${problem[1]}`;
      }
    }
  };
}
