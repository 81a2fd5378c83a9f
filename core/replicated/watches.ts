/**
 * The watches of a leader. A watch is a read that waits until its answer has another tag. The tag is a digest of the answer, so a
 * client can go on at any leader.
 *
 * A watch has the right tag for `watched.basis`, unless it is marked as stale. So the marks are brought up to date before
 * a watch is added or trusted. Otherwise a value could change and change back around the read, and no comparison would show it.
 */

import { mapDelete, mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { finish, mixText } from '../data/digest.js';
import { assert, present } from '../machine/assert.js';
import { limitOf } from './internal-limits.js';
import type { Watch } from './lead.js';
import { changeLead, leadOf, replicaOf, respond } from './leading.js';
import { MAX_WATCH_WAIT_MS } from './limits.js';
import type { Asker, ReadRequest } from './protocol.js';
import { answerRead, hasRoomFor } from './read-answers.js';
import { encodeAnswer } from './replica.js';
import type { Work } from './state.js';
import { changesBetween, isConcerned, type Use } from './uses.js';

export interface Reading {
  readonly answer: string;
  readonly readsTime: boolean;
  /** Only for a read that is watched. */
  readonly uses?: readonly Use[];
  /** Of the answer, once a watch has needed it. All watchers of a read share it. */
  tag?: string;
}

/** In election timeouts: the wait of a request that names none. It is below the time for which a follower waits for its leader. */
const USUAL_WAIT = 4;
/** In election timeouts: how long a watch is kept for a client that asks again. */
const KEPT_FOR = 4;
const UNCHANGED = encodeAnswer({ type: 'Unchanged' });
const DONE = '{"type":"Done"';

/** It has 64 bits. */
export function tagOf(answer: string): string {
  return [1, 2].map((seed) => finish(mixText(seed, answer)).toString(36)).join('-');
}

function tagOfReading(reading: Reading): string {
  return (reading.tag ??= tagOf(reading.answer));
}

function tagged(answer: string, tag: string): string {
  return answer.startsWith(DONE) ? `${answer.slice(0, -1)},"tag":"${tag}"}` : answer;
}

/** The answer for a watch that does not wait. */
export function answerAtOnce(reading: Reading, seen: string | undefined): string {
  const [answer, tag] = [reading.answer, tagOfReading(reading)];
  return tag === seen && answer.startsWith(DONE) ? UNCHANGED : tagged(answer, tag);
}

/** How long a leader may keep this request beyond the usual wait. */
export function longWaitMsOf(request: object): number {
  const { seen = '', waitMs = 0 } = request as Partial<ReadRequest>;
  return seen === '' ? 0 : Math.min(waitMs, MAX_WATCH_WAIT_MS);
}

/** Whether the read is known to give the answer that the client has seen. */
export function isKnownUnchanged(work: Work, key: string, seen: string): boolean {
  if (mapGet(leadOf(work).watches, key) === undefined) return false;
  markStale(work);
  const watch = mapGet(leadOf(work).watches, key);
  return watch?.tag === seen && watch.isStale !== true && !watch.readsTime;
}

/** @param reading undefined if the answer is known to be unchanged. */
export function beginWatch(
  work: Work,
  asker: Asker,
  request: ReadRequest,
  key: string,
  reading: Reading | undefined,
): void {
  const answer = reading === undefined ? UNCHANGED : answerAtOnce(reading, request.seen);
  // Beyond the limit, clients poll.
  const waits = answer === UNCHANGED && leadOf(work).watchers < limitOf(work.state.tuning, 'watches');
  if (reading !== undefined) markStale(work);
  if (!waits) {
    if (reading !== undefined) setWatch(work, key, withReading(work, key, reading));
    return answerRead(work, asker, answer);
  }
  const watch = reading === undefined ? mapGet(leadOf(work).watches, key) : withReading(work, key, reading);
  assert(watch !== undefined, () => 'a read was spared, but its watch is not kept');
  const until = endOfWait(work, request);
  setWatch(work, key, { ...watch, waiting: [...watch.waiting, { asker, until }] });
  const { watched } = leadOf(work);
  const { heartbeatIntervalMs } = work.state.tuning;
  const dueAt = Math.min(
    watched.dueAt,
    until,
    watch.readsTime ? work.now.monotonic + heartbeatIntervalMs : Infinity,
  );
  changeLead(work, { watched: { ...watched, dueAt } });
}

function endOfWait(work: Work, request: ReadRequest): number {
  const { electionTimeoutMs } = work.state.tuning;
  const usualMs = Math.min(request.waitMs ?? Infinity, USUAL_WAIT * electionTimeoutMs);
  const longMs = longWaitMsOf(request);
  const end = work.now.monotonic + Math.max(usualMs, longMs);
  // Long waits end in groups, so that they share a turn, and the heartbeats that confirm their next reads.
  return longMs > usualMs ? end - (end % electionTimeoutMs) : end;
}

/** Answers those who have seen something else. */
function withReading(work: Work, key: string, reading: Reading): Watch {
  const { answer, readsTime, uses } = reading;
  const { waiting = [], tag: seen } = mapGet(leadOf(work).watches, key) ?? {};
  const tag = tagOfReading(reading);
  // A watcher for which the turn has no room asks again, and that read waits for its turn.
  for (const { asker } of seen === tag ? [] : waiting)
    answerRead(work, asker, hasRoomFor(work, answer) ? tagged(answer, tag) : UNCHANGED);
  return {
    tag,
    readsTime,
    waiting: seen === tag ? waiting : [],
    uses: present(uses, () => 'a watched read has run without collecting its uses'),
    // A refusal has no tag that a client could have seen, so its watch is not kept.
    ...(!answer.startsWith(DONE) && { isStale: true }),
  };
}

/** A watch for which nobody waits is kept for a while, if that spares its read when the client asks again. */
function setWatch(work: Work, key: string, { keptUntil: _, ...watch }: Watch): void {
  const { watches, watchers } = leadOf(work);
  const isOfUse = watch.isStale !== true && !watch.readsTime;
  const keptUntil = work.now.monotonic + KEPT_FOR * work.state.tuning.electionTimeoutMs;
  const idle =
    isOfUse && watches.size <= limitOf(work.state.tuning, 'watches') ? { ...watch, keptUntil } : undefined;
  const next = watch.waiting.length > 0 ? watch : idle;
  changeLead(work, {
    watches: next === undefined ? mapDelete(watches, key) : mapSet(watches, key, next),
    watchers: watchers + watch.waiting.length - (mapGet(watches, key)?.waiting.length ?? 0),
  });
}

/** Marks the watches that the changes since `basis` concern. */
function markStale(work: Work): void {
  const { watches, watched } = leadOf(work);
  const { contents, version } = replicaOf(work);
  const { basis } = watched;
  if (basis !== undefined && (basis.contents !== contents || basis.version !== version)) {
    const changes = basis.version === version ? changesBetween(basis.contents, contents) : 'all';
    mapForEach(watches, (key, watch) => {
      if (watch.isStale !== true && isConcerned(watch.uses, changes))
        setWatch(work, key, { ...watch, isStale: true });
    });
  }
  changeLead(work, { watched: { ...watched, basis: { contents, version } } });
}

/**
 * Runs the reads of the stale watches again: at once after a quiet time, and otherwise once in a heartbeat. Ends the waits that are over.
 *
 * @param readAll lacks the reads for which no time or memory was left.
 */
export function checkWatches(
  work: Work,
  readAll: (keys: readonly string[]) => ReadonlyMap<string, Reading>,
): void {
  const { applied, tuning } = work.state;
  const { watched } = leadOf(work);
  if (leadOf(work).watches.size === 0) return dropBasis(work);
  const now = work.now.monotonic;
  const nextRunAt = watched.at + tuning.heartbeatIntervalMs;
  const mayRun = now >= nextRunAt;
  const hasNews = watched.index < applied;
  if (now < watched.dueAt && !(mayRun && hasNews)) {
    if (hasNews && nextRunAt < watched.dueAt) changeLead(work, { watched: { ...watched, dueAt: nextRunAt } });
    return;
  }
  if (mayRun) markStale(work);
  const { watches } = leadOf(work);
  const isStale = (watch: Watch): boolean => mayRun && (watch.readsTime || watch.isStale === true);
  const stale: string[] = [];
  let needsHeartbeat = hasNews && !mayRun;
  mapForEach(watches, (key, watch) => {
    if (isStale(watch)) stale.push(key);
    needsHeartbeat ||= watch.readsTime;
  });
  const readings = readAll(stale);
  const patienceMs = needsHeartbeat ? tuning.heartbeatIntervalMs : KEPT_FOR * tuning.electionTimeoutMs;
  let dueAt = (mayRun ? now : watched.at) + patienceMs;
  mapForEach(watches, (key, watch) => {
    dueAt = Math.min(
      dueAt,
      advanceWatch(work, key, watch, isStale(watch) ? (readings.get(key) ?? null) : undefined),
    );
  });
  const hasWorked = stale.length > 0 || (mayRun && hasNews);
  const times = { at: hasWorked ? now : watched.at, index: mayRun ? applied : watched.index, dueAt };
  changeLead(work, { watched: { ...leadOf(work).watched, ...times } });
}

/**
 * Returns the end of the next wait.
 *
 * @param reading undefined if the watch is not stale. Null if its read had no time: it then ends, and its client asks again. That read
 * may take a long turn.
 */
function advanceWatch(work: Work, key: string, before: Watch, reading: Reading | null | undefined): number {
  const now = work.now.monotonic;
  const watch = reading === undefined || reading === null ? before : withReading(work, key, reading);
  const hasEnded = (until: number): boolean => until <= now || reading === null;
  let nextEnd = Infinity;
  let isChanged = watch !== before;
  for (const { asker, until } of watch.waiting) {
    if (hasEnded(until)) respond(work, asker, UNCHANGED);
    else nextEnd = Math.min(nextEnd, until);
    isChanged ||= hasEnded(until);
  }
  if (isChanged)
    setWatch(work, key, { ...watch, waiting: watch.waiting.filter(({ until }) => !hasEnded(until)) });
  else if ((watch.keptUntil ?? Infinity) <= now)
    changeLead(work, { watches: mapDelete(leadOf(work).watches, key) });
  return nextEnd;
}

/** It would keep an old state in memory. */
function dropBasis(work: Work): void {
  const { basis, ...watched } = leadOf(work).watched;
  if (basis !== undefined) changeLead(work, { watched });
}
