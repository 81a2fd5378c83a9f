/**
 * Sends requests over HTTP to any of several nodes. An operation goes to the leader of its partition if that is known
 * (`routes.ts`), otherwise to the node that answered last, and then to the other nodes in turn. So once one operation finds a
 * node down, later operations avoid that node. Concurrent operations share an HTTP request (`http-calls.ts`).
 */

import { randomFillSync } from 'node:crypto';

import { urlAt } from './common/base-url.js';
import { createHttpAdminPort } from './http-admin-port.js';
import { healthyNodes } from './common/healthy-node.js';
import { createHttpCalls } from './http-calls.js';
import { createHttpWatchPort } from './http-watch-port.js';
import { exchange, openConnections, type ConnectionOptions } from './common/http.js';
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
import { hasRows, isDoneOnce, isMustRetry } from './request.js';
import { parseObject, type Fields } from './common/json-body.js';
import { routeOf } from './rest-route.js';
import { createRoutes } from './routes.js';
import { checkEndpoints } from './common/base-url.js';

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
export function createHttpPort({ endpoints, tls, routed = true, adminApiKey }: HttpPortOptions): ClientPort {
  checkEndpoints(endpoints);
  const connections = openConnections(tls);
  const calls = createHttpCalls(connections);
  const closing = new AbortController();
  let preferred = 0;
  const leavingUntil: number[] = [];
  const healthy = healthyNodes(endpoints, connections);
  const routes =
    routed && endpoints.length > 1 ? createRoutes(endpoints, fetchMap, () => performance.now()) : undefined;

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

  async function fetchMap(): Promise<Fields | undefined> {
    const url = urlAt(endpoints[preferred] as string, '/v1/cluster/routing');
    const got = await exchange({ method: 'GET', url, timeoutMs: MAP_TIMEOUT_MS, connections });
    return got.type === 'Answered' && got.status === 200 ? parseObject(got.body) : undefined;
  }

  function prepare<A extends ClientRequest>(ask: A, near?: string, id?: OperationId): Prepared<A> {
    const { path, body: fields, read } = routeOf(ask);
    const text = fields === undefined ? undefined : JSON.stringify(fields);
    const body = text !== undefined && isDoneOnce(ask) ? withOperationId(text, id) : text;
    const extraMs = waitMsOf(ask) + (body?.length ?? 0) / SLOWEST_BYTES_PER_MS;
    let place: number | undefined = placeNamed(near);
    // After a failed attempt, the call no longer shares an HTTP request with other calls. So it works even if a proxy rejects or
    // delays such joined requests.
    let mayJoin = !hasRows(ask);

    async function attempt({ timeoutMs, patienceMs, mayRepeat, signal }: AttemptLimits): Promise<Attempt<A>> {
      const routedTo = place === undefined ? routes?.placeOf(ask) : undefined;
      const first = place ?? routedTo ?? healthy.from(preferred);
      const here = place === undefined && ask.type === 'Begin' ? staying(first) : first;
      place = (here + 1) % endpoints.length;
      const endpoint = endpoints[here] as string;
      const startedAt = performance.now();
      const got = await calls.send({
        endpoint,
        path,
        body,
        mayJoin,
        timeoutMs: mayRepeat
          ? Math.min(timeoutMs, Math.min(patienceMs, ATTEMPT_TIMEOUT_MS) + extraMs)
          : timeoutMs,
        signal,
      });
      mayJoin &&= got.type === 'Answered' && got.status === 200;
      if (got.type === 'Answered' && got.isClosing) leavingUntil[here] = performance.now() + LEAVING_MS;
      const result = understand(got, endpoint, (fields) => {
        routes?.learn(fields, ask);
        return read(fields);
      });
      const isGood = result.type === 'Answered' && !isMustRetry(ask, result.answer);
      // An abort or a timeout of the caller is no evidence that the node is down.
      const isGivenUp = signal?.aborted === true || performance.now() - startedAt >= timeoutMs;
      if (result.type === 'Failed') healthy.failed(here);
      if (result.type === 'Failed' && !isGivenUp) routes?.avoid(here);
      else if (isGood) routes?.trust(here);
      // `preferred` is the node for operations whose leader is unknown. A success at a partition's known leader does not change
      // it.
      if (isGood) preferred = routedTo === undefined ? here : preferred;
      else if (preferred === here && result.type !== 'Refused') preferred = place;
      return result;
    }
    return { attempt };
  }

  return {
    breadth: endpoints.length,
    prepare,
    watches: createHttpWatchPort(endpoints, closing.signal, tls),
    admin: createHttpAdminPort({ endpoints, connections, adminApiKey, closing: closing.signal }),
    isClosed: () => closing.signal.aborted,
    close() {
      closing.abort();
      calls.close();
      connections.destroy();
      return Promise.resolve();
    },
  };
}

const ADMISSION_WAIT_MS = 5_000;

/** How long the node itself may wait before it answers. */
function waitMsOf(ask: ClientRequest): number {
  if (ask.type !== 'Begin') return 0;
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

/** 52 random bits: a number that JSON carries exactly, and never zero. */
function randomHalf(): number {
  if (used === random.length) {
    randomFillSync(random);
    used = 0;
  }
  used += 2;
  return ((random[used - 1] ?? 0) >>> 12) * 0x1_0000_0000 + (random[used - 2] ?? 0) + 1;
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
    if (typeof fields?.['type'] === 'number') return { type: 'Answered', answer: read(fields), endpoint };
    return { type: 'Failed', reason: 'its answer cannot be read', endpoint, sent: true };
  }
  const message = fields?.['message'];
  const reason = typeof message === 'string' ? message : `HTTP status ${got.status}`;
  if (got.status < 500 && !COME_BACK.includes(got.status)) return { type: 'Refused', reason, endpoint };
  return { type: 'Failed', reason, endpoint, sent: true };
}
