/**
 * The reasons why a commit can be refused. An answer's code says what the client should do; its `refusal` says why. All
 * clients throw one type of error, which has that field.
 */

/**
 * The position of a reason in this list is its number in Kahuna's protocol. The client's guide lists the reasons that a node
 * actually returns.
 */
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
