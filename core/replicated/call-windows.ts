/**
 * Which committed calls a leader works on. Each effect has a window of its oldest calls, which are in `Lead.calls`. Its further calls
 * wait as rows, and cost no time in a turn. So an effect whose service is down delays only its own calls.
 *
 * Each row up to `Backlog.lastId` is in exactly one of `calls` and `Backlog.queued`. Without a backlog, `calls` has the rows up to its
 * last one, in their order. A cluster before version 8 has too few calls for a backlog.
 */

import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../collections/ordered-map.js';
import { sortable, type EffectCall } from './agenda.js';
import { limitOf, type InternalLimits } from './internal-limits.js';
import { ascending } from './key-ranges.js';
import type { Backlog, OpenCall } from './lead.js';
import { valueIn, type Table } from './table.js';

export interface Windows {
  readonly calls: readonly OpenCall[];
  readonly backlog: Backlog | undefined;
}

/** The name of an effect has no space. */
function placeInQueue({ to, id }: EffectCall): string {
  return `${to} ${id}`;
}

function opened(call: EffectCall): OpenCall {
  return { call, failures: 0, phase: { type: 'Waiting', untilMs: 0 } };
}

function withoutQueued(backlog: Backlog, call: EffectCall): Backlog {
  return {
    ...backlog,
    queued: mapDelete(backlog.queued, placeInQueue(call)),
    deadlines: mapDelete(backlog.deadlines, sortable(call.deadline ?? 0) + call.id),
  };
}

function firstFrom(map: OrderedMap<string>, from: string): readonly [key: string, id: string] | undefined {
  let first: readonly [string, string] | undefined;
  mapForEach(
    map,
    (key, id) => {
      first = [key, id];
      return false;
    },
    from,
  );
  return first;
}

/** Adds the calls for which there is room, and those whose deadline has passed. */
export function fillWindows(
  before: Windows,
  committed: Table,
  now: number,
  windowOf: (effect: string) => number,
  limits: Partial<InternalLimits>,
): Windows {
  const mostRows = limitOf(limits, 'callsReadPerTurn');
  const calls = [...before.calls];
  let backlog: Backlog = before.backlog ?? {
    lastId: calls.at(-1)?.call.id ?? '',
    queued: emptyOrderedMap(),
    deadlines: emptyOrderedMap(),
  };
  const rooms = new Map<string, { left: number }>();
  const roomOf = (effect: string): { left: number } =>
    rooms.get(effect) ?? (rooms.set(effect, { left: windowOf(effect) }).get(effect) as { left: number });
  const open = (call: EffectCall): void => {
    roomOf(call.to).left -= 1;
    calls.push(opened(call));
  };
  const take = (id: string): void => {
    const call = JSON.parse(valueIn(committed, id) as string) as EffectCall;
    backlog = withoutQueued(backlog, call);
    open(call);
  };
  for (const { call } of calls) roomOf(call.to).left -= 1;

  // These end at once. They leave `calls` with the commit of their results, which makes room for the next.
  let expired = backlog.deadlines.size === 0 ? 0 : calls.filter(({ phase }) => phase.type === 'Ended').length;
  mapForEach(backlog.deadlines, (key, id) => {
    if (key >= sortable(now + 1) || expired >= limitOf(limits, 'expiredCalls')) return false;
    expired += 1;
    take(id);
    return true;
  });

  for (let next = firstFrom(backlog.queued, ''); next !== undefined;) {
    const [place, id] = next;
    const effect = place.slice(0, place.indexOf(' '));
    const hasRoom = roomOf(effect).left > 0;
    if (hasRoom) take(id);
    next = firstFrom(backlog.queued, hasRoom ? place : `${effect}!`);
  }

  // An effect that still has room has no queue, so a new call passes no older one.
  let { lastId, queued, deadlines } = backlog;
  let rows = 0;
  mapForEach(
    committed.rows,
    (id, { value }) => {
      if (id === lastId) return true;
      const call = JSON.parse(value) as EffectCall;
      lastId = id;
      if (roomOf(call.to).left > 0) open(call);
      else {
        queued = mapSet(queued, placeInQueue(call), id);
        if (call.deadline !== undefined) deadlines = mapSet(deadlines, sortable(call.deadline) + id, id);
      }
      rows += 1;
      return rows < mostRows;
    },
    lastId,
  );
  if (queued.size > 0 || rows === mostRows) return { calls, backlog: { lastId, queued, deadlines } };
  if (before.backlog !== undefined) calls.sort((a, b) => ascending(a.call.id, b.call.id));
  return { calls, backlog: undefined };
}

/** Takes a waiting call out of its turn. */
export function withCallTaken({ calls, backlog }: Windows, call: EffectCall): Windows {
  return backlog === undefined || mapGet(backlog.queued, placeInQueue(call)) === undefined
    ? { calls, backlog }
    : { calls: [...calls, opened(call)], backlog: withoutQueued(backlog, call) };
}

export function countKnown({ calls, backlog }: Windows): number {
  return calls.length + (backlog?.queued.size ?? 0);
}
