/**
 * Sends the calls of a client. A call is sent at once if no other is in progress. Otherwise it waits a moment
 * (`common/gathering.ts`), and all waiting calls for one node are joined into one HTTP request (`joined-request.ts`).
 */

import { JOINED_PATH, MAX_JOINED_BYTES, MAX_JOINED_CALLS } from '../protocol/joined-calls.js';
import { urlAt } from '../../service/client/base-url.js';
import { Gathering } from '../../service/client/gathering.js';
import { requestOf, type Connections } from '../../service/client/http.js';
import { ENVELOPE_BYTES, sendJoined, type PendingCall, type Reply } from './joined-request.js';
import { parseObject } from '../../service/client/json-body.js';

export interface HttpCall {
  /** A base URL. */
  readonly endpoint: string;
  readonly path: string;
  /** JSON text; undefined for a GET. */
  readonly body: string | undefined;
  readonly mayJoin: boolean;
  /** The node may keep the call until a lock is free. */
  readonly waits?: boolean;
  /** The call waits only for a small share of this for others to join it. */
  readonly timeoutMs: number;
}

export interface HttpCalls {
  /** Calls `done` once, asynchronously. @returns a function that ends the call, and calls `done` at once. */
  send(call: HttpCall, done: (reply: Reply) => void): (reason: string) => void;
  /** Fails the calls that have not been sent yet. */
  close(): void;
}

/** A call with a larger body is sent alone, because it gains little from sharing an HTTP request. */
const MAX_BODY_CHARACTERS = 8 << 10;
/**
 * If a node or a proxy refuses several calls in one request, calls are sent singly for this time. Then joining is tried again,
 * because the node may have been upgraded.
 */
const ALONE_MS = 60_000;
const WAITING_SHARE = 0.2;

/** The calls that wait to be sent together to one endpoint. */
interface Queue {
  calls: PendingCall[];
  readonly gathering: Gathering;
  /** They tell `gathering` of each request. */
  readonly connections: Connections;
}

/** So many calls that wait for locks each get a connection. The node then notices at once if one of them is cancelled. */
const WAITING_ALONE = 64;

export function createHttpCalls(connections: Connections): HttpCalls {
  // Other calls would take the open requests of waiters for a sign of load, and wait to share a request.
  const [prompt, waiting] = [createLane(connections, 1), createLane(connections, WAITING_ALONE)];
  return {
    send: (call, done) => (call.waits === true ? waiting : prompt).send(call, done),
    close() {
      prompt.close();
      waiting.close();
    },
  };
}

/** @param joinsFrom the number of calls in progress from which further ones are joined. */
function createLane(connections: Connections, joinsFrom: number): HttpCalls {
  const queues = new Map<string, Queue>();
  const aloneUntil = new Map<string, number>();
  /** A cache of parsed URLs, by endpoint and path. It stays small, because there are few of both. */
  const urls = new Map<string, URL>();
  let underWay = 0;

  function urlOf(endpoint: string, path: string): URL {
    let url = urls.get(endpoint + path);
    if (url === undefined) urls.set(endpoint + path, (url = urlAt(endpoint, path)));
    return url;
  }

  function queueOf(endpoint: string): Queue {
    let queue = queues.get(endpoint);
    if (queue !== undefined) return queue;
    const gathering = new Gathering();
    const ask: Connections['ask'] = (url, request, done, streaming) => {
      gathering.begin();
      const ended: typeof done = (outcome) => {
        gathering.end();
        done(outcome);
      };
      return connections.ask(url, request, ended, streaming);
    };
    queues.set(endpoint, (queue = { calls: [], gathering, connections: { ...connections, ask } }));
    return queue;
  }

  function sendAlone(endpoint: string, call: PendingCall): void {
    const { path, body } = call;
    const url = urlOf(endpoint, path);
    const request =
      body === undefined ? ({ method: 'GET', url } as const) : ({ method: 'POST', url, body } as const);
    call.giveUp = queueOf(endpoint).connections.ask(
      url,
      requestOf(request, connections.headers),
      (outcome) => {
        if (outcome.type !== 'Answered') return call.done?.(outcome);
        const { status, body: text, keepsMs } = outcome.answer;
        call.done?.({ type: 'Answered', status, fields: parseObject(text), isClosing: keepsMs === 0 });
      },
    );
  }

  function sendTogether(endpoint: string, calls: readonly PendingCall[]): void {
    const [first] = calls;
    if (first === undefined) return;
    if (calls.length === 1) return sendAlone(endpoint, first);
    sendJoined(queueOf(endpoint).connections, urlOf(endpoint, JOINED_PATH), calls, {
      sendAlone: (call) => sendAlone(endpoint, call),
      sendAgain: (call) => enqueue(endpoint, call),
      notUnderstood: () => aloneUntil.set(endpoint, performance.now() + ALONE_MS),
    });
  }

  function flush(endpoint: string, queue: Queue): void {
    const due = queue.calls;
    queue.calls = [];
    let calls: PendingCall[] = [];
    let bytes = ENVELOPE_BYTES;
    for (const call of due) {
      if (call.done === undefined) continue;
      const own = ENVELOPE_BYTES + call.path.length + Buffer.byteLength(call.body ?? '');
      if (calls.length === MAX_JOINED_CALLS || bytes + own > MAX_JOINED_BYTES) {
        sendTogether(endpoint, calls);
        calls = [];
        bytes = ENVELOPE_BYTES;
      }
      calls.push(call);
      bytes += own;
    }
    sendTogether(endpoint, calls);
  }

  function enqueue(endpoint: string, call: PendingCall): void {
    const queue = queueOf(endpoint);
    call.giveUp = undefined;
    if (queue.calls.push(call) > 1) return;
    queue.gathering.whenDue(
      () => flush(endpoint, queue),
      !connections.hasIdle(urlOf(endpoint, JOINED_PATH).origin),
    );
  }

  function isJoined({ endpoint, body, mayJoin }: HttpCall): boolean {
    if (!mayJoin || underWay < joinsFrom || body === undefined || body.length > MAX_BODY_CHARACTERS)
      return false;
    const until = aloneUntil.get(endpoint);
    return until === undefined || until <= performance.now();
  }

  return {
    send(asked, settle) {
      const call: PendingCall = {
        path: asked.path,
        body: asked.body,
        giveUp: undefined,
        done(reply) {
          call.done = undefined;
          underWay -= 1;
          settle(reply);
        },
      };
      if (isJoined(asked)) enqueue(asked.endpoint, call);
      else sendAlone(asked.endpoint, call);
      underWay += 1;
      queueOf(asked.endpoint).gathering.leaveWithin(WAITING_SHARE * asked.timeoutMs);
      return (reason) =>
        call.giveUp === undefined ? call.done?.({ type: 'Unreachable', reason }) : call.giveUp(reason);
    },
    close() {
      for (const queue of queues.values())
        for (const call of queue.calls) call.done?.({ type: 'Unreachable', reason: 'the client is closed' });
    },
  };
}
