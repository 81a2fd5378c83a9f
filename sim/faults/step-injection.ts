/** Applies step rules: watches which kinds of step are rare and which node is busy, and draws the faults for a step. */

import type { Fault } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import { readStepKey } from '../scenario/step-key.js';
import type { TimedRule } from '../scenario/timed-rules.js';
import { drawBelow, drawChance, drawLogarithmic, drawOne, streamOf, type Stream } from '../world/chance.js';
import { nodeOf, type World } from '../world/state.js';
import { disrupt } from './disruption.js';

/**
 * Called for every step that has at least one kind (see `step-kinds.ts`). Returns the faults to inject at that step. `rivalInUs`
 * gives the time until a rival message arrives (see `races.ts`).
 */
export type StepInjector = (
  node: number,
  kinds: readonly string[],
  atMs: number,
  rivalInUs: (() => number | undefined) | undefined,
) => readonly Fault[];

interface Applied {
  readonly rule: TimedRule;
  readonly stream: Stream;
  injections: number;
}

interface Kind {
  readonly verb: string;
  /** The rules that are enabled for this kind of step. */
  readonly rules: readonly Applied[];
  steps: number;
  /** The number of steps of this kind that were part of a race. It is counted only while a rule with the aim `races` is active. */
  races: number;
  /**
   * The number of steps of this kind that were taken while a write was not durable yet. It is counted only while a rule with the
   * aim `unsynced writes` is active.
   */
  unsynced: number;
}

interface Watched {
  /** The kinds of the node's steps in the millisecond `atMs`. */
  recent: (readonly string[])[];
  atMs: number;
  /** A pending injection: the rule `by` injects a fault at this node after `steps` more steps. */
  due: { readonly by: Applied; steps: number; readonly mostMs: number } | undefined;
}

/**
 * The maximum number of faults that one rule injects. Without a limit, each restart, being a step itself, could trigger the next
 * crash for ever.
 */
const MAX_INJECTIONS = 40;
/** The number of recent steps, per node of the cluster, that decide which node is the busiest. */
const LATEST_STEPS = 6;
/**
 * The rate of a kind of step is computed as if the run had begun this many times `paceMs` earlier. So every kind counts as rare
 * at the start.
 */
const HEAD_START_PACES = 4;
const NONE: readonly Fault[] = [];

export function createStepInjector<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  { seed, nodes }: Scenario,
  rules: readonly TimedRule[],
): StepInjector {
  const applied = rules.map((rule, place): Applied => ({
    rule,
    stream: streamOf(seed, 'step rule', place),
    injections: 0,
  }));
  world.otherStreams.push(...applied.map(({ stream }) => stream));
  const kinds = new Map<string, Kind>();
  const watched = world.nodes.map((): Watched => ({ recent: [], atMs: -1, due: undefined }));
  const latest: number[] = [];
  let steps = 0;
  /** The time at which the last drawn fault ends. */
  let busyUntilMs = 0;

  const kindOf = (name: string): Kind => {
    let kind = kinds.get(name);
    if (kind === undefined) {
      const stream = streamOf(seed, 'step kind', name);
      const { verb } = readStepKey(name);
      // Kinds that set a field or send a message get more weight, because a node that changes its role or makes a promise has the
      // most to lose.
      const weight = verb === 'sets' || verb === 'sends' ? 2 : verb === 'gets' ? 0.5 : 1;
      const on = applied.filter(
        ({ rule }, place) =>
          rule.skips?.includes(name) !== true && drawChance(stream, weight * rule.kindChance, place),
      );
      kinds.set(name, (kind = { verb, rules: on, steps: 0, races: 0, unsynced: 0 }));
    }
    return kind;
  };
  const isBusiest = (node: number): boolean => {
    const counts = world.nodes.map(({ id }) => latest.filter((each) => each === id).length);
    return counts[node - 1] === Math.max(...counts);
  };
  /**
   * Decides at random whether a rule injects a fault at this step. The more frequent such steps are, the lower the chance.
   *
   * @param seen how many such steps there were in the last `seenMs`.
   */
  const isDrawn = ({ rule, stream }: Applied, seen: number, seenMs: number, salt: number): boolean => {
    const isForRare = rule.aim === 'rare steps' || rule.aim === 'races';
    const perPace = Math.ceil(
      (seen * rule.paceMs) / ((seenMs + HEAD_START_PACES * rule.paceMs) * (isForRare ? nodes : 1)),
    );
    const oneOf = isForRare && perPace > 1 ? 4 * perPace * perPace : perPace;
    return drawBelow(stream, 1_000_000 * oneOf, world.nowUs, salt) < rule.strikeChance;
  };

  return (node, names, atMs, rivalInUs) => {
    /** The maximum duration of the fault that a rule injects at this step; 0 for no fault. */
    const faultsFor = (one: Applied, kind: Kind, salt: number): number => {
      const { aim, maxMs } = one.rule;
      if (atMs < one.rule.atMs || atMs >= one.rule.untilMs || one.injections >= MAX_INJECTIONS) return 0;
      if (one.rule.nodes?.includes(node) === false) return 0;
      if (aim === 'races') {
        const leftMs = kind.verb === 'sends' ? Math.floor((rivalInUs?.() ?? 0) / 1_000) : 0;
        if (leftMs === 0) return 0;
        kind.races += 1;
        return isDrawn(one, kind.races, atMs, salt) ? Math.min(leftMs, maxMs) : 0;
      }
      if (aim === 'unsynced writes') {
        const isUnsynced =
          nodeOf(world, node).disk.pending.length > 0 || names.some((each) => kindOf(each).verb === 'writes');
        if (!isUnsynced || !(kind.verb === 'answers' || kind.verb === 'sends')) return 0;
        kind.unsynced += 1;
        return isDrawn(one, kind.unsynced, atMs, salt) ? maxMs : 0;
      }
      if (aim !== 'rare steps' && atMs < busyUntilMs) return 0;
      return isDrawn(one, kind.steps, atMs, salt) && (aim !== 'the busiest node' || isBusiest(node))
        ? maxMs
        : 0;
    };
    const own = watched[node - 1] as Watched;
    if (own.atMs === atMs) own.recent.push(names);
    else [own.recent, own.atMs] = [[names], atMs];
    latest[steps % (LATEST_STEPS * nodes)] = node;
    steps += 1;
    // The fault refers to the step by its rarest kind, which identifies it best.
    let [name, fewest] = ['', Infinity];
    for (let place = 0; place < names.length; place += 1) {
      const kind = kindOf(names[place] as string);
      kind.steps += 1;
      if (kind.steps < fewest) [name, fewest] = [names[place] as string, kind.steps];
      for (const by of kind.rules) {
        const mostMs = own.due === undefined ? faultsFor(by, kind, 100 + 64 * place + node) : 0;
        if (mostMs === 0) continue;
        by.injections += 1;
        own.due = {
          by,
          mostMs,
          steps: drawLogarithmic(by.stream, 1, by.rule.maxLaterSteps + 1, world.nowUs, 3),
        };
      }
    }
    const { due } = own;
    if (due === undefined || (due.steps -= 1) > 0) return NONE;
    own.due = undefined;
    const { rule, stream } = due.by;
    const lengthMs = drawLogarithmic(stream, Math.min(rule.minMs, due.mostMs), due.mostMs, world.nowUs, 1);
    const what = drawOne(stream, rule.disruptions, world.nowUs, 2);
    busyUntilMs = Math.max(busyUntilMs, atMs + lengthMs);
    const atStep = { node, kind: name, nth: own.recent.filter((each) => each.includes(name)).length };
    const where = { node, nodes: Math.max(nodes, node), atMs, lengthMs, isAtStep: true };
    return disrupt(what, where, stream, world.nowUs).map((fault) => ({ ...fault, atStep }));
  };
}
