/** Mistakes in the choice of healthy leaders and of detours. They only cost time, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('liveness');

const MEASURING = 'core/health/measuring.ts';
const VERDICT = 'core/health/verdict.ts';
const OF_STORE = 'core/actors/membership/node-health.ts';
const OF_SERVICE = 'core/replicated/node-health.ts';

export const HEALTH: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/health/health.test.ts': [
    bug(
      'health-absolute',
      'a link or a disk is slow although it is like the others',
      edit(MEASURING, 'SLOWER * (othersMs ?? Infinity)', '0'),
    ),
    bug(
      'health-onset-marks',
      'the beginning of uniform slowness marks some links',
      edit(MEASURING, 'othersMs > leastMs', 'false'),
    ),
    bug(
      'health-stall-clears-mark',
      'a stall of the others gives a slow node its groups back',
      edit(MEASURING, '!isConfirmed && ', ''),
    ),
    bug(
      'health-busy-counts',
      'an overloaded node is avoided',
      edit(MEASURING, '!isLate || isExcused', '!isLate'),
    ),
    bug('health-one-stall', 'one stall makes a node slow', edit(MEASURING, '4 * LATE_DEBT', 'LATE_DEBT')),
    bug(
      'health-no-memory',
      'a node that keeps failing is trusted',
      edit(MEASURING, 'isRepeated ? now', 'false ? now'),
    ),
    bug(
      'health-one-failure',
      'one failure makes a node unsteady',
      edit(MEASURING, 'isRepeated ? now', 'true ? now'),
    ),
    bug(
      'health-announced-silence',
      'an announced silence is a failure',
      edit(MEASURING, 'known.heardAt < known.excusedUntil', 'false'),
    ),
    bug(
      'health-complaint-ignored',
      'a restarted node forgets that it was slow',
      edit(MEASURING, 'worseOf(complaint, peer.probe?.complaint)', 'complaint'),
    ),
    bug(
      'health-nobody-well',
      'a node is avoided although no other is well',
      edit(MEASURING, ' && peers.some(isWell)', ''),
    ),
    bug(
      'health-back-at-once',
      'a node gets leaderships right after a failure',
      edit(VERDICT, ', ...returned]', ']'),
    ),
    bug(
      'health-one-link-blames',
      'one bad link makes both ends hand over',
      edit(VERDICT, '[needed - 1]', '.at(-1)'),
    ),
    bug(
      'health-target-in-trouble',
      'a node hands over to one with trouble',
      edit(VERDICT, ' && probe.trouble === undefined', ''),
    ),
    bug(
      'detour-to-nowhere',
      'a detour leads over a cut link',
      edit('core/health/detours.ts', 'worseOf(first, second)', 'first'),
    ),
    bug(
      'health-endless-transfer',
      'one old probe lets a transfer block writes for long',
      edit(MEASURING, 'LONGEST_SAMPLE * silenceMsOf(options)', 'Infinity'),
    ),
  ],
  'test/core/node/node-health.test.ts': [
    bug(
      'health-loses-ephemeral',
      'a slow leader gives up ephemeral data',
      edit(OF_STORE, ' || hasEphemeral(stored)', ''),
    ),
    bug(
      'health-overload-unheard',
      "the host's report of overload is ignored",
      edit(OF_STORE, 'state.isOverloaded === true || ', ''),
    ),
    bug(
      'health-balancer-returns',
      'the balancer gives groups to an avoided node',
      edit('core/actors/membership/maintenance.ts', '...unwantedLeaders(own.state.health)', ''),
    ),
    bug(
      'health-stop-to-avoided',
      'a stopping node hands over to an avoided one',
      edit('core/actors/consensus/reconcile.ts', ' && !avoided.includes(node)', ''),
    ),
    bug(
      'health-transfer-too-short',
      'a transfer over slow links never ends',
      edit('core/raft/transfer.ts', ' + extraMs', ''),
    ),
    bug(
      'detour-not-taken',
      'a node behind a cut link serves nothing',
      edit('core/node/close.ts', 'health.detours.length > 0', 'false'),
    ),
  ],
  'test/core/replicated/node-health.test.ts': [
    bug(
      'service-slow-leader-stays',
      'the slow leader of a service stays',
      edit(OF_SERVICE, '  relieve(work);\n', ''),
    ),
    bug(
      'service-overload-moves',
      'an overloaded leader hands over',
      edit(OF_SERVICE, 'host.isOverloaded === true || ', ''),
    ),
    bug(
      'service-slow-call-fails',
      'slow calls count as failures',
      edit('core/replicated/long-turns.ts', 'excuseLinks(work, members, forMs);', ''),
    ),
    bug(
      'service-detour-not-taken',
      'a node behind a cut link serves nothing',
      edit('core/replicated/machine.ts', 'detourTo(state.health, to)', 'undefined'),
    ),
    bug(
      'service-hands-back-at-once',
      "an operator's transfer is undone before it is confirmed",
      edit(OF_SERVICE, '2 * state.tuning.electionTimeoutMs', '0'),
    ),
  ],
  'test/runtime-node/store/client/healthy-node.test.ts': [
    bug(
      'client-stays-at-avoided',
      'a client stays at an avoided node',
      edit('runtime-node/store/client/http-port.ts', 'healthy.from(preferred)', 'preferred'),
    ),
    bug(
      'client-prefers-unreachable',
      'a client leaves an avoided node for one that fails',
      edit('runtime-node/store/client/http-port.ts', 'healthy.failed(place)', 'void place'),
    ),
  ],
  'test/sim/store/trace/detours.test.ts': [
    bug(
      'detour-hashed-as-object',
      'a replay parts from its trace where a node passes on a decoded message',
      edit(
        'sim/store/threads/hash.ts',
        'isDetour(each) ? encodeNodeMessage(each) : each',
        'isDetour(each) ? each : encodeNodeMessage(each)',
      ),
    ),
  ],
  'test/core/raft/append-quorum.test.ts': [
    bug(
      'spared-wait-fixed',
      'the wait ignores the commit time',
      edit(
        'core/raft/append-quorum.ts',
        'Math.max(minAppendFallbackMs,',
        'Math.max(appendFallbackMs, minAppendFallbackMs,',
      ),
    ),
    bug(
      'spared-wait-stretched',
      'one stall stretches the wait',
      edit('core/raft/append-quorum.ts', 'Math.min(now - watchedAt, lateMs)', '(now - watchedAt)'),
    ),
    bug(
      'spared-wait-always-short',
      'the timer fires for nearly each commit, although none is late',
      edit('core/raft/append-quorum.ts', 'shortWaits > 0 ?', 'shortWaits >= 0 ?'),
    ),
  ],
};
