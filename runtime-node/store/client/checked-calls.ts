/** The arguments and options of each call of the store's client. The client that a program gets refuses all others. */

import { READ_MODES } from '../../../core/operations/command.js';
import { TRANSACTION_PRIORITIES } from '../../../core/transactions/calls.js';
import { runCalls, RUN_FILTER } from '../protocol/run-options.js';
import { ANY, REQUIRED, type Known } from '../../../core/machine/known-options.js';
import { checkingCalls, type Calls } from '../../adapter/support/checking-calls.js';
import {
  FILLED_TEXT,
  FLAG,
  FUNCTION,
  NUMBER,
  oneOf,
  optional,
  SIGNAL,
  TEXT,
} from '../../../core/machine/value-checks.js';
import type { AdminOptions } from './admin-port.js';
import {
  ENTITY_TYPE,
  IF_REVISION,
  IF_VALUE,
  item,
  keyOrItem,
  MOMENT,
  NUMBER_OR_NULL,
  OWNER,
  PARAMETERS,
  SCOPE,
  VALUE,
  WATCH_START,
} from './argument-checks.js';
import type { ApplicationClient } from './client-types.js';
import { CALL, invalidOption } from '../../service/client/call-options.js';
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

const PRIORITY = oneOf(TRANSACTION_PRIORITIES);
const SPACE: Known<SpaceOptions> = { ...CALL, ephemeral: FLAG };
const CONDITIONS: Known<SetConditions> = {
  ifExists: FLAG,
  ifNotExists: FLAG,
  ifValue: IF_VALUE,
  ifRevision: IF_REVISION,
};
const WRITE: Known<WriteOptions> = { ...CONDITIONS, expiresMs: NUMBER, noRevision: FLAG };
const SET: Known<SetOptions> = { ...SPACE, ...WRITE };
const CHANGE: Known<SpaceOptions & SetConditions> = { ...SPACE, ...CONDITIONS };
const ROWS: Known<RowsOptions> = { ...SPACE, read: oneOf([...READ_MODES, 'statement']), at: MOMENT };
const READ: Known<ReadOptions> = { ...ROWS, revision: NUMBER };
const BOUNDS = { start: TEXT, startInclusive: FLAG, end: TEXT, endInclusive: FLAG } as const;
const RANGE: Known<RangeOptions> = { ...ROWS, ...BOUNDS, limit: NUMBER, cursor: TEXT };
const KEY_ITEM: Known<KeyItem> = { key: TEXT, ephemeral: FLAG, [REQUIRED]: ['key'] };
const SET_ITEM: Known<SetItem> = { ...KEY_ITEM, ...WRITE, value: VALUE, [REQUIRED]: ['key', 'value'] };
const READ_ITEM: Known<ReadItem> = { ...KEY_ITEM, revision: NUMBER };

const SESSION_KEYS: Calls<SessionKeys> = {
  set: [TEXT, VALUE, SET],
  setJson: [TEXT, ANY, SET],
  get: [TEXT, READ],
  getText: [TEXT, READ],
  getBytes: [TEXT, READ],
  getJson: [TEXT, READ],
  exists: [TEXT, READ],
  stat: [TEXT, READ],
  delete: [TEXT, CHANGE],
  extend: [TEXT, NUMBER, CHANGE],
  deleteMany: [[keyOrItem({ ...KEY_ITEM, ...CONDITIONS })], SPACE],
  getByBucket: [TEXT, ROWS],
  range: [TEXT, RANGE],
  iterate: { throws: [TEXT, RANGE] },
};

const KEYS: Calls<Keys> = {
  ...SESSION_KEYS,
  setMany: [[item(SET_ITEM)], CALL],
  getMany: [[keyOrItem(READ_ITEM)], { ...CALL, at: MOMENT }],
  existsMany: [[keyOrItem(READ_ITEM)], { ...CALL, at: MOMENT }],
  scan: [TEXT, ROWS],
  mirror: [TEXT, { ...CALL, onChange: FUNCTION, maxBytes: NUMBER }],
  watch: { throws: [SCOPE, { ...CALL, keysOnly: FLAG, from: WATCH_START, capacity: NUMBER, resume: FLAG }] },
};

const SESSION_LOCK: Known<SessionLockOptions> = { ...SPACE, leaseMs: NUMBER };
const RANGE_LOCK: Known<RangeLockOptions> = { ...SESSION_LOCK, ...BOUNDS, shared: FLAG };

const SESSION: Calls<Session> = {
  ...SESSION_KEYS,
  setAll: [[item(SET_ITEM)], CALL],
  lock: [TEXT, SESSION_LOCK],
  lockBucket: [TEXT, SESSION_LOCK],
  unlockBucket: [TEXT, SPACE],
  lockRange: [TEXT, RANGE_LOCK],
  unlockRange: [TEXT, RANGE_LOCK],
  commit: [CALL],
  rollback: [CALL],
};

const ACQUIRE: Known<AcquireOptions> = {
  ...SPACE,
  expiresMs: NUMBER,
  waitMs: NUMBER,
  retryMs: NUMBER,
  owner: OWNER,
  autoExtend: FLAG,
  [REQUIRED]: ['expiresMs'],
};

const LOCKS: Calls<Locks> = {
  acquire: [TEXT, ACQUIRE],
  acquireOrThrow: [TEXT, ACQUIRE],
  extend: [TEXT, OWNER, NUMBER, SPACE],
  release: [TEXT, OWNER, SPACE],
  info: [TEXT, SPACE],
};

const LOCK: Calls<Lock> = { leftMs: ANY, extend: [optional(NUMBER), SPACE], release: [SPACE], info: [SPACE] };

const SEQUENCE = {
  ...CALL,
  initialValue: NUMBER,
  increment: NUMBER,
  maxValue: NUMBER,
  blockSize: NUMBER,
} as const;
const ONCE = { ...CALL, idempotencyKey: FILLED_TEXT } as const;

const SEQUENCES: Calls<Sequences> = {
  create: [TEXT, SEQUENCE],
  update: [TEXT, { ...SEQUENCE, currentValue: NUMBER, maxValue: NUMBER_OR_NULL, blockSize: NUMBER_OR_NULL }],
  get: [TEXT, CALL],
  next: [TEXT, ONCE],
  reserve: [TEXT, NUMBER, ONCE],
  delete: [TEXT, CALL],
};

const HOLD: Known<HoldOptions> = { ...CALL, leaseMs: NUMBER, [REQUIRED]: ['leaseMs'] };

const HOLDS: Calls<Holds> = {
  acquire: [TEXT, MOMENT, HOLD],
  renew: [TEXT, HOLD],
  release: [TEXT, CALL],
  floor: [CALL],
};

const HISTORY_HOLDS: Calls<HistoryHolds> = {
  acquire: [TEXT, [NUMBER], MOMENT, HOLD],
  renew: [[TEXT], { ...HOLD, to: MOMENT }],
  release: [[TEXT], CALL],
  list: [optional(TEXT), CALL],
};

const SCRIPT: Calls<Script> = { run: [PARAMETERS, { ...CALL, priority: PRIORITY }] };

const ENTITY: Calls<EntityHandle<unknown, unknown, unknown>> = {
  ask: [ANY, ONCE],
  read: [{ ...CALL, revision: NUMBER, at: MOMENT }],
  subscribe: { throws: [{ after: NUMBER, signal: SIGNAL }] },
};

const RUN = runCalls(CALL);

const BEGIN: Known<BeginOptions> = {
  ...CALL,
  locking: oneOf(['pessimistic', 'optimistic']),
  lifetimeMs: NUMBER,
  lockWaitMs: NUMBER,
  admissionWaitMs: NUMBER,
  at: MOMENT,
  durable: FLAG,
  asyncRelease: FLAG,
  priority: PRIORITY,
  conflictPolicy: oneOf(['normal', 'yield']),
  origin: TEXT,
};

const ADMIN: Known<AdminOptions> = { ...CALL, nodeUrl: TEXT };

const CLIENT: Calls<ApplicationClient> = {
  begin: [BEGIN],
  transaction: [FUNCTION, { ...BEGIN, attempts: NUMBER }],
  script: { throws: [TEXT] },
  entity: ANY,
  list: { throws: [ENTITY_TYPE, { ...CALL, prefix: TEXT }] },
  workflow: ANY,
  runs: { throws: [ANY, { ...CALL, ...RUN_FILTER }] },
  registerKeyRange: [TEXT, ADMIN],
  removeKeyRange: [TEXT, ADMIN],
  getRanges: [optional(TEXT), ADMIN],
  splitRange: [TEXT, TEXT, ADMIN],
  mergeRanges: [ADMIN],
  planRanges: [ADMIN],
  getClusterPlacement: [ADMIN],
  getPlacementReport: [{ ...ADMIN, dryRun: FLAG }],
  setReplicationFactor: [NUMBER, NUMBER, ADMIN],
  moveReplica: [
    {
      partitionId: NUMBER,
      fromNodeId: NUMBER,
      toNodeId: NUMBER,
      [REQUIRED]: ['partitionId', 'fromNodeId', 'toNodeId'],
    },
    ADMIN,
  ],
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
