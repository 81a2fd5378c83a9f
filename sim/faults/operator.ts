/**
 * The operator of a simulated cluster. It requests membership changes and leadership transfers ("wishes") through any node, and
 * retries until it gets an answer. It also decides which nodes may be destroyed.
 *
 * A majority of each electorate (set of voters) must remain, whichever of the requested changes take effect. A fault that would
 * destroy more is suppressed and counted, unless the scenario expects refusal.
 */

import { drawOne, streamOf } from '../world/chance.js';
import { countEffect } from '../world/fault-effects.js';
import { ask } from '../world/client-link.js';
import { crashNode } from '../world/crashes.js';
import { callAt, nodeOf, nodesInUse, type SimNode, type World } from '../world/state.js';
import type { FaultOf } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';

/** An operator's request to a cluster. All parts of a `Change` are made in one step. */
export type Wish =
  | {
      readonly type: 'Change';
      readonly add: readonly { readonly node: number; readonly role: 'voter' | 'learner' }[];
      readonly promote: readonly number[];
      readonly remove: readonly number[];
    }
  | { readonly type: 'Transfer'; readonly group: number; readonly node: number }
  /** The node that gets this request transfers every leadership that another node can take. */
  | { readonly type: 'HandOver' };

/** The requests by which a simulated operator changes a system's members and leaders, in one run. @opaque */
export interface Orders<Request, Answer> {
  toRequest(wish: Wish): Request;
  /** Interprets an answer: the change is done, it is refused, or its outcome is unknown and the request should be repeated. */
  hear(answer: Answer): 'done' | 'refused' | 'again';
  /**
   * The sets of voters that each need a majority: those of the agreed configurations, and those that the requested changes
   * (`wishes`) may produce.
   */
  electorates(wishes: readonly Wish[]): readonly (readonly number[])[];
  /**
   * Called before a node starts from an older copy of its disk or an empty one, and so forgets its promises. Returns false if the
   * cluster could not detect that, and then it does not happen. Absent if the system cannot recover from it: then no disk is ever
   * swapped.
   */
  forgets?(node: number, records: ReadonlyMap<string, unknown>): boolean;
  /** Takes the step after the earlier ones, and calls `begun` when it does, with the node that it has chosen. */
  readonly takeStep?: (step: FaultOf<'OperatorStep'>, begun: (node?: number) => void) => void;
}

export interface Operator {
  readonly takeStep: Orders<unknown, unknown>['takeStep'];
  /** Repeats the request until it is answered, the attempts run out, or the faults end. Then reports the outcome. */
  wish(wish: Wish, via: number | undefined, then?: (outcome: Outcome) => void): void;
  /** Whether every electorate still has a majority without this node, and without those that are already lost. */
  canLose(node: number): boolean;
  /** Whether a node of this system detects by itself that its disk was replaced. */
  readonly knowsDisks: boolean;
  /** Whether the cluster stays safe if the node's disk is replaced by one that has only these records. */
  mayForget(node: number, records: ReadonlyMap<string, unknown>): boolean;
  /** Stops a node for good, as soon as that is safe. */
  stopForGood(node: number): void;
  /** The sets of voters that each need a majority now. */
  electorates(): readonly (readonly number[])[];
}

export type Outcome = 'done' | 'refused' | 'given up';

const MS = 1_000;
/** An attempt without an answer in this time counts as lost. */
const TIMEOUT_MS = 2_000;
const AGAIN_MS = 150;
const MAX_ATTEMPTS = 40;

export function createOperator<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  orders: Orders<Q, A>,
  expect: Scenario['expect'],
): Operator {
  const stream = streamOf(world.settings.seed, 'operator');
  /** All of the operator's requests so far. None is ever dropped, because a lost attempt may still take effect later. */
  const wishes: Wish[] = [];
  /** The operator's requests that have no answer yet. */
  const open = new Set<Wish>();
  let asked = 0;

  const canLose = (node: number): boolean => {
    if (expect === 'refusal') return true;
    const lost = world.nodes.filter(({ refuses }) => refuses !== undefined).map(({ id }) => id as number);
    // Count the voters that would remain. In a set of voters, 0 stands for a member whose disk is already gone.
    const left = (voters: readonly number[]): number =>
      voters.filter((voter) => voter > 0 && voter !== node && !lost.includes(voter)).length;
    return orders.electorates(wishes).every((voters) => 2 * left(voters) > voters.length);
  };

  const operator: Operator = {
    wish(wish, via, then) {
      asked += 1;
      const number = asked;
      wishes.push(wish);
      open.add(wish);
      const request = orders.toRequest(wish);
      let attempts = 0;
      let isOver = false;
      const end = (outcome: Outcome): void => {
        isOver = true;
        if (outcome !== 'given up') open.delete(wish);
        countEffect(world.felt, `${wish.type} ${outcome}`);
        then?.(outcome);
      };
      const attempt = (): void => {
        if (isOver) return;
        if (world.calm || attempts >= MAX_ATTEMPTS) return end('given up');
        attempts += 1;
        const mine = attempts;
        const node = via === undefined ? anyNode(number * 64 + mine) : nodeOf(world, via);
        ask(world, node.id, request, (answer) => {
          if (isOver) return;
          const heard = orders.hear(answer);
          if (heard !== 'again') return end(heard);
          if (mine === attempts) callAt(world, world.nowUs + AGAIN_MS * MS, attempt);
        });
        callAt(world, world.nowUs + TIMEOUT_MS * MS, () => {
          if (mine === attempts) attempt();
        });
      };
      attempt();
    },
    takeStep: orders.takeStep,
    canLose,
    knowsDisks: orders.forgets !== undefined,
    mayForget: (node, records) =>
      orders.forgets !== undefined && canLose(node) && orders.forgets(node, records),
    stopForGood(node) {
      const stop = (): void => {
        if (world.calm) return;
        if (!canLose(node)) return callAt(world, world.nowUs + TIMEOUT_MS * MS, stop);
        const { id } = nodeOf(world, node);
        countEffect(world.felt, 'machine stopped for good');
        crashNode(world, id);
        nodeOf(world, node).refuses ??= 'it left the cluster, and its machine was stopped';
      };
      stop();
    },
    electorates: () => orders.electorates([...open]),
  };
  return operator;

  function anyNode(counter: number): SimNode<S, M, Q, A, D> {
    return drawOne(stream, nodesInUse(world), counter);
  }
}
