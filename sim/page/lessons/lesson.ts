/** The type of a lesson, and conditions that several lessons use. */

import type { GroupState } from '../../../core/node/state.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { ClusterPlan } from '../../store/playground.js';
import type { ManualAnswer } from '../run.js';
import type { Cluster, Condition, Stage } from './stage.js';

export interface Lesson {
  readonly paper: string;
  readonly cluster: ClusterPlan;
  /** Brings the cluster into the state in which the user begins. When this is called, the cluster has a leader and equal logs. */
  prepare(stage: Stage, cast: Cast): Task;
}

/** The first leader of group 1, and the other nodes. */
export type Cast = readonly [leader: number, second: number, third: number, ...others: number[]];

export interface Task {
  readonly text: readonly string[];
  /** The goals, which must be met in this order. */
  readonly goals: readonly Goal[];
  readonly conclusion: string;
}

export interface Goal {
  readonly text: string;
  /**
   * Whether the goal is met in the cluster `now`. @param then the cluster when the previous goal was met, or at the beginning of
   * the lesson.
   */
  isMet(now: Cluster, then: Cluster): boolean;
  /** Why the goal can no longer be met in this run, if that is so. */
  whyMissed?(now: Cluster, then: Cluster): string | undefined;
  /** Meets the goal with actions that a user can take. */
  solve(stage: Stage, then: Cluster): void;
}

export const RAFT_PAPER =
  'Ongaro and Ousterhout, “In Search of an Understandable Consensus Algorithm” (extended version)';

/** Whether a group has a leader, and every node that is up has committed the leader's whole log. */
export function isLevel({ up, replica }: Cluster, group = 1): boolean {
  const rafts = up.map((node) => replica(node, group)?.raft);
  const leader = rafts.find((raft) => raft?.role === 'leader');
  return leader !== undefined && rafts.every((raft) => raft?.commit === leader.log.lastIndex);
}

/** Makes the condition that `node` is up and that `holds` is true for its Raft state in group 1. */
export function raftOf(node: number, holds: (raft: GroupState['raft']) => boolean): Condition {
  return ({ replica }) => {
    const raft = replica(node)?.raft;
    return raft !== undefined && holds(raft);
  };
}

/** The reads or writes that succeeded between two moments. */
export function succeeded(
  code: 'set' | 'got' | 'doesNotExist',
  now: Cluster,
  then?: Cluster,
): readonly (ManualAnswer['ask'] & { readonly revision: number })[] {
  return now.answers.slice(then?.answers.length).flatMap(({ ask, answer }) => {
    const outcome = answer as { readonly code: number; readonly revision: number };
    return outcome.code === KeyValueCode[code] ? [{ ...ask, revision: outcome.revision }] : [];
  });
}

/** The number of different writes that were sent after these nodes had crashed, and have succeeded while they are still down. */
export function writesWithout(nodes: readonly number[], now: Cluster): number {
  const sinceUs = Math.max(...nodes.map(now.downSinceUs));
  const writes = succeeded('set', now);
  const isLate = (id: number): boolean => writes.every((one) => one.id !== id || one.atUs >= sinceUs);
  return new Set(writes.map(({ id }) => id).filter(isLate)).size;
}

/** The key that the lessons read and write, and that the viewer suggests for a request. */
export const KEY = 'colour';

export function write(stage: Stage, node: number, value: string): number {
  return stage.ask(node, { type: 'write', key: KEY, value });
}
