/** Mistakes in transactions: validation, write intents, decisions, settling, and the removal of records. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const TRANSACTIONS = 'core/partition/transactions/two-phase-commit.ts';
const OBSERVATIONS = 'core/partition/transactions/observations.ts';
const BLOCKING = 'core/partition/transactions/blocking.ts';
const PREPARED = 'core/partition/transactions/write-intents.ts';
const PUBLISH = 'core/partition/transactions/publish.ts';
const COMMIT = 'core/transactions/commit.ts';
const KEY_VIEW = 'core/transactions/key-view.ts';
const OPERATE = 'core/transactions/operate.ts';

const MISTAKES: readonly Bug[] = [
  bug(
    'validation-left-out',
    'what was read is not looked at again once all is prepared',
    edit(
      COMMIT,
      "return startStep(turn, isShort ? 'CommittingAtOnce' : 'Validating');",
      "return isShort ? startStep(turn, 'CommittingAtOnce') : decide(turn, { type: 'Commit', at: commitAt });",
    ),
  ),
  bug(
    'observed-key-not-compared',
    'a key that was read may have been written since',
    edit(
      OBSERVATIONS,
      '  if ((entry?.revision ?? NEVER_WRITTEN) !== revision) {',
      '  if (revision < NEVER_WRITTEN) {',
    ),
  ),
  bug(
    'observed-range-not-compared',
    'a range that was read may have got keys since',
    edit(
      OBSERVATIONS,
      '    if (compareTimestamps(lastChange(entry), range.at) > 0 && wasRead(key)) {',
      '    if (entry.revision < NEVER_WRITTEN) {',
    ),
  ),
  bug(
    'observed-intent-overlooked',
    'a key that was read may be about to be written by somebody else',
    edit(
      OBSERVATIONS,
      '  if (holder !== undefined && holder !== transaction) return broken(intendedBy(key, holder));\n',
      '',
    ),
  ),
  bug(
    'own-reads-not-observed',
    'a read leaves no observation',
    edit(
      KEY_VIEW,
      '  const observed = view.observed || own === undefined;',
      '  const observed = view.observed && own === undefined;',
    ),
  ),
  bug(
    'own-writes-unseen',
    'a transaction reads what was committed, and not what it has written itself',
    edit(KEY_VIEW, '  const read = own === undefined ? value : own.value;', '  const read = value;'),
  ),
  bug(
    'reads-through-intents',
    'a read shows a key that is about to be written as it was before',
    edit(
      BLOCKING,
      '  return revision !== undefined && revision <= current ? NONE : [transaction];',
      '  return revision !== undefined || current >= NEVER_WRITTEN ? NONE : [transaction];',
    ),
  ),
  bug(
    'writes-over-intents',
    'a plain write does not wait for an intent on its key',
    edit(
      BLOCKING,
      'return oneOrNone(intentOn(contents, operation.key));',
      "return operation.key === '' ? oneOrNone(intentOn(contents, operation.key)) : NONE;",
    ),
  ),
  bug(
    'snapshot-through-intents',
    'a read of a past does not wait for what may be committed in it',
    edit(
      PREPARED,
      '  return prepared !== undefined && compareTimestamps(prepared.preparedAt, at) <= 0;',
      '  return prepared !== undefined && at.wall < 0;',
    ),
  ),
  bug(
    'snapshot-comes-too-early',
    'a read at a time shows a partition that has not come to it',
    edit(
      BLOCKING,
      '  return at !== undefined && compareTimestamps(at, lastModified) > 0;',
      '  return at !== undefined && at.wall < lastModified.wall && at.wall < 0;',
    ),
  ),
  bug(
    'settling-forgets-a-key',
    'the last of several keys is not written when a transaction is settled',
    edit(
      PUBLISH,
      '  for (const write of writes) {',
      '  for (const write of writes.length > 1 ? writes.slice(0, -1) : writes) {',
    ),
  ),
  bug(
    'abort-keeps-intents',
    'an aborted transaction leaves its intents where they are',
    edit(
      TRANSACTIONS,
      "  if (decision.type === 'Abort') return { contents: { ...contents, transactions }, outcome };",
      "  if (decision.type === 'Abort') return { contents: settled, outcome };",
    ),
  ),
  bug(
    'decision-overwritten',
    'a commit is decided although an abort was',
    edit(
      TRANSACTIONS,
      "  if (record !== undefined && record.state !== 'Undecided') {\n    return { contents, outcome: decisionOutcome(record) };",
      "  if (record?.state === 'Committed' || (record?.state === 'Aborted' && decision.type === 'Abort')) {\n    return { contents, outcome: decisionOutcome(record) };",
    ),
  ),
  bug(
    'abort-without-tombstone',
    'an abort of which there is no record leaves none',
    edit(
      TRANSACTIONS,
      '  return { contents: { ...contents, transactions }, outcome: decisionOutcome(aborted) };',
      '  return { contents: record === undefined ? contents : { ...contents, transactions }, outcome: decisionOutcome(aborted) };',
    ),
  ),
  bug(
    'late-prepare-taken',
    'what was decided may still be prepared',
    edit(
      TRANSACTIONS,
      "  if (record !== undefined && record.state !== 'Undecided') {\n    const reason",
      "  if (record !== undefined && record.state === 'Committed') {\n    const reason",
    ),
  ),
  bug(
    'commit-at-once-over-intents',
    'a commit at once does not look for the intents of others on what it writes',
    edit(
      TRANSACTIONS,
      '  }\n  const conflict = conflictOfCommit(contents, transaction, writes, reads);',
      '  }\n  const conflict = conflictOfCommit(contents, transaction, [], reads);',
    ),
  ),
  bug(
    'commit-time-per-partition',
    'each partition gives its versions a time of its own',
    edit(TRANSACTIONS, 'writes.map(() => decision.at)', 'writes.map(() => prepared.preparedAt)'),
  ),
  bug(
    'commit-time-of-the-first',
    'a transaction is committed at the time when the first of its intents was placed',
    edit(
      COMMIT,
      'commit.commitAt = laterOf(commit.commitAt, at);',
      'if (laterOf(commit.commitAt, at) !== at || !commit.commitAt) commit.commitAt = at;',
    ),
  ),
  bug(
    'finished-before-settled',
    'a record is finished before anybody has settled',
    edit(
      COMMIT,
      "      return startStep(turn, 'Settling');",
      "      return startStep(turn, decision?.type === 'Commit' ? 'Finishing' : 'Settling');",
    ),
  ),
  bug(
    'answered-before-decision',
    'a commit is answered before it is decided',
    edit(
      COMMIT,
      "      return decide(turn, { type: 'Commit', at: commitAt });",
      "      return decide(turn, { type: 'Commit', at: commitAt }), announce(turn, { type: 'Committed', at: commitAt });",
    ),
  ),
  bug(
    'turned-away-is-final',
    'whom a lock kept from a commit at once is told that it is aborted, though its request may still come',
    edit(COMMIT, 'if (!mayCome &&', 'if ((!mayCome || blocker !== undefined) &&'),
  ),
  bug(
    'left-is-aborted-unasked',
    'who finds an old intent drops it, and does not ask the record',
    edit(
      'core/actors/intent-resolver/resolver.ts',
      "      ? ask(turn, own, item, [{ type: 'Decide', group, transaction, decision: { type: 'Abort' } }])\n",
      "      ? ask(turn, own, item, [settleOf({ group: own.group.raft.group }, transaction, { type: 'Abort' })])\n",
    ),
  ),
  bug(
    'left-is-not-looked-after',
    'nobody settles what a coordinator has left behind',
    edit(
      'core/actors/intent-resolver/resolver.ts',
      '    if (prepared === undefined) return drop(own, item);',
      '    if (prepared !== undefined || !isOver) return drop(own, item);',
    ),
  ),
  bug(
    'operation-done-twice',
    'an operation of a session that is repeated is done again',
    edit(OPERATE, '  if (known?.answer !== undefined) return reply(turn, caller, known.answer);\n', ''),
  ),
];

/** A mistake that shows where values are separated. */
const APART = bug(
  'superseded-by-transaction-kept',
  'a separated value stays on the disk when a transaction supersedes it',
  edit(
    'core/actors/background-writer/value-writer.ts',
    "write.type === 'Set' && write.noRevision === true",
    'false',
  ),
);

/** A mistake that shows where a node starts again while its clock stands still. */
const RUNS = bug(
  'session-of-another-run',
  'a node that starts again gives new transactions the names of old ones',
  edit('core/actors/coordinator/starting.ts', 'now.wall, tag);', 'now.wall, 0 * tag);'),
);

const DEADLOCKS = 'core/actors/coordinator/deadlocks.ts';
const LOCKS = 'core/actors/key-values/transaction-locks.ts';

/** Mistakes that leave deadlocks undetected. */
const KNOTS: readonly Bug[] = [
  bug(
    'deadlock-not-looked-for',
    'nobody looks whether those who wait for a lock wait for each other',
    edit(
      'core/actors/coordinator/sessions.ts',
      '      return abort(turn, own, probe(turn, own, { path: [id], on: effect.on }));',
      '      return;',
    ),
  ),
  bug(
    'probe-stays-at-home',
    'deadlocks are found only where all sessions are of one node',
    edit(DEADLOCKS, "      sendTo(turn, node, { type: 'WaitProbe', path: way, on: next });\n", ''),
  ),
];

/** Mistakes that let a transaction in the queue of a lock be overtaken. */
const LINES: readonly Bug[] = [
  bug(
    'line-not-kept',
    'a released lock goes to the next transaction that asks',
    edit(
      LOCKS,
      '    firstOf(wanted, (one) => aheadOf(table, transaction, arrival, one, now))',
      '    undefined',
    ),
  ),
  bug(
    'place-not-renewed',
    'a transaction that waits long loses its place in the queue, though it asks again',
    edit(LOCKS, 'withRenewedPlace(table, place, now)', 'table'),
  ),
  bug(
    'released-locks-renewed',
    'a committed session goes on renewing the locks that it has released, until it is finished',
    edit(
      'core/transactions/locks.ts',
      '  session.locks = emptyOrderedMap();\n  if (session.renewAt !== undefined) delete session.renewAt;\n',
      '',
    ),
  ),
];

/** Locks would be held for a transaction that is over. */
const SCRIPT_KEEPS_LOCKS = bug(
  'refused-script-keeps-locks',
  'a script that is refused one of its locks keeps the others, until its session has run out of time',
  edit(
    'core/actors/scripts/scripts.ts',
    "      if (handle !== undefined) send(turn, { to: 'coordinator', type: 'DiscardSession', handle });\n",
    '',
  ),
);

const BURST_IN_SESSIONS = bug(
  'burst-of-scripts-in-sessions',
  'scripts beyond the slices of a turn run in sessions, where the commits of the other scripts abort them',
  edit(
    'core/actors/scripts/scripts.ts',
    'if (needsNoSession(turn, prepared.plan)) {',
    'if (own.slices < turn.limits.scriptSlicesPerTurn && needsNoSession(turn, prepared.plan)) {',
  ),
);

const COPY_KEEPS_LOCK = bug(
  'lock-of-a-copy-kept',
  'a copy of a request for a lock, delivered after the end of its session, locks the key again',
  edit(
    'core/actors/gateway/gateway.ts',
    "  if (!isAwaited) send(turn, { to: 'coordinator', type: 'LateAnswer', answer: message });\n",
    '',
  ),
);

const COPY_AFTER_COMMIT = bug(
  'lock-of-a-copy-after-commit',
  'a copy of a request for a lock, delivered between the commit and the end of its session, locks the key again',
  edit(
    'core/actors/coordinator/late-locks.ts',
    "if (session.phase.type !== 'Finalizing') return;",
    'return;',
  ),
);

const REPEATED_AT_LEADER = bug(
  'lock-of-a-local-copy-kept',
  'a request for a lock that the leader itself has repeated locks the key again after the commit',
  edit('core/actors/gateway/gateway.ts', 'if (token < 0) send(', 'if (Number.isNaN(token)) send('),
);

const RELEASE_GIVEN_UP = bug(
  'release-given-up-when-cut-off',
  'a node that reaches no majority gives up the release of the locks of an ended transaction',
  edit('core/actors/gateway/gateway.ts', '  if (isLastRelease(operation)) return undefined;\n', ''),
);

/** The log would grow faster than a slow partition can follow. */
const ASKED_ANEW = bug(
  'decisions-asked-anew',
  'every repetition of a decision, or of what follows from it, is one more entry of the log',
  edit(
    'core/transactions/commit.ts',
    '  const once = isFinal ?',
    '  const once = isFinal && operation === undefined ?',
  ),
  edit(
    'core/actors/intent-resolver/state.ts',
    '  return { requestId: `${OWN_REQUEST_ID_PREFIX}${name}` as RequestId };',
    '  return {};',
  ),
);

/** A lock would be granted to a transaction that has ended. */
const OVERTAKEN = bug(
  'release-overtakes-request',
  'a request for a lock that the end of its transaction has overtaken gets the lock',
  edit(
    'core/actors/key-values/locking.ts',
    'if (hasEnded(presentState(own).ended, transaction)) {',
    'if (hasEnded(undefined, transaction)) {',
  ),
);

/** The coordinator matters only where the leader does not know of the end. */
function withForgetfulLeader(mistake: Bug): Bug {
  return { ...mistake, edits: [...mistake.edits, ...OVERTAKEN.edits] };
}

/** Mistakes that show only under contention. */
const CONTENDED = ['turned-away-is-final'];

export const TRANSACTION_BUGS: readonly Bug[] = [
  ...MISTAKES.map((mistake) =>
    under(CONTENDED.includes(mistake.id) ? 'late-transactions' : 'transactions', mistake),
  ),
  ...KNOTS.map((mistake) => under('knots', mistake)),
  ...LINES.map((mistake) => under('line', mistake)),
  under('late-transactions', withForgetfulLeader(COPY_KEEPS_LOCK)),
  withForgetfulLeader(COPY_AFTER_COMMIT),
  withForgetfulLeader(REPEATED_AT_LEADER),
  under('hasty-scripts', SCRIPT_KEEPS_LOCKS),
  under('transactions', BURST_IN_SESSIONS),
  OVERTAKEN,
  under('transactions', RELEASE_GIVEN_UP),
  under('transactions', ASKED_ANEW),
  under('cold-transactions', APART),
  under('cold-transactions', RUNS),
];
