/**
 * A cluster that a lesson controls with the same actions as a user. Lessons wait for conditions and name no times or nodes, so
 * they keep working when the code changes.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import { present } from '../../../core/machine/assert.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { KeyRequest } from '../../scenario/intervention.js';
import type { Scenario } from '../../scenario/scenario.js';
import { effectiveUs, withAction, type Action, type Intent } from '../actions.js';
import { activeFaults } from '../active-faults.js';
import { countWhile, type ManualAnswer, type RunRecord } from '../run.js';
import { simulatedRun } from '../simulated-run.js';
import type { AnySystem } from '../../system/system.js';
import { lastOfNode, stateAt } from '../../trace/timeline.js';

/** The cluster after one event. */
export interface Cluster {
  readonly up: readonly number[];
  readonly down: readonly number[];
  /** The nodes that believe that they lead group 1. */
  readonly leaders: readonly number[];
  /** Undefined while the node is down. */
  replica(node: number, group?: number): GroupState | undefined;
  /** When the node crashed. Infinity while it is up. */
  readonly downSinceUs: (node: number) => number;
  /** Whether the node has sent an answer to a client, which may still be on its way. */
  hasAnswered(node: number): boolean;
  readonly answers: readonly ManualAnswer[];
}

export type Condition = (cluster: Cluster) => boolean;

export interface Stage {
  readonly actions: readonly Action[];
  nowUs(): number;
  act(intent: Intent): void;
  /** Sends a new request, and gives its id. */
  ask(node: number, request: KeyRequest): number;
  /** Ends the faults of a node. */
  heal(node: number): void;
  /** Advances the run to the first event, from the current one on, after which the condition holds. */
  until(condition: Condition): Cluster;
}

const TIMEOUT_US = 60_000_000;

export function clusterAt({ timeline, answers }: RunRecord, n: number): Cluster {
  const atUs = timeline.trace.lines[n - 1]?.at ?? 0;
  const replica = (node: number, group = 1): GroupState | undefined => {
    const state = stateAt(timeline, node, n) as NodeState | undefined;
    return state && radixGet(state.groups, group);
  };
  const up = timeline.nodes.filter((node) => stateAt(timeline, node, n) !== undefined);
  return {
    up,
    down: timeline.nodes.filter((node) => !up.includes(node)),
    hasAnswered: (node) =>
      (timeline.linesOf.get(node) ?? []).some(
        (line) => line <= n && timeline.moments[line - 1]?.effects.some(({ type }) => type === 'Reply'),
      ),
    replica,
    downSinceUs: (node) => (up.includes(node) ? Infinity : (lastOfNode(timeline, node, n)?.line.at ?? 0)),
    leaders: up.filter((node) => replica(node)?.raft.role === 'leader'),
    answers: answers.filter((one) => one.atUs <= atUs),
  };
}

export function createStage(system: AnySystem, first: Scenario, startUs: number): Stage {
  const actions: Action[] = [];
  let scenario = first;
  let run = simulatedRun(system, scenario, false);
  let atUs = startUs;
  const act = (intent: Intent): void => {
    const action = { ...intent, atUs };
    actions.push(action);
    scenario = withAction(scenario, action, system);
    run = simulatedRun(system, scenario, false);
    atUs = effectiveUs(action);
  };
  return {
    actions,
    act,
    nowUs: () => atUs,
    ask(node, request) {
      const id = (scenario.interventions?.length ?? 0) + 1;
      act({ type: 'Ask', node, id, request });
      return id;
    },
    heal(node) {
      for (const one of activeFaults(run.record.timeline, atUs))
        if (one.node === node) act({ type: 'End', fault: one.fault });
    },
    until(condition) {
      const { lines } = run.record.timeline.trace;
      const endUs = atUs + TIMEOUT_US;
      while (run.approach({ atUs }));
      for (let n = countWhile(lines, ({ at }) => at <= atUs); ; n += 1) {
        while (lines.length < n && run.approach({ atUs: endUs }));
        const { at } = present(
          lines[n - 1],
          () =>
            `the cluster of a lesson never got to ${String(condition)}: ${run.record.failure?.detail ?? 'it took too long'}`,
        );
        const cluster = clusterAt(run.record, n);
        if (!condition(cluster)) continue;
        atUs = Math.max(atUs, at);
        return cluster;
      }
    },
  };
}
