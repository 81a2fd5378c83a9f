/** The calls about one key or one lock. Worker threads read and answer them too, so this file loads no server. */

import type { Operation } from '../../../core/operations/command.js';
import type { RequestReader } from '../service/request-reader.js';
import type { ParsedRequest } from '../service/requests/request.js';
import * as keyValues from '../service/requests/key-value.js';
import * as locks from '../service/requests/lock.js';
import * as answers from './answers.js';

export interface KeyCall {
  readonly operation: Operation['type'];
  readonly read: (request: RequestReader) => ParsedRequest;
  readonly write: answers.WriteAnswer;
}

export const KEY_CALLS: Readonly<Record<string, KeyCall>> = {
  '/Locker/TryLock': { operation: 'AcquireLock', read: locks.readAcquire, write: answers.lockMessage },
  '/Locker/TryExtendLock': {
    operation: 'ExtendLock',
    read: locks.readExtendLock,
    write: answers.lockMessage,
  },
  '/Locker/Unlock': { operation: 'ReleaseLock', read: locks.readRelease, write: answers.unlockMessage },
  '/Locker/GetLock': { operation: 'GetLock', read: locks.readGetLock, write: answers.lockInfoMessage },

  '/KeyValuer/TrySetKeyValue': { operation: 'Set', read: keyValues.readSet, write: answers.writeMessage },
  '/KeyValuer/TryExtendKeyValue': {
    operation: 'Extend',
    read: keyValues.readExtend,
    write: answers.writeMessage,
  },
  '/KeyValuer/TryDeleteKeyValue': {
    operation: 'Delete',
    read: keyValues.readDelete,
    write: answers.writeMessage,
  },
  '/KeyValuer/TryGetKeyValue': { operation: 'Get', read: keyValues.readGet, write: answers.getMessage },
  '/KeyValuer/TryExistsKeyValue': {
    operation: 'Exists',
    read: keyValues.readExists,
    write: answers.existsMessage,
  },
};
