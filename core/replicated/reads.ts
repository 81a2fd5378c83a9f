/** Runs the user's reads, always on the committed state. `watches.ts` keeps those that wait for another answer. */

import { readValue, writeValue } from '../data/tagged-json.js';
import { ELSEWHERE, FATAL, UNTRUSTED, type Declined } from '../machine/supervision.js';
import { codeAt, runRead } from './code.js';
import { limitOf } from './internal-limits.js';
import type { OpenRead } from './lead.js';
import { changeLead, leadOf, replicaOf, respond, wallOfMajority } from './leading.js';
import { mayRunLong } from './long-turns.js';
import { refused, retry, type Answer, type Request } from './protocol.js';
import { answerBytesOfTurn, answerRead, hasRoomFor } from './read-answers.js';
import { encodeAnswer, tooNew } from './replica.js';
import type { Work } from './state.js';
import { limitMsOf, runLimited, tooSlow, type Limited } from './time-limits.js';
import { collectUses } from './uses.js';
import { answerAtOnce, beginWatch, checkWatches, isKnownUnchanged, tagOf, type Reading } from './watches.js';

/** In election timeouts. The client of a read that hangs has left when the time is up, so its next try gets the refusal. */
const HUNG_FOR = 20;
const NO_TIME = encodeAnswer(retry('other reads have used up the time'));

/** @param ready stale reads, and those for which Raft has confirmed the leadership. */
export function serveReads(
  work: Work,
  ready: readonly OpenRead[],
  answerOwn: (request: Request) => Answer,
): void {
  const turnAway = (reads: readonly OpenRead[]): void => {
    for (const { asker } of reads) respond(work, asker, NO_TIME);
  };
  if (!leads(work)) return turnAway(serveWithin(work, 'slowReads', ready, answerOwn));
  const left = serveWithin(work, 'reads', ready, answerOwn);
  if (left.length > 0) {
    const all = [...leadOf(work).slowReads, ...left];
    const most = limitOf(work.state.tuning, 'slowReads');
    changeLead(work, { slowReads: all.slice(0, most) });
    turnAway(all.slice(most));
  }
  const { slowReads } = leadOf(work);
  if (slowReads.length === 0 || !mayRunLong(work, 'slowReads')) return;
  // The reads that have waited get their own room, so that new ones cannot starve them.
  work.answeredBytes = 0;
  changeLead(work, { slowReads: serveWithin(work, 'slowReads', slowReads, answerOwn) });
}

function leads(work: Work): boolean {
  return work.group.raft.role === 'leader';
}

/** Returns the reads for which no time or memory was left. */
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
    const key = 'read' in request ? writeValue([request.read, request.input]) : '';
    const seen = 'read' in request && leads(work) ? request.seen : undefined;
    return { open, request, key, seen, isKnown: seen !== undefined && isKnownUnchanged(work, key, seen) };
  });
  const hung = work.state.lead?.hungReads.filter(({ until }) => work.now.monotonic < until) ?? [];
  const isHung = (key: string): boolean => hung.some(({ tag }) => tag === tagOf(key));
  // Equal reads run once. The watchers of one read come back together.
  const unknown = all.filter(({ isKnown }) => !isKnown);
  const keys = [...new Set(unknown.map(({ key }) => key))].filter((key) => key !== '' && !isHung(key));
  const watched = new Set(all.flatMap(({ key, seen }) => (seen === undefined ? [] : key)));
  const { readings, declined } = readAll(work, kind, keys, watched);
  if (declined === 'hung' && keys[0] !== undefined) {
    const forMs = limitMsOf(work.limiter, kind) + HUNG_FOR * work.state.tuning.electionTimeoutMs;
    hung.push({ tag: tagOf(keys[0]), until: work.now.monotonic + forMs });
    if (leads(work)) changeLead(work, { hungReads: hung });
  }
  const left: OpenRead[] = [];
  for (const { open, request, key, seen, isKnown } of all) {
    const { asker } = open;
    const reading = readings.get(key);
    if (!('read' in request)) respond(work, asker, encodeAnswer(answerOwn(request)));
    else if (request.version !== undefined && request.version > replica.version)
      respond(work, asker, tooNew(replica, request.version));
    else if (isHung(key)) respond(work, asker, encodeAnswer(tooSlow(work.limiter, 'slowReads')));
    else if (declined === 'untrusted') respond(work, asker, encodeAnswer(retry(UNTRUSTED)));
    // If another request of this turn has run the same read, that may have removed the kept watch from a full table.
    else if (isKnown) beginWatch(work, asker, request, key, reading);
    else if (key === keys[0] && declined === 'elsewhere')
      respond(work, asker, encodeAnswer(retry(ELSEWHERE)));
    else if (key === keys[0] && declined === 'fatal')
      respond(work, asker, encodeAnswer(refused('handlerFailed', FATAL)));
    else if (reading === undefined || !hasRoomFor(work, reading.answer)) left.push(open);
    else if (request.seen === undefined) answerRead(work, asker, reading.answer);
    else if (seen === undefined) answerRead(work, asker, answerAtOnce(reading, request.seen));
    else beginWatch(work, asker, request, key, reading);
  }
  return left;
}

/** It lacks the reads for which no time or memory was left. @param watched the keys whose uses are wanted. */
function readAll(
  work: Work,
  kind: Limited,
  keys: readonly string[],
  watched: ReadonlySet<string>,
): { readonly readings: Map<string, Reading>; readonly declined?: Declined | undefined } {
  if (keys.length === 0) return { readings: new Map() };
  const { version, contents, now: lastNow } = replicaOf(work);
  const code = codeAt(work.code, version);
  const now = Math.max(lastNow, wallOfMajority(work));
  const { items, declined } = runLimited<readonly [key: string, Reading, bytesSoFar: number]>(
    work.limiter,
    kind,
    (last, count, enter) => {
      const [key, bytes] = [keys[count], last?.[2] ?? 0];
      if (key === undefined || bytes >= answerBytesOfTurn(work)) return undefined;
      enter(`a read of "${code.name}"`, () => [key]);
      const [name, input] = readValue(key) as [string, unknown];
      let readsTime = false;
      const context = {
        get now(): number {
          readsTime = true;
          return now;
        },
      };
      const used = watched.has(key) ? collectUses(work.state.tuning) : undefined;
      const answer = runRead(code, contents, name, input, context, work.isForDebugger, used);
      return [key, { answer, readsTime, ...(used && { uses: used.uses() }) }, bytes + answer.length];
    },
  );
  if (items.some(([, { readsTime }]) => readsTime)) work.readTimes.push(now);
  return { readings: new Map(items.map(([key, reading]) => [key, reading])), declined };
}

/** The node must lead. */
export function serveWatches(work: Work): void {
  checkWatches(work, (keys) => readAll(work, 'watches', keys, new Set(keys)).readings);
}
