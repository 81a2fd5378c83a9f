/**
 * Runs the user's reads, always on the committed state. A watch is a read that waits at the leader until its answer has another tag.
 * The tag is a digest of the answer, so a client can go on at any leader.
 */

import { mapDelete, mapForEach, mapGet, mapSet } from '../collections/ordered-map.js';
import { finish, mixText } from '../data/digest.js';
import { readValue, writeValue } from '../data/tagged-json.js';
import { UNTRUSTED, type Declined } from '../machine/supervision.js';
import { codeAt, runRead } from './code.js';
import type { OpenRead, Watch } from './lead.js';
import { changeLead, leadOf, replicaOf, respond, usesResults, wallOfMajority } from './leading.js';
import { MAX_WATCHES } from './limits.js';
import { mayRunLong } from './long-turns.js';
import { retry, type Answer, type Asker, type ReadRequest, type Request } from './protocol.js';
import { encodeAnswer, tooNew } from './replica.js';
import type { Work } from './state.js';
import { limitMsOf, runLimited, tooSlow, type Limited } from './time-limits.js';

interface Reading {
  readonly answer: string;
  readonly readsTime: boolean;
}

/** In election timeouts. It is below the time for which a follower waits for its leader. */
const LONGEST_WAIT = 4;
/** In election timeouts. The client of a read that hangs has left when the time is up, so its next try gets the refusal. */
const HUNG_FOR = 20;
const MAX_SLOW_READS = 4_096;
const NO_TIME = encodeAnswer(retry('other reads have used up the time'));
const UNCHANGED = encodeAnswer({ type: 'Unchanged' });
const DONE = '{"type":"Done"';

/** @param ready reads for which Raft has confirmed the leadership. */
export function serveReads(
  work: Work,
  ready: readonly OpenRead[],
  answerOwn: (request: Request) => Answer,
): void {
  const turnAway = (reads: readonly OpenRead[]): void => {
    for (const { asker } of reads) respond(work, asker, NO_TIME);
  };
  if (!leadsResults(work)) return turnAway(serveWithin(work, 'slowReads', ready, answerOwn));
  const left = serveWithin(work, 'reads', ready, answerOwn);
  if (left.length > 0) {
    const all = [...leadOf(work).slowReads, ...left];
    changeLead(work, { slowReads: all.slice(0, MAX_SLOW_READS) });
    turnAway(all.slice(MAX_SLOW_READS));
  }
  const { slowReads } = leadOf(work);
  if (slowReads.length > 0 && mayRunLong(work, 'slowReads'))
    changeLead(work, { slowReads: serveWithin(work, 'slowReads', slowReads, answerOwn) });
}

function leadsResults(work: Work): boolean {
  return work.group.raft.role === 'leader' && usesResults(work);
}

/** Returns the reads for which no time was left. */
function serveWithin(
  work: Work,
  kind: 'reads' | 'slowReads',
  reads: readonly OpenRead[],
  answerOwn: (request: Request) => Answer,
): readonly OpenRead[] {
  if (reads.length === 0) return reads;
  const replica = replicaOf(work);
  const all = reads.map((open) => {
    const request = readValue(open.request) as Request;
    return { open, request, key: 'read' in request ? writeValue([request.read, request.input]) : '' };
  });
  const hung = work.state.lead?.hungReads.filter(({ until }) => work.now.monotonic < until) ?? [];
  const isHung = (key: string): boolean => hung.some(({ tag }) => tag === tagOf(key));
  // Equal reads run once. The watchers of one read come back together.
  const keys = [...new Set(all.map(({ key }) => key))].filter((key) => key !== '' && !isHung(key));
  const { readings, declined } = readAll(work, kind, keys);
  if (declined === 'hung' && keys[0] !== undefined) {
    const forMs = limitMsOf(work.limiter, kind) + HUNG_FOR * work.state.tuning.electionTimeoutMs;
    hung.push({ tag: tagOf(keys[0]), until: work.now.monotonic + forMs });
    if (leadsResults(work)) changeLead(work, { hungReads: hung });
  }
  const left: OpenRead[] = [];
  for (const { open, request, key } of all) {
    const { asker } = open;
    const reading = readings.get(key);
    if (!('read' in request)) respond(work, asker, encodeAnswer(answerOwn(request)));
    else if (request.version !== undefined && request.version > replica.version)
      respond(work, asker, tooNew(replica, request.version));
    else if (isHung(key)) respond(work, asker, encodeAnswer(tooSlow(work.limiter, 'slowReads')));
    else if (declined === 'untrusted') respond(work, asker, encodeAnswer(retry(UNTRUSTED)));
    else if (reading === undefined) left.push(open);
    else if (request.seen === undefined) respond(work, asker, reading.answer);
    else beginWatch(work, asker, request, key, reading);
  }
  return left;
}

/** It lacks the reads for which no time was left. */
function readAll(
  work: Work,
  kind: Limited,
  keys: readonly string[],
): { readonly readings: Map<string, Reading>; readonly declined?: Declined | undefined } {
  if (keys.length === 0) return { readings: new Map() };
  const { version, contents, now: lastNow } = replicaOf(work);
  const code = codeAt(work.code, version);
  const now = Math.max(lastNow, wallOfMajority(work));
  const { items, declined } = runLimited<readonly [string, Reading]>(
    work.limiter,
    kind,
    (_, count, enter) => {
      const key = keys[count];
      if (key === undefined) return undefined;
      enter(`a read of "${code.name}"`, () => [key]);
      const [name, input] = readValue(key) as [string, unknown];
      let readsTime = false;
      const context = {
        get now(): number {
          readsTime = true;
          return now;
        },
      };
      const answer = runRead(code, contents, name, input, context, work.isForDebugger);
      return [key, { answer, readsTime }];
    },
  );
  if (items.some(([, { readsTime }]) => readsTime)) work.readTimes.push(now);
  return { readings: new Map(items), declined };
}

/** It has 64 bits. */
export function tagOf(answer: string): string {
  return [1, 2].map((seed) => finish(mixText(seed, answer)).toString(36)).join('-');
}

function tagged(answer: string, tag: string): string {
  return answer.startsWith(DONE) ? `${answer.slice(0, -1)},"tag":"${tag}"}` : answer;
}

function beginWatch(
  work: Work,
  asker: Asker,
  { seen, waitMs = Infinity }: ReadRequest,
  key: string,
  reading: Reading,
): void {
  const { state, now } = work;
  const tag = tagOf(reading.answer);
  if (tag !== seen || !reading.answer.startsWith(DONE))
    return respond(work, asker, tagged(reading.answer, tag));
  // Beyond the limit, clients poll.
  if (!leadsResults(work) || leadOf(work).watchers >= MAX_WATCHES) return respond(work, asker, UNCHANGED);
  const watch = withReading(work, key, reading, tag);
  const until = now.monotonic + Math.min(waitMs, LONGEST_WAIT * state.tuning.electionTimeoutMs);
  setWatch(work, key, { ...watch, waiting: [...watch.waiting, { asker, until }] });
  const { watched } = leadOf(work);
  changeLead(work, { watched: { ...watched, dueAt: Math.min(watched.dueAt, until) } });
}

/** Answers those who have seen something else. */
function withReading(work: Work, key: string, { answer, readsTime }: Reading, tag: string): Watch {
  const { waiting = [], tag: seen } = mapGet(leadOf(work).watches, key) ?? {};
  if (seen !== tag) for (const { asker } of waiting) respond(work, asker, tagged(answer, tag));
  return { tag, index: work.state.applied, readsTime, waiting: seen === tag ? waiting : [] };
}

function setWatch(work: Work, key: string, watch: Watch): void {
  const { watches, watchers } = leadOf(work);
  changeLead(work, {
    watches: watch.waiting.length === 0 ? mapDelete(watches, key) : mapSet(watches, key, watch),
    watchers: watchers + watch.waiting.length - (mapGet(watches, key)?.waiting.length ?? 0),
  });
}

/** Runs the reads of the watches again: at once after a quiet time, and otherwise once in a heartbeat. */
export function checkWatches(work: Work): void {
  const { watches, watched } = leadOf(work);
  if (watches.size === 0) return;
  const { applied, tuning } = work.state;
  const now = work.now.monotonic;
  const mayRun = now - watched.at >= tuning.heartbeatIntervalMs;
  if (now < watched.dueAt && !(mayRun && watched.index < applied)) return;
  const isStale = ({ index, readsTime }: Watch): boolean => mayRun && (index < applied || readsTime);
  const stale: string[] = [];
  mapForEach(watches, (key, watch) => {
    if (isStale(watch)) stale.push(key);
  });
  const { readings } = readAll(work, 'watches', stale);
  let dueAt = (mayRun ? now : watched.at) + tuning.heartbeatIntervalMs;
  mapForEach(watches, (key, before) => {
    const reading = readings.get(key);
    const watch = reading === undefined ? before : withReading(work, key, reading, tagOf(reading.answer));
    // Without time for its read, a watch ends. Its client asks again, and that read may take a long turn.
    const hasEnded = (until: number): boolean => until <= now || (isStale(before) && reading === undefined);
    for (const { asker, until } of watch.waiting) {
      if (hasEnded(until)) respond(work, asker, UNCHANGED);
      else dueAt = Math.min(dueAt, until);
    }
    const waiting = watch.waiting.filter(({ until }) => !hasEnded(until));
    if (watch !== before || waiting.length < before.waiting.length)
      setWatch(work, key, { ...watch, waiting });
  });
  changeLead(work, {
    watched: { at: stale.length > 0 ? now : watched.at, index: mayRun ? applied : watched.index, dueAt },
  });
}
