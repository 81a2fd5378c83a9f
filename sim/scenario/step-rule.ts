/** A rule that draws faults at steps of the nodes, while the `Squall` that has it lasts. `faults/step-injection.ts` applies it. */

export const AIMS = ['rare steps', 'races', 'unsynced writes', 'any node', 'the busiest node'] as const;

/** A rule that injects faults at steps of the nodes, and not at fixed times. */
export interface StepRule {
  /** Each injected fault is one of these. */
  readonly disruptions: readonly Disruption[];
  /**
   * Which steps get faults. A "pace" is a period of `paceMs`.
   *
   * - `rare steps`: steps of a kind that a node takes at most once in a pace get faults, and other steps seldom.
   * - `races`: the same for steps that answer one node while a rival message is on its way. The fault ends before that arrives.
   * - `unsynced writes`: steps that send or answer while a write is not durable yet, each kind about once in a pace.
   * - `any node`: each kind gets a fault about once in a pace, but only while no drawn fault lasts.
   * - `the busiest node`: the same for the node that took the most steps lately. Mostly that is the leader.
   */
  readonly aim: (typeof AIMS)[number];
  /** Only steps of these nodes get faults; those of all nodes when absent. */
  readonly nodes?: readonly number[];
  /** The kinds of step that never trigger this rule. */
  readonly skips?: readonly string[];
  /** The chance, per million, that the rule is on for a kind of step. The seed decides which kinds. */
  readonly kindChance: number;
  /** The chance, per million, that a step which the rule aims at gets a fault. */
  readonly strikeChance: number;
  /** The maximum number of the node's steps by which the fault is delayed. */
  readonly maxLaterSteps: number;
  readonly paceMs: number;
  /** The duration of a fault is drawn between `minMs` and `maxMs`, on a logarithmic scale. */
  readonly minMs: number;
  readonly maxMs: number;
}

export const DISRUPTIONS = [
  'crash',
  'crash of several',
  'isolation',
  'partition',
  'one-way cut',
  'cut link',
  'late messages',
  'late copies',
  'pause',
  'pause of several',
  'slow disk',
  'wall clock jump',
  'wall clock jump of one',
  'kill',
  'terminate',
  'slow reader',
  'deploy',
] as const;

/** A failure that a `StepRule` can inject into a node or its links. */
export type Disruption = (typeof DISRUPTIONS)[number];
