/**
 * A scenario: everything that a run depends on, as plain data. The same scenario gives the same run, bit for bit.
 *
 * Times are whole milliseconds of virtual time unless a name says otherwise; chances are parts per million.
 * `schema.ts` checks one that comes from outside.
 */

import type { ComparisonJob } from './comparison.js';
import type { Fault } from './fault.js';
import type { Intervention } from './intervention.js';
import type { LastingSettings } from './lasting.js';
import type { StepSchedule } from './schedule.js';

export type { Fault, Target } from './fault.js';

/**
 * All that decides one run: the seed, the cluster, the workload and the faults. It is plain JSON. The system defines
 * `Settings`.
 */
export interface Scenario<Settings = unknown> {
  /** The name of the system under test; `key-value` is the store. */
  readonly system: string;
  /** Which variant of the system runs; absent for the plain one. */
  readonly variant?: string;
  /** Decides every draw of the run. */
  readonly seed: number;
  /**
   * `by time`: the draws of nodes, disks and clients depend on the virtual time. So the removal of one event changes few others, and a
   * failure shrinks well. When absent, they depend on how many turns, syncs and requests came before.
   */
  readonly draws?: 'by time';
  /** Nodes with which the cluster begins, numbered 1 … nodes. */
  readonly nodes: number;
  /**
   * The number of spare nodes, which have empty disks and belong to no cluster. They are numbered from nodes + 1 on; none when
   * absent. A spare starts when a fault says so. No number is ever reused.
   */
  readonly spares?: number;
  readonly settings: Settings;
  readonly network: NetworkSettings;
  readonly disk: DiskSettings;
  readonly clocks: ClockSettings;
  /** The reading of a correct wall clock at the start, in milliseconds since 1970. The default is a fixed day in June 2025. */
  readonly epochMs?: number;
  readonly host: HostSettings;
  readonly workload: WorkloadSettings;
  readonly bends: BuggifySettings;
  readonly faults: readonly Fault[];
  /** Extra requests and lost messages that a person has added in the browser viewer; none when absent. */
  readonly interventions?: readonly Intervention[];
  /**
   * For a machine: exactly these steps happen before the fault-free phase, instead of faults and drawn operations. The shrinker
   * writes it.
   */
  readonly schedule?: StepSchedule;
  /**
   * For programs with `httpClients`: the run checks overlapping or interrupted requests against serial ones, instead of using the
   * workload and the faults. A sweep sets this field.
   */
  readonly comparison?: ComparisonJob;
  readonly calm: CalmSettings;
  /** The minimum length of the run. It also lasts until every client has finished. */
  readonly minimumMs: number;
  /** A run with fewer than `events` events continues until it has them, but not beyond `untilMs`. So slow timers fire too. */
  readonly linger?: { readonly events: number; readonly untilMs: number };
  /**
   * For programs: a process that throws is started again instead of failing the run, if its host allows `kill` faults. The run
   * can then reveal a second failure.
   */
  readonly restartsAfterThrow?: boolean;
  /**
   * With `service`, all requests must be answered after the faults have ended. With `refusal`, the faults destroy more than the
   * system claims to survive: it may stop answering, but must not answer wrongly.
   */
  readonly expect: 'service' | 'refusal';
  readonly budgets: Budgets;
}

/** The delays and losses of the network, apart from faults. */
export interface NetworkSettings {
  readonly minDelayUs: number;
  readonly maxDelayUs: number;
  /** The chance that a message takes much longer. */
  readonly slowChance: number;
  readonly slowMaxDelayUs: number;
  readonly lossChance: number;
  readonly duplicateChance: number;
  /**
   * No message is duplicated while more than this number are in flight on its link; no limit when absent. If every message is
   * answered by another, copies would otherwise multiply without end.
   */
  readonly duplicateBelow?: number;
  /** The chance that bits of a message are flipped. With `checksums` the receiver detects that and drops the message. */
  readonly corruptChance: number;
  readonly checksums: boolean;
  /** Messages between two nodes arrive in the order in which they were sent. */
  readonly inOrder: boolean;
  /** The bandwidth of one link; 0 for no limit. */
  readonly bytesPerSecond: number;
  /** A cut link holds its messages back until the cut or the fault phase ends, and no message is dropped at that end. */
  readonly neverLoses?: boolean;
  /** A cut also loses the messages that are in flight on its links, unless `neverLoses` is set. By default they arrive. */
  readonly cutsLoseInFlight?: boolean;
  /** The exact delay of every message between two nodes. The delays above then apply only to clients. */
  readonly linkUs?: number;
  /** Explicit delays and losses of single messages, which replace the random ones above. */
  readonly decisions?: Decisions;
}

/**
 * Explicit delays and losses of messages, which are named by link, kind and number. Unlike a seed, they keep their meaning after
 * the code has changed.
 *
 * @opaque
 */
export interface Decisions {
  /** The delay of every message without a decision of its own. Such a message is neither lost nor duplicated. */
  readonly delayUs: number;
  readonly list: readonly Decision[];
  /** If the network has `inOrder`, messages with a decision keep the order of their link too. By default they may overtake others. */
  readonly keepOrder?: boolean;
}

/** @opaque */
export interface Decision {
  /** The sending node, or 0 for the clients. A client's message has the kind `Ask`, and a message to 0 has the kind `Answer`. */
  readonly from: number;
  readonly to: number;
  /** The kind of message, as the system names it. */
  readonly kind: string;
  /** Which message of this kind on this link: 1 for the first. */
  readonly nth: number;
  /** When its copies arrive, in microseconds after it was sent; empty when it is lost. */
  readonly arriveUs: readonly number[];
}

/** The delays and failures of the disks, apart from faults. */
export interface DiskSettings {
  readonly minSyncUs: number;
  readonly maxSyncUs: number;
  readonly slowChance: number;
  readonly slowMaxSyncUs: number;
  /** The chance that a sync fails. Its writes may or may not be durable then, and the node is told. */
  readonly failChance: number;
  /** The chance that a read of a single record fails, or returns other data than was written; 0 when absent. */
  readonly readFailChance?: number;
  /** Whether damage to a record is detected when it is read, so that the node refuses to start. Otherwise it reads the damaged data. */
  readonly checksums: boolean;
  /** A write is kept or lost as a whole. Without it, a crash may leave the first half of a write. */
  readonly atomicWrites: boolean;
}

/** How far the clocks of the nodes may be wrong, apart from faults. */
export interface ClockSettings {
  readonly maxDriftPpm: number;
  readonly maxWallOffsetMs: number;
}

/** How long a node takes for a turn and for a restart. */
export interface HostSettings {
  /** How long a node is busy with one turn; what arrives meanwhile is handled in the next one, together. */
  readonly turnUs: number;
  /**
   * The processor time that each event takes; none when absent. A machine then takes one event in each turn, and the others queue.
   * For a program, an event is a new connection or a read from a socket. Databases, stand-ins and `httpClients` have no such cost.
   */
  readonly eventUs?: number;
  /** The delay after which a node that halted because its disk failed is restarted. */
  readonly restartMs: number;
  /** During the fault phase, timers fire only at multiples of this time. So the timeouts of several nodes often end at the same moment. */
  readonly timerTickMs?: number;
}

/** How many clients there are, and how much they ask. */
export interface WorkloadSettings {
  readonly clients: number;
  readonly operationsPerClient: number;
  /** A client waits for a time drawn from [0, twice this) between two operations. */
  readonly thinkMs: number;
  /** The time without an answer after which a client asks another node. */
  readonly clientTimeoutMs: number;
  /** The chance that a client gives the operation up at a timeout, and continues under a new name. */
  readonly giveUpChance: number;
  /** Operations that are left out, as `client:number`; the others stay as they were. */
  readonly skip: readonly string[];
  /** Clients stop when the faults end, so `operationsPerClient` is only a limit. */
  readonly untilCalm?: boolean;
  /** The requests are so few that a run in which none is answered is no reason for the verdict `unknown`. */
  readonly mayGoUnanswered?: boolean;
  /** The clients begin at this time, when the service answers; at 0 when absent. */
  readonly beginMs?: number;
  /**
   * For `httpClients`: the number of clients that have their own login. Each further client shares one of those logins, like a
   * second browser tab of the same user, and sends single requests.
   */
  readonly logins?: number;
  /** If present, the clients beyond `logins` make one operation at each of these times, and none at other times. */
  readonly burstsAtMs?: readonly number[];
  /** Exactly these operations are made, instead of drawn ones. The removal of one leaves the others where they are. */
  readonly operations?: readonly PlannedOperation[];
  /**
   * For a machine: in each of these times, further clients arrive at a rate, and do not wait for the answers of others. Each asks
   * once, and gives up after `clientTimeoutMs`. Like faults, the arrivals end at `calm.atMs` at the latest.
   */
  readonly arrivals?: readonly {
    readonly atMs: number;
    readonly untilMs: number;
    readonly perSecond: number;
  }[];
  /** The clients draw with this seed instead of the scenario's, so that another seed leaves their requests as they are. */
  readonly seed?: number;
  /**
   * The requests that clients send after the faults and their operations. With `reads`, they send the workload's final reads.
   * With `answers and reads`, every healed node must also answer requests first.
   */
  readonly finalRequests?: 'answers and reads' | 'reads';
}

/** @opaque */
export interface PlannedOperation {
  /** The client, and the number of its operation. The request is drawn from these two. */
  readonly client: number;
  readonly number: number;
  /** The operation begins at this time, or when the client's previous operation has ended, whichever is later. */
  readonly atUs: number;
  /** The node that is asked first. */
  readonly node: number;
}

/**
 * The chances of buggify points, the rare paths that machines name in their own code (`Turn.bend`). In each run a point is on or
 * off, and one that is on is taken at its own rate.
 */
export interface BuggifySettings {
  readonly onChance: number;
  readonly fireChance: number;
  /** The points that are never taken, whatever the chances say. */
  readonly off: readonly string[];
}

/** The end of the fault phase (the storm). No new fault begins, and the healed nodes stay healed. */
export interface CalmSettings {
  readonly atMs: number;
  /** `quorum`: a drawn bare majority is healed, and the other nodes stay faulty. */
  readonly heal: 'all' | 'quorum';
  /** With `quorum`: the other nodes stay down. By default the fault of each is drawn. */
  readonly othersStayDown?: boolean;
  /** The time after the faults within which all requests must be answered, and the healed nodes must converge. */
  readonly limitMs: number;
  /** For the trace of a known stall: the limit ends earlier, when no node has taken a new kind of step for this long. */
  readonly repeatsMs?: number;
  /** A condition that begins when all nodes have recovered. It needs `heal: 'all'`. */
  readonly lasting?: LastingSettings;
}

/** The limits on the work of a run and of its checks. */
export interface Budgets {
  /** The maximum number of inputs to machines. A run that needs more is `unknown`. */
  readonly maxEvents: number;
  /** The maximum number of steps that a checker of histories may spend on one key. */
  readonly maxCheckSteps: number;
}

/** The total number of nodes: those with which the cluster begins, and the spares. */
export function machinesOf({ nodes, spares = 0 }: Pick<Scenario, 'nodes' | 'spares'>): number {
  return nodes + spares;
}
