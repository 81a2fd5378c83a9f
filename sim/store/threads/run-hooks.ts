/** The hooks for threads in a run: their host, their faults, their rules, and the view of them that the other checks get. */

import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { RunContext } from '../../system/system.js';
import { callAt, nodeOf } from '../../world/state.js';
import type { NodeObserver } from '../check/node-observer.js';
import { createThreadRules } from '../check/thread-rules.js';
import type { ThreadTurn } from '../check/thread-turn.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';
import { noteCoveragePoints } from './coverage-points.js';
import { createThreadHost, type ThreadHost } from './host.js';
import { mainStateOf, type ThreadedState, type ThreadedStep, type ThreadStep } from './machine.js';
import type { ThreadSettings } from './settings.js';
import { startTroubles, type Troubles } from './troubles.js';
import { showThreads, threadTurnOf } from './view.js';

export interface ThreadHooks extends Pick<Troubles, 'recall' | 'keepHome'> {
  /** The step of the thread whose turn is being observed. */
  taken(): ThreadStep;
  turn(): ThreadTurn;
  /** Wraps the checks of nodes, so that they see each turn of one thread as a turn of the node. */
  show(rules: NodeObserver): NodeObserver;
  /**
   * Combines two observers with the checks and faults of threads.
   *
   * @param ofNodes sees the turns of all threads, with the full state of every group.
   * @param ofMain sees only the main thread's turns and state, as the change feeds and backups of a real server do.
   */
  around(ofNodes: NodeObserver, ofMain: NodeObserver): NodeObserver;
  /**
   * @param isOver whether all other work is done and the replicas have converged. Only then are groups recalled to the main
   * thread, so they must converge while on their workers.
   */
  start(world: NodeWorld, isOver: (healed: readonly NodeId[]) => boolean): void;
  /** Describes work that is still under way; undefined if there is none. */
  unsettled(healed: readonly NodeId[]): string | undefined;
}

const LOOK_EVERY_US = 200_000;

export function createThreadHooks(
  scenario: KeyValueScenario,
  settings: ThreadSettings,
  context: RunContext,
): ThreadHooks {
  const rules = createThreadRules();
  const reach = (feature: string): void => context.reach(feature);
  /** By node: how many threads it had at its last start. */
  const counts: number[] = [];
  let world: NodeWorld;
  let host: ThreadHost;
  let troubles: Troubles;
  let taken: ThreadStep;
  let turn: ThreadTurn;

  const unsettledOn = (node: NodeId): string | undefined => {
    const state = nodeOf(world, node).state as ThreadedState | undefined;
    if (state === undefined) return undefined;
    if (rules.unanswered(node) > 0)
      return `node ${node} has not answered ${rules.unanswered(node)} direct requests`;
    let away = 0;
    radixForEach(mainStateOf(state).groups, (group) => void (away += Number(group.away !== undefined)));
    return away === 0 ? undefined : `node ${node} has ${away} groups on worker threads`;
  };

  return {
    taken: () => taken,
    turn: () => turn,
    show: (shown) => showThreads(shown, () => taken),
    recall: (node) => troubles.recall(node),
    keepHome: (node) => troubles.keepHome(node),
    unsettled: (healed) => healed.map(unsettledOn).find((why) => why !== undefined),
    around: (ofNodes, ofMain) => ({
      started(node, boot, step, version) {
        const { length } = (step.state as ThreadedState).machines;
        if ((counts[node] ?? length) !== length) reach('node restarted with another number of threads');
        counts[node] = length;
        rules.started(node);
        ofNodes.started(node, boot, step, version);
        ofMain.started(node, boot, { ...step, state: mainStateOf(step.state) }, version);
      },
      stepped(node, before, input, step, bent) {
        ({ taken } = step as unknown as ThreadedStep);
        turn = threadTurnOf(taken);
        rules.stepped(node, before as ThreadedState, input.events, step.state as ThreadedState, taken);
        ofNodes.stepped(node, before, input, step, bent);
        if (taken.thread === MAIN_THREAD)
          ofMain.stepped(node, taken.before, input, taken.step as typeof step, bent);
        noteCoveragePoints(taken, reach);
        host.stepped(node, taken);
        troubles.stepped(node, before, step.state, taken);
      },
      synced(node, writes) {
        rules.synced(node, writes);
        ofNodes.synced(node, writes);
        ofMain.synced(node, writes);
      },
      crashed(node) {
        ofNodes.crashed(node);
        ofMain.crashed(node);
      },
    }),
    start(opened, isOver) {
      world = opened;
      host = createThreadHost(world, settings, scenario.settings.partitions);
      troubles = startTroubles(world, host, scenario, settings);
      const look = (): void => {
        const healed = world.nodes.flatMap(({ id, calm }) => (calm ? [id] : []));
        if (isOver(healed) && healed.map((node) => troubles.recall(node)).every(Boolean)) return;
        callAt(world, world.nowUs + LOOK_EVERY_US, look);
      };
      callAt(world, scenario.calm.atMs * 1_000, look);
    },
  };
}
