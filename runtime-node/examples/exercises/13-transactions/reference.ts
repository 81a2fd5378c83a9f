/**
 * A node answers from its copy of the log, and keeps the appends in an outbox. Node 1 puts whole transactions into the log, and the
 * others fetch it. A transaction comes later in the log than all that it has read, so there is no cycle of writes and reads.
 */

import { createMachine, type Actor } from 'wavetank';
import type { Answer, Request, Step } from './exercise.js';

export const SEQUENCER = 1;
const SYNC_MS = 100;

/** The appends of one transaction. */
export interface Entry {
  id: string;
  appends: Extract<Step, { type: 'append' }>[];
}

export type Message =
  /** The sender's outbox, and the length of its log. */
  | { to: 'replica'; type: 'Sync'; entries: Entry[]; length: number }
  /** The log from the position `first` on. */
  | { to: 'replica'; type: 'Ordered'; entries: Entry[]; first: number };

export interface State {
  log: Entry[];
  /** The appends of the log, by key. */
  lists: Record<string, number[]>;
  /** The answered transactions that are not in this node's log yet. */
  outbox: Entry[];
}

export const replica: Actor<State, Message, Request, Answer, 'sync'> = {
  initial: { log: [], lists: {}, outbox: [] },
  durableFields: ['log', 'outbox'],
  start(state, { node, setTimer }) {
    for (const entry of state.log) apply(state.lists, entry);
    if (node !== SEQUENCER) setTimer('sync', SYNC_MS);
  },
  request(state, { id, steps }, token, context) {
    const lists = resultsOf(state.lists, steps);
    const entry = { id, appends: steps.filter((step) => step.type === 'append') };
    if (entry.appends.length > 0) {
      if (context.node === SEQUENCER) extend(state, [entry]);
      else state.outbox.push(entry);
    }
    context.reply(token, { lists });
  },
  timeout({ log, outbox }, _name, context) {
    context.sendToNode(SEQUENCER, { to: 'replica', type: 'Sync', entries: outbox, length: log.length });
    context.setTimer('sync', SYNC_MS);
  },
  receive(state, message, context) {
    const { log } = state;
    if (message.type === 'Sync') {
      const first = message.length;
      // The sender's outbox has nothing that is in its own part of the log.
      extend(state, without(message.entries, log.slice(first)));
      context.sendToNode(context.from, { to: 'replica', type: 'Ordered', entries: log.slice(first), first });
    } else {
      // `first` is a length that this node has reported, so there is no gap.
      extend(state, message.entries.slice(log.length - message.first));
      if (message.entries.length > 0) state.outbox = without(state.outbox, message.entries);
    }
  },
};

export function extend({ log, lists }: State, entries: readonly Entry[]): void {
  log.push(...entries);
  for (const entry of entries) apply(lists, entry);
}

function apply(lists: State['lists'], { appends }: Entry): void {
  for (const { key, value } of appends) (lists[key] ??= []).push(value);
}

/** The list for each read step. It has the earlier appends of the same transaction. */
export function resultsOf(lists: State['lists'], steps: readonly Step[]): number[][] {
  return steps.flatMap(({ type, key }, place) => {
    const own = steps
      .slice(0, place)
      .flatMap((step) => (step.type === 'append' && step.key === key ? [step.value] : []));
    return type === 'read' ? [[...(lists[key] ?? []), ...own]] : [];
  });
}

function without(entries: readonly Entry[], others: readonly Entry[]): Entry[] {
  const ids = new Set(others.map(({ id }) => id));
  return entries.filter(({ id }) => !ids.has(id));
}

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica } });
}
