/** Mistakes about the members of a shared commit that the explorer's model or the tests of a recovery find. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('transactions');

const COORDINATOR = 'core/transactions/one-round/commit.ts';
const RESULTS = 'core/transactions/one-round/results.ts';
const VOTES = 'core/transactions/votes.ts';
const PARTITION = 'core/partition/transactions/shared-commit.ts';
const SIGHTINGS = 'core/recovery/sightings.ts';
const EVIDENCE = 'core/recovery/evidence.ts';

export const MEMBERS_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/store/models/shared-commit.test.ts': [
    bug(
      'member-refusal-unread',
      'a vote counts for a member that it refuses',
      edit(VOTES, 'decisionAbout(vote.decisions, number)?.decision ?? decisionIn(vote)', 'decisionIn(vote)'),
    ),
    bug(
      'member-waits-for-all',
      'a member gets no result until every partition of the commit was tried',
      edit(
        RESULTS,
        'if (!voters.every(({ isTried }) => isTried)) return;',
        'if (!commit.voters.every(({ isTried }) => isTried)) return;',
      ),
    ),
    bug(
      'member-settled-with-all',
      'a member is not settled while another waits for a vote',
      edit(COORDINATOR, '(open === 0 || isSlow(turn))', 'open === 0'),
    ),
    bug(
      'member-settles-others',
      'a `Settle` aborts the members that it does not name',
      edit(
        PARTITION,
        'decisionAbout(given, number)?.decision;',
        'decisionAbout(given, number)?.decision ?? ABORT;',
      ),
    ),
    bug(
      'member-record-closed',
      'a partition closes the record of a shared commit when it has settled its members',
      edit(PARTITION, "record.state === 'Aborted' ? withClosed", "record.state !== 'Undecided' ? withClosed"),
    ),
    bug(
      'member-decisions-replaced',
      'a `Settle` drops the earlier decisions from the record',
      edit(PARTITION, '[...vote.decisions, ...added]', 'added'),
    ),
    bug(
      'member-forgotten-aborts',
      'a coordinator aborts a member without a recount if a partition has no record',
      edit(RESULTS, 'voters.some(({ heardAfter }) => heardAfter >= firstLost)', 'firstLost < Infinity'),
    ),
    bug(
      'member-finished-early',
      'a partition finishes a shared commit without settling it in the others',
      edit(
        'core/actors/intent-resolver/resolver.ts',
        'groupsOf(committed).map(',
        'groupsOf(committed.slice(1)).map(',
      ),
    ),
    bug(
      'member-shown-other',
      'a member is told the revision of the first write in its partition',
      edit(RESULTS, 'knowing.revisions?.[shown.write]', 'knowing.revisions?.[0]'),
    ),
    bug(
      'member-session-aborted',
      'the record of a committed session says that it is aborted',
      edit(PARTITION, 'recordOfSession(decision, index));', 'recordOfSession(ABORT, index));'),
    ),
  ],
  'test/core/recovery/shared-commits.test.ts': [
    bug(
      'recover-member-refused',
      'a recovery takes the vote of a partition for a vote for all its members',
      edit(
        SIGHTINGS,
        "{ state: 'Aborted', at: ZERO_TIMESTAMP, participants }",
        "{ state: 'Undecided', at, participants, oneRound: true }",
      ),
    ),
    bug(
      'recover-member-vote-time',
      'a recovery takes the time of a vote for that of a committed member',
      edit(SIGHTINGS, "state: 'Committed', at: decision.at,", "state: 'Committed', at,"),
    ),
    bug(
      'recover-member-end-unknown',
      'a recovery cannot take back a torn member',
      edit(SIGHTINGS, 'decision !== undefined && sighting.isPrepared === true', 'false'),
    ),
    bug(
      'recover-member-all-keys',
      'a recovery reports the keys of other members',
      edit(SIGHTINGS, 'prepared.writes.slice(firstWrite, firstWrite + writes)', 'prepared.writes'),
    ),
    bug(
      'recover-member-foreign-probe',
      'a probe counts for a member that does not write in its partition',
      edit(EVIDENCE, 'witnesses.filter(({ group }) => groups.includes(group))', 'witnesses'),
    ),
    bug(
      'recover-member-probe-ends',
      'a recovery takes a probe in a snapshot for the end of a member',
      edit(EVIDENCE, '?? ofProbed(whole)', '?? whole'),
    ),
    bug(
      'recover-member-left-open',
      'a recovery leaves the record of a settled shared commit open',
      edit(EVIDENCE, "sighting.record?.state === 'Committed' && hasOpenRecord(partition, commit)", 'false'),
    ),
    bug(
      'recover-member-session-record',
      'the record of a session hides that it is a member',
      edit(EVIDENCE, ' && !found.has(id)', ''),
    ),
  ],
};
