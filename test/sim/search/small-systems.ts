/** Small systems of one actor, for tests of the search. */

import { createMachine, type Actor } from '../../../core/index.js';
import { defineSystem, type AnySystem, type Definition, type Scenario } from '../../../sim/index.js';
import type { Observer } from '../../../sim/world/state.js';
import { withoutFaults } from '../../../sim/system/run.js';

/* eslint-disable @typescript-eslint/no-explicit-any -- each test has its own states and messages */
export type AnyActor = Actor<any, any, any, any>;
export type Rest = Partial<Definition<any, any, any, any, any, any>>;
export type AnyObserver = Observer<any, any, any, any, any>;

export function systemOf(one: AnyActor, rest: Rest = {}): AnySystem {
  return defineSystem({
    name: 'small',
    nodes: [3],
    settings: () => ({}),
    paceMs: () => 100,
    properties: () => [],
    machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { one } }) as any,
    ...rest,
  }) as AnySystem;
}
/* eslint-enable @typescript-eslint/no-explicit-any */

export const ECHO: AnyActor = {
  initial: {},
  request: (_own, request, token, { reply }) => reply(token, request),
};

/** Writes each request, and tells the others its number. */
export const TELLER: AnyActor = {
  initial: { told: 0 },
  durable: true,
  request(own, _request, token, { node, nodes, sendToNode, reply }) {
    own.told += 1;
    for (const other of nodes)
      if (other !== node) sendToNode(other, { to: 'one', type: 'Note', number: own.told });
    reply(token, 'ok');
  },
};

export const PINGS: Rest = { clients: { ask: () => 'ping' } };

export const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

/** No faults, and every message takes 5 ms. */
export function quiet(system: AnySystem, change: Partial<Scenario> = {}): Scenario {
  const scenario = withoutFaults(system.storm(1));
  const network = { ...scenario.network, minDelayUs: 5_000, maxDelayUs: 5_000 };
  return { ...scenario, network, ...change };
}

const ignore = (): void => undefined;

export function observing(some: (nowUs: () => number) => Partial<AnyObserver>): {
  observer: (nowUs: () => number) => AnyObserver;
} {
  return {
    observer: (nowUs) => ({
      started: ignore,
      stepped: ignore,
      synced: ignore,
      crashed: ignore,
      ...some(nowUs),
    }),
  };
}
