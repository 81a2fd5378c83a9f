/** The options of each call of the store's client. The client that a program gets refuses all others. */

import { runCalls, RUN_FILTER } from '../protocol/run-options.js';
import { ANY, checkingCalls, problemWithOptions, type Calls, type Known } from '../support/known-options.js';
import type { AdminOptions } from './admin-port.js';
import type { ApplicationClient } from './client-types.js';
import { CALL, invalidOption } from './common/call-options.js';
import type { EntityHandle } from './entities.js';
import type { HistoryHolds } from './history-holds.js';
import type { HoldOptions, Holds } from './holds.js';
import type { ReadOptions, SetConditions, SetOptions, SpaceOptions, WriteOptions } from './key-options.js';
import type { Keys } from './keys.js';
import type { AcquireOptions, Lock, Locks } from './lock.js';
import type { KeyItem, ReadItem, SetItem } from './many-keys.js';
import type { RangeOptions, RowsOptions } from './ranges.js';
import type { Script } from './scripts.js';
import type { Sequences } from './sequences.js';
import type { RangeLockOptions, SessionKeys, SessionLockOptions } from './session-needs.js';
import type { Session } from './session.js';
import type { BeginOptions } from './transactions.js';

const SPACE: Known<SpaceOptions> = { ...CALL, ephemeral: ANY };
const CONDITIONS: Known<SetConditions> = { ifExists: ANY, ifNotExists: ANY, ifValue: ANY, ifRevision: ANY };
const WRITE: Known<WriteOptions> = { ...CONDITIONS, expiresMs: ANY, noRevision: ANY };
const SET: Known<SetOptions> = { ...SPACE, ...WRITE };
const CHANGE: Known<SpaceOptions & SetConditions> = { ...SPACE, ...CONDITIONS };
const ROWS: Known<RowsOptions> = { ...SPACE, read: ANY, at: ANY };
const READ: Known<ReadOptions> = { ...ROWS, revision: ANY };
const BOUNDS = { start: ANY, startInclusive: ANY, end: ANY, endInclusive: ANY } as const;
const RANGE: Known<RangeOptions> = { ...ROWS, ...BOUNDS, limit: ANY, cursor: ANY };
const KEY_ITEM: Known<KeyItem> = { key: ANY, ephemeral: ANY };
const SET_ITEM: Known<SetItem> = { ...KEY_ITEM, ...WRITE, value: ANY };
const READ_ITEM: Known<ReadItem> = { ...KEY_ITEM, revision: ANY };

const SESSION_KEYS: Calls<SessionKeys> = {
  set: [ANY, ANY, SET],
  setJson: [ANY, ANY, SET],
  get: [ANY, READ],
  getText: [ANY, READ],
  getBytes: [ANY, READ],
  getJson: [ANY, READ],
  exists: [ANY, READ],
  stat: [ANY, READ],
  delete: [ANY, CHANGE],
  extend: [ANY, ANY, CHANGE],
  deleteMany: [[{ ...KEY_ITEM, ...CONDITIONS }], SPACE],
  getByBucket: [ANY, ROWS],
  range: [ANY, RANGE],
  iterate: { throws: [ANY, RANGE] },
};

/** A scope has one of three forms, and a field of another form would have no effect. */
function problemWithScope(scope: object): string | undefined {
  if ('key' in scope) return problemWithOptions(scope, { key: ANY });
  if ('prefix' in scope) return problemWithOptions(scope, { prefix: ANY });
  return problemWithOptions(scope, { keySpace: ANY, start: ANY, end: ANY });
}

const KEYS: Calls<Keys> = {
  ...SESSION_KEYS,
  setMany: [[SET_ITEM], CALL],
  getMany: [[READ_ITEM], { ...CALL, at: ANY }],
  existsMany: [[READ_ITEM], { ...CALL, at: ANY }],
  scan: [ANY, ROWS],
  watch: { throws: [problemWithScope, { ...CALL, keysOnly: ANY, from: ANY, capacity: ANY, resume: ANY }] },
};

const SESSION_LOCK: Known<SessionLockOptions> = { ...SPACE, leaseMs: ANY };
const RANGE_LOCK: Known<RangeLockOptions> = { ...SESSION_LOCK, ...BOUNDS, shared: ANY };

const SESSION: Calls<Session> = {
  ...SESSION_KEYS,
  setAll: [[SET_ITEM], CALL],
  lock: [ANY, SESSION_LOCK],
  lockBucket: [ANY, SESSION_LOCK],
  unlockBucket: [ANY, SPACE],
  lockRange: [ANY, RANGE_LOCK],
  unlockRange: [ANY, RANGE_LOCK],
  commit: [CALL],
  rollback: [CALL],
};

const ACQUIRE: Known<AcquireOptions> = {
  ...SPACE,
  expiresMs: ANY,
  waitMs: ANY,
  retryMs: ANY,
  owner: ANY,
  autoExtend: ANY,
};

const LOCKS: Calls<Locks> = {
  acquire: [ANY, ACQUIRE],
  acquireOrThrow: [ANY, ACQUIRE],
  extend: [ANY, ANY, ANY, SPACE],
  release: [ANY, ANY, SPACE],
  info: [ANY, SPACE],
};

const LOCK: Calls<Lock> = { leftMs: ANY, extend: [ANY, SPACE], release: [SPACE], info: [SPACE] };

const SEQUENCE = { ...CALL, initialValue: ANY, increment: ANY, maxValue: ANY, blockSize: ANY } as const;
const ONCE = { ...CALL, idempotencyKey: ANY } as const;

const SEQUENCES: Calls<Sequences> = {
  create: [ANY, SEQUENCE],
  update: [ANY, { ...SEQUENCE, currentValue: ANY }],
  get: [ANY, CALL],
  next: [ANY, ONCE],
  reserve: [ANY, ANY, ONCE],
  delete: [ANY, CALL],
};

const HOLD: Known<HoldOptions> = { ...CALL, leaseMs: ANY };

const HOLDS: Calls<Holds> = {
  acquire: [ANY, ANY, HOLD],
  renew: [ANY, HOLD],
  release: [ANY, CALL],
  floor: [CALL],
};

const HISTORY_HOLDS: Calls<HistoryHolds> = {
  acquire: [ANY, ANY, ANY, HOLD],
  renew: [ANY, { ...HOLD, to: ANY }],
  release: [ANY, CALL],
  list: [ANY, CALL],
};

const SCRIPT: Calls<Script> = { run: [ANY, { ...CALL, priority: ANY }] };

const ENTITY: Calls<EntityHandle<unknown, unknown, unknown>> = {
  ask: [ANY, ONCE],
  read: [{ ...CALL, revision: ANY, at: ANY }],
  subscribe: { throws: [{ after: ANY, signal: ANY }] },
};

const RUN = runCalls(CALL);

const BEGIN: Known<BeginOptions> = {
  ...CALL,
  locking: ANY,
  lifetimeMs: ANY,
  lockWaitMs: ANY,
  admissionWaitMs: ANY,
  at: ANY,
  durable: ANY,
  asyncRelease: ANY,
  priority: ANY,
  conflictPolicy: ANY,
  origin: ANY,
};

const ADMIN: Known<AdminOptions> = { ...CALL, nodeUrl: ANY };

const CLIENT: Calls<ApplicationClient> = {
  begin: [BEGIN],
  transaction: [ANY, { ...BEGIN, attempts: ANY }],
  script: ANY,
  entity: ANY,
  list: { throws: [ANY, { ...CALL, prefix: ANY }] },
  workflow: ANY,
  runs: { throws: [ANY, { ...CALL, ...RUN_FILTER }] },
  registerKeyRange: [ANY, ADMIN],
  removeKeyRange: [ANY, ADMIN],
  getRanges: [ANY, ADMIN],
  splitRange: [ANY, ANY, ADMIN],
  mergeRanges: [ADMIN],
  planRanges: [ADMIN],
  getClusterPlacement: [ADMIN],
  getPlacementReport: [{ ...ADMIN, dryRun: ANY }],
  setReplicationFactor: [ANY, ANY, ADMIN],
  moveReplica: [{ partitionId: ANY, fromNodeId: ANY, toNodeId: ANY }, ADMIN],
  close: ANY,
};

function checked<Target extends object>(target: Target, calls: NoInfer<Calls<Target>>): Target {
  return checkingCalls(target, calls, invalidOption);
}

/** The client with checks, also in the handles that it returns. Its parts call each other without them. */
export function withCheckedOptions(client: ApplicationClient): ApplicationClient {
  const { locks } = client;
  const acquire: Locks['acquire'] = async (resource, options) =>
    checked(await locks.acquire(resource, options), LOCK);
  const acquireOrThrow: Locks['acquire'] = async (resource, options) =>
    checked(await locks.acquireOrThrow(resource, options), LOCK);
  return checked<ApplicationClient>(
    {
      ...client,
      keys: checked({ ...client.keys }, KEYS),
      locks: checked({ ...locks, acquire, acquireOrThrow }, LOCKS),
      sequences: checked({ ...client.sequences }, SEQUENCES),
      holds: checked({ ...client.holds }, HOLDS),
      historyHolds: checked({ ...client.historyHolds }, HISTORY_HOLDS),
      begin: async (options) => checked(await client.begin(options), SESSION),
      transaction: (work, options) =>
        client.transaction((session) => work(checked(session, SESSION)), options),
      script: (source) => checked(client.script(source), SCRIPT),
      entity: (type, id) => checked(client.entity(type, id), ENTITY as never),
      workflow: (type, id) => checked(client.workflow(type, id), RUN as never),
    },
    CLIENT,
  );
}
