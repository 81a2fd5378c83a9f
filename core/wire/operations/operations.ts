/** Operations, as a field of the message around them: which field it is says what kind it is. */

import type { Operation } from '../../operations/command.js';
import { ASK_ENTITY } from './entity-operations.js';
import { GET_FLOOR, HOLD_WRITES, SET_FLOOR } from './hold-operations.js';
import { DELETE, EXISTS, EXTEND, GET, SCAN, SET } from './key-operations.js';
import { LOCK_OPERATIONS } from './lock-operations.js';
import { oneOf } from '../schema/one-of.js';
import {
  CREATE_SEQUENCE,
  DELETE_SEQUENCE,
  GET_SEQUENCE,
  RESERVE_SEQUENCE,
  UPDATE_SEQUENCE,
} from './sequence-operations.js';
import { TRANSACTION_OPERATION } from './transaction-operations.js';
import { CHANGE_MAP, MOVE_OPERATIONS } from './range-operations.js';

export const OPERATION = oneOf<Operation>({
  Set: [4, SET],
  Delete: [5, DELETE],
  Get: [6, GET],
  Exists: [7, EXISTS],
  Extend: [8, EXTEND],
  Scan: [9, SCAN],
  AcquireLock: [10, LOCK_OPERATIONS.AcquireLock],
  ExtendLock: [11, LOCK_OPERATIONS.ExtendLock],
  ReleaseLock: [12, LOCK_OPERATIONS.ReleaseLock],
  GetLock: [13, LOCK_OPERATIONS.GetLock],
  CreateSequence: [14, CREATE_SEQUENCE],
  UpdateSequence: [15, UPDATE_SEQUENCE],
  ReserveSequence: [16, RESERVE_SEQUENCE],
  DeleteSequence: [17, DELETE_SEQUENCE],
  GetSequence: [18, GET_SEQUENCE],
  Prepare: [19, TRANSACTION_OPERATION],
  CommitAtOnce: [19, TRANSACTION_OPERATION],
  Validate: [19, TRANSACTION_OPERATION],
  Decide: [19, TRANSACTION_OPERATION],
  Settle: [19, TRANSACTION_OPERATION],
  Finish: [19, TRANSACTION_OPERATION],
  GetDecision: [19, TRANSACTION_OPERATION],
  AcquireTransactionLocks: [19, TRANSACTION_OPERATION],
  ReleaseTransactionLocks: [19, TRANSACTION_OPERATION],
  AcquireHold: [50, HOLD_WRITES.AcquireHold],
  RenewHold: [51, HOLD_WRITES.RenewHold],
  ReleaseHold: [52, HOLD_WRITES.ReleaseHold],
  GetFloor: [53, GET_FLOOR],
  SetFloor: [54, SET_FLOOR],
  AskEntity: [56, ASK_ENTITY],
  ChangeMap: [70, CHANGE_MAP],
  BeginSending: [71, MOVE_OPERATIONS.BeginSending],
  BeginReceiving: [72, MOVE_OPERATIONS.BeginReceiving],
  ExportRange: [73, MOVE_OPERATIONS.ExportRange],
  ImportRange: [74, MOVE_OPERATIONS.ImportRange],
  FreezeRange: [75, MOVE_OPERATIONS.FreezeRange],
  CedeRange: [76, MOVE_OPERATIONS.CedeRange],
  ActivateRange: [77, MOVE_OPERATIONS.ActivateRange],
  CancelMove: [78, MOVE_OPERATIONS.CancelMove],
  PurgeRange: [79, MOVE_OPERATIONS.PurgeRange],
  MeasureRange: [80, MOVE_OPERATIONS.MeasureRange],
});
