/** The Redis commands for the consumer groups of streams. */

import {
  atLeast,
  integer,
  noOptions,
  optionsOf,
  syntaxError,
  takeOptions,
  withActions,
  type Commands,
} from './arguments.js';
import { context, read, update, type Delivery, type Group } from './keyspace.js';
import { NULL_ARRAY, OK, Refusal, type Reply } from './protocol.js';
import {
  between,
  entryReply,
  idsAfter,
  idText,
  parseId,
  readStreams,
  streamAt,
  type Reader,
} from './streams.js';

function groupAt(key: string, name: string): Group {
  const group = streamAt(key).groups.get(name);
  if (group === undefined) throw new Refusal(`NOGROUP No such key '${key}' or consumer group '${name}'`);
  return group;
}

function present(key: string): string {
  if (read(key, 'stream') === undefined)
    throw new Refusal('ERR The XGROUP subcommand requires the key to exist');
  return key;
}

/** The pending ids, in ascending order. */
function pendingIds({ pending }: Group, consumer?: string): bigint[] {
  return [...pending.keys()]
    .filter((id) => consumer === undefined || pending.get(id)?.consumer === consumer)
    .sort((a, b) => Number(a - b));
}

const idleMs = ({ pending }: Group, id: bigint): number =>
  Math.max(0, context.nowMs - (pending.get(id)?.atMs ?? 0));
const startId = (key: string, id: string): bigint => (id === '$' ? streamAt(key).lastId : parseId(id));

function deliver({ pending, consumers }: Group, id: bigint, consumer: string, counts = true): void {
  consumers.add(consumer);
  pending.set(id, { consumer, atMs: context.nowMs, count: (pending.get(id)?.count ?? 0) + Number(counts) });
}

function xreadgroup(word: string, name: string, consumer: string, ...words: string[]): Reply {
  if (word.toUpperCase() !== 'GROUP') noOptions('the first place of XREADGROUP', [word]);
  return readStreams(words, (key, from): Reader => {
    groupAt(key, name);
    const last = from === '>' ? undefined : parseId(from);
    return (count, needsAck) => {
      const group = groupAt(key, name);
      group.consumers.add(consumer);
      if (last !== undefined) {
        const again = pendingIds(group, consumer)
          .filter((id) => id > last)
          .slice(0, count);
        for (const id of again) if (streamAt(key).entries.has(id)) deliver(group, id, consumer);
        return again;
      }
      const ids = idsAfter(key, group.lastId).slice(0, count);
      group.lastId = ids.at(-1) ?? group.lastId;
      if (needsAck) for (const id of ids) group.pending.set(id, { consumer, atMs: context.nowMs, count: 1 });
      return ids.length === 0 ? undefined : ids;
    };
  });
}

function summary(group: Group): Reply {
  const ids = pendingIds(group).map(idText);
  const counts = [...group.consumers].sort().map((name) => [name, String(pendingIds(group, name).length)]);
  return [
    ids.length,
    ids[0] ?? null,
    ids.at(-1) ?? null,
    ids.length === 0 ? NULL_ARRAY : counts.filter(([, count]) => count !== '0'),
  ];
}

function xpending(key: string, name: string, ...words: string[]): Reply {
  if (words.length === 0) return summary(groupAt(key, name));
  const leastMs = integer(takeOptions(words, { IDLE: 1 }).IDLE?.[0] ?? '0');
  const [first = '', last = '', count = '', owner] = words;
  const [isWanted, most, group] = [between(first, last), Math.max(0, integer(count)), groupAt(key, name)];
  const ids = pendingIds(group, owner).filter((id) => isWanted(id) && idleMs(group, id) >= leastMs);
  return ids.slice(0, most).map((id) => {
    const delivery = group.pending.get(id) as Delivery;
    return [idText(id), delivery.consumer, idleMs(group, id), delivery.count];
  });
}

/** Returns a function that claims one entry. It drops a pending entry that the stream no longer has. */
function claimer(
  key: string,
  group: Group,
  consumer: string,
  leastMs: number,
  givesIds: boolean,
): (id: bigint) => Reply[] {
  return (id) => {
    if (!streamAt(key).entries.has(id)) group.pending.delete(id);
    if (!group.pending.has(id) || idleMs(group, id) < leastMs) return [];
    deliver(group, id, consumer, !givesIds);
    return [givesIds ? idText(id) : entryReply(key, id)];
  };
}

function xclaim(key: string, name: string, consumer: string, leastMs: string, ...words: string[]): Reply {
  const ids = words.filter((word) => !/^justid$/i.test(word));
  noOptions(
    'XCLAIM',
    ids.filter((word) => /^\D/.test(word)),
  );
  return ids
    .map((id) => parseId(id))
    .flatMap(claimer(key, groupAt(key, name), consumer, integer(leastMs), ids.length < words.length));
}

function xautoclaim(
  key: string,
  name: string,
  consumer: string,
  leastMs: string,
  start: string,
  ...words: string[]
): Reply {
  const { COUNT, JUSTID } = optionsOf(words, { COUNT: 1, JUSTID: 0 });
  const count = integer(COUNT?.[0] ?? '100');
  if (count < 1) throw syntaxError();
  const group = groupAt(key, name);
  const claim = claimer(key, group, consumer, integer(leastMs), Boolean(JUSTID));
  const [claimed, gone]: [Reply[], Reply[]] = [[], []];
  for (const [tried, id] of pendingIds(group).filter(between(start, '+')).entries()) {
    if (claimed.length + gone.length === count || tried === 10 * count) return [idText(id), claimed, gone];
    claimed.push(...claim(id));
    if (!group.pending.has(id)) gone.push(idText(id));
  }
  return ['0-0', claimed, gone];
}

function create(key: string, name: string, id: string, ...words: string[]): Reply {
  const stream = streamAt(optionsOf(words, { MKSTREAM: 0, ENTRIESREAD: 1 }).MKSTREAM ? key : present(key));
  const lastId = startId(key, id);
  if (stream.groups.has(name)) throw new Refusal('BUSYGROUP Consumer Group name already exists');
  stream.groups.set(name, { lastId, consumers: new Set(), pending: new Map() });
  if (read(key, 'stream') === undefined) update(key, 'stream', stream);
  return OK;
}

export const GROUP_COMMANDS: Commands = {
  xgroup: withActions('xgroup', {
    create: [atLeast(3), create],
    setid: [atLeast(3), (key, name, id) => ((groupAt(present(key), name).lastId = startId(key, id)), OK)],
    destroy: [2, (key, name) => Number(streamAt(present(key)).groups.delete(name))],
    createconsumer: [
      3,
      (key, name, consumer) => {
        const { consumers } = groupAt(present(key), name);
        return Number(consumers.size < consumers.add(consumer).size);
      },
    ],
    delconsumer: [
      3,
      (key, name, consumer) => {
        const group = groupAt(present(key), name);
        group.consumers.delete(consumer);
        return pendingIds(group, consumer).filter((id) => group.pending.delete(id)).length;
      },
    ],
  }),
  xreadgroup: [atLeast(6), xreadgroup],
  xack: [
    atLeast(3),
    (key, name, ...ids) =>
      ids.map((id) => parseId(id)).filter((id) => streamAt(key).groups.get(name)?.pending.delete(id)).length,
  ],
  xpending: [atLeast(2), xpending],
  xclaim: [atLeast(5), xclaim],
  xautoclaim: [atLeast(5), xautoclaim],
};
