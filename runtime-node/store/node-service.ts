/**
 * The backend of a node's API. It is created before the state machine runs, so that the API can listen first, and a port in use
 * is detected before the node takes part in Raft. The running machine is attached later.
 */

import { describeIdentity } from '../../core/actors/identity/status.js';
import { describeGroups, whyNotServing } from '../../core/actors/reach.js';
import { clockStatusOf } from '../../core/clock/cluster-time.js';
import { NOTHING } from '../../core/machine/refusals.js';
import { NO_NODE, type GroupId, type NodeId } from '../../core/machine/units.js';
import type { AdminAnswer, AdminCommand, NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import { diskSilenceMs } from '../../core/node/disk-stall.js';
import { fullNodeWarnings } from '../../core/node/full-warnings.js';
import type { NodeState } from '../../core/node/state.js';
import { describeNode, leaderHintOf, type GroupStatus } from '../../core/node/status.js';
import type { ClientAnswer } from '../../core/operations/command.js';
import { mapVersion } from '../../core/placement/partition-map.js';
import { servesWhileLeaving } from '../../core/placement/leaving.js';
import { memberOfNode } from '../../core/placement/roster.js';
import type { NodeOptions } from '../../core/settings/options.js';
import type { TransactionAnswer } from '../../core/transactions/calls.js';
import { describeHeap } from '../adapter/host/heap-watch.js';
import { HostStopped } from '../adapter/host/host.js';
import type { HealthStatus, LocalRole, ServerStatus } from './protocol/server-status.js';
import { SILENT_LOG, type Log } from '../adapter/support/log.js';
import { metricsPage } from './metrics.js';
import type { NodeHost } from './node-host.js';
import { describeDamage } from './observe/damage-text.js';
import { withRefusal } from '../adapter/transport/refusal.js';
import { HEAP_ADVICE } from './observe/heap-guard.js';
import type { DiskWatch } from './observe/disk-watch.js';
import { lackingOn } from './observe/lacking-code.js';
import type { Transport } from '../adapter/transport/transport.js';
import { describeMembers } from './observe/member-list.js';
import { isOut } from './observe/member-watch.js';
import { createRequestMetrics, type RequestMetrics } from './observe/request-metrics.js';
import { healthReportOf, healthWarnings } from './observe/health-report.js';
import { whyStalled } from './observe/stall-watch.js';
import { createRangeService, type RangeService } from './ranges/service.js';
import { RouteProvenance, type ApiBackend, type RouteHint } from './service/backend.js';
import { STOPPING } from './session-drain.js';
import type { NodeThreads } from './threads/threads.js';
import { clusterVersionOf } from './upgrades/node-upgrade.js';
import { groupsToJoin, groupsToReplay } from '../../core/node/readiness.js';

const LOOK_EVERY_MS = 50;

export interface NodeService extends ApiBackend {
  readonly ranges: RangeService;
  readonly requests: RequestMetrics;
  /** Attaches the running machine; requests reach it from then on. */
  attach(host: NodeHost): void;
  /** Sets the source of the disk's free space. */
  setDisk(space: DiskWatch['space']): void;
  /** Makes this node report that it is not ready from now on. */
  leaving(): void;
  /** The number of open transaction sessions. It includes those whose start was accepted but has not reached the state machine yet. */
  openSessions(): number;
}

/** The fields of the server's status that do not come from the state machine, such as addresses and the data folder. */
export type Surroundings = Omit<
  ServerStatus,
  | 'node'
  | 'voters'
  | 'members'
  | 'membershipVersion'
  | 'uptimeMs'
  | 'groups'
  | 'clock'
  | 'identity'
  | 'notReady'
>;

/**
 * @param surroundings is called each time, because ports are known only once the node listens on them.
 * @param clientUrlOf the client URL of a node, including this one; undefined or empty if it is not known.
 */
export function createNodeService(
  options: NodeOptions,
  surroundings: () => Surroundings,
  clientUrlOf: (node: NodeId) => string | undefined,
  log: Log = SILENT_LOG,
  threads?: Pick<NodeThreads, 'direct' | 'families'>,
  links?: Pick<Transport<unknown>, 'whyRefused' | 'helloOf'>,
): NodeService {
  const startedAt = performance.now();
  const requests = createRequestMetrics();
  let host: NodeHost | undefined;
  const ranges = createRangeService(options, () => host, log, clientUrlOf);
  let disk: DiskWatch['space'] = () => undefined;
  let isLeaving = false;
  let startingSessions = 0;
  /**
   * Whether all partitions of this node have had a leader at some time. It stays true, because a later election must not make the
   * node unready.
   */
  let initialized = false;
  /** Whether this node had a vote in all its partitions at the last check. */
  let wasReady = false;
  /** The state when all partitions first had a leader, until the logs of that state are applied. */
  let replay: NodeState | 'over' | undefined;
  let lookout: NodeJS.Timeout | undefined;
  /**
   * The last route hint (the leader's URL for clients) of each partition. The object is reused while its content is unchanged, so
   * that encoders can cache it.
   */
  const hints = new Map<GroupId, RouteHint>();

  function groups(): readonly GroupStatus[] {
    if (host === undefined) return [];
    const known = describeNode(options, host.state()).groups;
    initialized ||= known.every(({ leader }) => leader !== NO_NODE);
    return known;
  }

  /**
   * Polls until the node is ready for the first time. Without polling, `initialized` could miss the time in which all partitions
   * have a leader.
   */
  function lookForLeaders(): void {
    groups();
    if (initialized && whyNotReady() === undefined) clearInterval(lookout);
  }

  function ask(asked: NodeRequest): Promise<NodeAnswer> {
    return (
      host?.request(asked) ??
      Promise.reject(new HostStopped(`this node is still starting; ${NOTHING.executed}`))
    );
  }

  function leaderOf(group: GroupId): NodeId {
    return host === undefined ? NO_NODE : leaderHintOf(options, host.state(), group);
  }

  function routeOf(group: GroupId): RouteHint | undefined {
    const leader = leaderOf(group);
    const endpoint = leader === NO_NODE ? undefined : clientUrlOf(leader);
    if (endpoint === undefined || endpoint === '') return undefined;
    const provenance = leader === options.node ? RouteProvenance.executed : RouteProvenance.forwarded;
    const last = hints.get(group);
    if (last?.endpoint === endpoint && last.provenance === provenance) return last;
    const hint = { partitionId: group, endpoint, provenance, generation: 0 };
    hints.set(group, hint);
    return hint;
  }

  /** This node's role in the cluster, as far as it knows. */
  function localRole(): LocalRole {
    const roster = host?.state().membership.roster;
    if (roster === undefined) return options.voters.includes(options.node) ? 'Voter' : 'NotMember';
    const member = memberOfNode(roster, options.node);
    if (member === undefined)
      return host !== undefined && servesWhileLeaving(host.state().groups) ? 'Leaving' : 'NotMember';
    return member.role === 'voter' ? 'Voter' : 'Learner';
  }

  /** The members and the voters, as far as this node knows. */
  function members(): Pick<ServerStatus, 'voters' | 'members' | 'membershipVersion'> {
    if (host === undefined) return { voters: options.voters };
    const listed = describeMembers(options, host.state(), (node) => links?.helloOf(node) !== undefined);
    const voters = listed.flatMap(({ node, role }) => (role === 'learner' ? [] : node));
    return { voters, members: listed, membershipVersion: host.state().membership.roster?.version ?? 0 };
  }

  function identity(): Pick<ServerStatus, 'identity'> {
    const known = host === undefined ? undefined : describeIdentity(options, host.state());
    return known === undefined ? {} : { identity: known };
  }

  function whyNotReady(): string | undefined {
    return withRefusal(whyNotServingClients(), links?.whyRefused());
  }

  function whyNotServingClients(): string | undefined {
    if (isLeaving) return 'it is stopping, or leaving the cluster';
    if (host === undefined) return 'it is starting';
    if (localRole() === 'NotMember') return 'it is no member of the cluster';
    const who = describeIdentity(options, host.state());
    if (who !== undefined && who.phase !== 'running') return who.reason;
    const why = whyStalled(options, host) ?? whyNotServing(options, host.state(), host.now());
    if (why !== undefined) return why;
    groups();
    if (!initialized) return 'it is starting: some partitions have no leader yet';
    replay ??= host.state();
    const toReplay = replay === 'over' ? [] : groupsToReplay(replay, host.state());
    if (toReplay.length > 0) return `it is starting: it still applies the log of ${describeGroups(toReplay)}`;
    replay = 'over';
    const toJoin = groupsToJoin(options, host.state(), wasReady);
    wasReady = toJoin.length === 0;
    return wasReady ? undefined : `it is catching up, and has no vote yet in ${describeGroups(toJoin)}`;
  }

  function health(): HealthStatus {
    const hostedPartitions = groups().filter(({ group }) => group > 0).length;
    const role = localRole();
    const ready = whyNotReady() === undefined;
    const storageFault = host && whyStalled(options, host);
    return {
      ready,
      initialized,
      localRole: isLeaving ? 'Leaving' : role,
      hostedPartitions,
      ...(storageFault !== undefined && { storageFault }),
    };
  }

  return {
    // The cast is safe, because the machine answers a client call with a `ClientAnswer`.
    request: (asked) => requests.measure(asked, ask(asked) as Promise<ClientAnswer>),
    transact(call) {
      const isStart = call.type === 'StartTransaction';
      if (isStart && isLeaving) return Promise.resolve(STOPPING);
      const answer = requests.measureTransaction(
        call,
        ask({ transaction: call }) as Promise<TransactionAnswer>,
      );
      if (!isStart) return answer;
      startingSessions += 1;
      return answer.finally(() => (startingSessions -= 1));
    },
    openSessions: () => startingSessions + (host?.state().coordination?.sessionCount ?? 0),
    admin: (command: AdminCommand) => ask({ admin: command }) as Promise<AdminAnswer>,
    underWay: () => (host === undefined ? 0 : host.waiting() - host.effects.reporting()),
    isLeaving: () => isLeaving,
    isAvoided: () => host?.state().membership.health?.isAvoided === true,
    partitions: options.partitions,
    ranges,
    requests,
    routeOf,
    clientUrl: () => clientUrlOf(options.node) ?? '',
    async untilOut(timeoutMs) {
      const deadline = performance.now() + timeoutMs;
      while (performance.now() < deadline) {
        if (host !== undefined && isOut(options.node, host.state())) return true;
        await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
      }
      return false;
    },
    status() {
      const notReady = whyNotReady();
      const around = surroundings();
      const lacking = host === undefined ? [] : lackingOn(host);
      const damage = host?.damage === undefined ? '' : describeDamage(host.damage());
      const heap = host?.heap?.();
      const warnings = [
        ...(around.warnings ?? []),
        ...lacking.map(({ reason }) => reason),
        ...(damage === '' ? [] : [damage]),
        ...(heap === undefined || heap.level === 'well' ? [] : [describeHeap(heap, HEAP_ADVICE)]),
        ...(host === undefined ? [] : fullNodeWarnings(host.state(), options.node, host.now())),
        ...(host === undefined ? [] : healthWarnings(host.state(), options.node)),
      ];
      return {
        node: options.node,
        ...members(),
        uptimeMs: Math.round(performance.now() - startedAt),
        ...around,
        ...(warnings.length > 0 && { warnings }),
        ...identity(),
        groups: groups(),
        ...(host === undefined ? {} : { clock: clockStatusOf(host.state().time) }),
        ...(host === undefined ? {} : { clusterVersion: clusterVersionOf(host.state()) }),
        mapVersion: mapVersion(ranges.map()),
        ...(notReady === undefined ? {} : { notReady }),
      };
    },
    health,
    whyNotReady,
    metrics: () => {
      const node = host && {
        state: host.state(),
        waiting: host.waiting() + (threads?.direct.waiting() ?? 0),
        work: host.work,
      };
      return metricsPage({
        requests,
        node,
        ranges,
        threads: host && threads?.families(),
        isReady: whyNotReady() === undefined,
        disk: disk(),
        host,
        damage: host?.damage?.(),
        heap: host?.heap?.(),
        health: host && healthReportOf(host.state(), options.node),
        stall: host && {
          silenceMs: diskSilenceMs(host.state().diskWork, host.now()),
          isStalled: whyStalled(options, host) !== undefined,
        },
      });
    },
    setDisk(space) {
      disk = space;
    },
    attach(started) {
      host = started;
      lookout = setInterval(lookForLeaders, LOOK_EVERY_MS).unref();
    },
    leaving() {
      isLeaving = true;
      clearInterval(lookout);
    },
  };
}
