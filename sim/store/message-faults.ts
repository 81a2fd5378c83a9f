/**
 * Draws faults that drop, hold or repeat the messages of one type. The rest of the protocol goes on meanwhile, so the code that
 * recovers from the loss of one step runs. A cut link seldom reaches that code, because it stops all steps.
 */

import { sizesOf } from '../faults/storm.js';
import { MESSAGE_FAULTS, type Fault } from '../scenario/fault.js';
import { machinesOf } from '../scenario/scenario.js';
import { drawBelow, drawBetween, drawLogarithmic, drawOne, streamOf } from '../world/chance.js';
import { MESSAGE_TYPES, type Subject } from './message-types.js';
import type { KeyValueScenario, KeyValueSettings } from './settings.js';

/** The length of a fault, in election timeouts. The long ones outlast the timeouts of requests. */
const PACES = { least: 1, most: 8 };

/** Adds a few such faults to half of the scenarios that have faults. */
export function withSomeMessageFaults(scenario: KeyValueScenario): KeyValueScenario {
  const { seed, faults, settings } = scenario;
  const isChosen = sizesOf(seed)('with message faults', [false, true]);
  if (!isChosen || faults.length === 0) return scenario;
  return addMessageFaults(scenario, subjectsOf(settings), 4);
}

/** @param gapPaces the mean time between the starts of two faults, in election timeouts. */
export function addMessageFaults(
  scenario: KeyValueScenario,
  subjects: readonly Subject[],
  gapPaces: number,
): KeyValueScenario {
  const { seed, settings, network, calm } = scenario;
  const paceMs = settings.node.electionTimeoutMs;
  const stream = streamOf(seed, 'fault', 'message types');
  const count = Math.ceil(calm.atMs / (gapPaces * paceMs));
  const drawn = Array.from({ length: count }, (_, nth): Fault => {
    const atMs = drawBelow(stream, calm.atMs, nth, 1);
    const lengthMs = drawLogarithmic(stream, PACES.least * paceMs, PACES.most * paceMs, nth, 2);
    const subject = drawOne(stream, subjects, nth, 3);
    const types = [...MESSAGE_TYPES].flatMap(([type, of]) => (of === subject ? type : []));
    const to = drawBetween(stream, 1, machinesOf(scenario), nth, 4);
    return {
      type: 'MessageFault',
      atMs,
      untilMs: Math.min(calm.atMs, atMs + lengthMs),
      // On a link that keeps its order, a late message would delay all others too.
      kind: network.inOrder ? 'drop' : drawOne(stream, MESSAGE_FAULTS, nth, 5),
      message: drawOne(stream, types, nth, 6),
      ...(drawBelow(stream, 2, nth, 7) === 0 && { to }),
    };
  });
  return { ...scenario, faults: [...scenario.faults, ...drawn].sort((a, b) => a.atMs - b.atMs) };
}

/** The subjects of the messages that a scenario sends often. */
function subjectsOf({ node, services = 0, transactions, ranges }: KeyValueSettings): readonly Subject[] {
  const isUsed: Readonly<Record<Subject, boolean>> = {
    raft: true,
    forwarding: true,
    cluster: node.meta,
    key: true,
    page: services > 0,
    lock: services > 0,
    sequence: services > 0,
    hold: services > 0 && node.meta,
    transaction: transactions !== undefined,
    session: transactions !== undefined,
    range: ranges !== undefined,
  };
  return (Object.keys(isUsed) as readonly Subject[]).filter((subject) => isUsed[subject]);
}
