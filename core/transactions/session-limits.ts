/** How a transaction divides its work. These are internal limits of a node (`settings/internal-limits.ts`). */

const LIMITS = {
  /** The participants of a one-round commit. Each lists all others, and may have to ask them all. */
  oneRoundParts: 16,
  /** A shared commit that has reached this number of partitions takes no further member. Each answer looks at all of them. */
  sharedCommitParts: 64,
  /** A session caches the values that come with lock grants only while it has used fewer keys than this. */
  shownValues: 1_024,
};

export type SessionLimits = Readonly<typeof LIMITS>;

export const SESSION_LIMITS: SessionLimits = LIMITS;
