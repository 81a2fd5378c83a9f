/** What the background jobs send while the service is idle. It tells a turn of a job that finds work from one that finds none. */

import { QUICK_JOB_MS } from '../../../sim/tester/comparison/plan.js';
import type { IdleStatement } from '../../../sim/scenario/comparison.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import type { Sent } from './dialects.js';

export interface Poll {
  readonly sent: Sent;
  readonly server: number;
  readonly lastUs: number;
  /** The longest interval between two such statements; 0 if there was only one. */
  readonly periodUs: number;
  /** How often its answer has differed from the one before. */
  readonly changes: number;
}

/** A script that names this many keys under one prefix is taken for that of a queue. */
const QUEUE_KEYS = 4;
/** Work that was left over changes the answer of a poll twice. A chore changes it more often. */
const MAX_CHANGES = 2;
/** A job that sends its statements in one turn has no period. */
const MIN_PERIOD_US = 20_000;

export class Polls {
  /** By the shape of the statement. */
  readonly all = new Map<string, Poll>();
  /** The prefixes of the keys that belong to a queue, such as `bull:mails:`. */
  readonly queues = new Set<string>();
  readonly #idle = new Map<string, IdleStatement>();

  get idle(): readonly IdleStatement[] {
    return [...this.#idle.values()];
  }

  learn(shape: string, sent: Sent, server: number, atUs: number): void {
    const before = this.all.get(shape) ?? { sent, lastUs: atUs, periodUs: 0, changes: 0 };
    const periodUs = Math.max(before.periodUs, atUs - before.lastUs);
    const changes = before.changes + Number(digestOf(before.sent) !== digestOf(sent));
    this.all.set(shape, { sent, server, lastUs: atUs, periodUs, changes });
    if (periodUs >= MIN_PERIOD_US || (sent.rows === 0 && sent.kind !== 'call' && sent.kind !== 'mail'))
      this.adopt([{ shape, ...(changes <= MAX_CHANGES && { digest: digestOf(sent) }) }]);
    const [name = '', , count, ...rest] = sent.words ?? [];
    const keys = /^eval/i.test(name) ? rest.slice(0, Number(count)) : [];
    const prefix = /^.+:.+:/.exec(keys[0] ?? '')?.[0];
    if (prefix !== undefined && keys.length >= QUEUE_KEYS && keys.every((key) => key.startsWith(prefix)))
      this.queues.add(prefix);
  }

  adopt(all: readonly IdleStatement[]): void {
    for (const each of all) this.#idle.set(each.shape, each);
  }

  has(shape: string): boolean {
    return this.#idle.has(shape);
  }

  /** Whether it is the poll of a job that trials do not wait for. */
  isSlow(shape: string): boolean {
    const { periodUs = 0 } = this.all.get(shape) ?? {};
    return this.has(shape) && (periodUs < MIN_PERIOD_US || periodUs > QUICK_JOB_MS * 1_000);
  }

  /** Whether the statement of a job has found or done something that it does not while the service is idle. */
  isWork(shape: string, sent: Sent): boolean {
    const idle = this.#idle.get(shape);
    if (idle === undefined) return sent.rows > 0 || sent.writes || sent.kind === 'call';
    return sent.rows > 0 && idle.digest !== undefined && idle.digest !== digestOf(sent);
  }
}

/** A heartbeat may return the time that it has written. */
function digestOf({ kind, writes, rows, answer }: Sent): number {
  return fingerprint(`${rows} ${kind === 'sql' && writes ? '' : answer}`) >>> 0;
}
