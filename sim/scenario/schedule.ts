/** A schedule lists every step before the fault-free phase. A message that no step delivers is lost, unless links lose nothing. */

/** @opaque */
export interface StepSchedule {
  /** All nodes start before the first step. A step that is not possible is left out. */
  readonly steps: readonly ScheduledStep[];
  /** Whether the clients' history is also judged after the last step, and not only after the fault-free phase. */
  readonly judgeEarly?: boolean;
}

/** A run with more steps than this does not become a schedule. */
export const MAX_STEPS = 100_000;

export type ScheduledStep = {
  /** Unique among the steps of the schedule. */
  readonly id: number;
  readonly atUs: number;
  readonly node: number;
} & StepAction;

export type StepAction = (MachineInput & TurnOptions) | OutsideAction;

export interface TurnOptions {
  readonly entropy: number;
  /** The buggify points that are taken. */
  readonly bent?: readonly string[];
  /** The node does not handle this event at once, but in its next turn, together with the event of a later step. */
  readonly waits?: boolean;
  /** The turn's writes need a `Sync` step. By default they are durable at once. */
  readonly syncsLater?: boolean;
}

export type MachineInput =
  | { readonly type: 'Start'; readonly version?: number }
  | { readonly type: 'Timer' }
  | Delivery
  | ({ readonly type: 'Ask'; readonly answerLost?: boolean } & OperationName)
  /** All but the newest `left` writes are durable, and the node is told. */
  | { readonly type: 'Sync'; readonly left: number }
  | { readonly type: 'FailSync'; readonly lost: number }
  /** A disk read ends. `place` is its index among the node's unanswered reads. */
  | { readonly type: 'Read'; readonly place: number; readonly fails: boolean };

export interface Delivery {
  readonly type: 'Deliver';
  readonly from: number;
  /** The type of the message. */
  readonly message: string;
  /**
   * The id of the step that sent the message; 0 for the sender's first start. `place` is the message's index among that step's
   * messages of this link and type.
   */
  readonly sentBy: number;
  readonly place: number;
}

/** Names an operation. Its request follows from these fields, and from the answers that the client has got. */
export interface OperationName {
  readonly client: number;
  readonly number: number;
  /** In a test that is written step by step: the operation as text, in place of a drawn one. */
  readonly operation?: string;
}

export interface ClockChange {
  readonly driftPpm?: number;
  readonly frozen?: boolean;
  readonly addWallMs?: number;
  readonly addMonotonicMs?: number;
}

export type OutsideAction =
  /** A client begins an operation. This step is optional: without it, an operation begins with its first `Ask`. */
  | ({ readonly type: 'Begin'; readonly givesUp: boolean } & OperationName)
  /** The node crashes. Of its writes that are not durable yet, the newest `lost` ones are lost. */
  | { readonly type: 'Crash'; readonly lost: number }
  /** A node that is down gets a copy of its disk from `undone` changes ago. Without `undone`, the disk is empty. */
  | { readonly type: 'SwapDisk'; readonly undone?: number }
  | ({ readonly type: 'Clock' } & ClockChange);

export type StepOf<Type extends ScheduledStep['type']> = Extract<ScheduledStep, { readonly type: Type }>;

/** Whether a step of a schedule is a fault. Lost and late messages are not counted, because they have no step of their own. */
export function isFault(step: ScheduledStep): boolean {
  return step.type === 'Read' ? step.fails : ['Crash', 'FailSync', 'SwapDisk', 'Clock'].includes(step.type);
}
