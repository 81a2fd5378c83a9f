/** Mistakes in joined writes, and in scripts without a session. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');
const ofScripts = bugsOf('transactions');

const APPLYING = 'core/partition/joined-writes.ts';
const JOINING = 'core/actors/gateway/joining.ts';
const REQUESTS = 'core/actors/gateway/joined-requests.ts';
const SESSIONLESS = 'core/actors/scripts/sessionless.ts';
const COMMIT = 'core/transactions/commit.ts';
const COMMIT_REQUESTS = 'core/transactions/commit-requests.ts';

export const JOINED_WRITES: readonly Bug[] = [
  bug(
    'joined-ids-dropped',
    'a joined write loses the operation id of its client',
    edit(REQUESTS, 'ofMember < 0 || requestId === undefined', 'true'),
  ),
  bug(
    'joined-ids-forgotten',
    'the retry table does not find the operation ids of joined writes',
    edit('core/partition/partition.ts', 'named?.length ? { ...record, named } : record', 'record'),
  ),
  bug(
    'joined-repetition-executed',
    'a joined write is executed although the retry table has its operation id',
    edit(APPLYING, 'findRetry(retries, requestId, apart.retryCodec, entry.basis) ??', ''),
  ),
  bug(
    'joined-pages-not-loaded',
    'the key of a joined write that is not executed stays on the disk, although actors look at it',
    edit(
      'core/partition/paging/footprint.ts',
      'const missing = operation === undefined ? NONE : missingForOperation(contents, operation);',
      'const missing = operation === undefined || named.length > 1 ? NONE : missingForOperation(contents, operation);',
    ),
  ),
  bug(
    'joined-answers-mixed-up',
    'all joined writes get the answer of the first one',
    edit(REQUESTS, 'answersIn(whole)?.[place]', 'answersIn(whole)?.[Math.min(0, place)]'),
  ),
  bug(
    'joined-sent-again-alone',
    'joined writes without an answer are sent again on their own, under new ids',
    edit(REQUESTS, 'given !== undefined || (isGone && !wasSent)', 'given !== undefined || wasSent'),
  ),
  bug(
    'joined-key-twice',
    'an entry writes a key twice',
    edit(APPLYING, 'keys.size < keys.add(operation.key).size', 'true'),
    edit(JOINING, '!keys.some(({ key }) => batch.keys.has(key))', 'keys.length >= 0'),
  ),
  bug(
    'joined-passes-locks',
    'a joined write does not look for the locks of transactions',
    edit('core/actors/key-values/key-values.ts', 'refusedByLock(turn, own, { operation: one }) ??', ''),
  ),
  bug(
    'joined-sees-expired',
    'joined writes find keys and locks that have expired',
    edit(
      'core/partition/expired.ts',
      'operationsIn(operation.operations).flatMap((one) => expiriesIn(contents, one, hasEnded))',
      'NONE',
    ),
  ),
  bug(
    'joined-leases-unknown',
    'the leader does not note the leases of joined writes',
    edit(
      'core/actors/expiry.ts',
      'if (operation !== undefined)\n      next = leasesAfterWrite',
      'if (operation !== undefined && entry.joinedIn === undefined) next = leasesAfterWrite',
    ),
  ),
  bug(
    'joined-not-watched',
    'watchers get only the first of the joined writes',
    edit(
      'core/actors/consensus/applying.ts',
      'for (const write of writes)',
      'for (const write of writes.slice(0, 1))',
    ),
  ),
  bug(
    'joined-not-moved',
    'a range that moves misses what joined writes change',
    edit(APPLYING, 'contents = after.ownership', 'contents = after.ownership && index < 0'),
  ),
  bug(
    'joined-fill-low-disk',
    'joined writes add data to a disk that is almost full',
    edit('core/actors/consensus/execute.ts', 'isFull && addsData(one)', 'false'),
  ),
  bug(
    'joined-window-too-short',
    'the retry table forgets joined writes before the window has passed',
    edit(
      'core/partition/write-count.ts',
      '(mark.index + mark.extra) < window)',
      '(mark.index + mark.extra) < Math.min(window, 3))',
    ),
  ),
  bug(
    'joined-writes-never-sent',
    'writes that wait for others have no alarm',
    edit('core/node/close.ts', '    sendingAlarm(gateway) ?? never,\n', ''),
  ),
  bug(
    'joined-sent-after-deadline',
    'a write whose time has passed while it waited to be joined is still sent',
    edit('core/actors/gateway/gateway.ts', 'turn.now.monotonic >= accepted.deadline', 'false'),
  ),
  bug(
    'joined-wait-with-spare-cpu',
    'writes wait to be joined although the node has processor time to spare',
    edit(JOINING, ' && own.hasSpareCpu !== true', ''),
  ),
  bug(
    'joined-linger-unbounded',
    'writes linger until the expected ones have come, however long that takes',
    edit(
      'core/actors/gathering.ts',
      'monotonicMs(now.monotonic + lingerMs)',
      'monotonicMs(lingerMs + 2 ** 40)',
    ),
  ),
  bug(
    'joined-across-partitions',
    'writes of different partitions are joined',
    edit(JOINING, "2 * group + ('resource' in operation ? 1 : 0)", "'resource' in operation ? 1 : 0"),
  ),
  bug(
    'joined-locks-with-keys',
    'writes of locks are joined with writes of keys',
    edit(JOINING, "2 * group + ('resource' in operation ? 1 : 0)", 'group'),
  ),
  bug(
    'joined-put-off-after-effect',
    'a joined write that has taken effect is reported as put off',
    edit(APPLYING, 'if (wasPutOff(answer)) {', 'if (wasPutOff(answer) || answers.length === 1) {'),
  ),
  bug(
    'joined-counted-twice',
    'a joined write leaves the count of requests twice',
    edit(
      'core/actors/gateway/gateway.ts',
      'else {\n      release(own, member);',
      'else {\n      release(own, member);\n      release(own, member);',
    ),
  ),
  bug(
    'sent-write-gets-new-basis',
    'a write that may have taken effect is sent again with a newer basis',
    edit(
      'core/actors/gateway/gateway.ts',
      'group === known.group ? known :',
      'group === known.group ? { ...known, basis: basisOf(turn, group) } :',
    ),
  ),
  ofScripts(
    'unrecorded-commit-alone',
    'a commit without a record is sent outside a batch, whose retry record it needs',
    edit(REQUESTS, ' && !isUnrecorded(first.operation)', ''),
  ),
  ofScripts(
    'settled-as-asked',
    'participants are settled with the decision that was asked for, not with that of the record',
    edit(COMMIT, 'commit.decision = isCommitted ?', 'commit.decision ??= isCommitted ?'),
  ),
  ofScripts(
    'commit-ends-untold',
    'a commit that has failed before any write intent ends without a verdict',
    edit(
      COMMIT,
      'jobDone(turn, job) : conclude(turn, failure(turn, heard));',
      'jobDone(turn, job) : end(turn);',
    ),
  ),
  ofScripts(
    'sessionless-reads-unchecked',
    'the commit of a script without a session does not check what it has read',
    edit(SESSIONLESS, 'writes, reads, unrecorded', 'writes, reads: [], unrecorded'),
  ),
  ofScripts(
    'sessionless-unknown-aborted',
    'a commit without a record and without an answer counts as aborted',
    edit(REQUESTS, 'if (given !== undefined || !wasSent)', 'if (given === undefined || wasPutOff(given))'),
  ),
  ofScripts(
    'sessionless-prepare-unchecked',
    'a commit prepares a key without a check of what it has read there',
    edit(COMMIT_REQUESTS, 'reads: ofWritten(part, true)', 'reads: []'),
  ),
  ofScripts(
    'sessionless-always-short',
    'a script without a session does not validate the partitions that it only reads',
    edit(COMMIT_REQUESTS, 'anchorMayRead && part.record === true', 'anchorMayRead'),
  ),
  ofScripts(
    'sessionless-anchor-unchecked',
    'the anchor of a script without a session does not validate the keys that are only read',
    edit(
      COMMIT_REQUESTS,
      "'CommitAtOnce', group, transaction, writes, reads }",
      "'CommitAtOnce', group, transaction, writes, reads: commit.isShort ? ofWritten(part, true) : reads }",
    ),
  ),
  ofScripts(
    'sessionless-abort-undecided',
    'a commit is reported as aborted before the record is asked, although the anchor may have committed',
    edit(
      COMMIT,
      '  commit.refusal = refusal;\n',
      '  commit.refusal = refusal;\n  announce(turn, refusal);\n',
    ),
  ),
  ofScripts(
    'sessionless-commit-too-early',
    'a commit has a time before a change that it has read',
    edit(COMMIT, 'latest === undefined || compareTimestamps(latest, commitAt) <= 0', 'true'),
  ),
  ofScripts(
    'sessionless-finished-early',
    'the record of a commit is finished although a partition has not settled',
    edit(
      COMMIT,
      'if (outcome?.code === TransactionCode.done) return jobDone(turn, job);',
      'if (job >= 0) return jobDone(turn, job);',
    ),
  ),
  ofScripts(
    'sessionless-waits-for-ever',
    'two commits wait for the write intents of each other without a bound',
    edit('core/transactions/retries.ts', 'return attempt < (isOlder', 'return 0 < (isOlder'),
  ),
  ofScripts(
    'sessionless-blocked-locks',
    'a script that only sets keys takes locks after a write intent, and aborts the others that wait',
    edit(
      SESSIONLESS,
      'run.refusals < turn.limits.blockedScriptRuns',
      'run.refusals > turn.limits.blockedScriptRuns',
    ),
  ),
];
