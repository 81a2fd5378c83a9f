import protobuf from 'protobufjs';
import seedrandom from 'seedrandom';
import { describe, expect, it } from 'vitest';

import { mapIn, routeOperation, type Operation } from '../../../core/index.js';
import { operationIn } from '../../../runtime-node/store/service/requests/request.js';
import { BATCH_STREAMS } from '../../../runtime-node/store/grpc/batch-payloads.js';
import { envelopesOf, itemKinds, type ItemKind } from '../../../runtime-node/store/grpc/item-kinds.js';
import { readMessage, type Message } from '../../../runtime-node/store/grpc/messages/reader.js';
import { createSplit, RawItem } from '../../../runtime-node/store/grpc/raw-items.js';
import { varintBytes, writeVarint } from '../../../runtime-node/store/grpc/varint.js';
import { IS_FULL, runs } from '../../tiers.js';

const MAP = mapIn(16);
const route = (operation: Operation) => routeOperation(MAP, operation);
const NAMES = ['', 'k', 'a/b', 'a|x/b', 'größe/😀', '\ufeffmark', `${'long'.repeat(40)}/k`];
const NUMBERS = [0, 1, 1, 2, -1, 127, 128, 2 ** 31 - 1, 2 ** 32, 2 ** 40];
const ROUNDS = Number(process.env.FUZZ_ROUNDS ?? runs(2_500, 250));

function generator(stream: string, seed: string) {
  const random = seedrandom(seed);
  const below = (n: number) => Math.floor(random() * n);
  const pick = <T>(all: readonly T[]) => all[below(all.length)] as T;
  const kinds = itemKinds().filter((kind) => kind.stream === stream);
  const seldom = () => random() < 0.04;
  const delimited = (tag: number, bytes: Uint8Array) =>
    protobuf.Writer.create().uint32(tag).bytes(bytes).finish();
  const number = (tag: number, value: number) => protobuf.Writer.create().uint32(tag).int64(value).finish();

  /** Mostly as they are; else with a part twice, missing or out of order, or with an unknown field. */
  function joined(parts: Uint8Array[]): Buffer {
    if (parts.length > 0 && seldom()) parts.push(pick(parts));
    if (seldom()) parts.splice(below(parts.length), 1);
    if (seldom()) parts.reverse();
    if (seldom()) parts.push(number(below(40) << 3, pick(NUMBERS)));
    return Buffer.concat(parts);
  }

  function field({ id, name, type }: protobuf.Field): Uint8Array[] {
    const isRare = name.startsWith('TransactionId') || name === 'CoordinatorKey';
    if (random() < (isRare ? 0.9 : 0.2)) return [];
    return Array.from({ length: seldom() ? 2 : 1 }, () => {
      if (type === 'string') return delimited((id << 3) | 2, Buffer.from(pick(NAMES)));
      if (type === 'bytes') return delimited((id << 3) | 2, Buffer.alloc(pick([0, 3, 200]), below(256)));
      return number(id << 3, /durability/i.test(name) && !seldom() ? below(2) : pick(NUMBERS));
    });
  }

  function item(): Buffer {
    const { type, tag, request } = pick(kinds);
    const payload = joined(request.fieldsArray.flatMap(field));
    const parts = [number(8, seldom() ? below(17) : type), number(16, pick(NUMBERS))];
    return joined([...parts, delimited(seldom() ? pick(kinds).tag : tag, payload)]);
  }

  return (): Buffer => {
    const frame = () => joined(Array.from({ length: below(4) }, () => delimited(10, item())));
    const bytes = below(2) === 0 ? item() : joined([number(8, 15), delimited(138, frame())]);
    if (random() < 0.3) bytes[below(bytes.length)] = pick([0, 1, 0x80, 0xff, below(256)]);
    return seldom() ? bytes.subarray(0, below(bytes.length)) : bytes;
  };
}

function itemsOf(message: Message | RawItem): readonly (Message | RawItem)[] {
  if (message instanceof RawItem || message.Type !== 15) return [message];
  return (message.Frame as { Items?: Message[] } | null)?.Items ?? [];
}

function attempt<T>(run: () => T): T | Error {
  try {
    return run();
  } catch (error) {
    return error as Error;
  }
}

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
        if (!(item instanceof RawItem)) return item;
        const { Type, RequestId, [item.kind.payload.field]: asked } = item.decode();
        return [Type, RequestId, asked, item.outline, item.group];
      });
      const expected = wanted.map((item, i) => {
        const raw = got[i];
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
    expect(split(small, () => undefined)).toEqual(envelope.decode(small));
    expect(split(large, route)).not.toBeInstanceOf(RawItem);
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
