/**
 * Applies a chain of faults. Each fault comes at a step in which the system makes progress, and lasts until a later one replaces it.
 *
 * Independent faults seldom line up, so a bug that needs three of them multiplies three small chances. Here a minority is always cut
 * off, so every quorum is a bare one. A fault mostly cuts off the node that has just acted, and lets an outdated node back in. It may
 * also restart nodes, or block one type of message. The next fault then interrupts the recovery, or follows its first answers.
 */

import type { HostEffect, HostEvent } from '../../core/machine/machine.js';
import { hasChain, type Fault, type FaultChain } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import { readStepKey } from '../scenario/step-key.js';
import { drawBelow, drawChance, streamOf, type Stream } from '../world/chance.js';
import { countEffect } from '../world/fault-effects.js';
import { callAt, type World } from '../world/state.js';
import { HeldMessages, type Route } from './held-messages.js';
import { isWithin, minorityOf, takeWithin, type Groups } from './node-groups.js';

type Effects = readonly HostEffect<unknown, unknown, unknown>[];

const MS = 1_000;
const CERTAIN = 1_000_000;
const HALF = 500_000;
/** The chance that a fault loses the messages which it stops. Otherwise it holds them back. */
const LOSS_CHANCE = 600_000;
/** The chance that a held message waits for one more fault, although its way is free. */
const STAY_CHANCE = 300_000;
/** The chance that a blocked type is blocked on a link. So a broadcast often reaches only some nodes. */
const LINK_CHANCE = 700_000;
/** If no step gets a fault for this many paces, the next step does. */
const PATIENCE_PACES = 1.2;
const STALL_PACES = 1 / 4;

/** Creates the function that applies the scenario's chains. A later one ends an earlier one. Undefined if there is none. */
export function createChain<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  { faults, calm }: Scenario,
  typeOf: (message: unknown) => string,
  inject: (fault: Fault) => void,
): Chain<S, M, Q, A, D>['see'] | undefined {
  const squalls = faults.filter(hasChain).filter(({ atMs }) => atMs < calm.atMs);
  if (squalls.length === 0) return undefined;
  let chain: Chain<S, M, Q, A, D> | undefined;
  const switchTo = (next: typeof chain): void => {
    chain?.end();
    chain = next;
    world.chain = next;
  };
  for (const squall of squalls) {
    callAt(world, squall.atMs * MS, () => {
      const own = new Chain(world, squall.chain, typeOf, inject);
      switchTo(own);
      // The held messages leave before the fault-free phase begins.
      callAt(world, Math.min(squall.untilMs, calm.atMs) * MS - 1, () => {
        if (chain === own) switchTo(undefined);
      });
    });
  }
  return (node, kinds, events, effects) => chain?.see(node, kinds, events, effects);
}

class Chain<S, M, Q, A, D> {
  /** The nodes that are cut off from the others, the earliest first. */
  cutOff: readonly number[] = [];
  #blocks: ((route: Route) => boolean)[] = [];
  #loses = true;
  #lastFaultUs: number;
  #draws = 0;
  readonly #stream: Stream;
  readonly #held: HeldMessages;
  readonly #nodes: readonly number[];
  readonly #groups: Groups;
  /** How many nodes of a group of this size are cut off. */
  readonly #most: (size: number) => number;
  /** By node: the other node from which it heard last. */
  readonly #peers = new Map<number, number>();
  /** By kind of step: whether it can get faults in this run. */
  readonly #isChosen = new Map<string, boolean>();
  /** By kind of step: how often it was taken since the last fault. */
  readonly #counts = new Map<string, number>();
  /** By node: the time until which its disk is stalled. */
  readonly #stalledUntilMs = new Map<number, number>();

  constructor(
    private readonly world: World<S, M, Q, A, D>,
    private readonly rule: FaultChain,
    private readonly typeOf: (message: unknown) => string,
    private readonly inject: (fault: Fault) => void,
  ) {
    const { seed, network, nodes } = world.settings;
    this.#stream = streamOf(seed, 'fault chain');
    world.otherStreams.push(this.#stream);
    this.#held = new HeldMessages(network);
    this.#nodes = Array.from({ length: nodes }, (_, i) => i + 1);
    this.#lastFaultUs = world.nowUs;
    // A role of one or two nodes has no minority, but its nodes must be cut off too. So half of the chains cut off one node of any role,
    // and the others also one of each pair.
    const ignoresRoles = world.roles !== undefined && this.#chance(HALF);
    this.#groups = (ignoresRoles ? undefined : world.groups) ?? [this.#nodes];
    this.#most =
      world.roles === undefined
        ? minorityOf
        : (size) => (ignoresRoles ? 1 : size === 2 ? 1 : minorityOf(size));
    const candidates = (): readonly number[] =>
      this.#nodes.filter(
        (node) => !this.cutOff.includes(node) && isWithin(this.#groups, [...this.cutOff, node], this.#most),
      );
    while (candidates().length > 0) this.cutOff = [...this.cutOff, this.#one(candidates())];
  }

  see(
    node: number,
    kinds: readonly string[],
    events: readonly HostEvent<unknown, unknown>[],
    effects: Effects,
  ): (() => void) | undefined {
    for (const event of events)
      if (event.type === 'MessageReceived' && event.from !== node) this.#peers.set(node, event.from);
    if (this.rule.stallsDisks && speaksBeforeSync(effects)) this.#stall(node);
    if (events.length === 0 || this.cutOff.includes(node) || !this.#isDue(kinds)) return undefined;
    return this.#strike(node, effects);
  }

  pass(from: number, to: number, message: unknown, send: () => void): void {
    const { felt, settings } = this.world;
    const route = { from, to, type: this.typeOf(message) };
    const isBlocked = this.#isBlocked(route);
    if (!isBlocked && !this.#held.isBehind(route)) return send();
    if (isBlocked && this.#loses && settings.network.neverLoses !== true)
      return countEffect(felt, 'message lost');
    countEffect(felt, 'message slow');
    this.#held.hold({ ...route, send });
  }

  end(): void {
    this.#held.release(() => false);
  }

  /** A kind gets less likely with each repetition, so heartbeats take few faults from the steps of a recovery. */
  #isDue(kinds: readonly string[]): boolean {
    const { paceMs, answerChance, kindChance, strikeChance } = this.rule;
    if (this.world.nowUs > this.#lastFaultUs + PATIENCE_PACES * paceMs * MS) return true;
    return kinds.some((kind) => {
      if (kind === 'answers') return this.#chance(answerChance);
      if (!this.#isChosen.has(kind))
        this.#isChosen.set(
          kind,
          ['sends', 'sets'].includes(readStepKey(kind).verb) && this.#chance(kindChance),
        );
      if (this.#isChosen.get(kind) !== true) return false;
      const count = (this.#counts.get(kind) ?? 0) + 1;
      this.#counts.set(kind, count);
      return this.#chance(strikeChance / (count * count));
    });
  }

  /** Begins the next fault. The returned function does the part that follows the effects of the step. */
  #strike(node: number, effects: Effects): () => void {
    const { world, rule } = this;
    const peer = this.#peers.get(node) ?? this.#one(this.#nodes);
    const cuts = this.#chance(rule.cutChance);
    const restarts = this.#chance(rule.restartChance);
    this.#lastFaultUs = world.nowUs;
    this.#counts.clear();
    this.#loses = this.#chance(LOSS_CHANCE);
    this.#blocks = this.#blocks.filter(() => this.#chance(HALF));
    if (this.#chance(rule.blockChance) || (!cuts && !restarts)) this.#block(node, effects);
    const cutOff = cuts ? this.#cutOffWith(this.#one([node, node, peer])) : this.cutOff;
    // Half of the cuts hit the messages of this step too.
    if (this.#chance(HALF)) this.cutOff = cutOff;
    const witness = cutOff.includes(peer) ? node : peer;
    const restarted = new Set([
      ...(effects.some(({ type }) => type === 'Reply') ? this.#takeStalled() : []),
      ...(restarts ? this.#one([[node], [node], [witness], [witness], this.#nodes]) : []),
    ]);
    return () => {
      this.cutOff = cutOff;
      const atMs = this.#nowMs();
      for (const each of restarted)
        this.inject({ type: 'Crash', atMs, untilMs: atMs + 1, target: { node: each } });
      // Wait for the restarts, so that old messages reach the new processes.
      callAt(world, restarted.size > 0 ? (atMs + 1) * MS : world.nowUs, () =>
        this.#held.release((route) => this.#isBlocked(route) || this.#chance(STAY_CHANCE)),
      );
    };
  }

  /** Two nodes have no minority, so their link is cut and healed in turn. */
  #cutOffWith(node: number): readonly number[] {
    if (this.#nodes.length <= 2) return this.#nodes.length === 2 && this.cutOff.length === 0 ? [node] : [];
    if (this.cutOff.includes(node)) return this.cutOff;
    // In each group of the node, the earliest one comes back.
    return takeWithin(this.#groups, [node, ...this.cutOff.toReversed()], this.#most).toReversed();
  }

  /** Blocks one type of message that the step sends, from this node or from all. */
  #block(node: number, effects: Effects): void {
    const messages = effects.flatMap((effect) => (effect.type === 'Send' ? effect.messages : []));
    if (messages.length === 0) return;
    const blocked = this.typeOf(this.#one(messages));
    const isOfAll = this.#chance(HALF);
    const links = streamOf(this.#below(CERTAIN), 'blocked links');
    this.#blocks.push(
      ({ from, to, type }) =>
        type === blocked && (isOfAll || from === node) && drawChance(links, LINK_CHANCE, from, to),
    );
  }

  #isBlocked(route: Route): boolean {
    const { cutOff } = this;
    return (
      cutOff.includes(route.from) !== cutOff.includes(route.to) ||
      this.#blocks.some((blocks) => blocks(route))
    );
  }

  #stall(node: number): void {
    const atMs = this.#nowMs();
    if ((this.#stalledUntilMs.get(node) ?? 0) > atMs) return;
    const untilMs = atMs + Math.ceil(STALL_PACES * this.rule.paceMs);
    this.#stalledUntilMs.set(node, untilMs);
    this.inject({ type: 'StuckDisk', atMs, untilMs, target: { node } });
  }

  /** The nodes whose disks are still stalled. An answer may rest on their writes, which a crash can lose. */
  #takeStalled(): readonly number[] {
    const nodes = this.#nodes.filter((node) => (this.#stalledUntilMs.get(node) ?? 0) > this.#nowMs());
    this.#stalledUntilMs.clear();
    return nodes;
  }

  #nowMs(): number {
    return Math.floor(this.world.nowUs / MS);
  }

  #below(count: number): number {
    this.#draws += 1;
    return drawBelow(this.#stream, count, this.#draws);
  }

  #chance(perMillion: number): boolean {
    return this.#below(CERTAIN) < perMillion;
  }

  #one<Choice>(choices: readonly Choice[]): Choice {
    return choices[this.#below(choices.length)] as Choice;
  }
}

/** Whether a step writes, and sends or answers without waiting for a write. */
function speaksBeforeSync(effects: Effects): boolean {
  return (
    effects.some(({ type }) => type === 'Persist') &&
    effects.some(
      (effect) => effect.type === 'Reply' || (effect.type === 'Send' && effect.after === undefined),
    )
  );
}
