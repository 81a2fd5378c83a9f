/** The REST route of each request, with its body and the reader of its answer. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { KeyRead, KeyValueWrite, ReadMode } from '../../../core/operations/command.js';
import type { HandledFields } from '../../../core/operations/handled-fields.js';
import type { LockOperation } from '../../../core/operations/lock-command.js';
import type { SequenceOperation } from '../../../core/operations/sequence-command.js';
import type { BatchRequest, ClientRequest, RangeReadRequest, RowsRequest, SessionRequest } from './port.js';
import {
  batchReader,
  readHold,
  readKeyValue,
  readLock,
  readMirrorPage,
  readPage,
  readSequence,
} from './rest-answers.js';
import { base64, timestampJson } from './rest-fields.js';
import { type Fields } from '../../service/client/json-body.js';

export interface AnyRoute {
  readonly path: string;
  readonly body: Fields | undefined;
  readonly read: (fields: Fields) => unknown;
}

export function operationRoute(ask: Exclude<ClientRequest, SessionRequest>): AnyRoute {
  switch (ask.type) {
    case 'Set':
      return { path: '/v1/kv/try-set', body: setBody(ask), read: readKeyValue };
    case 'AskEntity':
      return {
        path: '/v1/entities/ask',
        body: { key: ask.key, value: base64(ask.message), ...(ask.keepsReply && { keepsReply: true }) },
        read: readKeyValue,
      };
    case 'Delete':
      return { path: '/v1/kv/try-delete', body: changeBody(ask), read: readKeyValue };
    case 'Extend': {
      const body = { ...changeBody(ask), expiresMs: ask.expiresMs };
      return { path: '/v1/kv/try-extend', body, read: readKeyValue };
    }
    case 'Get':
      return { path: '/v1/kv/try-get', body: readBody(ask), read: readKeyValue };
    case 'Exists':
      return { path: '/v1/kv/try-exists', body: readBody(ask), read: readKeyValue };
    case 'SetMany':
    case 'DeleteMany':
    case 'GetMany':
    case 'ExistsMany':
      return batchRoute(ask);
    case 'Bucket':
      return { path: '/v1/kv/get-by-bucket', body: rowsBody(ask), read: readPage };
    case 'ScanAll':
      return { path: '/v1/kv/scan-all-by-prefix', body: rowsBody(ask), read: readPage };
    case 'Range':
      return { path: '/v1/kv/get-by-range', body: rangeBody(ask), read: readPage };
    case 'MirrorPage': {
      const body = { prefix: ask.prefix, partitionId: ask.partition, cursor: ask.after };
      return { path: '/v1/kv/mirror-page', body, read: readMirrorPage };
    }
    case 'AcquireLock':
    case 'ExtendLock':
    case 'ReleaseLock':
    case 'GetLock': {
      const { resource } = ask;
      const owner = 'owner' in ask ? { owner: base64(ask.owner) } : {};
      const lease = 'expiresMs' in ask ? { expiresMs: ask.expiresMs } : {};
      const claim = 'claim' in ask ? { claim: ask.claim } : {};
      const serial = 'serial' in ask ? { serial: ask.serial } : {};
      const wait = 'waitMs' in ask ? { waitMs: ask.waitMs } : {};
      return {
        path: LOCK_PATHS[ask.type],
        body: { resource, ...owner, ...lease, ...claim, ...serial, ...wait, ...spaceBody(ask) },
        read: readLock,
      };
    }
    case 'CreateSequence': {
      const { name, initialValue, increment, maxValue = null, blockSize = null } = ask;
      const body = { name, initialValue, increment, maxValue, blockSize, durability: PERSISTENT };
      return { path: '/v1/sequences/create', body, read: readSequence };
    }
    case 'UpdateSequence': {
      const { name, currentValue = null, increment = null, initialValue = null, maxValue, blockSize } = ask;
      const limits = { maxValue: maxValue ?? null, removeMaxValue: maxValue === null };
      const blocks = { blockSize: blockSize ?? null, removeBlockSize: blockSize === null };
      const body = {
        name,
        currentValue,
        increment,
        initialValue,
        ...limits,
        ...blocks,
        durability: PERSISTENT,
      };
      return { path: '/v1/sequences/update', body, read: readSequence };
    }
    case 'ReserveSequence': {
      const { name, count, idempotencyKey = null } = ask;
      const body = { name, count, idempotencyKey, durability: PERSISTENT };
      return { path: '/v1/sequences/reserve', body, read: readSequence };
    }
    case 'GetSequence':
    case 'DeleteSequence': {
      const path = ask.type === 'GetSequence' ? '/v1/sequences/get' : '/v1/sequences/delete';
      return { path, body: { name: ask.name, durability: PERSISTENT }, read: readSequence };
    }
    case 'AcquireHold': {
      const { holder, timestamp, leaseMs } = ask;
      const body = { holderId: holder, timestamp: timestampJson(timestamp), leaseMs };
      return { path: '/v1/kv/snapshot-hold/acquire', body, read: readHold };
    }
    case 'RenewHold': {
      const body = { holdId: ask.hold, leaseMs: ask.leaseMs };
      return { path: '/v1/kv/snapshot-hold/renew', body, read: readHold };
    }
    case 'ReleaseHold':
      return { path: '/v1/kv/snapshot-hold/release', body: { holdId: ask.hold }, read: readHold };
    case 'GetFloor':
      return { path: '/v1/kv/snapshot-floor', body: undefined, read: readHold };
  }
}

const LOCK_PATHS = {
  AcquireLock: '/v1/locks/try-lock',
  ExtendLock: '/v1/locks/try-extend',
  ReleaseLock: '/v1/locks/try-unlock',
  GetLock: '/v1/locks/get-info',
} as const;

function batchRoute(ask: BatchRequest): AnyRoute {
  const read = batchReader(ask.items);
  switch (ask.type) {
    case 'SetMany':
      return { path: '/v1/kv/try-set-many', body: { items: ask.items.map(setBody) }, read };
    case 'DeleteMany': {
      const items = ask.items.map(changeBody);
      return { path: '/v1/kv/try-delete-many', body: { items }, read };
    }
    case 'GetMany':
    case 'ExistsMany': {
      const items = ask.items.map((item) => ({
        key: item.key,
        revision: item.revision ?? NEWEST,
        ...spaceBody(item),
      }));
      const path = ask.type === 'GetMany' ? '/v1/kv/try-get-many' : '/v1/kv/try-exists-many';
      return { path, body: { items, ...atBody(ask) }, read };
    }
  }
}

const PERSISTENT = 1;
const EPHEMERAL = 0;
const STATEMENT_SNAPSHOT = 1;
const NEWEST = -1;

function setBody(ask: Extract<ClientRequest, { readonly type: 'Set' }>): Fields {
  const { key, flags, compareRevision, expiresMs = 0 } = ask;
  return {
    key,
    value: base64(ask.value),
    flags,
    compareValue: base64(ask.compareValue),
    compareRevision,
    expiresMs,
    ...spaceBody(ask),
  };
}

function changeBody(ask: Extract<ClientRequest, { readonly type: 'Delete' | 'Extend' }>): Fields {
  const { key, conditions } = ask;
  const compared = conditions && { ...conditions, compareValue: base64(conditions.compareValue) };
  return { key, ...compared, ...spaceBody(ask) };
}

function readBody(ask: Extract<ClientRequest, { readonly type: 'Get' | 'Exists' }>): Fields {
  return {
    key: ask.key,
    revision: ask.revision ?? NEWEST,
    ...atBody(ask),
    ...modeBody(ask),
    ...spaceBody(ask),
  };
}

function rowsBody(ask: RowsRequest): Fields {
  return { prefixKey: ask.prefix, ...atBody(ask), ...modeBody(ask), ...spaceBody(ask) };
}

function rangeBody(ask: RangeReadRequest): Fields {
  const { prefix, from, to, limit, cursor } = ask;
  return {
    prefix,
    startKey: from?.key ?? null,
    startInclusive: from?.inclusive ?? true,
    endKey: to?.key ?? null,
    endInclusive: to?.inclusive ?? false,
    limit,
    ...atBody(ask),
    ...modeBody(ask),
    ...spaceBody(ask),
    ...(cursor === undefined ? {} : { cursor }),
  };
}

export function spaceBody({ ephemeral }: { readonly ephemeral?: true }): Fields {
  return { durability: ephemeral === true ? EPHEMERAL : PERSISTENT };
}

function atBody({ at }: { readonly at?: Timestamp }): Fields {
  return at === undefined ? {} : { readTimestamp: timestampJson(at) };
}

/** The read mode is a Wavetank extension; other servers ignore it. */
function modeBody({ mode, statement }: { readonly mode?: ReadMode; readonly statement?: true }): Fields {
  if (statement) return { readMode: STATEMENT_SNAPSHOT };
  return mode === undefined ? {} : { readMode: mode };
}

/** A new field goes into the body, also that of a batch. Only nodes set `erases`, `belowRevision` and `tombstone`. */
export type Handled = HandledFields<
  KeyValueWrite | KeyRead | RowsRequest | RangeReadRequest | LockOperation | SequenceOperation,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Bucket: 'prefix' | 'at' | 'ephemeral' | 'mode' | 'statement';
    ScanAll: 'prefix' | 'at' | 'ephemeral' | 'mode' | 'statement';
    Range: 'prefix' | 'from' | 'to' | 'limit' | 'at' | 'ephemeral' | 'mode' | 'statement' | 'cursor';
    AcquireLock:
      'resource' | 'owner' | 'expiresMs' | 'claim' | 'waitMs' | 'waitedMs' | 'givesUp' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'serial' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'claim' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
    CreateSequence: 'name' | 'initialValue' | 'increment' | 'maxValue' | 'blockSize';
    UpdateSequence: 'name' | 'currentValue' | 'increment' | 'initialValue' | 'maxValue' | 'blockSize';
    ReserveSequence: 'name' | 'count' | 'idempotencyKey';
    DeleteSequence: 'name';
    GetSequence: 'name';
  }
>;
