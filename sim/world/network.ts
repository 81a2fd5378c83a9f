/**
 * The simulated network decides whether, when and how often each message arrives.
 *
 * Loss, duplication, damage and delay are drawn under the key (link, time of sending, position among the messages of that
 * moment). So changing one message does not affect another that was sent at another time. The faults decide which links are cut,
 * and how bad the network is. A scenario with explicit decisions draws nothing.
 */

import type { LateTypes } from '../scenario/fault.js';
import type { Decision, Decisions, NetworkSettings } from '../scenario/scenario.js';
import { drawBelow, drawBetween, drawChance, streamOf, type Stream } from './chance.js';
import { countEffect, type FaultEffects } from './fault-effects.js';
import { createLateness, type Lateness } from './late-types.js';
import { fateOf, UNTOUCHED, type MessageFate, type MessageFault } from './message-faults.js';

export interface NetworkConditions {
  readonly lossChance: number;
  readonly duplicateChance: number;
  readonly corruptChance: number;
  readonly maxDelayUs: number;
  readonly lateTypes?: LateTypes;
}

export interface Network {
  readonly seed: number;
  readonly settings: NetworkSettings;
  /** By sender and receiver, both counted from 1. */
  readonly links: readonly (readonly Link[])[];
  readonly parcels: MessageInfo;
  readonly felt: FaultEffects;
  /** The conditions of the `Squall` faults that are active. */
  readonly squalls: Set<NetworkConditions>;
  /** The current conditions: the worst of the scenario's and those of the active `Squall` faults. */
  weather: NetworkConditions;
  /** The delays of the active `Squall` faults that make some message types late; undefined for none. */
  lateness?: readonly Lateness[] | undefined;
  /** The `MessageFault`s that are active. @internal */
  readonly messageFaults: MessageFault[];
  /** Gives the type of a message, for faults by type. If absent, `parcels.kindOf` is used. */
  typeOf?: ((message: unknown) => string) | undefined;
  /** Equal for messages with the same content. */
  hashOf?: (message: unknown) => number;
  decided: ReadonlyMap<string, readonly number[]> | undefined;
  /** Counts the messages that decisions and interventions lose or delay. It begins again with the calm, which does not end those. */
  scripted: ScriptedFates;
  /** Called for every message with a decision that would reproduce whether and when it arrives. */
  onFate: ((fate: Decision) => void) | undefined;
}

export interface ScriptedFates {
  lost: number;
  delayed: number;
}

/** One direction between two nodes. */
export interface Link {
  readonly from: number;
  readonly to: number;
  readonly stream: Stream;
  lastArrivalUs: number;
  /** The arrival times of the messages in flight on this link, the latest first. They are kept only to enforce `duplicateBelow`. */
  arriving?: number[];
  /** The time of the last send. `sentAtOnce` numbers the messages that were sent at that same time, so that each gets its own draws. */
  sentAtUs: number;
  sentAtOnce: number;
  /** The names of the active faults that cut this link. */
  readonly cuts: string[];
  /** The time at which the last of the `cuts` ends. With `neverLoses`, messages are held back until then. */
  cutUntilUs?: number;
  /** The extra delay of messages, summed over all active faults. */
  lagUs: number;
  /** The part of `lagUs` that comes from a `SlowLink`. */
  ownLagUs: number;
  /** The link's bandwidth; 0 for no limit. */
  bytesPerSecond: number;
  /** With limited bandwidth: the time at which the link has finished sending all earlier messages. */
  freeAtUs: number;
  /**
   * The number of the link's current connection. It increases when the connection breaks, and messages in flight on an older
   * connection do not arrive.
   */
  connection: number;
  /** The name of the fault that has broken the last connection, if one has. */
  brokenBy?: string | undefined;
  /** Whether random long delays are turned off for this link. */
  prompt: boolean;
  /** Healed: nothing is cut, lost, repeated, damaged or slow any more, except by a `defect`. */
  calm: boolean;
  /** What a lasting condition does to this link. @internal */
  defect?: LinkDefect | undefined;
  /**
   * The number of messages sent on this link, by kind. It is counted only if decisions, which name a message by that number, are
   * used or recorded.
   */
  readonly sent: Map<string, number>;
  /** The pending `Lose` interventions. Each number says which of the next messages on this link is lost, counted from 1. */
  losses: readonly number[];
}

export interface LinkDefect {
  readonly lossChance: number;
  readonly lagUs: number;
}

export function createNetwork(
  seed: number,
  nodes: number,
  settings: NetworkSettings,
  parcels: MessageInfo,
  faultEffects: FaultEffects,
): Network {
  const { decisions } = settings;
  return {
    seed,
    settings,
    links: Array.from({ length: nodes + 1 }, (_f, from) =>
      Array.from({ length: nodes + 1 }, (_t, to) => ({
        from,
        to,
        stream: streamOf(seed, 'link', `${from}>${to}`),
        lastArrivalUs: 0,
        arriving: [],
        sentAtUs: -1,
        sentAtOnce: 0,
        cuts: [],
        cutUntilUs: 0,
        lagUs: 0,
        ownLagUs: 0,
        bytesPerSecond: settings.bytesPerSecond,
        freeAtUs: 0,
        connection: 0,
        brokenBy: undefined,
        prompt: false,
        calm: false,
        defect: undefined,
        sent: new Map(),
        losses: [],
      })),
    ),
    parcels,
    felt: faultEffects,
    squalls: new Set(),
    weather: roughest({ settings, squalls: new Set() }),
    lateness: undefined,
    messageFaults: [],
    typeOf: undefined,
    decided: decisions === undefined ? undefined : decisionsByName(decisions),
    scripted: { lost: 0, delayed: 0 },
    onFate: undefined,
  };
}

function decisionsByName(decisions: Decisions): ReadonlyMap<string, readonly number[]> {
  return new Map(
    decisions.list.map(({ from, to, kind, nth, arriveUs }) => [decisionName(from, to, kind, nth), arriveUs]),
  );
}

function decisionName(from: number, to: number, kind: string, nth: number): string {
  return `${from}>${to} ${kind} ${nth}`;
}

export function linkOf(network: Network, from: number, to: number): Link {
  return (network.links[from] as readonly Link[])[to] as Link;
}

/** Cuts the way from one node to another by a fault of this name; several faults may cut the same one. */
export function cutLink(network: Network, from: number, to: number, fault: string, untilUs = 0): void {
  const link = linkOf(network, from, to);
  link.cuts.push(fault);
  link.cutUntilUs = Math.max(link.cutUntilUs ?? 0, untilUs);
  const { cutsLoseInFlight, neverLoses } = network.settings;
  if (cutsLoseInFlight === true && neverLoses !== true && !link.calm) breakConnection(link, fault);
}

/** Loses the messages in flight, so that later ones do not wait behind them. */
export function breakConnection(link: Link, fault?: string): void {
  link.connection += 1;
  link.brokenBy = fault;
  link.lastArrivalUs = 0;
}

/** Whether a message that is due now was lost with the connection on which it was sent. */
export function isLostInFlight(network: Network, link: Link, connection: number | undefined): boolean {
  if (link.connection === connection) return false;
  if (link.brokenBy !== undefined) countEffect(network.felt, link.brokenBy);
  return true;
}

export function mendLink(network: Network, from: number, to: number, fault: string): void {
  const { cuts } = linkOf(network, from, to);
  const place = cuts.indexOf(fault);
  if (place >= 0) cuts.splice(place, 1);
}

/** Counts a sent message against the link's pending `Lose` interventions, and returns whether one of them drops it. */
export function takeLoss(network: Network, link: Link): boolean {
  if (link.losses.length === 0) return false;
  const isLost = link.losses.includes(1);
  link.losses = link.losses.filter((place) => place > 1).map((place) => place - 1);
  if (isLost) network.scripted.lost += 1;
  return isLost;
}

/** Heals a link for good. */
export function healLink(network: Network, link: Link, nowUs: number): void {
  link.calm = true;
  reconnect(network, link, nowUs);
}

/**
 * Ends the lasting effects of the fault phase on a link.
 *
 * Its bandwidth limit is lifted: otherwise an unhealed leader whose snapshots do not arrive in time would keep a follower behind
 * for ever. A link that keeps order gets no more long delays, because every later message would wait behind one, possibly for
 * longer than any client waits. Messages that are already delayed are lost with their connection, unless links lose nothing.
 */
export function reconnect({ settings }: Network, link: Link, nowUs: number): void {
  link.bytesPerSecond = 0;
  link.freeAtUs = Math.min(link.freeAtUs, nowUs);
  link.prompt = settings.inOrder;
  const isHeldUp = link.lastArrivalUs > nowUs + (settings.linkUs ?? settings.maxDelayUs);
  if (!settings.inOrder || !isHeldUp || settings.neverLoses === true) return;
  breakConnection(link);
}

export function beginSquall(network: Network, squall: NetworkConditions): void {
  network.squalls.add(squall);
  applySqualls(network);
}

export function endSquall(network: Network, squall: NetworkConditions): void {
  network.squalls.delete(squall);
  applySqualls(network);
}

function applySqualls(network: Network): void {
  network.weather = roughest(network);
  const late = [...network.squalls].flatMap(({ lateTypes }) => lateTypes ?? []);
  network.lateness = late.length === 0 ? undefined : late.map(createLateness);
}

function roughest({ settings, squalls }: Pick<Network, 'settings' | 'squalls'>): NetworkConditions {
  let { lossChance, duplicateChance, corruptChance, maxDelayUs }: NetworkConditions = settings;
  for (const squall of squalls) {
    lossChance = Math.max(lossChance, squall.lossChance);
    duplicateChance = Math.max(duplicateChance, squall.duplicateChance);
    corruptChance = Math.max(corruptChance, squall.corruptChance);
    maxDelayUs = Math.max(maxDelayUs, squall.maxDelayUs);
  }
  return { lossChance, duplicateChance, corruptChance, maxDelayUs };
}

/** How the network sees messages: by their kind and size. */
export interface MessageInfo {
  readonly kindOf: (message: unknown) => string;
  readonly bytesOf: (message: unknown) => number;
  /** All names by which a `MessageFault` selects the message, if its type is not the only one. @internal */
  readonly typesOf?: (message: unknown) => readonly string[];
}

/** One copy that arrives. */
export interface Arrival {
  readonly atUs: number;
  /** Set if bits of the message are flipped in transit. The number seeds the choice of those bits. */
  readonly corrupt: number | undefined;
}

const NEVER: readonly Arrival[] = [];

/** When copies of a message that is sent now arrive: none when it is lost, two when it is repeated. */
export function arrivals(
  network: Network,
  from: number,
  to: number,
  message: unknown,
  nowUs: number,
): readonly Arrival[] {
  const link = linkOf(network, from, to);
  const { felt, decided, settings, onFate } = network;
  const cut = link.calm ? undefined : link.cuts[0];
  if (cut !== undefined) {
    countEffect(felt, cut);
    if (settings.neverLoses !== true) return NEVER;
  }
  // The salt is apart from those of `drawnArrivals`. The messages of one moment share their fate, as those of one packet do.
  if (link.defect !== undefined && drawChance(link.stream, link.defect.lossChance, nowUs, -1)) return NEVER;
  if (decided !== undefined) return decidedArrivals(network, link, decided, message, nowUs);
  const copies = drawnArrivals(network, link, message, nowUs);
  if (onFate !== undefined) {
    const kind = network.parcels.kindOf(message);
    const lagUs = lagOf(network, link, nowUs);
    const arriveUs = copies
      .filter(({ corrupt }) => corrupt === undefined || !settings.checksums)
      .map(({ atUs }) => atUs - nowUs - lagUs);
    onFate({ from, to, kind, nth: countSent(link, kind), arriveUs });
  }
  return copies;
}

/** The microseconds for which faults hold up a message that is sent now. */
function lagOf({ settings }: Network, link: Link, nowUs: number): number {
  if (link.calm) return link.defect?.lagUs ?? 0;
  return link.lagUs + (settings.neverLoses === true ? Math.max(0, (link.cutUntilUs ?? 0) - nowUs) : 0);
}

function countSent(link: Link, kind: string): number {
  const nth = (link.sent.get(kind) ?? 0) + 1;
  link.sent.set(kind, nth);
  return nth;
}

function drawnArrivals(network: Network, link: Link, message: unknown, nowUs: number): readonly Arrival[] {
  const { felt, settings } = network;
  if (link.sentAtUs === nowUs) link.sentAtOnce += 1;
  else {
    link.sentAtUs = nowUs;
    link.sentAtOnce = 0;
  }
  const salt = link.sentAtOnce * 8;
  if (link.calm) {
    const leavesUs = nowUs + lagOf(network, link, nowUs);
    return [
      { atUs: arrival(network, link, settings.maxDelayUs, nowUs, leavesUs, salt + 1), corrupt: undefined },
    ];
  }
  const { weather } = network;
  if (network.squalls.size > 0) countEffect(felt, 'Squall');
  if (drawChance(link.stream, weather.lossChance, nowUs, salt)) {
    countEffect(felt, 'message lost');
    return NEVER;
  }
  const { isDropped, heldUntilUs, repeatedAtUs } = fateByType(network, link, message);
  if (isDropped) return NEVER;
  const sentUs =
    Math.max(departure(network, link, message, nowUs), heldUntilUs) +
    lagOf(network, link, nowUs) +
    lateBy(network, link, message, nowUs, salt);
  if (link.lagUs > link.ownLagUs) countEffect(felt, 'Lag');
  if (link.ownLagUs > 0) countEffect(felt, 'SlowLink');
  const atUs = arrival(network, link, weather.maxDelayUs, nowUs, sentUs, salt + 1);
  const corrupt = drawChance(link.stream, weather.corruptChance, nowUs, salt + 6) ? nowUs + salt : undefined;
  if (corrupt !== undefined) countEffect(felt, 'message damaged');
  const isRepeated =
    !isCrowded(network, link, nowUs, atUs) &&
    drawChance(link.stream, weather.duplicateChance, nowUs, salt + 3);
  if (isRepeated) countEffect(felt, 'message repeated');
  else if (repeatedAtUs === undefined) return [{ atUs, corrupt }];
  const copiedUs = Math.max(sentUs, repeatedAtUs ?? 0);
  const again = arrival(network, link, weather.maxDelayUs, nowUs, copiedUs, salt + 4);
  return [
    { atUs, corrupt },
    { atUs: again, corrupt: undefined },
  ];
}

function fateByType(
  { messageFaults, parcels, typeOf, felt }: Network,
  link: Link,
  message: unknown,
): MessageFate {
  if (messageFaults.length === 0) return UNTOUCHED;
  const types = parcels.typesOf?.(message) ?? [(typeOf ?? parcels.kindOf)(message)];
  return fateOf(messageFaults, types, link.to, felt);
}

/** The microseconds that a message is late because of its type. */
function lateBy(network: Network, link: Link, message: unknown, nowUs: number, salt: number): number {
  if (network.lateness === undefined) return 0;
  const type = (network.typeOf ?? network.parcels.kindOf)(message);
  const contentOf = (): number => network.hashOf?.(message) ?? 0;
  let lateUs = 0;
  for (const lateness of network.lateness)
    lateUs = Math.max(lateUs, lateness(type, link, nowUs, salt, contentOf));
  if (lateUs > 0) countEffect(network.felt, 'message late by type');
  return lateUs;
}

/**
 * Records a message that will arrive at `atUs`. Returns whether the link has too many messages in flight to duplicate this one
 * (see `duplicateBelow`).
 */
function isCrowded(
  { settings: { duplicateBelow } }: Network,
  link: Link,
  nowUs: number,
  atUs: number,
): boolean {
  if (duplicateBelow === undefined) return false;
  const arriving = (link.arriving ??= []);
  while ((arriving.at(-1) ?? Infinity) <= nowUs) arriving.pop();
  const isFull = arriving.length > duplicateBelow;
  let place = arriving.length;
  for (; place > 0 && (arriving[place - 1] as number) < atUs; place -= 1)
    arriving[place] = arriving[place - 1] as number;
  arriving[place] = atUs;
  // Drop the earliest arrival. The latest ones are enough to tell whether the limit is exceeded.
  if (isFull) arriving.pop();
  return isFull;
}

function decidedArrivals(
  network: Network,
  link: Link,
  decided: ReadonlyMap<string, readonly number[]>,
  message: unknown,
  nowUs: number,
): readonly Arrival[] {
  const kind = network.parcels.kindOf(message);
  const nth = countSent(link, kind);
  const after = counted(network, decided.get(decisionName(link.from, link.to, kind, nth)));
  const lagUs = lagOf(network, link, nowUs);
  const { decisions, linkUs } = network.settings;
  if (linkUs !== undefined)
    return after?.length === 0 ? NEVER : [{ atUs: nowUs + linkUs, corrupt: undefined }];
  const arrive = (atUs: number): number =>
    decisions?.keepOrder === true ? inTurn(network, link, atUs) : atUs;
  if (after !== undefined)
    return after.map((us) => ({ atUs: arrive(nowUs + lagUs + us), corrupt: undefined }));
  return [{ atUs: inTurn(network, link, nowUs + lagUs + (decisions?.delayUs ?? 0)), corrupt: undefined }];
}

/** Counts a decision that a sound network would not make, and returns it. */
function counted(
  { scripted, settings }: Network,
  arriveUs: readonly number[] | undefined,
): readonly number[] | undefined {
  if (arriveUs === undefined) return undefined;
  if (arriveUs.length === 0) scripted.lost += 1;
  else if (Math.min(...arriveUs) > Math.max(settings.maxDelayUs, settings.decisions?.delayUs ?? 0))
    scripted.delayed += 1;
  return arriveUs;
}

/**
 * The delay of a message between a client and a node, in microseconds; undefined if the message is lost. It comes from the
 * scenario's decisions, or else from `drawDelay`. In `from` and `to`, 0 stands for the clients.
 */
export function clientFate(
  network: Network,
  { from, to, kind }: Pick<Decision, 'from' | 'to' | 'kind'>,
  drawDelay: () => number | undefined,
): number | undefined {
  const { decided, onFate, settings } = network;
  if (decided === undefined && onFate === undefined) return drawDelay();
  const nth = countSent(linkOf(network, from, to), kind);
  if (decided !== undefined) {
    const after = counted(network, decided.get(decisionName(from, to, kind, nth)));
    return after === undefined ? settings.decisions?.delayUs : after[0];
  }
  const delayUs = drawDelay();
  onFate?.({ from, to, kind, nth, arriveUs: delayUs === undefined ? [] : [delayUs] });
  return delayUs;
}

/** The time at which the message's last byte has left, after the earlier messages. */
function departure(network: Network, link: Link, message: unknown, nowUs: number): number {
  if (link.bytesPerSecond === 0) return nowUs;
  if (link.freeAtUs > nowUs) countEffect(network.felt, 'bandwidth');
  if (link.bytesPerSecond !== network.settings.bytesPerSecond) countEffect(network.felt, 'Throttle');
  const beginUs = Math.max(nowUs, link.freeAtUs);
  link.freeAtUs = beginUs + Math.ceil((network.parcels.bytesOf(message) * 1_000_000) / link.bytesPerSecond);
  return link.freeAtUs;
}

/**
 * Draws the time at which a message arrives. `nowUs` is the key for the random draws. The delay counts from `sentUs`, which is
 * later than `nowUs` if bandwidth or a fault holds the message up.
 */
function arrival(
  network: Network,
  link: Link,
  maxDelayUs: number,
  nowUs: number,
  sentUs: number,
  salt: number,
): number {
  const { settings } = network;
  if (settings.linkUs !== undefined) return nowUs + settings.linkUs;
  const slow = !link.calm && !link.prompt && drawChance(link.stream, settings.slowChance, nowUs, salt);
  if (slow) countEffect(network.felt, 'message slow');
  const delayUs = slow
    ? drawBelow(link.stream, settings.slowMaxDelayUs, nowUs, salt + 1)
    : drawBetween(link.stream, settings.minDelayUs, maxDelayUs, nowUs, salt + 1);
  return inTurn(network, link, sentUs + delayUs);
}

/**
 * Returns the final arrival time of a message. If links keep their order, it is not before the arrival of any earlier message on
 * this link.
 */
function inTurn(network: Network, link: Link, atUs: number): number {
  if (!network.settings.inOrder) {
    if (atUs < link.lastArrivalUs) countEffect(network.felt, 'message overtaken');
    else link.lastArrivalUs = atUs;
    return atUs;
  }
  link.lastArrivalUs = Math.max(link.lastArrivalUs, atUs);
  return link.lastArrivalUs;
}
