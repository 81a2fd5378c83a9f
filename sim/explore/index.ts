/** The public face of the explorer. */

export {
  explore,
  type ExploreOptions,
  type ExploreResult,
  type ExploreVerdict,
  type Progress,
} from './explore.js';
export {
  createFingerprint,
  put,
  putBag,
  putBytes,
  putNumber,
  putText,
  putValue,
  type Fingerprint,
} from './fingerprint.js';
export { machineModel } from './machine-model.js';
export type {
  Bounds,
  Flight,
  Happened,
  MachineAction,
  MachineModel,
  MachineSpec,
  Names,
  Place,
  Projection,
  Watch,
  World as MachineWorld,
} from './machine-spec.js';
export {
  alwaysHolds,
  eventuallyHolds,
  sometimesHolds,
  type Always,
  type Breach,
  type Eventually,
  type StateModel,
  type Property,
  type Sometimes,
} from './model.js';
export {
  DEFAULT_NODE_BOUND,
  nodeModel,
  traceOf,
  type NodeBound,
  type NodeModel,
} from '../store/models/node-model.js';
export {
  DEFAULT_RAFT_BOUND,
  raftModel,
  type RaftBound,
  type RaftModel,
} from '../store/models/raft/raft-model.js';
export {
  follow,
  parseSchedule,
  SCHEDULE_FORMAT,
  startAfter,
  type Followed,
  type Schedule,
} from './schedule.js';
export {
  DEFAULT_SYSTEM_BOUND,
  recordWay,
  systemModel,
  type SystemBound,
  type SystemModel,
} from './system-model.js';
export { twoPhaseCommit, type TwoPhaseAction, type TwoPhaseState } from '../store/models/two-phase-commit.js';
export {
  DEFAULT_TRANSACTION_BOUND,
  transactionModel,
  type TransactionAction,
  type TransactionBound,
  type TransactionWorld,
} from '../store/models/transactions/model.js';
export { MISTAKES, type Mistake } from '../store/models/transactions/mistakes.js';
