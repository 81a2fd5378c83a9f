/** Mistakes in the expiry of keys: what a commit checks of it, and when the date of a key ends it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const DATES = 'core/actors/key-dates.ts';
const OBSERVATIONS = 'core/partition/transactions/observations.ts';

export const EXPIRY: readonly Bug[] = [
  bug(
    'expiry-not-observed',
    'a commit does not say which expiry its transaction has read',
    edit('core/transactions/key-view.ts', 'if (base.exists) {', 'if (base.exists && false) {'),
  ),
  bug(
    'extension-in-range-overlooked',
    'a key of a listed range may have been extended since',
    edit(OBSERVATIONS, 'return later(extendedAt, lapsedAt);', 'return later(lastModified, lapsedAt);'),
  ),
  bug(
    'extension-without-timestamp',
    'a leader does not ask for the time of an extension',
    edit('core/actors/consensus/proposals.ts', ', stampsExtension: true', ''),
  ),
  bug(
    'commit-overlooks-expiry',
    'a commit takes a key as live until a sweep has removed it',
    edit(
      'core/partition/expired.ts',
      'return expiryInCommit(contents, operation, hasEnded);',
      'return NONE;',
    ),
  ),
  bug(
    'new-leader-writes-before-expiries',
    'a new leader takes every key as live until it has applied the earlier terms',
    edit('core/actors/expiry.ts', 'return dependsOnExpiry(operation);', 'return false;'),
  ),
  bug(
    'refused-validation-aborts',
    'a validation that the other validations of its commit have crowded out is not repeated',
    edit('core/actors/operation-kinds.ts', "return operation.type === 'Validate' || (", 'return ('),
  ),
  bug(
    'date-ignored',
    'a key outlives its date by a downtime',
    edit(DATES, '  if (dateMs === undefined) return endsAt;', '  if (dateMs !== 0.5) return endsAt;'),
  ),
  bug(
    'date-by-own-clock',
    "the leader's own clock alone ends a key",
    edit(
      DATES,
      'dateMs - majorityTime(turn).leastMs) as',
      'dateMs - turn.shown.wall + turn.now.monotonic) as',
    ),
  ),
  bug(
    'date-without-margin',
    'a key ends as soon as the clocks show its date',
    edit(DATES, 'return expires.wall + turn.options.maxClockErrorMs;', 'return expires.wall;'),
  ),
  bug(
    'slow-clock-dates-keys',
    'a key ends by the date that a slow clock has given it',
    edit(DATES, 'if (isUndated === true) return undefined;', ''),
  ),
  bug(
    'delayed-report-blames-own-clock',
    'a node takes its clock for wrong when the reports of the others are delayed',
    edit('core/clock/cluster-time.ts', 'report === undefined ? offsetMs :', 'true ? offsetMs :'),
  ),
];
