/** The mistake that each scenario in `traces/scenarios` must catch. */

import { join } from 'node:path';
import { BUGS, FALSE_ALARMS } from './bugs.js';
import { ROOT, type Mutant } from './mutant.js';

export const SCENARIO_FOLDER = join(ROOT, 'traces/scenarios');

export interface Guard {
  /** The name of the file, without `.json`. */
  readonly scenario: string;
  /** Ids from the bank, planted together. There are two where a second rule hides the first mistake. */
  readonly mistakes: readonly string[];
  /** The property that the scenario breaks with them. */
  readonly breaks: string;
}

export function fileOfScenario(name: string): string {
  return join(SCENARIO_FOLDER, `${name}.json`);
}

/** @throws Error if the bank lacks one of the mistakes. */
export function mutantOf({ scenario, mistakes }: Guard): Mutant {
  const edits = mistakes.flatMap((id) => {
    const bug = [...BUGS, ...FALSE_ALARMS].find((each) => each.id === id);
    if (bug === undefined) throw new Error(`the bank has no mistake "${id}"`);
    return bug.edits;
  });
  return { name: scenario, edits };
}

export const GUARDS: readonly Guard[] = [
  {
    scenario: 'all-nodes-pause',
    mistakes: ['paused-follower-campaigns'],
    breaks: 'a pause is no election',
  },
  {
    scenario: 'beat-of-purged-group',
    mistakes: ['heartbeat-of-absent-group'],
    breaks: 'assertion of the machine',
  },
  {
    scenario: 'commit-record-of-move',
    mistakes: ['move-writes-commit-record'],
    breaks: 'what is committed is applied',
  },
  { scenario: 'commit-with-one-open-read', mistakes: ['refused-validation-aborts'], breaks: 'liveness' },
  {
    scenario: 'compacted-window',
    mistakes: ['compacted-window-not-restarted'],
    breaks: 'followers are kept',
  },
  {
    scenario: 'continued-over-limit',
    mistakes: ['continued-requests-unbounded'],
    breaks: 'configured bounds are kept',
  },
  {
    scenario: 'forgotten-request-runs-again',
    mistakes: ['forgotten-request-counts-as-new'],
    breaks: 'linearizability',
  },
  {
    scenario: 'joined-after-deadline',
    mistakes: ['joined-sent-after-deadline'],
    breaks: 'nobody oversleeps',
  },
  {
    scenario: 'joined-write-on-disk',
    mistakes: ['joined-pages-not-loaded'],
    breaks: 'assertion of the machine',
  },
  {
    scenario: 'listing-after-commit',
    mistakes: ['listing-passes-intents'],
    breaks: 'clients see what was acknowledged',
  },
  { scenario: 'move-to-dead-node', mistakes: ['check-expects-move-to-dead-node'], breaks: 'liveness' },
  {
    scenario: 'refused-script',
    mistakes: ['refused-script-keeps-locks'],
    breaks: 'locks end with their transactions',
  },
  { scenario: 'backlog-beyond-window', mistakes: ['backlog-outgrows-window'], breaks: 'liveness' },
  { scenario: 'repeated-proposals', mistakes: ['retries-proposed-again'], breaks: 'liveness' },
  { scenario: 'replica-on-removed-node', mistakes: ['needed-replica-not-drained'], breaks: 'liveness' },
  { scenario: 'scan-version-gone', mistakes: ['scan-not-restarted'], breaks: 'scans are of one time' },
  {
    scenario: 'scripts-commit-together',
    mistakes: ['commits-exceed-share'],
    breaks: 'memory stays within its shares',
  },
  {
    scenario: 'stale-read-of-new-snapshot',
    mistakes: ['stale-read-repeated-at-once'],
    breaks: 'assertion of the machine',
  },
  { scenario: 'runs-on-after-hand-over', mistakes: ['draining-not-repeated'], breaks: 'liveness' },
  { scenario: 'stalls-hand-over', mistakes: ['stall-untold-without-roster'], breaks: 'liveness' },
  {
    scenario: 'removed-reply-in-backup',
    mistakes: ['check-expects-deleted-reply'],
    breaks: 'restores equal the store',
  },
  {
    scenario: 'new-member-with-full-heap',
    mistakes: ['new-member-forgets-full-heap'],
    breaks: 'no new data in a full heap',
  },
  {
    scenario: 'subscriber-behind-retention',
    mistakes: ['check-expects-trimmed-events'],
    breaks: 'subscribers get each event once, and in order',
  },
  { scenario: 'starved-subscriber', mistakes: ['subscriber-needs-all-reads'], breaks: 'liveness' },
  { scenario: 'transaction-named-twice', mistakes: ['transaction-id-without-run'], breaks: 'isolation' },
  { scenario: 'transfer-target-without-vote', mistakes: ['heir-never-made'], breaks: 'liveness' },
  {
    scenario: 'workflow-void-for-capture',
    mistakes: ['run-step-without-input'],
    breaks: 'a step gets only the result of its own target and input',
  },
  {
    scenario: 'workflow-child-of-other-input',
    mistakes: ['run-child-of-other-input'],
    breaks: 'a step gets only the result of its own target and input',
  },
  {
    scenario: 'workflow-erased-child',
    mistakes: ['run-erased-untold'],
    breaks: 'no run waits for a run that is gone',
  },
  {
    scenario: 'spared-beyond-retry-window',
    mistakes: ['spared-beyond-retry-window'],
    breaks: 'answers make sense',
  },
  {
    scenario: 'workflow-second-cancel',
    mistakes: ['run-second-cancel-silent'],
    breaks: 'a cancellation has an effect, or says why not',
  },
  {
    scenario: 'workflow-branch-not-undone',
    mistakes: ['run-branch-not-undone'],
    breaks: 'a failed booking has no seat',
  },
  {
    scenario: 'workflow-step-used-twice',
    mistakes: ['run-step-used-twice'],
    breaks: 'no review expires early',
  },
  {
    scenario: 'workflow-clean-up-overtakes',
    mistakes: ['run-error-overtakes-call'],
    breaks: 'a clean-up does not begin while its call may still run',
  },
  { scenario: 'flapping-node-leads', mistakes: ['health-never-measured'], breaks: 'leaders settle' },
  { scenario: 'one-link-cut', mistakes: ['health-never-measured'], breaks: 'a healthy majority is ready' },
  { scenario: 'slow-node-leads', mistakes: ['health-never-measured'], breaks: 'sick is no worse than dead' },
  {
    scenario: 'full-heap-on-detour',
    mistakes: ['check-misses-full-heap-on-detour'],
    breaks: 'answers are true',
  },
  {
    scenario: 'late-lock-unheard',
    mistakes: ['check-expects-release-of-unheard-lock'],
    breaks: 'locks end with their transactions',
  },
  {
    scenario: 'founders-crash-before-sync',
    mistakes: ['check-counts-unrecorded-founder'],
    breaks: 'liveness',
  },
  {
    scenario: 'range-moves-beside-entities',
    mistakes: ['check-forgets-source-of-range'],
    breaks: 'a key has one owner',
  },
  {
    scenario: 'wait-beside-backlog',
    mistakes: ['check-forbids-wait-beside-backlog'],
    breaks: 'only idle events wait',
  },
  {
    scenario: 'page-of-earlier-run',
    mistakes: ['pages-of-earlier-run-kept'],
    breaks: 'nothing is left of old values',
  },
  {
    scenario: 'later-term-far-behind',
    mistakes: ['far-behind-keeps-term'],
    breaks: 'later terms are followed',
  },
  {
    scenario: 'applying-at-pre-vote',
    mistakes: ['check-forbids-applying-at-pre-vote'],
    breaks: 'a pre-vote changes nothing',
  },
  { scenario: 'version-before-replaced', mistakes: ['replaced-leaves-no-time'], breaks: 'the past is held' },
  {
    scenario: 'old-node-beside-a-restore',
    mistakes: ['other-cluster-heard', 'other-cluster-addressed'],
    breaks: 'clusters ignore each other',
  },
  {
    scenario: 'replaced-voter-refuses',
    mistakes: ['leaving-voter-refuses'],
    breaks: 'a node serves for as long as it votes',
  },
  {
    scenario: 'second-cluster',
    mistakes: ['founders-outgrown', 'founder-does-not-listen'],
    breaks: 'no second cluster is founded',
  },
  {
    scenario: 'second-holder',
    mistakes: ['restore-waits-for-held-leases-only'],
    breaks: 'a lock has one holder',
  },
  {
    scenario: 'second-restore-lowers-tokens',
    mistakes: ['restored-terms-outrun-the-time'],
    breaks: 'tokens, revisions and sequences grow',
  },
];
