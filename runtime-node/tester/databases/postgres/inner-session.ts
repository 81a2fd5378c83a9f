/** A database session of the simulator itself. It needs no network, and connects when it has a query. */

import {
  errorOf,
  message,
  MessageReader,
  toBytes,
  valuesOf,
  type Row,
  type ServerError,
} from '../../../../sim/tester/protocols/postgres-wire.js';
import type { Alarm } from '../../programs/kernel/alarms.js';
import type { Life } from '../database.js';
import type { Link } from '../scheduler.js';

export interface Login {
  readonly user: string;
  readonly database: string;
}

export interface Answer {
  /** The rows of each statement that has ended. */
  readonly results: readonly (readonly Row[])[];
  readonly error: ServerError | undefined;
  readonly isInTransaction: boolean;
}

interface Question {
  readonly messages: string;
  readonly done: (answer: Answer) => void;
}

const PROTOCOL = '\0\x03\0\0';
const RETRY_MS = { first: 5, most: 1_000 };
/** Overrides the user's timeouts, which are meant for the programs. */
const NO_TIMEOUTS = {
  statement_timeout: '0',
  idle_session_timeout: '0',
  idle_in_transaction_session_timeout: '0',
};
/** The transient errors: the server is starting, stopping or full. */
const PASSES = /^(57P0[1-3]|53300)$/;

export const query = (sql: string): string => message('Q', `${toBytes(sql)}\0`);

export class InnerSession {
  #link: Link | undefined;
  #isReady = false;
  #question: Question | undefined;
  #results: Row[][] = [[]];
  #error: ServerError | undefined;
  #retryMs = RETRY_MS.first;
  readonly #retry: Alarm = { at: undefined, fire: () => this.#connect() };

  constructor(
    readonly life: Life,
    readonly parameters: Login & Readonly<Record<string, string>>,
  ) {}

  get isReady(): boolean {
    return this.#isReady;
  }

  get isBusy(): boolean {
    return this.#question !== undefined;
  }

  /** Sends one query at a time, once the server accepts connections. If the session ends meanwhile, the answer has a fatal error. */
  ask(messages: string, done: Question['done']): void {
    this.#question = { messages, done };
    if (this.#isReady) this.#link?.write(messages);
    else this.hurry();
  }

  /** Connects now, instead of at the next scheduled attempt. */
  hurry(): void {
    if (this.#link === undefined && this.isBusy) this.#connect();
  }

  close(): void {
    this.#link?.write(message('X', ''));
  }

  #connect(): void {
    const { scheduler, kernel } = this.life;
    kernel.alarms.clear(this.#retry);
    if (!scheduler.isAlive) return;
    const reader = new MessageReader();
    this.#link = scheduler.connect({
      receive: (data) => {
        reader.add(data);
        for (let next; (next = reader.next()) !== undefined;) this.#readMessage(next.type, next.body);
      },
      ended: () => this.#ended(),
    });
    const all = { application_name: 'wavetank', client_encoding: 'UTF8', ...NO_TIMEOUTS, ...this.parameters };
    this.#link.write(message('', `${PROTOCOL}${toBytes(Object.entries(all).flat().join('\0'))}\0\0`));
  }

  #readMessage(type: string, body: string): void {
    if (type === 'D') this.#results.at(-1)?.push(valuesOf(body));
    else if (type === 'C') this.#results.push([]);
    else if (type === 'E') this.#error ??= errorOf(body);
    // The server waits for the rows of COPY. It ignores this CopyFail if the rows were already sent and have ended the COPY.
    else if (type === 'G') this.#link?.write(message('f', 'no rows follow\0'));
    else if (type === 'Z' && this.#isReady) this.#answer(body !== 'I');
    else if (type === 'Z') {
      [this.#isReady, this.#retryMs] = [true, RETRY_MS.first];
      this.#link?.write(this.#question?.messages ?? '');
    }
  }

  #ended(): void {
    const wasReady = this.#isReady;
    [this.#link, this.#isReady] = [undefined, false];
    if (!this.life.scheduler.isAlive) return;
    if (wasReady || !PASSES.test(this.#error?.code ?? '57P03')) {
      this.#error ??= { severity: 'FATAL', code: '08006', message: 'the session has ended' };
      return this.#answer(false);
    }
    this.#error = undefined;
    const { alarms, now } = this.life.kernel;
    alarms.set(this.#retry, now.monotonic + this.#retryMs);
    this.#retryMs = Math.min(RETRY_MS.most, 2 * this.#retryMs);
  }

  #answer(isInTransaction: boolean): void {
    const [question, results, error] = [this.#question, this.#results.slice(0, -1), this.#error];
    [this.#question, this.#results, this.#error] = [undefined, [[]], undefined];
    question?.done({ results, error, isInTransaction });
  }
}
