/** Mistakes in shared commits, in the guesses of scripts, and in their turns on a key. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const PARTITION = 'core/partition/transactions/shared-commit.ts';
const VOTES = 'core/transactions/votes.ts';
const COORDINATOR = 'core/transactions/one-round/commit.ts';
const SHARING = 'core/actors/coordinator/sharing.ts';
const LOCKING = 'core/actors/key-values/locking.ts';
const SESSIONLESS = 'core/actors/scripts/sessionless.ts';
const GUESSING = 'core/actors/scripts/guessing.ts';

export const SHARING_OF_COMMITS: readonly Bug[] = [
  bug(
    'member-reads-unvalidated',
    'the vote on a member does not validate its reads',
    edit(
      PARTITION,
      'conflictOfCommit(contents, transaction, writes, reads)',
      'conflictOfCommit(contents, transaction, writes, [])',
    ),
  ),
  bug(
    'member-refusal-uncounted',
    'the count of votes ignores that a partition has refused a member',
    edit(
      VOTES,
      'decisionAbout(vote.decisions, number)?.decision ??',
      'decisionAbout(vote.decisions?.filter(({ refusal }) => refusal === undefined), number)?.decision ??',
    ),
  ),
  bug(
    'member-time-of-first-vote',
    'a member of a shared commit gets the time of its first vote, and not the latest',
    edit(VOTES, 'compareTimestamps(at, latest) > 0', '(number === 1 && compareTimestamps(at, latest) > 0)'),
  ),
  bug(
    'partial-settle-drops-others',
    'a `Settle` of some members also drops the write intents of the others',
    edit(
      PARTITION,
      'if (pending.members.length > 0)\n    transactions = withPrepared(transactions, transaction, { ...prepared',
      'if (false)\n    transactions = withPrepared(transactions, transaction, { ...prepared',
    ),
  ),
  bug(
    'member-ignores-locks',
    'a leader does not refuse a member whose key another transaction has locked',
    edit(LOCKING, 'conflictWithLock(table, writes, transaction, turn) !== undefined', 'false'),
  ),
  bug(
    'member-gets-other-revision',
    'a member is told the revision of the first write of the `Prepare`',
    edit(
      'core/transactions/one-round/forming.ts',
      'write: gathered.writes.length',
      'write: gathered.numbers.length > 1 ? 0 : gathered.writes.length',
    ),
  ),
];

/** Most of these only cost time or memory, which sweeps do not judge. */
export const SHARING_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/shared-commits.test.ts': [
    bug(
      'members-count-once',
      'a shared commit counts as one write towards the retry window',
      edit('core/operations/members.ts', '(operation.members?.length ?? 1)', '1'),
    ),
    bug(
      'members-share-a-key',
      'two members of a commit write the same key',
      edit(SHARING, 'if (keys.has(key)) return false;', 'if (false) return false;'),
    ),
    bug(
      'large-member-shares',
      'a large transaction delays the members of a shared commit',
      edit(SHARING, 'bytesOfParts(ready.parts) <= turn.limits.joinableWriteBytes', 'true'),
    ),
    bug(
      'member-keeps-locks',
      'a session keeps its locks after the prepare of its shared commit',
      edit(LOCKING, 'table = releaseLocks(table, session, undefined, turn.now.monotonic);', ''),
    ),
    bug(
      'member-lock-term-unchecked',
      'a member commits although a new leader has lost its locks',
      edit(LOCKING, 'lockTerm !== term ||', ''),
    ),
    bug(
      'member-session-unrecorded',
      'the client of a lost session cannot find the result of its shared commit',
      edit(PARTITION, 'if (decided.length === 0) return transactions;', 'return transactions;'),
    ),
    bug(
      'settle-waits-for-all-members',
      'decided members keep their write intents until a stuck partition has voted on the others',
      edit(COORDINATOR, '(open === 0 || isSlow(turn))', 'open === 0'),
    ),
    bug(
      'resolver-ignores-needed-member',
      'a resolver does not ask about the member that a read waits for',
      edit('core/actors/intent-resolver/counting.ts', ' || needed.includes(member.number)', ''),
    ),
    bug(
      'stuck-member-holds-next-commit',
      'the next commit waits long for members whose partition does not answer',
      edit(
        'core/actors/coordinator/commits.ts',
        'running.countedSince, callers.length',
        'running.countedSince, 1',
      ),
    ),
  ],
  'test/core/node/guessed-scripts.test.ts': [
    bug(
      'guess-unvalidated',
      'a script that writes nothing is answered from the guess of its one key',
      edit(SESSIONLESS, 'if (isDone && isGuess) {', 'if (false) {'),
    ),
    bug(
      'guess-refusal-reported',
      'a late refusal of a wrong guess aborts the script',
      edit(SESSIONLESS, 'stage.isGuess && !isUnanswered', 'false'),
    ),
    bug(
      'guess-on-silent-partition',
      'a script guesses on a partition that does not answer, and its outcome becomes unknown',
      edit(GUESSING, 'return leaderHeardAt > since;', 'return true;'),
    ),
    bug(
      'guess-after-silence',
      'a script writes on a guess although its partition may have failed a moment ago',
      edit(GUESSING, 'mayWrite ? hasJustAnswered(turn, own, group) : ', ''),
    ),
    bug(
      'own-commits-uncounted',
      'a node whose replica is spared reads before every commit',
      edit(GUESSING, '?? since) > since) return true;', '?? since) > Infinity) return true;'),
    ),
    bug(
      'own-writes-forgotten',
      'a script does not see the last write of its own node',
      edit(SESSIONLESS, 'noteWritten(turn, own, views, at);', 'void 0;'),
    ),
    bug(
      'own-writes-unbounded',
      'a node remembers any number of writes',
      edit(GUESSING, 'newerBytes + bytes > generationBytes', 'false'),
    ),
    bug(
      'readers-take-turns',
      'scripts that write nothing run one after the other',
      edit(SESSIONLESS, 'withoutClaims(turn, own, before, true)', 'withoutClaims(turn, own, before)'),
    ),
    bug(
      'read-key-claimed',
      'scripts take turns on a key that they only read',
      edit(SESSIONLESS, 'plan.keys.every(({ isWritten }) => isWritten)', 'true'),
    ),
    bug(
      'queued-scripts-uncounted',
      'scripts that wait for their keys take any amount of memory',
      edit(
        'core/actors/scripts/memory.ts',
        'return whyNotHeld(turn, own, number, bytesOf(evaluation));',
        'return undefined;',
      ),
    ),
  ],
};
