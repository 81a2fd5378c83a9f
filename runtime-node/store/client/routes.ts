/**
 * The client's cache of partition leaders, learned from the hints in answers and from the routing map. It saves a forwarding hop.
 * The cache is only advisory: nodes find the leader themselves, so a wrong route costs one hop. A hint that contradicts the map
 * shows that ranges have changed, and the map is fetched again.
 */

import { groupOfOperation } from '../../../core/operations/operation.js';
import {
  bucketNamed,
  FIRST_PARTITION,
  keySpaceOf,
  partitionOfKeySpace,
} from '../../../core/keys/partition-of-key.js';
import type { ClientRequest } from './port.js';
import { rangeOfKey, readRangeRoutes, type RangeRoutes, type RoutedRange } from './range-routes.js';
import { asObjects, numberIn, textIn } from './rest-fields.js';
import { asObject, type Fields } from '../../service/client/json-body.js';

export interface Routes {
  /** The index, among the endpoints, of the best node to ask; undefined if none is known. */
  placeOf(ask: ClientRequest): number | undefined;
  /** Records the hints in an answer to the given request. */
  learn(answer: Fields, ask?: ClientRequest): void;
  /** Marks the node with this index as unresponsive, so that others are asked for a while. */
  avoid(place: number): void;
  /** Marks the node with this index as responsive again. */
  trust(place: number): void;
}

type Owner = Pick<RoutedRange, 'partition' | 'generation'>;

const SCHEMA_VERSION = 1;
const HASH_ALGORITHM = 'kahuna.placement-group-jump-xxh32-v1';
/** A routing map that is older than this is fetched again when the next answer with a leader hint arrives. */
const MAP_LIFE_MS = 60_000;
/** If a leader hint in an answer contradicts the routing map, the map is fetched again, but at most once in this time. */
const OLD_MAP_LIFE_MS = 250;
/** How long a node that did not answer is avoided as the first choice. */
const COOL_DOWN_MS = 5_000;

/**
 * @param fetchMap asks a node for its routing map; undefined when it gives none.
 * @param now monotonic milliseconds.
 */
export function createRoutes(
  endpoints: readonly string[],
  fetchMap: () => Promise<Fields | undefined>,
  now: () => number,
): Routes {
  const places = new Map(endpoints.map((endpoint, place) => [plain(endpoint), place]));
  /** The endpoint index of each partition's leader. */
  const leaders = new Map<number, number>();
  const avoidedUntil = new Map<number, number>();
  /** The number of partitions over which names are hashed; undefined until a map has arrived. */
  let partitions: number | undefined;
  let spaces: RangeRoutes = new Map();
  let mapAskedAt = -Infinity;

  function setLeader(hint: Fields): void {
    const place = places.get(plain(textIn(hint, 'endpoint')));
    // A leader that is not among the endpoints is reached through another node.
    if (place === undefined) leaders.delete(numberIn(hint, 'partitionId'));
    else leaders.set(numberIn(hint, 'partitionId'), place);
  }

  async function askForMap(): Promise<void> {
    mapAskedAt = now();
    const map = await fetchMap();
    if (map === undefined || !isUsable(map)) return;
    partitions = numberIn(map, 'hashPoolSize');
    spaces = readRangeRoutes(map);
    for (const leader of asObjects(map['leaders'])) if (textIn(leader, 'endpoint') !== '') setLeader(leader);
  }

  /** The partition that a request belongs to. Undefined if any node will do, if no routing map has arrived, or if the map has a gap. */
  function ownerOf(ask: ClientRequest): Owner | undefined {
    const partition = partitions === undefined ? undefined : hashedPartitionOf(ask, partitions);
    if (partition === undefined) return undefined;
    const name = spaces.size === 0 ? undefined : rangedNameOf(ask);
    const ranges = name && spaces.get(name.keySpace);
    return name && ranges ? rangeOfKey(ranges, name.key) : { partition, generation: 0 };
  }

  function contradicts(hint: Fields | undefined, ask: ClientRequest | undefined): boolean {
    const owner = ask && ownerOf(ask);
    if (owner === undefined || !isHint(hint)) return false;
    return owner.partition !== hint['partitionId'] || owner.generation !== numberIn(hint, 'generation');
  }

  return {
    placeOf(ask) {
      const partition = ownerOf(ask)?.partition;
      const place = partition === undefined ? undefined : leaders.get(partition);
      return place !== undefined && (avoidedUntil.get(place) ?? 0) > now() ? undefined : place;
    },
    learn(answer, ask) {
      const route = asObject(answer['route']);
      const hints = [route, ...asObjects(answer['routes'])].filter(isHint);
      if (hints.length === 0) return;
      for (const hint of hints) setLeader(hint);
      // A node that sends hints also serves a routing map.
      const ageMs = now() - mapAskedAt;
      if (ageMs >= MAP_LIFE_MS || (ageMs >= OLD_MAP_LIFE_MS && contradicts(route, ask))) void askForMap();
    },
    avoid: (place) => void avoidedUntil.set(place, now() + COOL_DOWN_MS),
    trust: (place) => void avoidedUntil.delete(place),
  };
}

/** The index of the endpoint that leads the first partition, by a routing map; undefined if it names none of them. */
export function firstLeaderIn(map: Fields | undefined, endpoints: readonly string[]): number | undefined {
  const leader = asObjects(map?.['leaders']).find((each) => each['partitionId'] === FIRST_PARTITION);
  const place = endpoints.map(plain).indexOf(plain(textIn(leader ?? {}, 'endpoint')));
  return place < 0 ? undefined : place;
}

/** Whether this client understands the map. */
function isUsable(map: Fields): boolean {
  return (
    map['initialized'] === true &&
    map['coherent'] === true &&
    map['schemaVersion'] === SCHEMA_VERSION &&
    map['hashAlgorithm'] === HASH_ALGORITHM &&
    map['prefixSeparator'] === '/' &&
    map['groupSeparator'] === '|' &&
    map['hashPartitionOffset'] === FIRST_PARTITION &&
    numberIn(map, 'hashPoolSize') > 0
  );
}

/** Whether the hint names the node that executed the request, directly or after forwarding. */
function isHint(hint: Fields | undefined): hint is Fields {
  const provenance = hint === undefined ? 0 : numberIn(hint, 'provenance');
  return (provenance === 1 || provenance === 2) && textIn(hint ?? {}, 'endpoint') !== '';
}

/** Undefined if any node will do: for requests to several partitions, and for reads that should not load the leader. */
function hashedPartitionOf(ask: ClientRequest, partitions: number): number | undefined {
  if ('mode' in ask && (ask.mode === 'follower' || ask.mode === 'stale')) return undefined;
  switch (ask.type) {
    case 'SetMany':
    case 'DeleteMany':
    case 'GetMany':
    case 'ExistsMany':
    case 'ScanAll':
    // These have no single partition either: a session stays on the node that began it, and a script may use any keys.
    case 'Begin':
    case 'InSession':
    case 'LockInTransaction':
    case 'UnlockInTransaction':
    case 'Commit':
    case 'Rollback':
    case 'RunScript':
      return undefined;
    case 'MirrorPage':
      return ask.partition <= partitions ? ask.partition : undefined;
    case 'Bucket':
    case 'Range':
      return partitionOfKeySpace(bucketNamed(ask.prefix), partitions);
    default:
      return groupOfOperation('name' in ask ? { ...ask, name: ask.name.trim() } : ask, partitions);
  }
}

/**
 * The key that decides a request's partition if its key space is divided into ranges. For a bucket or a range, this is the lower
 * bound. Undefined for ephemeral keys, which are never placed by ranges.
 */
function rangedNameOf(ask: ClientRequest): { readonly keySpace: string; readonly key: string } | undefined {
  if ('ephemeral' in ask && ask.ephemeral === true) return undefined;
  if (ask.type === 'Bucket') return { keySpace: bucketNamed(ask.prefix), key: ask.prefix };
  if (ask.type === 'Range') return { keySpace: bucketNamed(ask.prefix), key: ask.from?.key ?? ask.prefix };
  return 'key' in ask ? { keySpace: keySpaceOf(ask.key), key: ask.key } : undefined;
}

/** Normalizes an endpoint for comparison: case and a trailing slash do not matter. */
function plain(endpoint: string): string {
  return endpoint.toLowerCase().replace(/\/$/, '');
}
