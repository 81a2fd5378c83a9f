import { expect, it } from 'vitest';
import { nodeId } from '../../../../core/machine/units.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { createBulkQueue } from '../../../../runtime-node/adapter/transport/bulk.js';
import { createFrameSender } from '../../../../runtime-node/adapter/transport/frame-sender.js';
import type { TransportOptions } from '../../../../runtime-node/adapter/transport/options.js';
import type { Outgoing } from '../../../../runtime-node/adapter/transport/outgoing.js';

it('repeated messages are queued once, and answers only within their share', () => {
  const encoded: string[] = [];
  const options = {
    codec: { encode: (messages: readonly string[]) => (encoded.push(...messages), new Uint8Array(100_000)) },
    order: {
      seriesOf: () => undefined,
      isLarge: () => true,
      placeOf: (message: string) => message,
      requestOf: (message: string) =>
        message === 'append' ? undefined : { id: message, isAnswer: message !== 'write' },
    },
    maxRepeatedBytes: 200_000,
    log: SILENT_LOG,
  };
  const queue = createBulkQueue(1e9);
  const link = { ...queue, sendLarge: queue.add } as unknown as Outgoing;
  const send = createFrameSender(options as unknown as TransportOptions<string>, 1e9);

  send(nodeId(2), link, ['a', 'a', 'b', 'c', 'write', 'write', 'append', 'append']);
  while (queue.waitingBytes() > 300_000) queue.next(0);
  send(nodeId(2), link, ['b', 'c']);

  expect(encoded).toEqual(['a', 'b', 'write', 'append', 'c']);
});
