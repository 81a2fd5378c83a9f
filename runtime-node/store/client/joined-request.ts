/**
 * Sends several calls in one HTTP request. The response has one line for each call. A call ends when its line arrives, or when
 * its caller gives up.
 *
 * This module sends a call again only if it is certain that no node has executed it.
 */

import type { HttpAnswer } from '../../service/client/http-answer.js';
import type { Outcome } from '../../service/client/http-connections.js';
import { requestOf, type Connections } from '../../service/client/http.js';
import { numberIn } from './rest-fields.js';
import { asObject, parseObject, type Fields } from '../../service/client/json-body.js';

export type Reply =
  | {
      readonly type: 'Answered';
      readonly status: number;
      /** Undefined if the body is no JSON object. */
      readonly fields: Fields | undefined;
      /** Whether the node closes the connection after this response, as it does when it is about to stop. */
      readonly isClosing: boolean;
    }
  | Exclude<Outcome, { readonly type: 'Answered' }>;

export interface PendingCall {
  readonly path: string;
  readonly body: string | undefined;
  /** The callback for the reply. Undefined once the call has ended. */
  done: ((reply: Reply) => void) | undefined;
  /** Ends the call at once. This function is set when the call is put into an HTTP request. */
  giveUp: ((reason: string) => void) | undefined;
}

export interface Fallback {
  sendAlone(call: PendingCall): void;
  /** Lets the call join another request. */
  sendAgain(call: PendingCall): void;
  /** Called if the node, or a proxy in front of it, does not accept joined calls. */
  notUnderstood(): void;
}

/** An upper bound for the JSON around the path and body of one call, and for the JSON around all calls. */
export const ENVELOPE_BYTES = 24;

/** "Request timeout" and "too many requests". Only a proxy sends these statuses; nodes do not. */
export const COME_BACK: readonly number[] = [408, 429];

/** How long to wait for the end of a response after all its lines have arrived, before the connection is dropped. */
const END_MS = 1_000;
const LINE_BREAK = 0x0a;
const UNREADABLE = 'its answer cannot be read';

export function sendJoined(
  connections: Connections,
  url: URL,
  calls: readonly PendingCall[],
  fallback: Fallback,
): void {
  /** An entry is undefined once its call no longer waits for this request. */
  const waiting: (PendingCall | undefined)[] = [...calls];
  let left = calls.length;
  let isSent = false;
  /** The chunks of the current, incomplete line. */
  let pieces: Buffer[] = [];
  let endTimer: NodeJS.Timeout | undefined;

  function release(index: number): PendingCall | undefined {
    const call = waiting[index];
    if (call === undefined) return undefined;
    waiting[index] = undefined;
    left -= 1;
    return call;
  }

  function releaseAll(): readonly PendingCall[] {
    return left === 0 ? [] : calls.flatMap((_, index) => release(index) ?? []);
  }

  function giveUp(index: number, reason: string): void {
    release(index)?.done?.({ type: isSent ? 'Lost' : 'Unreachable', reason });
    if (isSent && left > 0) return;
    // Either no call is left, or the request is still unsent and must not include the abandoned call. So it is aborted, and the
    // remaining calls join another one.
    const others = releaseAll();
    abort(reason);
    for (const call of others) fallback.sendAgain(call);
  }

  function take(piece: Buffer, { keepsMs }: { readonly keepsMs: number }): void {
    const end = piece.lastIndexOf(LINE_BREAK);
    if (end < 0) return void pieces.push(piece);
    const whole = piece.subarray(0, end);
    const text = (pieces.length === 0 ? whole : Buffer.concat([...pieces, whole])).toString();
    pieces = end + 1 === piece.length ? [] : [piece.subarray(end + 1)];
    for (const line of text.split('\n')) takeLine(parseObject(line) ?? {}, keepsMs === 0);
    if (left === 0) endTimer ??= setTimeout(abort, END_MS, UNREADABLE);
  }

  function takeLine(line: Fields, isClosing: boolean): void {
    const { call: index, body } = line;
    const status = numberIn(line, 'status');
    if (typeof index !== 'number' || status === 0) return;
    const call = release(index);
    if (call !== undefined && status === 404) fallback.sendAlone(call);
    else call?.done?.({ type: 'Answered', status, fields: asObject(body), isClosing });
  }

  function ended(outcome: Outcome): void {
    clearTimeout(endTimer);
    const rest = releaseAll();
    if (rest.length === 0) return;
    const reply = outcome.type === 'Answered' ? replyToAll(outcome.answer) : outcome;
    for (const call of rest) {
      if (reply === undefined) fallback.sendAlone(call);
      else call.done?.(reply);
    }
  }

  /** The reply for the calls that got no line of their own. Undefined if the request was refused before any call began. */
  function replyToAll({ status, body, keepsMs }: HttpAnswer): Reply | undefined {
    if (status >= 500 || COME_BACK.includes(status))
      return { type: 'Answered', status, fields: parseObject(body), isClosing: keepsMs === 0 };
    fallback.notUnderstood();
    return status < 300 ? { type: 'Lost', reason: UNREADABLE } : undefined;
  }

  const body = `{"calls":[${calls.map((call) => `{"path":"${call.path}","body":${call.body}}`).join(',')}]}`;
  const request = requestOf({ method: 'POST', url, body }, connections.headers);
  const abort = connections.ask(url, request, ended, { sent: () => (isSent = true), take });
  calls.forEach((call, index) => (call.giveUp = (reason) => giveUp(index, reason)));
}
