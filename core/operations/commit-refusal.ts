/** Why a commit was refused. The code of the answer says what to do, the class says why. */

/** The position in this list is Kahuna's number. The guide of the client lists the classes that a node gives. */
export const COMMIT_REFUSALS = [
  'none',
  'conflict',
  'stagedBaseMoved',
  'decisionDeadline',
  'prepareExhausted',
  'lostLock',
  'lostStagedIntent',
  'stagedChainBreak',
  'presumedAbort',
  'explicitRollback',
  'invalidWorkingSet',
  'faulted',
  'settlementLag',
  'unresolved',
  'admissionCapacity',
  'unknownTransaction',
  'commitTimestampOutsideWindow',
  'rangeQuiesced',
] as const;
/** Why a commit was refused. */
export type CommitRefusal = (typeof COMMIT_REFUSALS)[number];
