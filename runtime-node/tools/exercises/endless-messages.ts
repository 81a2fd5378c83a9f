/**
 * Ends a run whose messages multiply, circle or grow without end. `maxEvents` would end it too, but only after minutes, because the state
 * of such a solution often grows with each message. The limits count messages and bytes, so they are the same on every computer.
 */

import type { HostEffect, HostEvent } from '../../../core/machine/machine.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { briefData } from '../../../sim/system/plain-subject.js';
import { sizeOfData } from '../../../sim/system/costs.js';
import type { AnyRunListener } from '../../../sim/system/run-listener.js';
import { PropertyBroken } from '../../../sim/world/state.js';

export const MESSAGES_END = 'messages come to an end';
export const ENDLESS_HINT =
  'Links form circles. Does a node pass on what it has seen before, or answer every answer? It must stop at what it knows, ' +
  'and repeat a message only when a timer fires.';

/** The limit on the messages that one step may cause: this share of `maxEvents`, but at least `LEAST_CAUSED`. */
const [CAUSED_SHARE, LEAST_CAUSED] = [1 / 50, 1_000];
const MAX_MESSAGE_BYTES = 200_000;
const [HOPS_SHOWN, MAX_MESSAGE_CHARS] = [12, 80];

/** A cause of messages, which is a node's start, a request or a timer, and the number of messages that have followed from it alone. */
interface Origin {
  readonly what: string;
  messages: number;
}

/** The chain of messages that led to a step. */
interface Chain {
  readonly origin: Origin;
  /** The last nodes that the chain has passed through, oldest first; at most `HOPS_SHOWN`. */
  readonly hops: readonly number[];
}

type Effects = readonly HostEffect<unknown, unknown, unknown>[];

export function messageLimitsOf({ budgets }: Scenario): AnyRunListener {
  const chains = new Chains(Math.max(LEAST_CAUSED, Math.floor(budgets.maxEvents * CAUSED_SHARE)));
  return {
    started: (node, _boot, { effects }) => chains.follow(node, [], effects),
    stepped: (node, _before, { events }, { effects }) => chains.follow(node, events, effects),
  };
}

class Chains {
  /** Chains are keyed by message identity, because the simulated network delivers the same object that was sent. */
  readonly #ofMessage = new Map<number, WeakMap<object, Chain>>();
  /** The chain of each node's last step that wrote. A message may wait for that write. */
  readonly #ofWrite = new Map<number, Chain>();

  constructor(readonly most: number) {}

  /** @throws PropertyBroken */
  follow(node: number, events: readonly HostEvent<unknown, unknown, unknown>[], effects: Effects): void {
    const chain = this.#chainOf(node, events);
    const sent = this.#ofMessage.get(node) ?? new WeakMap<object, Chain>();
    this.#ofMessage.set(node, sent);
    for (const effect of effects) {
      if (effect.type === 'Persist') this.#ofWrite.set(node, chain);
      if (effect.type !== 'Send') continue;
      for (const message of effect.messages) {
        sent.set(Object(message) as object, chain);
        chain.origin.messages += 1;
        if (chain.origin.messages > this.most) throw this.#tooMany(chain, message, effect.to);
        if (sizeOfData(message) > MAX_MESSAGE_BYTES) throw tooLarge(node, message);
      }
    }
  }

  /**
   * Returns the chain of messages that caused a step. Among several, it picks the one with the fewest messages, so that steady
   * traffic never reaches the limit.
   */
  #chainOf(node: number, events: readonly HostEvent<unknown, unknown, unknown>[]): Chain {
    const own = (what: string): Chain => ({
      origin: { what: `${what} node ${node}`, messages: 0 },
      hops: [node],
    });
    const causes = events.map((event) => {
      if (event.type === 'RequestReceived') return own('One request to');
      if (event.type === 'TimerFired') return own('One timer of');
      if (event.type === 'WriteCompleted') return this.#ofWrite.get(node) ?? own('One step of');
      const earlier =
        event.type === 'MessageReceived'
          ? this.#ofMessage.get(event.from)?.get(Object(event.message) as object)
          : undefined;
      return earlier === undefined
        ? own('One step of')
        : { origin: earlier.origin, hops: [...earlier.hops.slice(1 - HOPS_SHOWN), node] };
    });
    return causes.sort((a, b) => a.origin.messages - b.origin.messages)[0] ?? own('The start of');
  }

  #tooMany({ origin, hops }: Chain, message: unknown, to: number): PropertyBroken {
    return new PropertyBroken(
      MESSAGES_END,
      [
        `${origin.what} has caused more than ${this.most} messages, with no other request or timer between them.`,
        `The last is ${inShort(message)}.`,
        `Its way, from node to node: ${hops.length < HOPS_SHOWN ? '' : '… → '}${[...hops, to].join(' → ')}`,
      ].join('\n'),
    );
  }
}

function tooLarge(node: number, message: unknown): PropertyBroken {
  return new PropertyBroken(
    MESSAGES_END,
    `Node ${node} sends a message of more than ${MAX_MESSAGE_BYTES} bytes: ${inShort(message)}.`,
  );
}

function inShort(message: unknown): string {
  return briefData(message, MAX_MESSAGE_CHARS);
}
