/** One partition in the style of Kafka, in the simulator. Node 1 is the controller, and the others are brokers. */

import { createMachine, type ActorsState, type Machine } from 'wavetank/core';
import { defineSystem, replicatedLog } from 'wavetank/sim';
import { broker, type Broker } from './broker.js';
import { BUGS, type Bug } from './bugs.js';
import { clients } from './clients.js';
import { controller, SESSION_MS, type Controller } from './controller.js';
import {
  CONTROLLER,
  type Answer,
  type Entry,
  type Message,
  type Metadata,
  type Request,
} from './messages.js';

type State = ActorsState<{ controller?: Controller; broker?: Broker }, Message, Answer>;

export const system = defineSystem({
  name: 'gallery-kafka-isr',
  nodes: [4, 5],
  variants: BUGS,
  settings: (below) => ({ batch: below('batch', 2) === 0 ? 64 : 1 }),
  paceMs: () => SESSION_MS,
  // It needs the controller and the last member of the ISR, so no node may stay faulty.
  assumes: { disks: 'kept', lastingFaults: false },
  machine({ node, nodes, settings, variant }): Machine<State, Message, Request, Answer, unknown> {
    const bug = variant as Bug | undefined;
    const brokers = Array.from({ length: nodes - 1 }, (_, i) => i + 2);
    return node === CONTROLLER
      ? createMachine({ node, nodes, actors: { controller: controller(brokers, bug) } })
      : createMachine({ node, nodes, actors: { broker: broker(settings.batch, bug) } });
  },
  leads: ({ actors }) => actors.broker?.role === 'leader',
  workload: clients,
  properties: ({ always, eventually }) => [
    ...replicatedLog<State, Entry>({
      term: ({ actors }) => actors.broker?.metadata.epoch ?? 0,
      leads: ({ actors }) => actors.broker?.role === 'leader',
      log: ({ actors }) => actors.broker?.log,
      committed: ({ actors }) => actors.broker?.highWatermark ?? 0,
      termOf: (entry) => entry.epoch,
    }),
    always('the members of the ISR have all committed records', ({ up }) => {
      const isr = up[0]?.state.actors.controller?.metadata.isr ?? [];
      const committed = Math.max(...up.map(({ state }) => state.actors.broker?.highWatermark ?? 0));
      for (const { id, state } of up) {
        const length = state.actors.broker?.log.length ?? 0;
        if (isr.includes(id) && length < committed)
          return `node ${id} is in the ISR and has a log of length ${length}, but a high watermark is at ${committed}`;
      }
      return true;
    }),
    // Without the controller, or without the last member of the ISR, nothing is promised.
    eventually(
      'the brokers hold the same log',
      ({ up, healed, size }) => {
        const logs = up.flatMap(
          ({ state }) => state.actors.broker?.log.map(({ value }) => value).join() ?? [],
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
    state: ({ actors: { controller: boss, broker: node } }) =>
      node === undefined
        ? `controller: ${boss && tellMetadata(boss.metadata)}`
        : `${node.role} in epoch ${node.metadata.epoch}, log with epochs ${epochsOf(node.log)}, high watermark ${node.highWatermark}`,
    draw({ actors: { controller: boss, broker: node } }) {
      const { epoch = 0, isr = [] } = (node ?? boss)?.metadata ?? {};
      const facts: Record<string, string | number> = { epoch, ISR: isr.join(' ') };
      if (node === undefined) return { role: 'controller', facts };
      return {
        role: node.role,
        facts: { ...facts, 'high watermark': node.highWatermark },
        log: node.log.map((entry, i) => ({
          index: i + 1,
          term: entry.epoch,
          isCommitted: i < node.highWatermark,
          about: `value ${entry.value}`,
        })),
      };
    },
  },
});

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
