/** The requests of the browser client. Each is retried at the next node until one answers, by the rules of all clients (`attempts.ts`). */

import { readValue } from '../../../core/data/tagged-json.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { textOfMark } from '../../../core/operations/mark.js';
import { FORGOTTEN_CALL, MarkedCall, Marks, RENEWALS_AT_ONCE } from '../../../core/operations/marked-call.js';
import { markNewsIn } from '../protocol/mark-fields.js';
import { Attempts, isOver, NO_ROOM_RETRY_MS, Pacing, type Verdict } from '../../service/client/attempts.js';
import { AVOIDED_MS, healthyNodes } from '../../service/client/healthy-node.js';
import { parseObject, retryAfterIn } from '../../service/client/json-body.js';
import { AVOID_HEADER } from '../../adapter/support/avoid-header.js';

export type Token = string | undefined | (() => string | undefined | Promise<string | undefined>);

export interface Call {
  readonly path: string;
  readonly signal: AbortSignal | undefined;
  /** The body of a POST. A request with an idempotency `key` may change something. */
  readonly post?: { readonly body: string; readonly key?: string };
  /** The key of the entity, if the idempotency key is only for the retries of this call. The attempts then carry a mark. */
  readonly markedFor?: string | undefined;
}

export interface Nodes {
  /** @throws Error with a `code`. */
  request<Answer>(call: Call): Promise<Answer>;
  /**
   * Makes one attempt at the current node, and resolves with the response's head. `leave` switches to the next node, unless
   * another call already has.
   */
  send(call: Call): { readonly response: Promise<Response>; readonly leave: () => void };
}

/** Status 0 stands for no response. */
interface Got {
  readonly status: number;
  readonly text: string;
  readonly retryAfterMs?: number | undefined;
  /** The answer to a request with a mark that asks for a retry. */
  readonly retry?: 'unexecuted' | 'inDoubt' | 'forgotten';
}

const CODES: Readonly<Record<number, string>> = {
  401: 'unauthenticated',
  403: 'permissionDenied',
  404: 'notFound',
  409: 'alreadyExists',
  410: 'historyUnavailable',
  422: 'handlerFailed',
};
/** How long a silent node is awaited before the next is asked. It is longer than the time for which a node holds a subscription's request while it waits for events. */
export const ATTEMPT_MS: number = 5_000;
const PAUSE_MS = 200;

export function connect(endpoints: readonly string[], token: Token, timeoutMs: number): Nodes {
  let place = 0;
  const avoidedUntil: number[] = [];
  const healthy = healthyNodes(endpoints.length, (at) => (avoidedUntil[at] ?? 0) > performance.now());
  const pacing = new Pacing(endpoints.length);
  const marks = new Marks(() => performance.now());

  async function fetchAt(asked: number, { path, signal, post }: Call): Promise<Response> {
    const bearer = typeof token === 'function' ? await tokenOf(token, signal) : token;
    const response = await fetch(`${String(endpoints[asked]).replace(/\/+$/, '')}${path}`, {
      ...(post && { method: 'POST', body: post.body }),
      headers: {
        ...(post && { 'content-type': 'application/json' }),
        ...(post?.key !== undefined && { 'idempotency-key': post.key }),
        ...(bearer !== undefined && { authorization: `Bearer ${String(bearer).trim()}` }),
      },
      ...(signal && { signal }),
    });
    if (response.headers.has(AVOID_HEADER)) avoidedUntil[asked] = performance.now() + AVOIDED_MS;
    if (response.ok) healthy.answered(asked);
    return response;
  }

  function leave(asked: number): void {
    healthy.failed(asked);
    if (place === asked) place = (place + 1) % endpoints.length;
  }

  const send: Nodes['send'] = (call) => {
    const asked = (place = healthy.from(place));
    return { response: fetchAt(asked, call), leave: () => leave(asked) };
  };

  /** Sends a request with a mark, and again if it only lacked a fresh one. */
  async function fetchMarked(asked: number, call: Call, marked: MarkedCall): Promise<Got> {
    for (let renewals = 0; ; renewals += 1) {
      const mark = marked.send();
      const got = await fetchWhole(asked, { ...call, path: `${call.path}?mark=${textOfMark(mark)}` });
      const news = markNewsIn(parseObject(got.text));
      const verdict = marked.ended(mark, news);
      if (verdict === 'renewed' && renewals < RENEWALS_AT_ONCE) continue;
      if (verdict === 'forgotten') return { ...got, retry: verdict };
      if (news.isUnexecuted === true) return { ...got, retry: 'unexecuted' };
      return news.isTooOld === true ? { ...got, retry: 'inDoubt' } : got;
    }
  }

  async function fetchWhole(asked: number, call: Call): Promise<Got> {
    const answer = await fetchAt(asked, call);
    return gotOf(answer.status, await answer.text());
  }

  function begin(
    asked: number,
    call: Call,
    marked: MarkedCall | undefined,
    done: (got: Got) => void,
  ): (reason: string) => void {
    const aborter = new AbortController();
    let isOver = false;
    const end = (got: Got): void => {
      if (isOver) return;
      isOver = true;
      done(got);
    };
    const attempt = { ...call, signal: aborter.signal };
    (marked === undefined ? fetchWhole(asked, attempt) : fetchMarked(asked, attempt, marked)).then(
      end,
      (error: unknown) =>
        end(
          codeOf(error) === 'unauthenticated'
            ? { status: 401, text: (error as Error).message }
            : { status: 0, text: `${String(error)}; is --allow-origin set?` },
        ),
    );
    return (reason) => {
      end({ status: 0, text: reason });
      aborter.abort();
    };
  }

  async function request<Answer>(call: Call): Promise<Answer> {
    const { signal, post, markedFor } = call;
    const marked =
      markedFor === undefined
        ? undefined
        : new MarkedCall(marks, {
            hashedTo: (partitions) => partitionOfKey(markedFor, partitions),
            key: markedFor,
          });
    const deadline = performance.now() + timeoutMs;
    const attempts = new Attempts<Got>(pacing, { judge: verdictOn, goesFirst: false });
    let reason = '';
    let mayHaveHappened = false;
    let retryAfterMs: number | undefined;
    const gaveUp = (why: string): Error =>
      Object.assign(
        failure('unavailable', `${why} (${reason})`, mayHaveHappened),
        retryAfterMs === undefined || mayHaveHappened ? {} : { retryAfterMs },
      );
    for (
      let [leftMs, made] = [timeoutMs, 0];
      (!isOver(leftMs, made) || attempts.hasResult()) && signal?.aborted !== true;
      [leftMs, made] = [deadline - performance.now(), made + 1]
    ) {
      const asked = (place = healthy.from(place));
      const tried = await attempts.next({
        place: asked,
        timeoutMs: leftMs,
        patienceMs: ATTEMPT_MS,
        mayRepeat: true,
        signal,
        send: (done) => begin(asked, call, marked, done),
      });
      if (tried.type === 'Ended') {
        const got = tried.result;
        if (got.status === 200) return readValue(got.text) as Answer;
        [reason, retryAfterMs] = [messageIn(got.text), got.retryAfterMs];
        mayHaveHappened ||= post !== undefined && !isKnownRefusal(got);
        if (got.retry === 'forgotten') throw failure('unavailable', FORGOTTEN_CALL, true);
        if (verdictOn(got) === 'final') throw refusal(got.status, reason, mayHaveHappened);
      } else {
        ({ reason } = tried);
        if (tried.type === 'NoRoom') retryAfterMs ??= NO_ROOM_RETRY_MS;
        if (tried.type === 'NoRoom') throw gaveUp('gave up early');
        mayHaveHappened ||= post !== undefined && tried.isSent;
      }
      leave(asked);
      await pause(Math.min((retryAfterMs ?? 0) + PAUSE_MS * Math.random(), deadline - performance.now()));
    }
    if (signal?.aborted === true) throw failure('cancelled', 'cancelled by the caller', mayHaveHappened);
    throw gaveUp(`gave up after ${timeoutMs} ms`);
  }

  return { request, send };
}

function gotOf(status: number, text: string): Got {
  return { status, text, retryAfterMs: status === 503 ? retryAfterIn(parseObject(text)) : undefined };
}

function verdictOn({ status, retryAfterMs, retry }: Got): Verdict {
  if (retryAfterMs !== undefined) return 'overloaded';
  if (retry !== undefined) return 'failed';
  return status === 200 || isFinal(status) ? 'final' : 'failed';
}

/** With 410, the message may have been handled, with a reply that is no longer kept. */
function isKnownRefusal({ status, retryAfterMs, retry }: Got): boolean {
  if (retry !== undefined) return retry === 'unexecuted';
  return retryAfterMs !== undefined || (status >= 400 && status < 500 && status !== 408 && status !== 410);
}

/** Gets the token from the user's function, which may throw or never settle. */
function tokenOf(
  give: Extract<Token, () => unknown>,
  signal: AbortSignal | undefined,
): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    signal?.addEventListener('abort', () => reject(new Error('the function `token` has not answered')));
    Promise.resolve()
      .then(give)
      .then(resolve, (error: unknown) =>
        reject(refusal(401, `the function \`token\` has failed: ${String(error)}`)),
      );
  });
}

/** Whether every node would refuse again. */
export function isFinal(status: number): boolean {
  return status >= 400 && status < 500 && status !== 408 && status !== 429;
}

export function messageIn(text: string): string {
  try {
    return String((JSON.parse(text) as { readonly message: unknown }).message);
  } catch {
    return text.slice(0, 200);
  }
}

export function refusal(status: number, reason: string, isOutcomeUnknown: boolean = false): Error {
  return failure(CODES[status] ?? 'invalidInput', reason, isOutcomeUnknown);
}

export function failure(code: string, reason: string, isOutcomeUnknown: boolean = false): Error {
  return Object.assign(new Error(reason), { code, isOutcomeUnknown });
}

export function codeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}

export function pathOf(what: string, query: Record<string, string>): string {
  return `/v1/entity-${what}?${new URLSearchParams(query).toString()}`;
}

export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, Math.max(0, ms)));
}
