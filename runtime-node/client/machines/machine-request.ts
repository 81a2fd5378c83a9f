/** Sends one request to the nodes of a user's machine in turn, until an answer is final. */

import { codeOfRefusal } from '../../support/refusal.js';
import { WavetankError, type WavetankErrorCode } from '../common/error.js';
import type { MachineNodes } from './machine-nodes.js';
import { messageIn } from '../common/json-body.js';
import { sleepUnlessAborted } from '../common/sleep.js';
import { describeTroubles } from '../common/troubles.js';

export type Heard<Answer> =
  | { readonly answer: Answer }
  /** `next` is the node to which the answer points. */
  | { readonly reason: string; readonly isOutcomeUnknown: boolean; readonly next?: number };

export interface MachineRequest<Answer> {
  readonly operation: string;
  readonly body: string;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly mayRepeat: boolean;
  /** The request has no effect, so its outcome is never unknown. */
  readonly isRead?: boolean;
  /** Undefined if the response has no answer of the machine. */
  hear(status: number, body: string): Heard<Answer> | undefined;
}

const PAUSE_MS = 100;

/** `isOutcomeUnknown` is about the attempts before the answered one. @throws WavetankError */
export async function askNodes<Answer>(
  nodes: MachineNodes,
  request: MachineRequest<Answer>,
): Promise<{ readonly answer: Answer; readonly isOutcomeUnknown: boolean }> {
  const { operation, body, timeoutMs, signal, mayRepeat } = request;
  const deadline = performance.now() + timeoutMs;
  const troubles = new Map<string, string>();
  let isOutcomeUnknown = false;
  let attempts = 0;
  const failed = (code: WavetankErrorCode, reason: string): WavetankError =>
    new WavetankError({ operation, code, reason, attempts, isOutcomeUnknown });
  for (;;) {
    if (nodes.isClosed()) throw failed('closed', 'the client is closed');
    if (signal?.aborted === true) throw failed('cancelled', 'cancelled by the caller');
    const leftMs = deadline - performance.now();
    if (!(leftMs > 0) || (isOutcomeUnknown && !mayRepeat))
      throw failed('unavailable', describeTroubles(troubles));
    const endpoint = nodes.preferred();
    attempts += 1;
    const got = await nodes.ask(
      endpoint,
      body,
      mayRepeat ? Math.min(leftMs, timeoutMs / (nodes.count + 1)) : leftMs,
      signal,
    );
    let heard: Heard<Answer> | undefined =
      got.type === 'Answered' ? request.hear(got.status, got.body) : undefined;
    if (heard === undefined) {
      const reason = got.type === 'Answered' ? messageIn(got.body, got.status) : got.reason;
      const status = got.type === 'Answered' ? got.status : 0;
      if (status >= 400 && status < 500 && status !== 408 && status !== 429)
        throw failed(codeOfRefusal(reason), reason);
      heard = { reason, isOutcomeUnknown: got.type !== 'Unreachable' && status !== 429 };
    }
    if ('answer' in heard) return { answer: heard.answer, isOutcomeUnknown };
    troubles.set(endpoint, heard.reason);
    isOutcomeUnknown ||= heard.isOutcomeUnknown && request.isRead !== true;
    if (heard.next === undefined || !(await nodes.turnTo(heard.next))) nodes.passOver(endpoint);
    if (attempts % nodes.count === 0) await sleepUnlessAborted(PAUSE_MS, signal);
  }
}
