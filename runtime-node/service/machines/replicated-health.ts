/** What a node of a replicated state machine tells its operator: metrics, readiness and lines of the log. */

import { NO_NODE } from '../../../core/machine/units.js';
import { aheadMsOf } from '../../../core/replicated/clocks.js';
import type { Code } from '../../../core/replicated/code.js';
import { whyNoLeader } from '../../../core/replicated/founding.js';
import type { Lead } from '../../../core/replicated/lead.js';
import { MAX_VALUE_BYTES } from '../../../core/replicated/limits.js';
import type { Refused } from '../../../core/replicated/protocol.js';
import { bytesOfState } from '../../../core/replicated/replica.js';
import { roomOf, type Room } from '../../../core/replicated/room.js';
import { nodeOf } from '../../../core/replicated/roster.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import {
  healthFamilies,
  reportOfHealth,
  warningsOfHealth,
  type HealthReport,
} from '../../adapter/host/node-health.js';
import { gauge, type MetricFamily } from '../../adapter/support/exposition.js';
import type { Log } from '../../adapter/support/log.js';
import { clocksNow, warningOfClocks } from './replicated-clocks.js';
import { COSTLY } from './replicated-costs.js';
import { warningOfAgenda } from './replicated-waiting.js';

const NEARLY_FULL = 0.8;
const REPEAT_MS = 60_000;
const COMPARE_CLOCKS_EVERY_MS = 1_000;

export function whyNotReady(state: ReplicatedState): string | undefined {
  if (state.raft.leader === NO_NODE) return whyNoLeader(state);
  if ((state.replica?.differsSince ?? 0) > 0 && !state.tuning.acceptsOtherState)
    return "this node's state is not the leader's: see its log";
  return state.replica === undefined || state.receiving !== undefined
    ? 'this node is getting a snapshot'
    : undefined;
}

export function healthReportOf({ health, raft }: ReplicatedState): HealthReport {
  return reportOfHealth(health, raft.self, nodeOf);
}

export function replicatedMetrics(code: Code, state: ReplicatedState): readonly MetricFamily[] {
  const { raft, applied, replica } = state;
  return [
    gauge('wavetank_replicated_leads', '1 on the leader.', Number(raft.role === 'leader')),
    gauge('wavetank_replicated_term', 'The term of Raft.', raft.term),
    gauge(
      'wavetank_replicated_applied_index',
      'The last entry of the log that this node has applied.',
      applied,
    ),
    gauge(
      'wavetank_replicated_snapshot_index',
      'The last entry of the log that its snapshot covers.',
      raft.snapshot?.index ?? 0,
    ),
    gauge(
      'wavetank_replicated_version',
      'The version of the code that applies commands.',
      replica?.version ?? 0,
    ),
    gauge(
      'wavetank_replicated_state_bytes',
      'The size of the encoded state.',
      replica === undefined ? 0 : bytesOfState(replica),
    ),
    gauge(
      'wavetank_replicated_state_limit_bytes',
      'maxBytes of the definition, or what a full heap or disk allows.',
      roomNow(code, state).maxBytes,
    ),
    gauge(
      'wavetank_replicated_open_calls',
      'Calls of effects that have no result yet.',
      replica?.service?.agenda.calls.rows.size ?? 0,
    ),
    gauge(
      'wavetank_replicated_time_ahead_seconds',
      'On the leader: how far `now` is ahead of the clocks of a majority.',
      raft.role === 'leader' ? aheadMsOf(state, raft, clocksNow()) / 1_000 : 0,
    ),
    gauge(
      'wavetank_replicated_differs',
      "1 if this node's state is not the leader's.",
      Math.sign(replica?.differsSince ?? 0),
    ),
    ...healthFamilies(healthReportOf(state)),
  ];
}

function roomNow(code: Code, state: ReplicatedState): Room {
  // The node's timer is never more than an election timeout from now.
  return roomOf(code, state, state.timerAt ?? state.startedAt);
}

/** Returns a function to call after each turn. It logs a lasting problem once a minute. */
export function createHealthLog(code: Code, log: Log): (state: ReplicatedState) => void {
  const { version } = code;
  const loggedAt = new Map<string, number>();
  const said = { leader: NO_NODE, version: 0 };
  let ownRefusal: Lead['ownRefusal'];
  let clocks = { at: 0, event: '' };
  const report: Report = (level, event, text) => {
    if (performance.now() - (loggedAt.get(event) ?? -Infinity) < REPEAT_MS) return;
    loggedAt.set(event, performance.now());
    log[level]({ event }, text);
  };
  return (state) => {
    const { raft, replica } = state;
    const { leader, term, leftOutAt } = raft;
    if (leader !== said.leader)
      log.info(
        { event: 'leader', term },
        leader === NO_NODE ? 'knows no leader' : `node ${nodeOf(leader)} leads`,
      );
    said.leader = leader;
    if (state.marks.hasOlderCopy) report('warn', 'older-copy', whyNoLeader(state));
    if (leftOutAt > 0)
      report('warn', 'removed', 'this node was removed from the cluster: stop it, or add it again');
    if (replica === undefined) return;
    reportProblems(code, state, report);
    if (performance.now() - clocks.at >= COMPARE_CLOCKS_EVERY_MS) {
      // After a pause, old messages make the other clocks seem wrong for a moment. So it must be seen twice.
      const { event = '', text = '' } = warningOfClocks(state) ?? {};
      if (event !== '' && event === clocks.event) report('warn', event, text);
      clocks = { at: performance.now(), event };
    }
    if (replica.version !== said.version)
      log.info(
        { event: 'version' },
        `version ${replica.version} applies commands${replica.version < version ? `, until all nodes have version ${version}` : ''}`,
      );
    const waiting = replica.version === said.version ? undefined : warningOfAgenda(code, replica);
    if (waiting !== undefined) report('warn', 'old-commands-wait', waiting);
    said.version = replica.version;
    if (state.lead?.ownRefusal !== undefined && state.lead.ownRefusal !== ownRefusal)
      report(
        'error',
        'own-command-refused',
        `the command of a timer or a result was refused, and is tried again: ${(JSON.parse(state.lead.ownRefusal.outcome) as Refused).reason}`,
      );
    ownRefusal = state.lead?.ownRefusal;
  };
}

/** For `wavetank status`. */
export function warningsOfNode(code: Code, state: ReplicatedState): readonly string[] {
  const warnings = [...warningsOfHealth(healthReportOf(state))];
  reportProblems(code, state, (_level, _event, text) => warnings.push(text));
  const { version = code.version, failedUpgrade } = state.replica ?? {};
  if (version < code.version && failedUpgrade === null)
    warnings.push(
      `it has version ${code.version} of the code; version ${version} applies commands until all nodes have that`,
    );
  const waiting = state.replica && warningOfAgenda(code, state.replica);
  if (waiting !== undefined) warnings.push(waiting);
  const failing = state.lead?.calls.flatMap(({ call, error }) => (error === undefined ? [] : call.to));
  for (const effect of new Set(failing))
    warnings.push(
      `a call of the effect "${effect}" has failed, and is tried again: see \`wavetank entity stuck\``,
    );
  return warnings;
}

type Report = (level: 'warn' | 'error', event: string, text: string) => void;

/** The problems that last until somebody acts. */
function reportProblems(code: Code, state: ReplicatedState, report: Report): void {
  const { version } = code;
  const { replica, strangers = [] } = state;
  if (replica === undefined) return;
  const { contents, differsSince, failedUpgrade } = replica;
  const { maxBytes, safeBytes, fullDisk } = roomNow(code, state);
  if (bytesOfState(replica) > safeBytes)
    report(
      'warn',
      'state-large-for-heap',
      `the state has ${bytesOfState(replica)} bytes. Beyond ${safeBytes}, the node with the smallest heap may run out of memory when it starts or catches up: remove data, or give each node a heap of eight times the state (NODE_OPTIONS=--max-old-space-size=MB)`,
    );
  const cause =
    maxBytes < code.maxBytes
      ? `the room ${fullDisk === undefined ? 'in the heap' : 'on the disk'} of a node`
      : 'maxBytes';
  if (bytesOfState(replica) >= NEARLY_FULL * maxBytes)
    report(
      'warn',
      'state-nearly-full',
      `the state has ${bytesOfState(replica)} bytes. At ${maxBytes} (${cause}), commands that add data are refused: remove what is no longer needed`,
    );
  if (contents.fields.length > COSTLY.field)
    report(
      'warn',
      'state-fields-large',
      `each command copies ${contents.fields.length} bytes of the state, and the limit is ${MAX_VALUE_BYTES}: keep what grows in a Map at the top of the state`,
    );
  if (differsSince > 0)
    report(
      'error',
      'state-differs',
      `at index ${differsSince} of the log, this node has another state than the leader, whose answers the clients got. So it will not lead. One of the two runs changed code without a new \`version\`, or the code is not pure. Give this node the leader's code and an empty data folder`,
    );
  if (failedUpgrade !== null && failedUpgrade.version <= version)
    report(
      'error',
      'upgrade-failed',
      `the migration to version ${failedUpgrade.version} has failed, so version ${replica.version} goes on: ${failedUpgrade.reason}. Correct it, and restart the nodes`,
    );
  const [foreign] = strangers;
  if (foreign !== undefined)
    report(
      'error',
      'other-cluster',
      `the data folder of node ${foreign} belongs to another cluster than this node's. Empty the wrong one, and start its node with --join`,
    );
}
