/** What differs between the nodes of a user's own protocol and those of a replicated state machine. */

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isPeerBusy } from '../../../core/health/verdict.js';
import { writeValue } from '../../../core/data/tagged-json.js';
import { withListsByEntry } from '../../../core/machine/list-layout.js';
import type { Machine, StoredRecord } from '../../../core/machine/machine.js';
import { nodeId } from '../../../core/machine/units.js';
import { whyNotStart } from '../../../core/raft/founders.js';
import { withMeter, type Code } from '../../../core/replicated/code.js';
import { MAX_KEY_LENGTH, MAX_NODE } from '../../../core/replicated/limits.js';
import { createReplicatedMachine } from '../../../core/replicated/machine.js';
import {
  problemWithRequest,
  type Answer,
  type AttemptReport,
  type HostReport,
  type ClientRequest,
} from '../../../core/replicated/protocol.js';
import { isPartKey } from '../../../core/replicated/records.js';
import { stayingNodes, type RosterMember } from '../../../core/replicated/roster.js';
import type { ReplicatedState, Tuning } from '../../../core/replicated/state.js';
import { hasOnlyFirstState, storedMembers } from '../../../core/replicated/stored-members.js';
import { longWaitMsOf } from '../../../core/replicated/watches.js';
import { APPEND_FALLBACK_MS, MIN_APPEND_FALLBACK_MS } from '../../../core/raft/defaults.js';
import type { ClusterVersion } from '../../../core/versions/cluster-version.js';
import type { AnySystem, Deployment } from '../../../sim/system/system.js';
import type { Executor } from '../../adapter/host/effect-executor.js';
import type { HeapAdvice, HeapGuard } from '../../adapter/host/heap-watch.js';
import type { Host } from '../../adapter/host/host.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import { heapLimit } from '../../adapter/support/memory-limit.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { onTick } from '../../adapter/support/tick.js';
import type { KnownMember } from '../../adapter/upgrades/peer-versions.js';
import type { Links } from '../live/replicas.js';
import { createAddressBook, LOOK_EVERY_MS, rosterAddress, type PeerTransport } from './addresses.js';
import type { MachineContext, MachineRoutes } from './api.js';
import { REPLICATED } from './cluster-name.js';
import { failuresIn, operationOf, ownView, replicatedView, type MachineView } from './live-views.js';
import { askMembers, OPERATOR_ROUTES } from './operator-routes.js';
import { mendingRoutes } from './mending-routes.js';
import type { ProcessOptions } from './process-options.js';
import { warningOfClocks } from './replicated-clocks.js';
import { createCostLog } from './replicated-costs.js';
import { createAttempts } from './replicated-effects.js';
import { watchHealth } from '../../adapter/host/node-health.js';
import { watchOverload } from '../../adapter/host/overload-watch.js';
import {
  createHealthLog,
  healthReportOf,
  replicatedMetrics,
  warningsOfNode,
  whyNotReady,
} from './replicated-health.js';
import { MEMBER_ROUTES, statusOf } from './replicated-routes.js';
import { createSupervision, LEAST_LIMIT_MS, type Supervision } from './replicated-supervision.js';
import { acceptsOtherState } from './settings.js';

export interface Hosting extends MachineRoutes {
  /** Part of the cluster's name, so that folders and peers of another kind are refused. */
  readonly kind: string;
  /** @param clusterVersion that of the data folder. */
  machineAt(clusterVersion: ClusterVersion): Machine<unknown, unknown, unknown, unknown, unknown>;
  /** Whether that machine expects each list of `durableFields` in one record. */
  readonly hasWholeLists?: boolean;
  /** For a machine that `restore` knows: whether its cluster has written nothing to the records yet. */
  hasOnlyFirstState?(stored: readonly StoredRecord<unknown>[]): boolean;
  /** For a machine whose members change: those that its records name. */
  membersIn?(stored: readonly StoredRecord<unknown>[]): readonly KnownMember[];
  readonly isState?: (key: string) => boolean;
  /** Why the node must not run with its flags, by its state at the start. */
  whyNotStart?(state: unknown): string | undefined;
  /** For a machine whose members change: keeps the transport's peers current. `watch` is called after each turn. */
  follow?(
    transport: PeerTransport,
    hostOf: () => AnyHost,
    executor: Executor | undefined,
  ): { watch(state: unknown): void; readonly close: () => void };
  readonly supervise?: Supervision['attach'];
  warnings?(state: unknown): readonly string[];
  view(state: unknown, links: Links): MachineView;
  handOver?(host: AnyHost): Promise<void>;
  /** The members of the cluster, or why they are not known now. */
  members(ask: MachineContext['ask']): Promise<Members | string>;
  /** Tells the machine that a later cluster version is durable. */
  finalized?(host: AnyHost, clusterVersion: ClusterVersion): void;
  heapGuard(host: AnyHost): HeapGuard;
  /** Tells the machine that its disk is almost full, or has room again. */
  diskChanged?(host: AnyHost, isDiskLow: boolean): void;
}

export interface Members {
  /** By node. */
  readonly addresses: ReadonlyMap<number, string>;
  readonly version: number;
  readonly canChange: boolean;
  /** No change is under way. */
  readonly isSettled: boolean;
}

export type AnyHost = Host<unknown, unknown, unknown>;

const LARGER_HEAP = 'with a larger heap (NODE_OPTIONS=--max-old-space-size=MB)';
const OWN_HEAP_ADVICE: HeapAdvice = {
  refusal: 'the requests of clients are refused',
  remedy: `Restart the node ${LARGER_HEAP}, or with --set maxHeapPercent=0 to send requests that remove data`,
};
const OWN_HEAP_FULL = `the heap of this node is full (maxHeapPercent). ${OWN_HEAP_ADVICE.remedy}`;
const REPLICATED_HEAP_ADVICE: HeapAdvice = {
  refusal: 'commands that add data to the state are refused',
  remedy: `Send commands that remove data from the state, or restart the node ${LARGER_HEAP}`,
};

type AnyDeployment = Deployment<unknown, unknown, unknown, unknown, unknown>;

/** @throws StartRefused */
export function ownHosting(system: AnySystem, deployment: AnyDeployment, options: ProcessOptions): Hosting {
  const { node, peers } = options;
  if (peers.size === 0 || [...peers.keys()].some((_, i) => !peers.has(i + 1)))
    throw new StartRefused(
      'the nodes of a machine of your own are fixed and numbered 1, 2, 3 …: name all of them in --peers',
    );
  const role = roleIn(deployment, node, peers.size);
  const machine = deployment.machine(nodeId(node), peers.size);
  const byEntry = withListsByEntry(machine);
  const addresses = new Map([...peers].map(([id, address]) => [id, formatAddress(address)]));
  let isHeapFull = false;
  return {
    kind: `${peers.size} nodes`,
    // The host cannot tell which requests add data.
    heapGuard: () => ({ advice: OWN_HEAP_ADVICE, report: (isFull) => void (isHeapFull = isFull) }),
    whyBusy: () => (isHeapFull ? OWN_HEAP_FULL : undefined),
    machineAt: () => byEntry,
    view: (state, links) => ownView(system, options, state, links),
    operationOf: () => 'request',
    failuresIn: (answer) => [isFinal(deployment, answer) ? undefined : 'notFinal'],
    hasWholeLists: byEntry === machine,
    members: () => Promise.resolve({ addresses, version: 0, canChange: false, isSettled: true }),
    problemWith(request) {
      if (role?.takesRequests === false)
        throw new BadRequest(
          `node ${node} has the role "${role.name}", which takes no requests. Ask a node of another role`,
          421,
        );
      return deployment.accepts(request)
        ? undefined
        : 'this system does not accept the request (clients.accepts)';
    },
  };
}

/** @throws StartRefused if the roles give no cluster of this size. */
function roleIn(
  deployment: AnyDeployment,
  node: number,
  nodes: number,
): ReturnType<NonNullable<AnyDeployment['roleOf']>> {
  try {
    return deployment.roleOf?.(node, nodes);
  } catch (error) {
    throw new StartRefused(`${reasonOf(error)} Name that many in --peers`);
  }
}

/** The answer has been given, so a `settles` that throws must not fail the request. */
function isFinal(deployment: AnyDeployment, answer: unknown): boolean {
  try {
    return deployment.settles(answer);
  } catch {
    return false;
  }
}

function tell(host: AnyHost, report: HostReport): void {
  // The request fails only if the node is stopping.
  host.request({ host: report }).catch(() => undefined);
}

/** A restore knows no addresses, but a node that joins later needs them in the roster. */
function listAddresses(host: AnyHost, add: readonly RosterMember[]): void {
  const { raft } = host.state() as ReplicatedState;
  if (add.length > 0 && raft.role === 'leader')
    host.request({ change: { add, promote: [], remove: [] } }).catch(() => undefined);
}

const [HAND_OVER_TRIES, HAND_OVER_PAUSE_MS] = [50, 20];

/** @throws StartRefused */
export function replicatedHosting(
  code: Code,
  { node, peers, log, advertised, peerAddress }: ProcessOptions & { readonly advertised?: Address },
  tuning: Partial<Tuning>,
): Hosting {
  if (Math.max(node, ...peers.keys()) > MAX_NODE)
    throw new StartRefused(
      `the nodes of a replicated state machine have ids from 1 to ${MAX_NODE}: change --id and --peers`,
    );
  const founders = [...peers]
    .map(([id, address]): RosterMember => ({ node: id, address: rosterAddress(address), role: 'voter' }))
    .sort((a, b) => a.node - b.node);
  // A node with `--join` knows only its own address.
  const known = new Map([[node, advertised ?? peerAddress], ...peers]);
  const logHealth = createHealthLog(code, log);
  const costs = createCostLog(log);
  const { supervisorOf, attach } = createSupervision(node, log);
  return {
    kind: REPLICATED,
    supervise: attach,
    machineAt: (clusterVersion) =>
      createReplicatedMachine({
        code: withMeter(code, costs),
        node,
        founders,
        supervisorOf,
        host: { clusterVersion, heap: { limitBytes: heapLimit() }, leastLimitMs: LEAST_LIMIT_MS },
        tuning: {
          appendFallbackMs: APPEND_FALLBACK_MS,
          minAppendFallbackMs: MIN_APPEND_FALLBACK_MS,
          ...tuning,
          acceptsOtherState: acceptsOtherState(),
        },
      }),
    finalized: (host, clusterVersion) => tell(host, { clusterVersion }),
    diskChanged: (host, isDiskLow) => tell(host, { isDiskLow }),
    heapGuard: (host) => ({
      advice: REPLICATED_HEAP_ADVICE,
      report: (isHeapFull) => tell(host, { isHeapFull }),
    }),
    async members(ask) {
      const answer = await askMembers(ask);
      if (typeof answer === 'string') return answer;
      const addresses = new Map(answer.members.map((member) => [member.node, member.address]));
      return { addresses, version: answer.rosterVersion, canChange: true, isSettled: answer.isSettled };
    },
    isState: isPartKey,
    whyNotStart: ({ replica }: ReplicatedState) =>
      whyNotStart(node, founders.length, stayingNodes(replica?.roster ?? []).length),
    membersIn: storedMembers,
    hasOnlyFirstState,
    problemWith: problemWithRequest,
    withCaller: (request: object, caller) =>
      'command' in request || 'commands' in request ? { ...request, caller } : request,
    workIn: (request: ClientRequest) =>
      'commands' in request ? request.commands.length : Number(!('seen' in request)),
    withKey,
    waitMsOf: longWaitMsOf,
    warnings: (state: ReplicatedState) => [
      ...warningsOfNode(code, state),
      ...[warningOfClocks(state)?.text ?? []].flat(),
    ],
    statusOf,
    view: (state: ReplicatedState, links) => replicatedView(code, state, links),
    operationOf: (request: ClientRequest) => operationOf(code, request),
    failuresIn,
    isRead: (request: ClientRequest) => 'read' in request && request.seen === undefined,
    whyNotReady,
    isAvoided: (state: ReplicatedState) => state.health?.isAvoided === true,
    isPeerBusy: (state: ReplicatedState) => isPeerBusy(state.health),
    routes: { ...MEMBER_ROUTES, ...OPERATOR_ROUTES, ...mendingRoutes(code.name) },
    metrics: (state: ReplicatedState) => replicatedMetrics(code, state),
    follow(transport, hostOf, executor) {
      const addresses = createAddressBook({ node, peers: known, log }, transport);
      // The request fails only if the node is stopping.
      const report = (attempt: AttemptReport): void =>
        void hostOf()
          .request({ attempt })
          .catch(() => undefined);
      const runAttempts = createAttempts(code, executor, report, log);
      const stopLooking = onTick(() => {
        addresses.look();
        listAddresses(hostOf(), addresses.unlisted());
      }, LOOK_EVERY_MS);
      const stopHealthLog = watchHealth(() => healthReportOf(hostOf().state() as ReplicatedState), log);
      const stopOverload = watchOverload((isOverloaded) => tell(hostOf(), { isOverloaded }));
      return {
        watch(state: ReplicatedState) {
          logHealth(state);
          costs.flush();
          addresses.watch(state);
          runAttempts(state.lead);
        },
        close() {
          stopLooking();
          stopHealthLog();
          stopOverload();
          runAttempts(undefined);
        },
      };
    },
    async handOver(host) {
      for (
        let i = 0;
        i < HAND_OVER_TRIES && ((await host.request({ handOver: true })) as Answer).type === 'Retry';
        i += 1
      )
        await sleep(HAND_OVER_PAUSE_MS);
    },
  };
}

/** Release 0.7.0 has stored a digest of the header and the command, so the leader gets both keys. @throws BadRequest */
function withKey(request: { readonly idempotencyKey?: string }, header: string): object {
  if (!('command' in request) || request.idempotencyKey === header) return request;
  if (request.idempotencyKey !== undefined)
    throw new BadRequest(
      'the header Idempotency-Key and the field idempotencyKey differ: send only one of them',
    );
  if (header === '' || header.length > MAX_KEY_LENGTH)
    throw new BadRequest(`the header Idempotency-Key must have 1 to ${MAX_KEY_LENGTH} characters`);
  const idempotencyKey = createHash('sha256')
    .update(`${header}\n${writeValue(request.command)}`)
    .digest('base64url');
  return { ...request, idempotencyKey, header };
}
