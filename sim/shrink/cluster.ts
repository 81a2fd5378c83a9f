/** The shrinking passes that reduce the nodes, clients and operations of a scenario, and the system's own settings. */

import type { Fault } from '../scenario/fault.js';
import type { Intervention } from '../scenario/intervention.js';
import {
  machinesOf,
  type PlannedOperation,
  type Scenario,
  type WorkloadSettings,
} from '../scenario/scenario.js';
import { attempt, fewer, lower, type Hand, type Pass, type Steps } from './steps.js';
import { endAt } from './times.js';

/**
 * Removes the scenario's `interventions`, and then client operations. If the operations are drawn and not listed, it lowers the
 * operations for each client, then the number of clients, and then skips single operations.
 */
export function fewerOperations<S>(): Pass<S> {
  return {
    name: 'fewer operations',
    *steps(hand) {
      const what = 'fewer operations';
      const change = (workload: Partial<WorkloadSettings>): Scenario<S> =>
        trim({ ...hand.best, workload: { ...hand.best.workload, ...workload } });
      if (hand.best.interventions !== undefined) {
        yield* fewer(
          hand,
          hand.best.interventions,
          (interventions) => ({ ...hand.best, interventions }),
          what,
        );
      }
      if (hand.best.workload.operations !== undefined) return yield* fewerPlanned(hand, what);
      const each = hand.best.workload.operationsPerClient;
      yield* lower(hand, { from: each, least: 0 }, (n) => change({ operationsPerClient: n }), what);
      yield* lower(hand, { from: hand.best.workload.clients, least: 0 }, (n) => change({ clients: n }), what);
      const { clients, operationsPerClient, skip } = hand.best.workload;
      const all = namesOf(hand.best.workload);
      const skipped = new Set(skip);
      const asked = all.filter((name) => !skipped.has(name));
      yield* fewer(
        hand,
        asked,
        (kept) => {
          const wanted = new Set(kept);
          return change({ clients, operationsPerClient, skip: all.filter((name) => !wanted.has(name)) });
        },
        what,
      );
    },
  };
}

/** Keeps only the first 1, 2, 4, … operations of each client, and shortens the fault phase to match. The cheap runs come first. */
export function firstOperations<S>(): Pass<S> {
  const what = 'the first operations';
  return {
    name: what,
    *steps(hand) {
      const { best } = hand;
      const { workload } = best;
      if (workload.operations !== undefined) return;
      for (let each = 1; each < workload.operationsPerClient; each *= 2) {
        const short = trim({ ...best, workload: { ...workload, operationsPerClient: each } });
        if (yield* attempt(hand, endAt(short, 1 + 2 * each * workload.thinkMs), what)) break;
      }
      // Cap the operations per client at the number of events in the failing run. No client can have begun more.
      const operationsPerClient = Math.min(
        hand.best.workload.operationsPerClient,
        hand.failure?.events ?? Infinity,
      );
      yield* attempt(
        hand,
        trim({ ...hand.best, workload: { ...hand.best.workload, operationsPerClient } }),
        what,
      );
    },
  };
}

/**
 * Removes operations from the explicit list in `workload.operations`. It removes whole clients first, because the operations of
 * one client may depend on each other.
 */
function* fewerPlanned<S>(hand: Hand<S>, what: string): Steps<S> {
  const planned = (): readonly PlannedOperation[] => hand.best.workload.operations ?? [];
  const only = (operations: readonly PlannedOperation[]): Scenario<S> => ({
    ...hand.best,
    workload: { ...hand.best.workload, operations },
  });
  const clients = [...new Set(planned().map(({ client }) => client))];
  yield* fewer(hand, clients, (kept) => only(planned().filter(({ client }) => kept.includes(client))), what);
  yield* fewer(hand, planned(), only, what);
}

/** Every operation of a workload, as `client:number`. */
export function namesOf({ clients, operationsPerClient, operations }: WorkloadSettings): readonly string[] {
  if (operations !== undefined) return operations.map(({ client, number }) => `${client}:${number}`);
  return Array.from({ length: clients }, (_c, client) =>
    Array.from({ length: operationsPerClient }, (_n, number) => `${client + 1}:${number + 1}`),
  ).flat();
}

/** Drops trailing clients and operation numbers that are all skipped, and the entries of `skip` that then name no operation. */
function trim<S>(scenario: Scenario<S>): Scenario<S> {
  const { workload } = scenario;
  const skipped = new Set(workload.skip);
  const asked = namesOf(workload)
    .filter((name) => !skipped.has(name))
    .map((name) => name.split(':').map(Number) as [number, number]);
  const clients = asked.reduce((most, [client]) => Math.max(most, client), 0);
  const operationsPerClient = asked.reduce((most, [, number]) => Math.max(most, number), 0);
  const left = new Set(namesOf({ ...workload, clients, operationsPerClient }));
  const skip = workload.skip.filter((name) => left.has(name));
  return { ...scenario, workload: { ...workload, clients, operationsPerClient, skip } };
}

/**
 * Tries to remove each spare and node in turn. Higher node numbers move down.
 *
 * @param sizes the numbers of nodes that the system is made for; any when absent.
 */
export function fewerNodes<S>(sizes?: readonly number[]): Pass<S> {
  return {
    name: 'fewer nodes',
    *steps(hand) {
      if (sizes !== undefined) {
        for (const smaller of withSmallerSize(hand.best, sizes))
          if (yield* attempt(hand, smaller, 'fewer nodes')) return;
        return;
      }
      for (let node = machinesOf(hand.best); node >= 1; node -= 1) {
        if (node <= hand.best.nodes && hand.best.nodes === 1) return;
        yield* attempt(hand, withoutNode(hand.best, node), 'fewer nodes');
      }
    },
  };
}

/**
 * Candidates with the next smaller number of nodes in `sizes`. Each candidate lacks a different block of consecutive nodes; the
 * first lacks the highest nodes.
 */
export function withSmallerSize<S>(scenario: Scenario<S>, sizes: readonly number[]): readonly Scenario<S>[] {
  const size = Math.max(0, ...sizes.filter((each) => each < scenario.nodes));
  return Array.from({ length: size === 0 ? 0 : size + 1 }, (_, i) => {
    let smaller = scenario;
    while (smaller.nodes > size) smaller = withoutNode(smaller, size + 1 - i);
    return smaller;
  });
}

/** The scenario without one node. Everything that refers to that node is removed, and higher numbers move down. */
export function withoutNode<S>(scenario: Scenario<S>, gone: number): Scenario<S> {
  const isSpare = gone > scenario.nodes;
  const nodes = isSpare ? scenario.nodes : scenario.nodes - 1;
  const spares = isSpare ? { spares: (scenario.spares ?? 0) - 1 } : {};
  const machines = machinesOf(scenario) - 1;
  const move = (node: number): number => (node > gone ? node - 1 : node);
  const atStepsLeft = scenario.faults.flatMap((fault): readonly Fault[] => {
    const { atStep } = fault;
    if (atStep === undefined) return [fault];
    return atStep.node === gone ? [] : [{ ...fault, atStep: { ...atStep, node: move(atStep.node) } }];
  });
  const faults = atStepsLeft.flatMap((fault): readonly Fault[] => {
    if ('target' in fault) {
      if (!('node' in fault.target)) return [fault];
      const { node } = fault.target;
      return node === gone ? [] : [{ ...fault, target: { node: move(node) } }];
    }
    switch (fault.type) {
      case 'Split':
      case 'Bridge': {
        const side = fault.side.filter((node) => node !== gone).map(move);
        if (side.length === 0 || side.length >= machines) return [];
        if (fault.type === 'Split') return [{ ...fault, side }];
        const { bridge, atMs, untilMs } = fault;
        const rest = { atMs, untilMs, side };
        return bridge === gone
          ? [{ type: 'Split', ...rest }]
          : [{ type: 'Bridge', ...rest, bridge: move(bridge) }];
      }
      case 'Partial': {
        const pairs = fault.pairs
          .filter((pair) => !pair.includes(gone))
          .map(([a, b]) => [move(a), move(b)] as const);
        return pairs.length === 0 ? [] : [{ ...fault, pairs }];
      }
      case 'SlowLink':
        return fault.from === gone || fault.to === gone
          ? []
          : [{ ...fault, from: move(fault.from), to: move(fault.to) }];
      case 'MessageFault':
        if (fault.to === undefined) return [fault];
        return fault.to === gone ? [] : [{ ...fault, to: move(fault.to) }];
      case 'BitRot':
      case 'LoseDisk':
      case 'SwapDisk':
      case 'Upgrade':
      case 'Join':
      case 'Promote':
      case 'Leave':
      case 'Transfer':
      case 'HandOver':
        return fault.node === gone ? [] : [{ ...fault, node: move(fault.node) }];
      case 'Replace':
        return fault.node === gone || fault.spare === gone
          ? []
          : [{ ...fault, node: move(fault.node), spare: move(fault.spare) }];
      case 'Reshape': {
        const join = fault.join.filter((node) => node !== gone).map(move);
        const leave = fault.leave.filter((node) => node !== gone).map(move);
        return join.length + leave.length === 0 ? [] : [{ ...fault, join, leave }];
      }
      case 'Squall':
      case 'Blackout':
      case 'OperatorStep':
        return [fault];
    }
  });
  const interventions = scenario.interventions?.flatMap((one): readonly Intervention[] => {
    if (one.type === 'Ask') return one.node === gone ? [] : [{ ...one, node: move(one.node) }];
    return one.from === gone || one.to === gone ? [] : [{ ...one, from: move(one.from), to: move(one.to) }];
  });
  const operations = scenario.workload.operations?.map((one) => ({
    ...one,
    node: Math.min(machines, move(one.node)),
  }));
  const workload = { ...scenario.workload, ...(operations && { operations }) };
  const smaller = {
    ...scenario,
    nodes,
    ...spares,
    workload,
    faults,
    ...(interventions && { interventions }),
  };
  const { decisions, ...network } = scenario.network;
  if (decisions === undefined) return smaller;
  const list = decisions.list
    .filter(({ from, to }) => from !== gone && to !== gone)
    .map((decision) => ({ ...decision, from: move(decision.from), to: move(decision.to) }));
  return { ...smaller, network: { ...network, decisions: { ...decisions, list } } };
}

/** Tries the smaller settings that the system itself proposes. */
export function smallerSettings<S>(smaller: (scenario: Scenario<S>) => Iterable<Scenario<S>>): Pass<S> {
  return {
    name: 'smaller settings',
    *steps(hand) {
      for (let goOn = true; goOn;) {
        goOn = false;
        for (const candidate of smaller(hand.best)) {
          goOn = yield* attempt(hand, candidate, 'smaller settings');
          if (goOn) break;
        }
      }
    },
  };
}
