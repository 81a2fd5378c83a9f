/** A read stores nothing if all answers have the same count. But they may be of different writes. */

import { createMachine } from 'wavetank';
import { advance, coordinator, majorityOf, replica, type Operation } from '../reference.js';

type Watched = Operation & { counts?: number[] };

const hasty: typeof coordinator = {
  ...coordinator,
  receive(operations, message, context) {
    const operation: Watched | undefined = operations.get(message.id);
    if (operation !== undefined && message.type === 'Found')
      (operation.counts ??= []).push(message.version.count);
    coordinator.receive?.(operations, message, context);
  },
  settle(operations, context) {
    const majority = majorityOf(context);
    for (const operation of operations.values() as Iterable<Watched>) {
      const { request, heard, counts } = operation;
      if (request.type === 'read' && heard.length >= majority && new Set(counts).size === 1)
        operation.awaits = 'Stored';
    }
    advance(operations, majority, context);
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica, coordinator: hasty } });
}

export const fails = { stage: 'competing writes', property: 'linearizability' };
