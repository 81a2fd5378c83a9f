/**
 * The features that change what nodes send, propose or store, each with the cluster version that enables it. The previous release
 * must not meet them, so each has a gate. When a version becomes `PREVIOUS_VERSION`, its features and their gates are deleted.
 */
export const FEATURES = {
  // A node tells the leader how many nodes its flags need for a new cluster, and a cluster that would outgrow them refuses to grow.
  reportedFounders: 10,
  // The log sets the parameters of a partition, such as its retry window and its longest lease. Backups have that lease.
  partitionParameters: 10,
  // The refusal of a mark names that mark, so that no later attempt takes it for its own.
  refusedBasis: 10,
} as const;

export type Feature = keyof typeof FEATURES;
