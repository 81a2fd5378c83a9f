/** Clients of locks over one real partition, on Vitest's fake clock. A test decides what happens to each attempt. */

import { vi } from 'vitest';

import { mapGet } from '../../../../core/collections/ordered-map.js';
import type { LockOperation, LockOutcome } from '../../../../core/operations/lock-command.js';
import type { Locks } from '../../../../runtime-node/store/client/lock.js';
import { createLocks } from '../../../../runtime-node/store/client/locks.js';
import type {
  Attempt,
  ClientPort,
  OperationId,
  Prepared,
} from '../../../../runtime-node/store/client/port.js';
import { emptyPartition } from '../../../core/partition/support.js';

export type Fate =
  | 'answered'
  /** The call fails with an unknown outcome: after it took effect, or while its attempt waits in `late`. */
  | 'answer lost'
  | 'held back'
  | { readonly answeredAfterMs: number };

export interface LockPartition {
  client(): Locks;
  /** The fates of the next calls. Later ones are answered. */
  readonly fates: Fate[];
  /** Each function lets an attempt arrive that was held back. */
  readonly late: (() => void)[];
}

export function lockPartition(): LockPartition {
  const partition = emptyPartition();
  const fates: Fate[] = [];
  const late: (() => void)[] = [];
  let timer: NodeJS.Timeout | undefined;
  let timed = 0;

  function watchLease(name: string): void {
    const { armedAt, expiresMs = 0 } = mapGet(partition.state.locks, name) ?? {};
    if (armedAt === undefined || armedAt === timed) return;
    timed = armedAt;
    clearTimeout(timer);
    if (expiresMs === 0) return;
    timer = setTimeout(() => {
      partition.apply({ type: 'GetLock', resource: name }, { lapsed: [{ space: 'lock', name, armedAt }] });
      watchLease(name);
    }, expiresMs + 1);
  }

  function execute(ask: LockOperation, id: OperationId | undefined): LockOutcome {
    const requestId = id && { requestId: `${id.high}:${id.low}` };
    const { outcome } = partition.apply(ask, { ...requestId });
    watchLease(ask.resource);
    return outcome;
  }

  function prepare(ask: LockOperation, _near?: string, id?: OperationId): Prepared<LockOperation> {
    const fate = fates.shift() ?? 'answered';
    const endpoint = 'here';
    let hasFailed = false;
    return {
      async attempt(): Promise<Attempt<LockOperation>> {
        if (hasFailed) return { type: 'Refused', reason: 'the test ends this call', endpoint };
        if (fate === 'held back' || fate === 'answer lost') {
          if (fate === 'held back') late.push(() => execute(ask, id));
          else execute(ask, id);
          hasFailed = true;
          return { type: 'Failed', reason: fate, endpoint, sent: true };
        }
        const answer = execute(ask, id);
        if (fate !== 'answered') await new Promise((resolve) => setTimeout(resolve, fate.answeredAfterMs));
        return { type: 'Answered', answer, endpoint };
      },
    };
  }

  vi.useFakeTimers();
  const port = { breadth: 2, prepare, isClosed: () => false, close: async () => undefined } as ClientPort;
  return {
    client: () => createLocks({ port, timeoutMs: 60_000, onBackgroundError: () => undefined }).locks,
    fates,
    late,
  };
}
