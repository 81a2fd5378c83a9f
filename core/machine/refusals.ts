/** The phrases by which a refusal says that a request had no effect. Nodes and clients of other releases read them, so they must not change. */

export const NOTHING = {
  executed: 'nothing was executed',
  doneHere: 'nothing was done here',
  written: 'nothing was written',
  proposed: 'the operation was not proposed now',
  handedOn: 'the operation was not handed to any and has not taken effect',
} as const;

/** The suffix of a `reason` that marks an unknown outcome. It is part of the API: REST and gRPC clients look for it. */
export const UNKNOWN_OUTCOME = '; whether it took effect is not known';
