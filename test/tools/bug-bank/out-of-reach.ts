/** The mistakes that the default sweep cannot find, or seldom does. `npm run bank -- --table` prints them. */

/** Unit tests find each of these. */
export const FOUND_BY_UNIT_TESTS: readonly string[] = [
  'waiting-node-counted-on',
  'other-cluster-heard',
  'other-cluster-addressed',
  'new-process-trusted',
  'founder-does-not-listen',
  'script-guesses-before-start',
  'answer-to-earlier-run-counts',
  'refused-write-runs-late',
  'cancel-after-again-is-silent',
  'refusal-of-other-mark-taken',
  'narrow-sequence-restored-blindly',
  'restore-token-used-twice',
  'idle-learner-never-promoted',
  'waiter-woken-for-ever',
  'entity-late-change-lost',
  'replaced-founders-found-again',
  'joining-node-founds',
  'replicated-stranger-counts',
  'replicated-founders-found-again',
  'leaving-voter-dropped-early',
  'removed-node-abandons-sessions',
  'removed-node-finds-no-leader',
  'unknown-command-retried',
  'ready-without-vote',
  'stop-counts-on-empty-node',
  'forwarded-change-denied',
  'entity-key-expires-with-outbox',
  'value-of-image-lost',
  'value-dropped-under-read',
  'packed-snapshot-without-values',
  'leaders-oscillate',
  'leaders-spread-in-vain',
  'backup-on-abandoned-parent',
  'restore-grants-ephemeral-locks',
  'second-restore-repeats-sequences',
  'log-replayed-with-own-window',
  'grown-window-trusted',
  'burst-of-scripts-in-sessions',
];

export const OUT_OF_REACH = `Only a voter that leaves becomes a learner, so few seeds can find demoted-forgotten.
Unit tests find these mistakes, which the default sweep may miss:
- ${FOUND_BY_UNIT_TESTS.join(', ')}
- those of entities that need a full outbox, a refused message, a reused idempotency key or changed steps of a workflow
- those in cancelled timers, dates, the disk space of destroyed entities, and removed events
- those of bugs/blocks.ts, above all in the cleaning of blocks
- all of bugs/run-model.ts, which generated workflows and the tests of the node find
- all of bugs/workflows.ts and bugs/damage.ts; --profile damage hunts the latter`;
