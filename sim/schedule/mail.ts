/** The messages that a scheduled run has sent. Only these can be delivered. */

import { keepsOrder } from '../faults/assumed-links.js';
import type { Assumptions } from '../faults/assumptions.js';
import type { Delivery, StepOf } from '../scenario/schedule.js';
import { invariant } from './invariant.js';

export interface Sent {
  readonly message: unknown;
  readonly sentBy: number;
  readonly place: number;
  /** The position of this message among all messages of the run, from 1. */
  readonly serial: number;
  readonly sentUs: number;
  /** The trace line that sent it, in a recorded run. */
  readonly line: number | undefined;
  isDelivered: boolean;
}

/** Chooses the message of a step among those of its link and type that may arrive, oldest first. */
export type ChooseMessage = (sent: readonly Sent[], step: StepOf<'Deliver'>) => Sent | undefined;

/**
 * Chooses only the message that the delivery step names. So removing a step from a schedule also removes the deliveries of its
 * messages.
 */
export function namedMessage(sent: readonly Sent[], { sentBy, place }: Delivery): Sent | undefined {
  return sent.findLast((each) => each.sentBy === sentBy && each.place <= place);
}

/**
 * Chooses the message that the delivery step names, or else the newest one that has not arrived. So a schedule still works after
 * steps are removed or the code is changed.
 */
export function nearestMessage(sent: readonly Sent[], step: Delivery): Sent | undefined {
  return namedMessage(sent, step) ?? sent.findLast(({ isDelivered }) => !isDelivered);
}

/** A message on its way. */
export interface Waiting {
  readonly from: number;
  readonly to: number;
  readonly type: string;
  readonly sent: Sent;
}

export interface Mail {
  send(from: number, to: number, message: unknown, sentBy: number, nowUs: number, line?: number): void;
  deliverable(step: Pick<StepOf<'Deliver'>, 'from' | 'node' | 'message'>, nowUs: number): readonly Sent[];
  deliver(step: StepOf<'Deliver'>, sent: Sent): void;
  /**
   * Allows the messages that were sent to `node` up to `sentUs` to be lost even on reliable links, because the node is down, or
   * has been until now.
   */
  excuse(node: number, sentUs: number): void;
  /** The messages that have not arrived and still can, oldest first. */
  underWay(): Iterable<Waiting>;
  /** Takes a message off those that are under way. Only for links that may lose it. */
  lose(sent: Sent): void;
  /** Where links lose nothing: the messages that must still arrive, oldest first. */
  owed(): Iterable<Waiting>;
  /** The sent messages, by link and type. On ordered links, a delivered message and those before it are no longer listed. */
  kept(): readonly (Omit<Waiting, 'sent'> & { readonly list: readonly Sent[] })[];
}

export function createMail(nodes: number, typeOf: (message: unknown) => string, assumes: Assumptions): Mail {
  const { linksLose = true, linkMs } = assumes;
  const isOrdered = keepsOrder(assumes);
  const links: Map<string, Sent[]>[] = [];
  const linkOf = (from: number, to: number): Map<string, Sent[]> =>
    (links[(from - 1) * nodes + to - 1] ??= new Map());
  const underWay = new Map<Sent, Waiting>();
  const firstOwed = (from: number, to: number): number =>
    Math.min(
      ...[...linkOf(from, to).values()].map(
        (list) => list.find((each) => underWay.has(each))?.serial ?? Infinity,
      ),
    );
  let serial = 0;
  return {
    send(from, to, message, sentBy, nowUs, line) {
      const [link, type] = [linkOf(from, to), typeOf(message)];
      const list = link.get(type) ?? [];
      const last = list.at(-1);
      if (last === undefined) link.set(type, list);
      serial += 1;
      const place = last?.sentBy === sentBy ? last.place + 1 : 0;
      const sent = { message, sentBy, place, serial, sentUs: nowUs, line, isDelivered: false };
      list.push(sent);
      underWay.set(sent, { from, to, type, sent });
    },
    deliverable({ from, node, message }, nowUs) {
      const list = linkOf(from, node).get(message) ?? [];
      if (linksLose && linkMs === undefined) return list;
      const last = isOrdered && !linksLose ? firstOwed(from, node) : Infinity;
      const oldestUs = nowUs - (linkMs ?? Infinity) * 1_000;
      return list.filter((each) => !each.isDelivered && each.serial <= last && each.sentUs >= oldestUs);
    },
    deliver({ from, node }, sent) {
      invariant(
        !isOrdered || !sent.isDelivered,
        () => `A schedule repeats a message from node ${from} to node ${node}, although links keep the order`,
      );
      sent.isDelivered = true;
      underWay.delete(sent);
      if (!isOrdered) return;
      for (const list of linkOf(from, node).values())
        for (const passed of list.splice(0, list.findLastIndex((each) => each.serial <= sent.serial) + 1))
          underWay.delete(passed);
    },
    excuse(node, sentUs) {
      if (linksLose) return;
      for (const { to, sent } of underWay.values())
        if (to === node && sent.sentUs <= sentUs) underWay.delete(sent);
    },
    underWay: () => underWay.values(),
    lose: (sent) => void underWay.delete(sent),
    owed: () => (linksLose ? [] : underWay.values()),
    kept: () =>
      links.flatMap((link, place) =>
        [...link].map(([type, list]) => ({
          from: Math.floor(place / nodes) + 1,
          to: (place % nodes) + 1,
          type,
          list,
        })),
      ),
  };
}
