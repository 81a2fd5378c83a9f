/** The field numbers of operations. They are the same in `Command` and `Forward`. */

import type { Operation } from '../../operations/command.js';
import type { Alternatives } from '../schema/one-of.js';
import { ASK_ENTITY } from './entity-operations.js';
import { ACQUIRE_HOLD, GET_FLOOR, RELEASE_HOLD, RENEW_HOLD, SET_FLOOR } from './hold-operations.js';
import { KEY_OPERATIONS } from './key-operations.js';
import { LOCK_OPERATIONS } from './lock-operations.js';
import { CHANGE_MAP, MOVE_OPERATIONS } from './range-operations.js';
import {
  CREATE_SEQUENCE,
  DELETE_SEQUENCE,
  GET_SEQUENCE,
  RESERVE_SEQUENCE,
  UPDATE_SEQUENCE,
} from './sequence-operations.js';
import { TRANSACTION_OPERATION } from './transaction-operations.js';

export const OPERATIONS: Alternatives<Operation> = {
  ...KEY_OPERATIONS,
  AcquireLock: [10, LOCK_OPERATIONS.AcquireLock],
  ExtendLock: [11, LOCK_OPERATIONS.ExtendLock],
  ReleaseLock: [12, LOCK_OPERATIONS.ReleaseLock],
  GetLock: [13, LOCK_OPERATIONS.GetLock],
  CreateSequence: [14, CREATE_SEQUENCE],
  UpdateSequence: [15, UPDATE_SEQUENCE],
  ReserveSequence: [16, RESERVE_SEQUENCE],
  DeleteSequence: [17, DELETE_SEQUENCE],
  GetSequence: [18, GET_SEQUENCE],
  Prepare: [19, TRANSACTION_OPERATION, 'transaction'],
  CommitAtOnce: [19, TRANSACTION_OPERATION],
  Validate: [19, TRANSACTION_OPERATION],
  Decide: [19, TRANSACTION_OPERATION],
  Settle: [19, TRANSACTION_OPERATION],
  Finish: [19, TRANSACTION_OPERATION],
  GetDecision: [19, TRANSACTION_OPERATION],
  AcquireTransactionLocks: [19, TRANSACTION_OPERATION],
  ReleaseTransactionLocks: [19, TRANSACTION_OPERATION],
  AcquireHold: [50, ACQUIRE_HOLD],
  RenewHold: [51, RENEW_HOLD],
  ReleaseHold: [52, RELEASE_HOLD],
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
};
