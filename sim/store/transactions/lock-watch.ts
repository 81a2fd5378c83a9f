/**
 * Checks the locks of a run without faults from the clients' side: a deadlock must not last long, and a waiting client must not
 * be overtaken.
 *
 * Both rules hold for any lock manager that detects deadlocks and serves waiters in order. Each other client may get the lock
 * first once, because it may have been earlier in the queue. Its next request is behind the waiter.
 */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { PropertyBroken } from '../../world/state.js';
import type { Attempt } from './attempt.js';

export interface LockWatch {
  /** Called when the attempt has a session. */
  readonly begun: (attempt: Attempt, session: Timestamp) => void;
  /** Called when the attempt must wait for a lock, with the lock's holder. */
  readonly refused: (attempt: Attempt, lock: string, holder: Timestamp | undefined) => void;
  /** Called when the attempt has got a lock. */
  readonly given: (attempt: Attempt, lock: string) => void;
  /** Called when the attempt will request no more locks. */
  readonly over: (attempt: Attempt) => void;
}

interface Waiting {
  readonly attempt: Attempt;
  readonly lock: string;
  readonly sinceUs: number;
  /** The session that holds the lock that the attempt waits for. `onSinceUs` is when the attempt began to wait for that session. */
  readonly on: string;
  readonly onSinceUs: number;
  /** The clients that have got the lock meanwhile. */
  readonly overtakers: Set<string>;
}

/**
 * The longest time that a deadlock may last. It is detected within a few messages, and a waiting client asks again every few
 * hundredths of a second.
 */
const MAX_US = 1_000_000;

export function watchLocks(nowUs: () => number): LockWatch {
  const sessionOf = new Map<Attempt, string>();
  const waiting = new Map<string, Waiting>();

  const checkCircle = (start: string): void => {
    const circle: Waiting[] = [];
    let session: string = start;
    do {
      const one = waiting.get(session);
      if (one === undefined || circle.includes(one)) return;
      circle.push(one);
      session = one.on;
    } while (session !== start);
    const sinceUs = Math.max(...circle.map(({ onSinceUs }) => onSinceUs));
    if (nowUs() - sinceUs <= MAX_US) return;
    const names = circle.map(({ attempt, lock }) => `${attempt.id} (for ${lock})`).join(', ');
    throw new PropertyBroken(
      'deadlocks end',
      `the transactions ${names} wait for each other since ${Math.floor((nowUs() - sinceUs) / 1_000)} ms`,
    );
  };

  return {
    begun(attempt, session) {
      sessionOf.set(attempt, nameOf(session));
    },
    refused(attempt, lock, holder) {
      const session = sessionOf.get(attempt);
      if (session === undefined || holder === undefined) return;
      const now = nowUs();
      const known = waiting.get(session) ?? { sinceUs: now, overtakers: new Set<string>() };
      const on = nameOf(holder);
      const onSinceUs = 'on' in known && known.on === on ? known.onSinceUs : now;
      waiting.set(session, { ...known, attempt, lock, on, onSinceUs });
      checkCircle(session);
    },
    given(attempt, lock) {
      const session = sessionOf.get(attempt);
      if (session !== undefined) waiting.delete(session);
      for (const one of waiting.values()) {
        if (one.lock !== lock) continue;
        if (!one.overtakers.has(attempt.client)) {
          one.overtakers.add(attempt.client);
          continue;
        }
        const ms = Math.floor((nowUs() - one.sinceUs) / 1_000);
        throw new PropertyBroken(
          'nobody is overtaken',
          `transaction ${one.attempt.id} waits for ${lock} since ${ms} ms, and client ${attempt.client} has got it twice meanwhile`,
        );
      }
    },
    over(attempt) {
      const session = sessionOf.get(attempt);
      if (session !== undefined) waiting.delete(session);
    },
  };
}

function nameOf({ node, wall, counter }: Timestamp): string {
  return `${node}.${wall}.${counter}`;
}
