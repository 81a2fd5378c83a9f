/** A transaction, by any driver. */

import { expect } from 'vitest';

import { counterOfFile } from '../../../../support/counter.js';
import type { Driver, Fields, ServicePath } from './driver.js';
import { freshName } from './start.js';

export interface Session {
  readonly id: Fields;
  /** An operation, under a fresh id unless it has one. */
  call(path: ServicePath, body: Fields): Promise<Fields>;
  set(key: string, value: string | null, rest?: Fields): Promise<Fields>;
  get(key: string): Promise<Fields>;
  commit(): Promise<Fields>;
  rollback(): Promise<Fields>;
}

const nextOperation = counterOfFile();
export const operationId = (): Fields => ({ operationIdHigh: 5, operationIdLow: nextOperation() });

export async function beginSession(driver: Pick<Driver, 'call'>, options: Fields = {}): Promise<Session> {
  const coordinatorKey = freshName('session');
  const started = await driver.call('kv/start-tx-session', { coordinatorKey, ...options });
  expect(started).toMatchObject({ type: 0 });
  const transactionId = started.transactionId as Fields;
  const handle = { coordinatorKey, transactionId };
  const call = (path: ServicePath, body: Fields): Promise<Fields> =>
    driver.call(path, { ...handle, ...operationId(), ...body });
  return {
    id: transactionId,
    call,
    set: (key, value, rest = {}) => call('kv/try-set', { key, value, flags: 1, ...rest }),
    get: (key) => call('kv/try-get', { key }),
    commit: () => driver.call('kv/commit-tx-session', handle),
    rollback: () => driver.call('kv/rollback-tx-session', handle),
  };
}
