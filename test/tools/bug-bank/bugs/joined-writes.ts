/** Mistakes in joined writes, and in scripts without a session. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');
const ofScripts = bugsOf('transactions');

const APPLYING = 'core/partition/joined-writes.ts';
const JOINING = 'core/actors/gateway/joining.ts';
const REQUESTS = 'core/actors/gateway/joined-requests.ts';
const SESSIONLESS = 'core/actors/scripts/sessionless.ts';
const COMMIT = 'core/transactions/fixed-commit.ts';

export const JOINED_WRITES: readonly Bug[] = [
  bug(
    'joined-ids-dropped',
    'a joined write loses the operation id of its client',
    edit(REQUESTS, 'ofMember >= 0 && requestId !== undefined ?', 'ofMember >= 0 && requestId === "" ?'),
  ),
  bug(
    'joined-ids-forgotten',
    'the retry table does not find the operation ids of joined writes',
    edit('core/partition/partition.ts', 'named.length === 0 ? record : { ...record, named }', 'record'),
  ),
  bug(
    'joined-repetition-executed',
    'a joined write is executed although the retry table has its operation id',
    edit(APPLYING, 'findRetry(retries, requestId, apart.retryCodec) ??', ''),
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
      'if (operation !== undefined) next = leasesAfterWrite',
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
    edit('core/actors/consensus/execute.ts', 'isDiskLow === true && addsData(one)', 'false'),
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
    edit('core/node/close.ts', '    joiningAlarm(gateway) ?? never,\n', ''),
  ),
  bug(
    'joined-sent-after-deadline',
    'a write whose time has passed while it waited to be joined is still sent',
    edit('core/actors/gateway/gateway.ts', 'turn.now.monotonic >= accepted.deadline', 'false'),
  ),
  bug(
    'joined-wait-unbounded',
    'answers extend the wait of joined writes without a bound',
    edit(JOINING, 'waitMs, atLatest)', 'waitMs, atLatest * 2)'),
  ),
  bug(
    'joined-wait-with-spare-cpu',
    'writes wait to be joined although the node has processor time to spare',
    edit(JOINING, ' && own.hasSpareCpu !== true', ''),
  ),
  bug(
    'joined-linger-unbounded',
    'writes linger until the expected ones have come, however long that takes',
    edit(JOINING, 'endOfWait(turn, joining, lingerMs)', 'monotonicMs(lingerMs + 2 ** 40)'),
  ),
  ofScripts(
    'sessionless-reads-unchecked',
    'the commit of a script without a session does not check what it has read',
    edit(SESSIONLESS, 'unwritten.length === 0 ? written : written.concat(unwritten)', 'written.slice(0, 0)'),
  ),
  ofScripts(
    'sessionless-unknown-aborted',
    'a commit without a record and without an answer counts as aborted',
    edit(REQUESTS, 'if (given !== undefined || !wasSent)', 'if (given === undefined || wasPutOff(given))'),
  ),
  ofScripts(
    'sessionless-prepare-unchecked',
    'a script without a session prepares a key without a check of what it has read there',
    edit(COMMIT, 'reads: written, since', 'reads: [], since'),
  ),
  ofScripts(
    'sessionless-always-short',
    'a script without a session does not validate the partitions that it only reads',
    edit(COMMIT, 'place === 0 || unwritten.length === 0', 'place >= 0 || unwritten.length === 0'),
  ),
  ofScripts(
    'sessionless-anchor-unchecked',
    'the anchor of a script without a session does not validate the keys that are only read',
    edit(COMMIT, 'unwritten.length === 0 ? written : written.concat(unwritten)', 'written'),
  ),
  ofScripts(
    'sessionless-abort-undecided',
    'a script without a session aborts without asking the record, although the anchor may have committed',
    edit(COMMIT, "if (isShort && step === 'Preparing')", 'if (isShort)'),
  ),
  ofScripts(
    'sessionless-commit-too-early',
    'a script without a session commits at a time before a change that it has read',
    edit(
      COMMIT,
      'compareTimestamps(at, before.at) > 0',
      "step === 'Preparing' && compareTimestamps(at, before.at) > 0",
    ),
  ),
  ofScripts(
    'sessionless-finished-early',
    'the record of a script is finished although a partition has not settled',
    edit('core/actors/scripts/settling.ts', 'if (!hasFailed)', 'if (answered === count)'),
  ),
  ofScripts(
    'sessionless-waits-for-ever',
    'two scripts without a session wait for the write intents of each other without a bound',
    edit(COMMIT, 'return tries < (isFirst', 'return 0 < (isFirst'),
  ),
  ofScripts(
    'sessionless-blocked-locks',
    'a script that only sets keys takes locks after a write intent, and aborts the others that wait',
    edit(SESSIONLESS, 'run.round < MAX_BLOCKED_RUNS', 'run.round > MAX_BLOCKED_RUNS'),
  ),
];
