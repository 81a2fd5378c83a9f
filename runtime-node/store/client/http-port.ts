/**
 * Sends requests over HTTP to any of several nodes. An operation goes to the leader of its partition if that is known
 * (`routes.ts`), otherwise to the node that answered last, and then to the other nodes in turn. So once one operation finds a
 * node down, later operations avoid that node. Scripts that can share a commit go to one node (`script-node.ts`).
 * Concurrent operations share an HTTP request (`http-calls.ts`). `common/attempts.ts` decides when an attempt is sent.
 */

import { randomFillSync } from 'node:crypto';

import { textOfMark, type Mark } from '../../../core/operations/mark.js';
import { Marks, RENEWALS_AT_ONCE, type MarkNews } from '../../../core/operations/marked-call.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { markNewsIn } from '../protocol/mark-fields.js';
import { markedCall } from './marks.js';
import { urlAt } from '../../service/client/base-url.js';
import { createHttpAdminPort } from './http-admin-port.js';
import { Attempts, Pacing, type Verdict } from '../../service/client/attempts.js';
import { healthyNodes } from '../../service/client/healthy-node.js';
import { createHttpCalls } from './http-calls.js';
import { createHttpWatchPort } from './http-watch-port.js';
import {
  exchange,
  openConnections,
  type ConnectionOptions,
  type Connections,
} from '../../service/client/http.js';
import { COME_BACK, type Reply } from './joined-request.js';
import type {
  AnswerTo,
  Attempt,
  AttemptLimits,
  BeginRequest,
  ClientPort,
  ClientRequest,
  OperationId,
  Prepared,
} from './port.js';
import { changesSomething, goesFirst, hasRows, isDoneOnce, isMustRetry, lockWaitOf } from './request.js';
import { parseObject, retryAfterIn, type Fields } from '../../service/client/json-body.js';
import { routeOf } from './rest-route.js';
import { createRoutes, firstLeaderIn } from './routes.js';
import { createScriptNode } from './script-node.js';
import { checkEndpoints } from '../../service/client/base-url.js';

export interface HttpPortOptions {
  /** Base URLs. */
  readonly endpoints: readonly string[];
  readonly tls?: ConnectionOptions;
  /** Whether to learn the leaders of partitions and send requests to them directly. Default true. */
  readonly routed?: boolean;
  readonly adminApiKey?: string | undefined;
}

/** The routing map is fetched in the background, so its timeout can be long. */
const MAP_TIMEOUT_MS = 10_000;
/** A node that has not answered within this time may be down. The request is then sent to another node, with the same operation id. */
const ATTEMPT_TIMEOUT_MS = 3_000;
/** The slowest upload rate that is tolerated. The timeouts of an attempt grow by the time that its body takes at this rate. */
const SLOWEST_BYTES_PER_MS = 10_000;
/** How long new sessions avoid a node that has announced its stop. It is about as long as a node takes to stop. */
const LEAVING_MS = 5_000;

/** @throws TypeError for no endpoint, or one that is no URL. */
export function createHttpPort(
  { endpoints, tls, routed = true, adminApiKey }: HttpPortOptions,
  connections: Connections = openConnections(tls),
): ClientPort {
  checkEndpoints(endpoints);
  const calls = createHttpCalls(connections);
  const closing = new AbortController();
  let preferred = 0;
  const leavingUntil: number[] = [];
  const origins = endpoints.map((endpoint) => new URL(endpoint).origin);
  const healthy = healthyNodes(origins.length, (place) => connections.isAvoided(origins[place] as string));
  const pacing = new Pacing(endpoints.length);
  const marks = new Marks(() => performance.now());
  const routes =
    routed && endpoints.length > 1
      ? createRoutes(
          endpoints,
          () => fetchMap(preferred),
          () => performance.now(),
        )
      : undefined;
  const scriptNode =
    routes &&
    createScriptNode(
      async (place) => firstLeaderIn(await fetchMap(place), endpoints),
      () => performance.now(),
    );

  function placeNamed(endpoint: string | undefined): number | undefined {
    const found = endpoint === undefined ? -1 : endpoints.indexOf(endpoint);
    return found < 0 ? undefined : found;
  }

  /**
   * Picks the node for a new session. A session ends with its node, so nodes that have just announced their stop are skipped if
   * possible.
   */
  function staying(first: number): number {
    const places = endpoints.map((_, i) => (first + i) % endpoints.length);
    return places.find((place) => (leavingUntil[place] ?? 0) <= performance.now()) ?? first;
  }

  function anyNode(ask: ClientRequest): number {
    const place = pacing.withRoom(healthy.from(preferred), healthy.isWell);
    return ask.type === 'Begin' ? staying(place) : place;
  }

  /** The node on which scripts meet, or another one while that has no room. Undefined if there is none, or if it is not well. */
  function sharingNode(): number | undefined {
    const place = scriptNode?.place();
    return place === undefined || !healthy.isWell(place) ? undefined : pacing.withRoom(place, healthy.isWell);
  }

  function passOver(place: number): void {
    if (preferred === place) preferred = (place + 1) % endpoints.length;
  }

  function avoid(place: number): void {
    healthy.failed(place);
    routes?.avoid(place);
    passOver(place);
  }

  async function fetchMap(place: number): Promise<Fields | undefined> {
    if (closing.signal.aborted) return undefined;
    const url = urlAt(endpoints[place] as string, '/v1/cluster/routing');
    const got = await exchange({ method: 'GET', url, timeoutMs: MAP_TIMEOUT_MS, connections });
    return got.type === 'Answered' && got.status === 200 ? parseObject(got.body) : undefined;
  }

  function prepare<A extends ClientRequest>(ask: A, near?: string, id?: OperationId): Prepared<A> {
    const { path, body: fields, read } = routeOf(ask);
    const text = fields === undefined ? undefined : JSON.stringify(fields);
    const body = text !== undefined && isDoneOnce(ask) ? withOperationId(text, id) : text;
    const extraMs = waitMsOf(ask) + (body?.length ?? 0) / SLOWEST_BYTES_PER_MS;
    let place: number | undefined = placeNamed(near);
    let mayJoin = !hasRows(ask);
    let lost = 0;
    const waits = lockWaitOf(ask) > 0;
    const isShared = scriptNode?.takes(ask) === true;
    const marked = markedCall(marks, ask);
    const attempts = new Attempts<Attempt<A>>(pacing, {
      judge: (result) => verdictOn(ask, result),
      wasHarmless: (result) =>
        result.type === 'Failed' ? !result.sent : result.type === 'Answered' && result.isUnexecuted === true,
      goesFirst: goesFirst(ask),
      waits,
      awaitsNewest: changesSomething(ask) && !isDoneOnce(ask),
    });

    async function attempt(limits: AttemptLimits): Promise<Attempt<A>> {
      const { timeoutMs, patienceMs, mayRepeat, isPatient, signal } = limits;
      const routedTo = place === undefined ? routes?.placeOf(ask) : undefined;
      const isBound = routedTo !== undefined || (near !== undefined && endpoints[place ?? -1] === near);
      const sharedAt = isShared && place === undefined ? sharingNode() : undefined;
      const here = place ?? routedTo ?? sharedAt ?? anyNode(ask);
      place = (here + 1) % endpoints.length;
      const endpoint = endpoints[here] as string;
      const deadline = performance.now() + timeoutMs;
      let isPassedOver = false;

      function take(got: Reply): Attempt<A> {
        // Such a call goes alone from now on. So it works even if a proxy rejects or drops joined requests.
        if (got.type === 'Answered' ? got.status !== 200 : got.type === 'Lost' && (lost += 1) > 1)
          mayJoin = false;
        if (got.type === 'Answered' && got.isClosing) {
          leavingUntil[here] = performance.now() + LEAVING_MS;
          scriptNode?.leave(here);
        }
        const result = understand(got, endpoint, (fields) => {
          routes?.learn(fields, ask);
          return read(fields);
        });
        if (isShared && isTroubleForScripts(ask, result)) scriptNode?.leave(here);
        else if (isShared) scriptNode?.answered(here);
        if (result.type === 'Refused') return result;
        if (verdictOn(ask, result) === 'final') {
          healthy.answered(here);
          // A late answer must not bring the other calls back to a slow node.
          if (isPassedOver) return result;
          routes?.trust(here);
          // `preferred` is the node for operations whose leader is unknown. A success at a partition's known leader, or at
          // the node for scripts, does not change it.
          if (routedTo === undefined && sharedAt === undefined) preferred = here;
          return result;
        }
        // An abort or a timeout of the caller is no evidence that the node is down.
        const isGivenUp = signal?.aborted === true || performance.now() >= deadline - 1;
        if (result.type === 'Failed' && !isGivenUp) avoid(here);
        else passOver(here);
        return result;
      }

      /** Sends the request, and again if it only lacked a fresh mark. @returns a function that ends the attempt. */
      function send(done: (result: Attempt<A>) => void): (reason: string) => void {
        let end: (reason: string) => void;
        const sendOnce = (renewals: number): void => {
          const mark = marked?.send();
          end = calls.send(
            { endpoint, path, body: withMark(body, mark), mayJoin, waits, timeoutMs },
            (got) => {
              if (mark === undefined) return done(take(got));
              const news = newsIn(got);
              const verdict = marked?.ended(mark, news);
              if (verdict === 'renewed' && renewals < RENEWALS_AT_ONCE) return sendOnce(renewals + 1);
              const result = take(got);
              if (result.type !== 'Answered' || !isMustRetry(ask, result.answer)) return done(result);
              done({ ...result, isUnexecuted: news.isUnexecuted, isForgotten: verdict === 'forgotten' });
            },
          );
        };
        sendOnce(0);
        return (reason) => end(reason);
      }

      const tried = await attempts.next({
        place: here,
        timeoutMs,
        patienceMs: Math.min(patienceMs, ATTEMPT_TIMEOUT_MS) + extraMs,
        mayRepeat,
        isPatient,
        signal,
        send,
      });
      const isOverloaded =
        tried.type === 'Ended' ? verdictOn(ask, tried.result) === 'overloaded' : tried.type === 'NoRoom';
      if (isOverloaded && isBound) place = routedTo === undefined ? here : undefined;
      if (tried.type === 'Ended') return tried.result;
      const { reason } = tried;
      if (tried.type === 'NoRoom') return { type: 'Failed', reason, endpoint, sent: false, hasNoRoom: true };
      isPassedOver = true;
      if (tried.isSilent) avoid(here);
      return { type: 'Failed', reason, endpoint, sent: tried.isSent };
    }
    return { attempt, hasAnswer: () => attempts.hasResult(), giveUp: () => attempts.giveUp() };
  }

  return {
    breadth: endpoints.length,
    prepare,
    watches: createHttpWatchPort(endpoints, closing.signal, tls),
    admin: createHttpAdminPort({ endpoints, connections, adminApiKey, closing: closing.signal }),
    isClosed: () => closing.signal.aborted,
    close() {
      closing.abort();
      pacing.close();
      calls.close();
      connections.destroy();
      return Promise.resolve();
    },
  };
}

const ADMISSION_WAIT_MS = 5_000;

/** How long the node itself may wait before it answers. */
function waitMsOf(ask: ClientRequest): number {
  if (ask.type !== 'Begin') return lockWaitOf(ask);
  const { admissionWaitMs } = (ask as BeginRequest).options;
  return admissionWaitMs > 0 ? admissionWaitMs : ADMISSION_WAIT_MS;
}

/** Random words are fetched in batches, because one call costs more than the rest of making an id. */
const random = new Uint32Array(1_024);
let used = random.length;

/** Adds the operation id to a request body. @param body the text of a JSON object with at least one field. */
function withOperationId(body: string, id?: OperationId): string {
  return `{"operationIdHigh":${id?.high ?? randomHalf()},"operationIdLow":${id?.low ?? randomHalf()},${body.slice(1)}`;
}

function withMark(body: string | undefined, mark: Mark | undefined): string | undefined {
  return body === undefined || mark === undefined ? body : `{"mark":"${textOfMark(mark)}",${body.slice(1)}`;
}

function newsIn(got: Reply): MarkNews {
  return got.type === 'Answered' ? markNewsIn(got.fields) : { isUnexecuted: got.type !== 'Lost' };
}

/** 52 random bits: a number that JSON carries exactly, and never zero. */
function randomHalf(): number {
  if (used === random.length) {
    randomFillSync(random);
    used = 0;
  }
  used += 2;
  return ((random[used - 1] ?? 0) >>> 12) * 0x1_0000_0000 + (random[used - 2] ?? 0) + 1;
}

function verdictOn<A extends ClientRequest>(ask: A, result: Attempt<A>): Verdict {
  if (result.type !== 'Answered') return result.type === 'Refused' ? 'final' : 'failed';
  if (result.retryAfterMs !== undefined) return 'overloaded';
  return isMustRetry(ask, result.answer) ? 'failed' : 'final';
}

/** A refusal for overload is none, because the node's window then sends only the excess to other nodes. */
function isTroubleForScripts<A extends ClientRequest>(ask: A, result: Attempt<A>): boolean {
  if (result.type !== 'Answered') return true;
  return verdictOn(ask, result) === 'failed' || result.answer.code === ScriptCode.admissionRefused;
}

function understand<A extends ClientRequest>(
  got: Reply,
  endpoint: string,
  read: (fields: Readonly<Record<string, unknown>>) => AnswerTo<A>,
): Attempt<A> {
  if (got.type !== 'Answered') {
    const isHopeless = got.type === 'Unreachable' && got.isHopeless === true;
    return { type: 'Failed', reason: got.reason, endpoint, sent: got.type === 'Lost', isHopeless };
  }
  const { fields } = got;
  if (got.status === 200) {
    if (typeof fields?.['type'] !== 'number')
      return { type: 'Failed', reason: 'its answer cannot be read', endpoint, sent: true };
    const answered = { type: 'Answered', answer: read(fields), endpoint } as const;
    const retryAfterMs = retryAfterIn(fields);
    return retryAfterMs === undefined ? answered : { ...answered, retryAfterMs };
  }
  const message = fields?.['message'];
  const reason = typeof message === 'string' ? message : `HTTP status ${got.status}`;
  if (got.status < 500 && !COME_BACK.includes(got.status)) return { type: 'Refused', reason, endpoint };
  return { type: 'Failed', reason, endpoint, sent: true };
}
