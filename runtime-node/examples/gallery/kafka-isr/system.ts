/** One partition in the style of Kafka, in the simulator. It has two roles: one controller, and the brokers. */

import { createMachine, type ActorsState } from 'wavetank/core';
import { defineSystem, replicatedLog } from 'wavetank/sim';
import { broker, type Broker } from './broker.js';
import { BUGS, type Bug } from './bugs.js';
import { clients } from './clients.js';
import { controller, SESSION_MS } from './controller.js';
import type { Answer, Entry, Message, Metadata } from './messages.js';

type BrokerState = ActorsState<{ broker: Broker }, Message, Answer>;

export const system = defineSystem({
  name: 'gallery-kafka-isr',
  variants: BUGS,
  settings: (below) => ({ batch: below('batch', 2) === 0 ? 64 : 1 }),
  paceMs: () => SESSION_MS,
  // It needs the controller and the last member of the ISR, so no node may stay faulty.
  assumes: { disks: 'kept', lastingFaults: false },
  roles: {
    controller: {
      count: 1,
      machine: ({ node, nodes, roles, variant }) =>
        createMachine({
          node,
          nodes,
          actors: { controller: controller([...roles.broker], variant as Bug | undefined) },
        }),
    },
    broker: {
      count: [3, 4],
      machine: ({ node, nodes, settings, variant }) =>
        createMachine({
          node,
          nodes,
          actors: { broker: broker(settings.batch, variant as Bug | undefined) },
        }),
    },
  },
  leads: { broker: ({ actors }) => actors.broker.role === 'leader' },
  workload: clients,
  properties: ({ always, eventually, ofRole }) => [
    ...ofRole(
      'broker',
      replicatedLog<BrokerState, Entry>({
        term: ({ actors }) => actors.broker.metadata.epoch,
        leads: ({ actors }) => actors.broker.role === 'leader',
        log: ({ actors }) => actors.broker.log,
        committed: ({ actors }) => actors.broker.highWatermark,
        termOf: (entry) => entry.epoch,
      }),
    ),
    always('the members of the ISR have all committed records', ({ roles }) => {
      const isr = roles.controller[0]?.state.actors.controller.metadata.isr ?? [];
      const committed = Math.max(...roles.broker.map(({ state }) => state.actors.broker.highWatermark));
      for (const { id, state } of roles.broker) {
        const { length } = state.actors.broker.log;
        if (isr.includes(id) && length < committed)
          return `broker ${id} is in the ISR and has a log of length ${length}, but a high watermark is at ${committed}`;
      }
      return true;
    }),
    // Without the last member of the ISR, nothing is promised.
    eventually(
      'the brokers hold the same log',
      ({ roles, healed, size }) => {
        const logs = roles.broker.map(({ state }) =>
          state.actors.broker.log.map(({ value }) => value).join(),
        );
        return healed.length < size || new Set(logs).size === 1;
      },
      { staysForPaces: 5 },
    ),
  ],
  describe: {
    hide: ['calls', 'caughtUpMs', 'heard', 'parked'],
    message: tellMessage,
    request: (request) => (request.type === 'read' ? 'read' : `append ${request.value}`),
    state: {
      controller: ({ actors }) => tellMetadata(actors.controller.metadata),
      broker: ({ actors: { broker: own } }) =>
        `${own.role} in epoch ${own.metadata.epoch}, log with epochs ${epochsOf(own.log)}, high watermark ${own.highWatermark}`,
    },
    draw: {
      controller: ({ actors }) => ({ role: 'controller', facts: factsOf(actors.controller.metadata) }),
      broker: ({ actors: { broker: own } }) => ({
        role: own.role,
        facts: { ...factsOf(own.metadata), 'high watermark': own.highWatermark },
        log: own.log.map((entry, i) => ({
          index: i + 1,
          term: entry.epoch,
          isCommitted: i < own.highWatermark,
          about: `value ${entry.value}`,
        })),
      }),
    },
  },
});

function factsOf({ epoch, isr }: Metadata): Record<string, string | number> {
  return { epoch, ISR: isr.join(' ') };
}

function epochsOf(entries: readonly Entry[]): string {
  return `[${entries.map(({ epoch }) => epoch).join(' ')}]`;
}

function tellMetadata({ epoch, leader, isr }: Metadata): string {
  return `epoch ${epoch}, leader ${leader || 'none'}, ISR [${isr.join(' ')}]`;
}

function tellMessage(message: Message): string {
  switch (message.type) {
    case 'Heartbeat':
      return `Heartbeat of start ${message.boot}`;
    case 'AlterIsr':
      return `AlterIsr to [${message.isr.join(' ')}]`;
    case 'Metadata':
      return `Metadata: ${tellMetadata(message.metadata)}`;
    case 'EpochQuery':
      return `EpochQuery: where does epoch ${message.asked} end`;
    case 'EpochEnd':
      return `EpochEnd: asked for epoch ${message.asked}; epoch ${message.found} ends at offset ${message.end}`;
    case 'Fetch':
      return `Fetch from offset ${message.offset}`;
    case 'Fetched':
      return `Fetched: epochs ${epochsOf(message.entries)} from offset ${message.offset}, high watermark ${message.highWatermark}`;
    case 'OutOfRange':
      return `OutOfRange: the log ends at offset ${message.end}`;
  }
}
