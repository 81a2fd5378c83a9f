/**
 * Checks each state that a mirror of the real client shows (`runtime-node/store/simulated/callers/mirrors.ts`). The keys `left`
 * and `right` of a bucket are only written together, with one value. A key that was added is not written again until its removal.
 */

import { keySpaceOf } from '../../../core/keys/partition-of-key.js';

export type ShownKey = readonly [key: string, revision: number, value: string];

/** These facts have no `type`, so the simulator aims no fault at them. */
export type MirrorFact = { readonly type?: undefined } &
  /** The client asks for a new mirror. It has closed its previous one. */
  (
    | { readonly mirror: 'opens' }
    | { readonly mirror: 'shows'; readonly keys: readonly ShownKey[]; readonly changed: readonly string[] }
    /** `adds` and `removes` precede the request, and `added` and `removed` follow the acknowledgement. */
    | { readonly mirror: 'adds' | 'added' | 'removes' | 'removed'; readonly key: string }
  );

/** The keys whose addition, and those whose removal, had been acknowledged at some moment. */
interface Acknowledged {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

interface Mirrored {
  readonly atOpening: Acknowledged;
  /** By key: the highest revision that the mirror has shown. */
  readonly highest: Map<string, number>;
  shown: Revisions;
}

type Revisions = ReadonlyMap<string, number>;
type Problem = readonly [property: string, shown: string] | undefined;

/** The result checks one fact, and returns the broken property, if any. */
export function watchMirrors(): (fact: MirrorFact, process: string) => string | undefined {
  const present = new Set<string>();
  const removed = new Set<string>();
  /** By added key: what its bucket had acknowledged before that write began. */
  const earlier = new Map<string, Acknowledged>();
  const mirrors = new Map<string, Mirrored>();

  function acknowledged(bucket?: string): Acknowledged {
    const isWanted = (key: string): boolean => bucket === undefined || keySpaceOf(key) === bucket;
    return { added: [...present].filter(isWanted), removed: [...removed].filter(isWanted) };
  }

  function missedWrite(shown: Revisions, owed: Acknowledged | undefined, since: string): Problem {
    const lacking = owed?.added.find((key) => present.has(key) && !shown.has(key));
    if (lacking !== undefined)
      return ['has every earlier write', `no ${lacking}, which was added before ${since}`];
    const kept = owed?.removed.find((key) => shown.has(key));
    return kept === undefined
      ? undefined
      : ['has every earlier write', `${kept}, which was removed before ${since}`];
  }

  function problemWith(mirror: Mirrored, keys: readonly ShownKey[], changed: readonly string[]): Problem {
    const shown = new Map(keys.map(([key, revision]) => [key, revision]));
    let problem =
      stepBack(mirror, shown) ??
      halfCommit(keys) ??
      untoldChange(mirror.shown, shown, changed) ??
      missedWrite(shown, mirror.atOpening, 'it opened');
    for (const [key, revision] of shown) {
      problem ??= missedWrite(shown, earlier.get(key), key);
      mirror.highest.set(key, revision);
    }
    mirror.shown = shown;
    return problem;
  }

  return (fact, process) => {
    switch (fact.mirror) {
      case 'adds':
        return void earlier.set(fact.key, acknowledged(keySpaceOf(fact.key)));
      case 'added':
        return void present.add(fact.key);
      case 'removes':
        return void present.delete(fact.key);
      case 'removed':
        return void removed.add(fact.key);
      case 'opens':
        return void mirrors.set(process, { atOpening: acknowledged(), highest: new Map(), shown: new Map() });
      case 'shows': {
        const problem = problemWith(mirrors.get(process) as Mirrored, fact.keys, fact.changed);
        return problem && `a mirror ${problem[0]}: the mirror of ${process} shows ${problem[1]}`;
      }
    }
  };
}

function stepBack({ highest, shown: before }: Mirrored, shown: Revisions): Problem {
  for (const [key, revision] of shown) {
    const last = highest.get(key) ?? -1;
    if (revision < last) return ['never goes back', `revision ${revision} of ${key} after revision ${last}`];
    if (revision === last && !before.has(key))
      return ['never goes back', `revision ${revision} of ${key} after its end`];
  }
  return undefined;
}

function halfCommit(keys: readonly ShownKey[]): Problem {
  const values = new Map(keys.map(([key, , value]) => [key, value]));
  for (const [key, value] of values) {
    const partner = key.replace(/(left|right)$/, (side) => (side === 'left' ? 'right' : 'left'));
    const other = values.get(partner) ?? 'absent';
    if (other !== value) return ['shows whole commits', `${key} as ${value}, and ${partner} as ${other}`];
  }
  return undefined;
}

function untoldChange(before: Revisions, shown: Revisions, changed: readonly string[]): Problem {
  const key = [...shown.keys(), ...before.keys()].find(
    (one) => shown.get(one) !== before.get(one) && !changed.includes(one),
  );
  return key === undefined
    ? undefined
    : ['tells each change', `a change of ${key} that onChange does not name`];
}
