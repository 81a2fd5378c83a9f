/** The lessons in their order, by the names that links use. */

export const LESSON_TITLES = {
  election: 'Leader election',
  replication: 'Log replication',
  quorums: 'Quorums',
  'figure-8': 'Figure 8 of the Raft paper',
  leases: 'Stale reads and leases',
  members: 'Membership changes',
  'two-phase-commit': 'Two-phase commit',
  'exactly-once': 'Exactly-once',
} as const;

export type LessonId = keyof typeof LESSON_TITLES;
