/** The types of requests on the batch streams (gRPC specification, section 8), and their answers when they are not executed. */

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import type { Message } from './message-reader.js';

/** What a request of one type carries, and which call answers it. */
export interface Payload {
  /** The field of the envelope, in request and answer alike. */
  readonly field: string;
  readonly call: string;
  /** The answer when the call fails, whose outcome is then unknown. */
  failed(request: Message): Message;
}

export type Payloads = Readonly<Record<number, Payload>>;

const retryLock = (): Message => ({ Type: LockCode.mustRetry });
const retryKey = (): Message => ({ Type: KeyValueCode.mustRetry });
const errored = (): Message => ({ Type: KeyValueCode.errored });

/** Every row of a batch has its own answer. */
function retryRows(request: Message): Message {
  const items = Array.isArray(request.Items) ? (request.Items as readonly Message[]) : [];
  return {
    Items: items.map(({ Key, Durability }) => ({ Type: KeyValueCode.mustRetry, Key, Durability })),
  };
}

/** The contract has no code for a refusal of access, and a status would end the requests of others on the stream. */
export function refusedAnswer({ failed }: Payload, asked: Message, reason: string): Message {
  const { Items } = failed(asked) as { readonly Items?: readonly Message[] };
  // Locks have the same number for it.
  const Type = KeyValueCode.invalidInput;
  return Items === undefined ? { Type, Reason: reason } : { Items: Items.map((item) => ({ ...item, Type })) };
}

/** Nothing was executed, so a script may be sent again too. */
export function surplusAnswer({ failed }: Payload, asked: Message): Message {
  return failed === errored ? retryKey() : failed(asked);
}

const LOCK_PAYLOADS: Payloads = {
  1: { field: 'TryLock', call: '/Locker/TryLock', failed: retryLock },
  2: { field: 'ExtendLock', call: '/Locker/TryExtendLock', failed: retryLock },
  3: { field: 'Unlock', call: '/Locker/Unlock', failed: retryLock },
  4: { field: 'GetLock', call: '/Locker/GetLock', failed: retryLock },
};

export const KEY_VALUE_PAYLOADS: Payloads = {
  1: { field: 'TrySetKeyValue', call: '/KeyValuer/TrySetKeyValue', failed: retryKey },
  2: { field: 'TrySetManyKeyValue', call: '/KeyValuer/TrySetManyKeyValue', failed: retryRows },
  3: { field: 'TryExtendKeyValue', call: '/KeyValuer/TryExtendKeyValue', failed: retryKey },
  4: { field: 'TryDeleteKeyValue', call: '/KeyValuer/TryDeleteKeyValue', failed: retryKey },
  5: { field: 'TryGetKeyValue', call: '/KeyValuer/TryGetKeyValue', failed: retryKey },
  6: { field: 'TryExistsKeyValue', call: '/KeyValuer/TryExistsKeyValue', failed: retryKey },
  // Run again it may take effect twice.
  7: {
    field: 'TryExecuteTransactionScript',
    call: '/KeyValuer/TryExecuteTransactionScript',
    failed: errored,
  },
  8: { field: 'TryAcquireExclusiveLock', call: '/KeyValuer/TryAcquireExclusiveLock', failed: retryKey },
  9: { field: 'GetByBucket', call: '/KeyValuer/GetByBucket', failed: retryKey },
  10: { field: 'ScanByPrefix', call: '/KeyValuer/ScanAllByPrefix', failed: retryKey },
  11: { field: 'StartTransaction', call: '/KeyValuer/StartTransaction', failed: retryKey },
  12: { field: 'CommitTransaction', call: '/KeyValuer/CommitTransaction', failed: retryKey },
  13: { field: 'RollbackTransaction', call: '/KeyValuer/RollbackTransaction', failed: retryKey },
  14: { field: 'TryDeleteManyKeyValue', call: '/KeyValuer/TryDeleteManyKeyValue', failed: retryRows },
};

/** The payloads of each stream. */
export const BATCH_STREAMS: Readonly<Record<string, Payloads>> = {
  '/Locker/BatchClientLockRequests': LOCK_PAYLOADS,
  '/KeyValuer/BatchClientKeyValueRequests': KEY_VALUE_PAYLOADS,
};
