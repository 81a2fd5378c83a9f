/** Mistakes in one-round commits, their riders, and the waits of scripts. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const COMMIT = 'core/transactions/commit.ts';
const COORDINATOR = 'core/transactions/one-round/commit.ts';
const VOTES = 'core/transactions/votes.ts';
const PARTITION = 'core/partition/transactions/two-phase-commit.ts';
const RESOLVER = 'core/actors/intent-resolver/resolver.ts';
const RECOVERY = 'core/recovery/transactions.ts';
const SCRIPTS = 'core/actors/scripts/effects.ts';

const OF_VOTES: readonly Bug[] = [
  bug(
    'vote-own-time',
    'a resolver commits at its own prepare time',
    edit(
      'core/actors/intent-resolver/counting.ts',
      'addDecision(decisions, member.number, decision);',
      "addDecision(decisions, member.number, decision.type === 'Commit' ? { ...decision, at: record.at } : decision);",
    ),
  ),
  bug(
    'vote-missing-aborts',
    'a resolver aborts without a probe',
    edit(VOTES, 'answer.code === TransactionCode.aborted', 'answer.code >= TransactionCode.aborted'),
  ),
  bug(
    'vote-passed-by-watermark',
    'watches and backups do not wait for a commit that is settled nowhere',
    edit(
      'core/watches/cursor.ts',
      'compareTimestamps(preparedAt, watermark) <= 0',
      'compareTimestamps(preparedAt, watermark) <= 0 && state.transactions.open.size < state.transactions.prepared.size',
    ),
  ),
  bug(
    'vote-closed',
    'a participant closes its record when it settles',
    edit(
      PARTITION,
      'return withOpen(transactions, transaction, record)',
      'return withClosed(transactions, transaction, record)',
    ),
  ),
  bug(
    'vote-taken-back',
    'a probe aborts a prepared participant',
    edit(
      PARTITION,
      'if (isVote(record)) return { contents, outcome: decisionOutcome(record) };\n  if (operation.show',
      'if (operation.show',
    ),
  ),
].map((mistake) => under('one-round', mistake));

export const ONE_ROUND: readonly Bug[] = [
  ...OF_VOTES,
  bug(
    'old-vote-accepted',
    'a one-round prepare is not refused for its age',
    edit(
      PARTITION,
      'isTooOld(moment, since)) return { contents, ...tooOld(moment) };\n  if (operation.members',
      'isTooOld(moment, since) && operation.oneRound !== true) return { contents, ...tooOld(moment) };\n  if (operation.members',
    ),
  ),
  bug(
    'anchor-reads-unvalidated',
    'a one-round commit does not validate the keys that it only reads in its anchor',
    edit('core/transactions/commit-requests.ts', 'mayBeShort(parts, false)', 'mayBeShort(parts, true)'),
  ),
  bug(
    'vote-told-as-commit',
    'a client that has lost its session is told of a commit when only the anchor has voted',
    edit(
      'core/actors/coordinator/lookups.ts',
      'switch (code) {',
      'switch (code === TransactionCode.prepared ? TransactionCode.committed : code) {',
    ),
  ),
  bug(
    'vote-settled-once',
    'the settling of a one-round commit counts as done if it fails',
    edit(COORDINATOR, 'if (outcome?.code === TransactionCode.done)', 'if (true)'),
  ),
  bug(
    'settled-vote-refuses',
    'a coordinator takes a participant that has already committed for one that refuses',
    edit(
      COORDINATOR,
      'const vote = voteIn(outcome);',
      "const vote = voteIn(outcome?.code === TransactionCode.committed ? { family: 'transaction', code: TransactionCode.aborted } : outcome);",
    ),
  ),
  bugsOf('replication')(
    'spared-counts-for-commit',
    'at the fallback, a spared follower counts as holding the entries of the leader',
    edit(
      'core/raft/replication.ts',
      'const majority = reachedByMembers(raft, raft.durable.lastIndex, matchOf);',
      'const majority = reachedByMembers(raft, raft.durable.lastIndex, (progress) => isSpared(raft.appendQuorum, raft.peers.indexOf(progress)) && turn.context.now >= raft.appendQuorum.fallbackAt ? raft.durable.lastIndex : progress.match);',
    ),
  ),
];

/** Sweeps seldom or never reach these. */
export const ONE_ROUND_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/store/models/one-round.test.ts': [
    bug(
      'refusal-aborts',
      'a coordinator reports an abort without a probe',
      edit(
        COORDINATOR,
        '|| outcome?.decisions !== undefined;',
        '|| outcome?.code === TransactionCode.aborted;',
      ),
    ),
    bug(
      'probe-leaves-nothing',
      'a probed participant accepts a late prepare',
      edit(
        PARTITION,
        'const transactions = withReceipt(contents, transaction, index);',
        'const { transactions } = contents;',
      ),
    ),
    bug(
      'probe-decides',
      'a late probe records the abort of a forgotten commit',
      edit(PARTITION, 'record === undefined && operation.oneRound === true', 'false'),
    ),
    bug(
      'late-settle-counts',
      'the abort of a late resolver stops the partition',
      edit(PARTITION, 'vote === undefined && operation.oneRound === true', 'false'),
    ),
    bug(
      'late-prepare-finishes',
      'the `Finish` on a postponed prepare takes effect',
      edit('core/partition/joined-writes.ts', "'finishes' in operation", "operation.type === 'CommitAtOnce'"),
    ),
    bug(
      'one-vote-commits',
      'a resolver commits with one of two missing votes',
      edit(
        VOTES,
        'isComplete && latest !== undefined',
        'latest !== undefined && (isComplete || groups.filter((group) => voteOf(group)).length > 1)',
      ),
    ),
    bug(
      'forgotten-vote-aborts',
      'a coordinator takes a participant that has forgotten the commit for one that refuses',
      edit(COORDINATOR, "return request === 'LateProbe' &&", 'return false &&'),
    ),
  ],
  'test/core/node/lost-records.test.ts': [
    bug(
      'forgotten-record-asked-on',
      'a coordinator asks for a forgotten record for a minute',
      edit(COMMIT, 'isByPartition && known.found === undefined', 'false'),
    ),
    bug(
      'removed-voter-unknown',
      'a commit is unknown if a merge has removed a participant',
      edit(COORDINATOR, 'if (outcome?.code === TransactionCode.doesNotExist) return true;', ''),
    ),
    bug(
      'abort-says-unknown',
      'the reason of an abort says that its outcome is not known',
      edit('core/transactions/refusals.ts', 'reason: withoutOutcome(reason)', 'reason'),
    ),
  ],
  'test/core/partition/one-round.test.ts': [
    bug(
      'promise-forgotten',
      'a new key gets another revision than the client was told',
      edit(PARTITION, 'promised = vote?.revisions', 'promised = undefined'),
    ),
  ],
  'test/core/recovery/rules.test.ts': [
    bug(
      'recover-ignores-votes',
      'a recovery drops a commit that is settled nowhere',
      edit(RECOVERY, ' ?? timeByVotes(sightings)', ''),
    ),
    bug(
      'recover-trusts-probe',
      'a recovery takes a probe for published writes',
      edit(RECOVERY, ' || sighting.isOnlyProbed === true', ''),
    ),
    bug(
      'recover-asks-anchor',
      'a recovery assumes that only the anchor may have forgotten',
      edit(RECOVERY, 'deciders = record?.oneRound === true', 'deciders = false'),
    ),
    bug(
      'recover-late-abort',
      'a recovery believes a late resolver',
      edit('core/recovery/sightings.ts', 'voteOf(before, transaction) === undefined', 'false'),
    ),
  ],
  'test/core/node/one-round-commits.test.ts': [
    bug(
      'rider-blocks-others',
      'a blocked commit waits for the rider of another node',
      edit(
        RESOLVER,
        "item !== undefined && space === 'persistent' &&",
        "item !== undefined && isAwaited && space === 'persistent' &&",
      ),
    ),
    bug(
      'rider-stays',
      'a rider waits although its node needs its key',
      edit('core/actors/gateway/riders.ts', 'rider.settles.some(isMet)', 'false'),
    ),
    bug(
      'sessions-ignore-contention',
      'sessions on hot keys keep preparing at once',
      edit('core/actors/coordinator/sessions.ts', 'own.contendedUntil ?? 0', '0'),
    ),
    bug(
      'script-waits-for-ever',
      'a script waits for a lock beyond its limit',
      edit(SCRIPTS, 'leftMs <= 0', 'false'),
    ),
  ],
  'test/core/node/commit-counts.test.ts': [
    bug(
      'younger-holds-on',
      'two commits that block each other both wait',
      edit('core/transactions/retries.ts', 'givesWay && !isOlder', 'false'),
    ),
    bug(
      'locked-script-fails',
      'a write that overtakes its locks aborts a script',
      edit(SCRIPTS, 'CONFLICTS.includes(answer.refusal)', 'false'),
    ),
  ],
};
