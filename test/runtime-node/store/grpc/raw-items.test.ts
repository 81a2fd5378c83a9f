import protobuf from 'protobufjs';
import { describe, expect, it } from 'vitest';

import type { Operation } from '../../../../core/index.js';
import { mapIn } from '../../../../core/placement/partition-map.js';
import { routeOperation } from '../../../../core/placement/routing.js';
import { operationIn } from '../../../../runtime-node/store/service/requests/request.js';
import { BATCH_STREAMS } from '../../../../runtime-node/store/grpc/batch-payloads.js';
import { HotItem } from '../../../../runtime-node/store/grpc/hot-items.js';
import { envelopesOf, itemKinds, type ItemKind } from '../../../../runtime-node/store/grpc/item-kinds.js';
import { readMessage, type Message } from '../../../../runtime-node/store/grpc/messages/reader.js';
import { createSplit, RawItem } from '../../../../runtime-node/store/grpc/raw-items.js';
import { varintBytes, writeVarint } from '../../../../runtime-node/store/grpc/varint.js';
import { IS_FULL, runs } from '../../../support/tiers.js';
import { attempt, generator, itemsOf } from './random-messages.js';

const MAP = mapIn(16);
const route = (operation: Operation) => routeOperation(MAP, operation);
const ROUNDS = Number(process.env.FUZZ_ROUNDS ?? runs(2_500, 250));

const outlineOf = (operation: Operation) =>
  Object.fromEntries(
    Object.entries(operation).filter(([name]) => ['type', 'key', 'resource', 'ephemeral'].includes(name)),
  );

describe.each(Object.keys(BATCH_STREAMS))('the look at raw messages of %s', (stream) => {
  const envelope = envelopesOf(stream).request;
  const split = createSplit(stream);
  const [kind] = itemKinds().filter((one) => one.stream === stream) as [ItemKind];
  const request = (fields: Message) =>
    Buffer.from(envelope.encode({ Type: kind.type, RequestId: 7, [kind.payload.field]: fields }).finish());

  it('agrees with the decoder on requests, partitions and errors', () => {
    const next = generator(stream, 'raw items');
    const seen = { raw: 0, decoded: 0, broken: 0 };
    for (let round = 0; round < ROUNDS; round++) {
      const bytes = next();
      const whole = attempt(() => envelope.decode(bytes) as unknown as Message);
      const found = attempt(() => split(bytes, route));
      if (whole instanceof Error || found instanceof Error) {
        expect(found, bytes.toString('hex')).toEqual(whole);
        seen.broken += 1;
        continue;
      }
      const [wanted, got] = [itemsOf(whole) as Message[], itemsOf(found)];
      const told = got.map((item) => {
        seen[item instanceof RawItem ? 'raw' : 'decoded'] += 1;
        if (item instanceof HotItem) return [item.kind.type, item.requestId];
        if (!(item instanceof RawItem)) return item;
        const { Type, RequestId, [item.kind.payload.field]: asked } = item.decode();
        return [Type, RequestId, asked, item.outline, item.group];
      });
      const expected = wanted.map((item, i) => {
        const raw = got[i];
        if (raw instanceof HotItem) return [item.Type, item.RequestId];
        if (!(raw instanceof RawItem)) return item;
        const asked = item[raw.kind.payload.field] as Message;
        const operation = operationIn(raw.kind.read(readMessage(asked)));
        return [item.Type, item.RequestId, asked, outlineOf(operation), route(operation)];
      });
      expect(JSON.stringify(told), bytes.toString('hex')).toBe(JSON.stringify(expected));
    }
    if (IS_FULL) for (const count of Object.values(seen)) expect(count).toBeGreaterThan(ROUNDS / 20);
  });

  it('decodes what no worker has, and large values', () => {
    const small = request({ Key: 'k', Resource: 'k' });
    const large = request({ Value: Buffer.alloc(1 << 14), Owner: Buffer.alloc(1 << 14) });

    expect(split(small, route)).toBeInstanceOf(RawItem);
    expect(split(small, () => undefined)).toBeInstanceOf(HotItem);
    expect(split(large, route)).toEqual(envelope.decode(large));
  });
});

it.each([0, 1, 127, 128, 16_383, 16_384, 2 ** 28 - 1, 2 ** 28, 2 ** 31 - 1, -1, -(2 ** 31)])(
  'the varint of %i is that of the encoder',
  (value) => {
    const bytes = Buffer.alloc(varintBytes(value));

    expect(writeVarint(bytes, 0, value)).toBe(bytes.length);
    expect(bytes).toEqual(protobuf.Writer.create().int32(value).finish());
  },
);
