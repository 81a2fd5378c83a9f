/** Short descriptions of the events and effects of a host. The machine's own functions describe its messages, requests and records. */

import type { HostEffect, HostEvent } from '../../core/machine/machine.js';

export interface Words<Message, Request, Answer, Stored> {
  message(message: Message): string;
  request(request: Request): string;
  answer(answer: Answer): string;
  /** Describes a record that was read; `value` is undefined if there was none. */
  record(value: Stored | undefined): string;
}

export function formatEvent<M, Q, A, D>(
  words: Words<M, Q, A, D>,
  event: HostEvent<M, Q, D>,
  isBare: boolean = false,
): string {
  switch (event.type) {
    case 'MessageReceived':
      return `from ${event.from}: ${words.message(event.message)}`;
    case 'RequestReceived':
      return (isBare ? '' : labelOf(event)) + words.request(event.request);
    case 'TimerFired':
      return 'timer';
    case 'WriteCompleted':
      return `write ${event.write} is durable${event.background === undefined ? '' : `, background work up to write ${event.background}`}`;
    case 'WriteFailed':
      return `write ${event.write} failed: ${event.reason}`;
    case 'ReadCompleted':
      return `read ${event.read}: ${words.record(event.value)}`;
    case 'ReadFailed':
      return `read ${event.read} failed: ${event.reason}`;
  }
}

export function formatEffect<M, Q, A, D>(
  words: Words<M, Q, A, D>,
  effect: HostEffect<M, A, D>,
  isBare: boolean = false,
): string {
  switch (effect.type) {
    case 'Send':
      return `to ${effect.to}${effect.after === undefined ? '' : ` after write ${effect.after}`}: ${effect.messages.map((message) => words.message(message)).join(', ')}`;
    case 'Persist':
      return `write ${effect.write}: ${effect.changes.map(({ type }) => type).join(', ')}`;
    case 'Read':
      return `read ${effect.read}: ${effect.key}`;
    case 'SetTimer':
      return `timer at ${effect.at}`;
    case 'Reply':
      return (isBare ? '' : labelOf(effect)) + words.answer(effect.answer);
    case 'Halt':
      return `halt: ${effect.reason}`;
  }
}

interface WithToken {
  readonly type: 'RequestReceived' | 'Reply';
  readonly token: number;
}

export function labelOf({ type, token }: WithToken): string {
  return `${type === 'Reply' ? 'reply' : 'client request'} ${token}: `;
}
