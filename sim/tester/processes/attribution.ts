/**
 * Attributes each call on a connection to an origin: the request and the source lines that made it. In doubt a call gets no
 * origin, because a wrong one would mislead.
 *
 * There are two clues. The first is the code that made the driver write the call to the socket; but with a pool or a queue, that
 * may be another request, or none. The second is the promise that the call's answer settles, which the true caller created; but
 * an answer may be lost, go to a callback, or settle other promises too.
 */

import { firstWhere } from '../../../core/collections/binary-search.js';
import { groupBy } from '../../../core/collections/group-by.js';
import { placeOf, type Action } from './story/actions.js';
import type { Call, RecordedConnection } from './connections.js';
import type { Origin } from './protocol.js';

/** Origins are inferred for at most this many statements, the last ones of the run that lack an origin. */
const MAX_INFERRED = 50;
const MIN_ID_CHARS = 3;
const MAX_IDS = 50;

/** @param requestOf identifies the request of an origin. It returns undefined for an origin without one. */
export function originsOf(
  { toServer, settled }: RecordedConnection,
  calls: readonly Call[],
  requestOf: (origin: Origin) => unknown,
): readonly (Origin | undefined)[] {
  const isSame = (a: Origin, b: Origin): boolean => requestOf(a) === requestOf(b);
  const written = calls.map(({ start }, place) => {
    const write = toServer.writeAt(start);
    if (write === undefined || write.origin.way === 'event') return undefined;
    if (write.origin.way === 'call') return write.origin;
    // A `nextTick` or `setImmediate` callback may flush the calls of several requests. So attribute only the first call of a
    // batch.
    const before = calls[place - 1];
    const isInBatch = before !== undefined && toServer.sentIn(before.start) === toServer.sentIn(start);
    return isInBatch ? undefined : write.origin;
  });
  const reads = groupBy(calls.keys(), (place) => {
    const last = calls[place]?.answer?.end ?? Infinity;
    const read = settled[firstWhere(settled, ({ end }) => end >= last)];
    return read !== undefined && read.start < last ? read : undefined;
  });
  const origins = [...written];
  for (const [read, places] of reads) {
    const all = read?.origins ?? [];
    const known = all.filter((each) => each.way !== 'event');
    if (known.length === 0) continue;
    places.forEach((place, i) => {
      const [own, next] = [written[place], written[place + 1]];
      const inOrder = all.length === places.length ? all[i] : undefined;
      if (inOrder !== undefined) origins[place] = known.includes(inOrder) ? inOrder : own;
      else if (places.length === 1 && !known.some((each) => own !== undefined && isSame(each, own))) {
        // On this answer, a pool may have handed the connection to its next user and so settled that user's promise too. Exclude
        // the origin of the next call.
        const others = known.filter((each) => next === undefined || !isSame(each, next));
        const callers = others.length > 0 ? others : known;
        const last = callers.at(-1) as Origin;
        origins[place] = callers.every((each) => isSame(each, last)) ? last : undefined;
      }
    });
  }
  return origins;
}

/**
 * Infers origins for statements that a pool has sent and whose answer never came, as happens to the last statement of many
 * failing runs. Such a statement gets the source lines that all similar statements share. It gets a request if only one open
 * request can have sent it.
 */
export function inferOrigins(actions: readonly Action[]): void {
  const statements = actions.filter(({ kind }) => kind === 'statement');
  const shapeOf = ({ host, sql }: Action): string => `${host} ${sql?.shape}`;
  const alike = groupBy(
    statements.filter(({ lines }) => lines.length > 0),
    shapeOf,
  );
  const byRequest = groupBy(actions, ({ cause }) => cause);
  const unknown = statements.filter(
    ({ cause, lines, accesses }) => cause === undefined && lines.length === 0 && accesses.length > 0,
  );
  for (const action of unknown.slice(-MAX_INFERRED)) {
    const [shape, place] = [shapeOf(action), placeOf(action)];
    const known = alike.get(shape) ?? [];
    if (new Set(known.map(({ lines }) => lines[0])).size === 1)
      action.lines = known[0]?.lines.slice(0, 1) ?? [];
    const texts = action.values.filter((text) => text.length >= MIN_ID_CHARS).slice(0, MAX_IDS);
    if (known.some(({ cause }) => cause === undefined) || known.length + texts.length === 0) continue;
    const start = actions.findLast(
      (each) => each.kind === 'start' && each.host === action.host && placeOf(each) < place,
    );
    const open = [...byRequest].filter(([request, own]) => {
      const before = own.filter((each) => placeOf(each) < place);
      return (
        request?.server === action.host &&
        placeOf(before[0] ?? action) > (start === undefined ? 0 : placeOf(start)) &&
        before.length > 0 &&
        !before.some((each) => each.kind === 'answer' && each.peer === action.host) &&
        !own.some((each) => each.kind === 'statement' && shapeOf(each) === shape)
      );
    });
    // A value that several requests share identifies none of them.
    const fitting = texts.flatMap((text) => {
      const sharers = open.filter(([, own]) =>
        own.some((each) => placeOf(each) < place && each.values.some((value) => value.includes(text))),
      );
      return sharers.length === 1 ? sharers : [];
    });
    const [only, ...others] =
      fitting.length > 0
        ? new Set(fitting)
        : open.filter(([request]) => known.some(({ cause }) => cause?.route === request?.route));
    if (only === undefined || others.length > 0) continue;
    action.cause = only[0];
    only[1].push(action);
  }
}
