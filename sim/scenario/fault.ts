/** Faults, as data. Each fault says when it begins, how long it lasts and which nodes it affects. */

import type { StepRule } from './step-rule.js';

/** The target of a fault: a node by number, or whoever leads a group at that moment (if anybody does). */
export type Target = { readonly node: number } | { readonly leaderOf: number };

interface Window {
  readonly atMs: number;
  /** The end of the fault, which must be later than `atMs`. */
  readonly untilMs: number;
}

interface TimedFault extends Window {
  readonly target: Target;
}

/** One fault of a scenario: of the network, a disk, a clock or a process, or a change of members. */
export type Fault = (
  NetworkFault | DiskFault | ClockFault | ProcessFault | ClusterFault | MemberFault | ProgramFault
) & {
  /**
   * If present, the fault does not begin at `atMs`, but waits from then on for this step. It keeps its duration, but does not
   * last beyond the fault phase.
   */
  readonly atStep?: StepTrigger;
};

/** The step that triggers a fault: the `nth` step of `node` that is of this kind, such as `sends Vote` (see `step-kinds.ts`). */
export interface StepTrigger {
  readonly node: number;
  readonly kind: string;
  readonly nth: number;
}

/**
 * The faults that can hit one database session. Those of an answer hit only an answer that reports a commit. `vanished client`
 * hits only inside a transaction.
 */
export const SESSION_FAULTS = [
  'late statement',
  'late commit',
  'late answer',
  'lost answer',
  'no answer',
  'killed session',
  'vanished client',
] as const;
/** A kind of fault of a database's session. */
export type SessionFaultKind = (typeof SESSION_FAULTS)[number];

/** A fault of links, messages or connections. */
export type NetworkFault =
  /** No message passes between the target and the others. */
  | ({ readonly type: 'Isolate' } & TimedFault)
  /** The target receives no messages, but its own arrive. */
  | ({ readonly type: 'Deafen' } & TimedFault)
  /** The target's messages are lost, but it receives those of others. */
  | ({ readonly type: 'Mute' } & TimedFault)
  /** No message passes between the nodes of `side` and the others. */
  | ({ readonly type: 'Split'; readonly side: readonly number[] } & Window)
  /** A partial partition: these pairs cannot talk, and everybody else can. */
  | ({ readonly type: 'Partial'; readonly pairs: readonly (readonly [number, number])[] } & Window)
  /** A split in which one node still talks to both sides. */
  | ({ readonly type: 'Bridge'; readonly side: readonly number[]; readonly bridge: number } & Window)
  /** The target's links go down and up, for `periodMs` each. */
  | ({ readonly type: 'Flap'; readonly periodMs: number } & TimedFault)
  /** Messages are lost, repeated, damaged and late more often. */
  | ({
      readonly type: 'Squall';
      readonly lossChance: number;
      readonly duplicateChance: number;
      readonly corruptChance: number;
      readonly maxDelayUs: number;
      /** While the `Squall` lasts, this rule draws further faults at steps of the nodes. */
      readonly stepRule?: StepRule;
      readonly lateTypes?: LateTypes;
      readonly chain?: FaultChain;
    } & Window)
  /**
   * The messages of one type that are sent meanwhile are dropped, held until `untilMs`, or repeated at `untilMs`. With `to`, only
   * those to this node are. On a link that keeps its order, later messages wait for a held message or a copy.
   */
  | ({
      readonly type: 'MessageFault';
      readonly kind: 'drop' | 'hold' | 'repeat';
      readonly message: string;
      readonly to?: number;
    } & Window)
  /** Every message to the target takes `delayMs` longer. */
  | ({ readonly type: 'Lag'; readonly delayMs: number } & TimedFault)
  /** One link is slow, in one direction. */
  | ({
      readonly type: 'SlowLink';
      readonly from: number;
      readonly to: number;
      readonly delayMs: number;
    } & Window)
  /** The links from the target carry only `bytesPerSecond`. */
  | ({ readonly type: 'Throttle'; readonly bytesPerSecond: number } & TimedFault);

export const MESSAGE_FAULTS: readonly FaultOf<'MessageFault'>['kind'][] = ['drop', 'hold', 'repeat'];

/** While a `Squall` lasts, messages of some types are late. */
export interface LateTypes {
  /** Any whole number. It seeds the choice of the types. */
  readonly choice: number;
  /** Each link has its own late types. */
  readonly byLink: boolean;
  /**
   * If present, the messages of one link that have the same type, or the same content, share their fate: they are held until the same
   * moment. So a repeat does not overtake the message that it repeats.
   */
  readonly together?: 'type' | 'content';
  /** The chance, per million, that a type is chosen. */
  readonly typeChance: number;
  /** The chance, per million, that a message of a chosen type is late. */
  readonly lateChance: number;
  /** The delay is drawn between `minMs` and `maxMs`, on a logarithmic scale. */
  readonly minMs: number;
  readonly maxMs: number;
}

/**
 * While a `Squall` lasts, a minority of the nodes is cut off, and one fault follows another at steps of the other nodes. Chances are
 * per million.
 *
 * @opaque
 */
export interface FaultChain {
  readonly paceMs: number;
  /** The chance of a fault at a step that answers a client. */
  readonly answerChance: number;
  /** The chance that another kind of step, such as `sends Vote`, is chosen for the run. */
  readonly kindChance: number;
  /** The chance of a fault at the first step of a chosen kind since the last fault. */
  readonly strikeChance: number;
  /** The chances that a fault cuts another node off, restarts nodes, and blocks a type of message. It may do all three. */
  readonly cutChance: number;
  readonly restartChance: number;
  readonly blockChance: number;
  /** The disk of a node stalls if it sends or answers before its write is durable. A fault at an answer then restarts that node. */
  readonly stallsDisks: boolean;
}

export function hasChain(fault: Fault): fault is FaultOf<'Squall'> & { readonly chain: FaultChain } {
  return fault.type === 'Squall' && fault.chain !== undefined;
}

/** The kinds of damage to the log files of a disk: a flipped bit, a misdirected write, a removed file, or a truncated file. */
export const FILE_DAMAGES = ['flip', 'misdirect', 'remove', 'truncate'] as const;
/** A kind of damage to a file. */
export type FileDamage = (typeof FILE_DAMAGES)[number];

/** A fault of a disk or of its files. */
export type DiskFault =
  /** Every sync takes `syncMs` longer. */
  | ({ readonly type: 'SlowDisk'; readonly syncMs: number } & TimedFault)
  /** No sync finishes. */
  | ({ readonly type: 'StuckDisk' } & TimedFault)
  /** Every write fails. With `freeBytes`, the files of a program can still grow by that much, and syncs succeed. */
  | ({ readonly type: 'FullDisk'; readonly freeBytes?: number } & TimedFault)
  /** The disk has little free space left. Writes still succeed; the node is told. */
  | ({ readonly type: 'LowDisk' } & TimedFault)
  /** The next sync fails; nobody knows how much of it is durable. */
  | { readonly type: 'FailSync'; readonly atMs: number; readonly target: Target }
  /** A crash in the middle of the next write, which is left half done. */
  | { readonly type: 'TornWrite'; readonly atMs: number; readonly downMs: number; readonly target: Target }
  /**
   * Stored data is damaged, by a flipped bit unless `how` says otherwise. The node restarts at once, and detects it. If nodes
   * check their disks' identity, it rejoins with an empty disk. Otherwise it stays down.
   */
  | { readonly type: 'BitRot'; readonly atMs: number; readonly node: number; readonly how?: FileDamage }
  /** Everything on the disk is gone, and the process with it. */
  | { readonly type: 'LoseDisk'; readonly atMs: number; readonly node: number }
  /**
   * The node stops, and starts again with another disk: an empty one, a copy of its own that is `ageMs` old, or for `downMs`
   * that of its neighbour, after which it has its own again.
   */
  | {
      readonly type: 'SwapDisk';
      readonly atMs: number;
      readonly downMs: number;
      readonly node: number;
      readonly disk: SwappedDisk;
      readonly ageMs: number;
    };

export const SWAPPED_DISKS = ['empty', 'older copy', 'of another node'] as const;
/** The disk that a node finds in place of its own. */
export type SwappedDisk = (typeof SWAPPED_DISKS)[number];

/** A fault of a node's clocks. */
export type ClockFault =
  /** The clocks are set: the wall clock by any amount, the monotonic one only forward. */
  | {
      readonly type: 'ClockJump';
      readonly atMs: number;
      readonly target: Target;
      readonly wallMs: number;
      readonly monotonicMs: number;
    }
  /** The clocks stand still; timers wait for them. */
  | ({ readonly type: 'ClockFreeze' } & TimedFault)
  /** The clocks run fast or slow by `driftPpm` parts per million. */
  | ({ readonly type: 'ClockDrift'; readonly driftPpm: number } & TimedFault);

/** A fault that ends, stops or slows a process. */
export type ProcessFault =
  /** The target loses power, and starts again from its disk. */
  | ({ readonly type: 'Crash' } & TimedFault)
  /** The target crashes at the moment when it next hands a write to its disk. */
  | { readonly type: 'CrashAtWrite'; readonly atMs: number; readonly downMs: number; readonly target: Target }
  /** The target crashes again and again: up for `upMs`, down for `downMs`. */
  | ({ readonly type: 'CrashLoop'; readonly upMs: number; readonly downMs: number } & TimedFault)
  /** All nodes crash at once, and start again one after another. */
  | ({ readonly type: 'Blackout' } & Window)
  /** The target's process is paused, and its inputs wait. */
  | ({ readonly type: 'Pause' } & TimedFault)
  /** Every turn of the target takes `turnUs` longer. */
  | ({ readonly type: 'SlowNode'; readonly turnUs: number } & TimedFault);

/** The faults of a request to the fake of an outside service. Only with `error` does the request have no effect. */
export const SERVICE_FAULTS = ['error', 'late answer', 'lost answer'] as const;
/** A kind of fault of `mailServer` and `httpService`. */
export type ServiceFaultKind = (typeof SERVICE_FAULTS)[number];

/** A fault that the host of a program or database carries out. */
export type ProgramFault =
  /**
   * The process gets the signal, and the host keeps its power. At `untilMs` the process is killed if it still runs, and starts
   * again. For a state machine, this fault is a plain crash.
   */
  | ({ readonly type: 'Signal'; readonly signal: 'SIGKILL' | 'SIGTERM' } & TimedFault)
  /**
   * The program gets SIGTERM, and SIGKILL if it still runs after its `graceMs`. Once it has ended, it starts again, even after
   * the fault phase.
   */
  | { readonly type: 'Deploy'; readonly atMs: number; readonly target: Target }
  /**
   * The program is killed in the middle of its `nth` change of a file, if that comes before `untilMs`. Its supervisor then starts
   * it again.
   */
  | ({ readonly type: 'KillAtFileChange'; readonly nth: number } & TimedFault)
  /** One child process of a program gets SIGKILL. With `rank` 0 it is the one that was active last, with 1 the one before, and so on in a circle. */
  | { readonly type: 'KillChild'; readonly atMs: number; readonly target: Target; readonly rank: number }
  /** The process runs on, but does not read its sockets. */
  | ({ readonly type: 'SlowReader' } & TimedFault)
  /** Connections of the target break, as if a proxy had ended them. */
  | ({
      readonly type: 'BreakConnection';
      /** How both ends see the break. */
      readonly how: 'reset' | 'close';
      /**
       * The next write of the target breaks its connection after this number of bytes. The count wraps around at the end of the
       * write, so -1 lets all of it pass. Without it, all idle connections of the target break at once.
       */
      readonly atByte?: number;
      /** The number of writes that pass before the one that breaks. */
      readonly skip?: number;
      /** The number of bytes of a connection's first write that always pass. */
      readonly sparedBytes?: number;
      /** The number of further connections with the same host that break too, in one of their first writes. */
      readonly again?: number;
    } & TimedFault)
  /** The name lookups of a program get no answer, or an error. */
  | ({ readonly type: 'FailLookups'; readonly how: 'stall' | 'fail' } & TimedFault)
  /** The fault hits one session of a database, at the next statement or answer to which its `kind` applies. */
  | ({
      readonly type: 'SessionFault';
      readonly kind: SessionFaultKind;
      /** How many statements or answers that the fault could hit are let through first. */
      readonly skip?: number;
      /** The delay of a late statement, commit or answer. */
      readonly lateMs?: number;
    } & TimedFault)
  /** A database is killed. Its successor lacks the data that was synced in the last `lostMs`. */
  | ({ readonly type: 'Failover'; readonly lostMs: number } & TimedFault)
  /** The fault hits each request that the fake of an outside service gets meanwhile. A late answer is sent at `untilMs`. */
  | ({ readonly type: 'ServiceFault'; readonly kind: ServiceFaultKind } & TimedFault);

/** The fault of one type. */
export type FaultOf<Type extends Fault['type']> = Extract<Fault, { readonly type: Type }>;

export const PROGRAM_FAULTS: readonly Fault['type'][] = [
  'Signal',
  'Deploy',
  'KillAtFileChange',
  'KillChild',
  'SlowReader',
  'BreakConnection',
  'FailLookups',
  'SessionFault',
  'Failover',
  'ServiceFault',
] satisfies ProgramFault['type'][];

/** A restart of a node with another version of its code. */
export type ClusterFault =
  /** The node stops, and starts again as another version of its machine. */
  {
    readonly type: 'Upgrade';
    readonly atMs: number;
    readonly downMs: number;
    readonly node: number;
    readonly version: number;
  };

/**
 * The actions of an operator on a cluster. Each is a request to some running node. It is retried through other nodes until it is
 * answered or given up (`operator.ts`).
 */
export type MemberFault =
  /** A spare node starts and is added to the cluster. */
  | {
      readonly type: 'Join';
      readonly atMs: number;
      readonly node: number;
      readonly role: 'voter' | 'learner';
    }
  /** A learner becomes a voter. */
  | { readonly type: 'Promote'; readonly atMs: number; readonly node: number }
  /** The node is removed from the cluster, and is stopped for good some time later. */
  | { readonly type: 'Leave'; readonly atMs: number; readonly node: number; readonly stopAfterMs: number }
  /** The node and its disk are destroyed, and a spare replaces it in one membership change. */
  | { readonly type: 'Replace'; readonly atMs: number; readonly node: number; readonly spare: number }
  /** Spares join and nodes leave, in one membership change. */
  | {
      readonly type: 'Reshape';
      readonly atMs: number;
      readonly join: readonly number[];
      readonly leave: readonly number[];
      readonly stopAfterMs: number;
    }
  /** The leadership of the group is transferred to the node. */
  | { readonly type: 'Transfer'; readonly atMs: number; readonly group: number; readonly node: number }
  /** The node hands over all its leaderships, stops, and starts again. */
  | { readonly type: 'HandOver'; readonly atMs: number; readonly node: number; readonly downMs: number }
  /**
   * The operator of the store follows a guide, from `atMs` on or when its previous step has ended. `rank` counts in a circle: the
   * members from the oldest on, or for a restore the backups from the newest on.
   */
  | {
      readonly type: 'OperatorStep';
      readonly atMs: number;
      readonly kind: OperatorStepKind;
      readonly rank: number;
    };

export const OPERATOR_STEPS = [
  'add a member',
  'remove a member',
  'replace a member',
  'replace a member late',
  'replace a dead member',
  'lose a folder',
  'back up',
  'restore',
  'restore from a copy',
  'restore to one node',
  'restore beside an old node',
] as const;
/** What the operator of the store does in one step. */
export type OperatorStepKind = (typeof OPERATOR_STEPS)[number];

export function changesMembers({ type }: Fault): boolean {
  return (
    type === 'Join' || type === 'Promote' || type === 'Leave' || type === 'Replace' || type === 'Reshape'
  );
}

/** Whether the fault is an operator's action, such as a change of members. Only a system with `RunHooks.orders` accepts such a fault. */
export function isOrder(fault: Fault): boolean {
  const { type } = fault;
  return changesMembers(fault) || type === 'Transfer' || type === 'HandOver' || type === 'OperatorStep';
}

/** Nodes whose disks these faults destroy for good. */
export function destroyed(faults: readonly Fault[]): readonly number[] {
  const nodes = faults.flatMap((fault) =>
    fault.type === 'BitRot' || fault.type === 'LoseDisk' ? [fault.node] : [],
  );
  return nodes.filter((node, i) => nodes.indexOf(node) === i);
}
