/**
 * The plain facts about each operation. The rest of the code asks this table instead of listing operations, so a new
 * operation gets the routing, fencing, retries and access checks of its family. A missing row is a compile error.
 */

import type { Operation, ReadOperation, Work, WriteOperation } from './command.js';
import type { AskEntityOperation } from './entity-command.js';
import type { HoldOperation, SetFloorOperation } from './hold-command.js';
import type { KeyRead, KeyValueWrite, ScanOperation } from './key-value-command.js';
import type { LockOperation } from './lock-command.js';
import type { RangeOperation } from './range-command.js';
import type { SequenceOperation } from './sequence-command.js';
import type { TransactionOperation } from './transaction-command.js';

/** The operations of each family. A family has one type of outcome and one set of result codes. */
interface Families {
  readonly key: KeyRead | KeyValueWrite | AskEntityOperation;
  readonly page: ScanOperation;
  readonly lock: LockOperation;
  readonly sequence: SequenceOperation;
  readonly hold: HoldOperation | SetFloorOperation;
  readonly transaction: TransactionOperation;
  readonly range: RangeOperation;
}

interface Effects {
  readonly read: ReadOperation;
  /** Goes through the log. */
  readonly write: WriteOperation;
  /** Changes something, but the leader executes it outside the log. */
  readonly leader: Exclude<Operation, ReadOperation | WriteOperation>;
}

export type Family = keyof Families;

export interface OperationFacts<O = Operation> {
  readonly family: KeyOf<Families, O>;
  readonly effect: KeyOf<Effects, O>;
  /** The field with the name that the operation refers to. */
  readonly nameField: FieldOf<O> | undefined;
  /**
   * How a client retries the operation. `once`: under the same request id, so that the retry gets the first outcome. `again`: as
   * a new operation. Every write of a user has `once`, or a late attempt would take effect after its call has returned. So the
   * answer to a retry may describe a lease that has ended since: a client counts a lease from its first attempt.
   */
  readonly retry: 'once' | 'again';
  /** `internal`: no user may send it. */
  readonly permission:
    | `${'keys' | 'locks' | 'sequences' | 'holds' | 'entities'}:${'read' | 'write'}`
    | 'sequences:manage'
    | 'internal';
}

/** The compiler checks `family`, `effect` and `nameField` against the operation's type. */
export const OPERATIONS: { readonly [O in Operation as O['type']]: OperationFacts<O> } = {
  Set: row('key', 'write', 'key', 'once', 'keys:write'),
  Delete: row('key', 'write', 'key', 'once', 'keys:write'),
  Extend: row('key', 'write', 'key', 'once', 'keys:write'),
  Get: row('key', 'read', 'key', 'again', 'keys:read'),
  Exists: row('key', 'read', 'key', 'again', 'keys:read'),
  AskEntity: row('key', 'leader', 'key', 'once', 'entities:write'),
  Scan: row('page', 'read', 'prefix', 'again', 'keys:read'),

  AcquireLock: row('lock', 'write', 'resource', 'once', 'locks:write'),
  ExtendLock: row('lock', 'write', 'resource', 'once', 'locks:write'),
  ReleaseLock: row('lock', 'write', 'resource', 'once', 'locks:write'),
  GetLock: row('lock', 'read', 'resource', 'again', 'locks:read'),

  CreateSequence: row('sequence', 'write', 'name', 'once', 'sequences:manage'),
  UpdateSequence: row('sequence', 'write', 'name', 'once', 'sequences:manage'),
  DeleteSequence: row('sequence', 'write', 'name', 'once', 'sequences:manage'),
  ReserveSequence: row('sequence', 'write', 'name', 'once', 'sequences:write'),
  GetSequence: row('sequence', 'read', 'name', 'again', 'sequences:read'),

  AcquireHold: row('hold', 'write', 'holder', 'once', 'holds:write'),
  RenewHold: row('hold', 'write', 'hold', 'once', 'holds:write'),
  ReleaseHold: row('hold', 'write', 'hold', 'once', 'holds:write'),
  GetFloor: row('hold', 'read', undefined, 'again', 'holds:read'),
  SetFloor: row('hold', 'write', undefined, 'again', 'internal'),

  Prepare: row('transaction', 'write', 'transaction', 'once', 'internal'),
  CommitAtOnce: row('transaction', 'write', 'transaction', 'once', 'internal'),
  Decide: row('transaction', 'write', 'transaction', 'once', 'internal'),
  Settle: row('transaction', 'write', 'transaction', 'once', 'internal'),
  Finish: row('transaction', 'write', 'transaction', 'once', 'internal'),
  Validate: row('transaction', 'read', 'transaction', 'again', 'internal'),
  GetDecision: row('transaction', 'read', 'transaction', 'again', 'internal'),
  AcquireTransactionLocks: row('transaction', 'leader', 'transaction', 'again', 'internal'),
  ReleaseTransactionLocks: row('transaction', 'leader', 'transaction', 'again', 'internal'),

  ChangeMap: row('range', 'write', undefined, 'again', 'internal'),
  BeginSending: row('range', 'write', undefined, 'again', 'internal'),
  BeginReceiving: row('range', 'write', undefined, 'again', 'internal'),
  ImportRange: row('range', 'write', undefined, 'again', 'internal'),
  FreezeRange: row('range', 'write', undefined, 'again', 'internal'),
  CedeRange: row('range', 'write', undefined, 'again', 'internal'),
  ActivateRange: row('range', 'write', undefined, 'again', 'internal'),
  CancelMove: row('range', 'write', undefined, 'again', 'internal'),
  PurgeRange: row('range', 'write', undefined, 'again', 'internal'),
  ExportRange: row('range', 'read', undefined, 'again', 'internal'),
  MeasureRange: row('range', 'read', undefined, 'again', 'internal'),
};

/** A lookup in a `Map` takes a third of the time of one in the `OPERATIONS` object. */
const FACTS = new Map(Object.entries(OPERATIONS) as [string, OperationFacts][]);

export function factsOf({ type }: Operation): OperationFacts {
  return FACTS.get(type) as OperationFacts;
}

/** Whether an operation changes nothing. */
export function isRead(operation: Work): operation is ReadOperation {
  return operation.type !== 'Batch' && factsOf(operation).effect === 'read';
}

export function isOfFamily<F extends Family>(operation: Operation, family: F): operation is Families[F] {
  return factsOf(operation).family === family;
}

export function isRangeOperation(operation: { readonly type: string }): operation is RangeOperation {
  return FACTS.get(operation.type)?.family === 'range';
}

/** Whether an operation reads one key. */
export function isKeyRead(operation: Operation): operation is KeyRead {
  const { family, effect } = factsOf(operation);
  return family === 'key' && effect === 'read';
}

/** Whether an operation writes one key. */
export function isKeyWrite(operation: Operation): operation is KeyValueWrite {
  const { family, effect } = factsOf(operation);
  return family === 'key' && effect === 'write';
}

/** The name that an operation refers to: a key, a prefix, a resource, a sequence, a transaction or a hold. */
export function nameIn(operation: Operation): string {
  const { nameField } = factsOf(operation);
  return nameField === undefined
    ? ''
    : (operation as unknown as Readonly<Record<NameField, string>>)[nameField];
}

type NameField = 'key' | 'prefix' | 'resource' | 'name' | 'transaction' | 'hold' | 'holder';
type FieldOf<O> = O extends unknown ? NameField & keyof O : never;
/** The name of the field of `Groups` whose type includes the operation `O`. */
type KeyOf<Groups, O> = { [K in keyof Groups]: O extends Groups[K] ? K : never }[keyof Groups];

function row<const F, const E, const N>(
  family: F,
  effect: E,
  nameField: N,
  retry: OperationFacts['retry'],
  permission: OperationFacts['permission'],
): Pick<OperationFacts, 'retry' | 'permission'> & { family: F; effect: E; nameField: N } {
  return { family, effect, nameField, retry, permission };
}
