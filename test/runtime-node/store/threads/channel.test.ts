/* eslint-disable @typescript-eslint/no-explicit-any -- messages are any data */

import { MessageChannel, type MessagePort } from 'node:worker_threads';
import fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { emptyOrderedMap, mapSet } from '../../../../core/collections/ordered-map.js';
import { openChannel } from '../../../../runtime-node/store/threads/channel.js';
import { runs } from '../../../support/tiers.js';

const LARGE = 16 << 10;
const ports: MessagePort[] = [];

afterEach(() => {
  vi.restoreAllMocks();
  for (const port of ports.splice(0)) port.close();
});

/** Both ends in this thread. `frames` is what the port has carried. */
function connect() {
  const { port1, port2 } = new MessageChannel();
  ports.push(port1);
  const frames: any[] = [];
  const arrived: any[][] = [];
  const waiting: ((message: any[]) => void)[] = [];
  port2.on('message', (frame) => frames.push(frame));
  const near = openChannel(port1, () => {});
  const far = openChannel(port2, (message) =>
    waiting.length > 0 ? waiting.shift()?.([message]) : arrived.push([message]),
  );
  // In an array, because a message may have a field `then`.
  const next = () =>
    Promise.resolve(arrived.shift() ?? new Promise<any[]>((resolve) => waiting.push(resolve)));
  const carry = async (message: unknown, give?: ArrayBuffer[]) => {
    near.send(message, give);
    return (await next())[0];
  };
  return { near, far, next, carry, frames, port2 };
}

function sizeOf(frame: any): number {
  return [frame].flat().reduce((sum, part) => sum + (part.byteLength ?? part.length), 0);
}

/** The first difference of two values, with the order of fields. With `sharing`, objects must correspond one to one. */
function difference(sent: any, got: any, sharing = false) {
  const partners = new Map();
  const pairs = [[sent, got]];
  for (const [a, b] of pairs) {
    if (typeof a !== 'object' || a === null) {
      if (!Object.is(a, b)) return `${String(a)} became ${String(b)}`;
      continue;
    }
    if (a === b || Object.getPrototypeOf(a) !== Object.getPrototypeOf(b ?? 0))
      return 'another kind of object';
    if (sharing && (partners.has(a) || partners.has(b))) {
      if (partners.get(a) !== b) return 'other sharing';
      continue;
    }
    partners.set(a, b).set(b, a);
    if (a instanceof Uint8Array) {
      if (Buffer.compare(a, b) !== 0) return 'other bytes';
      continue;
    }
    const names = Object.keys(a);
    if (JSON.stringify(names) !== JSON.stringify(Object.keys(b))) return `other fields than ${names.join()}`;
    for (const name of names) pairs.push([a[name], b[name]]);
  }
  return undefined;
}

const unit = (max: number) => fc.integer({ min: 0, max }).map((code) => String.fromCharCode(code));
const text = fc.oneof(
  fc.constantFrom('', 'type', 'Set', '__proto__', 'constructor', '7', '"}; throw 1; //', '\u2028', '\ud800'),
  fc.string({ unit: unit(0xff), maxLength: 70, size: 'max' }),
  fc.string({ unit: unit(0xffff), maxLength: 70, size: 'max' }),
);
const primitive = fc.oneof(
  fc.constantFrom(undefined, null, true, false, -0, 255, 256, -1, 2 ** 31, -(2 ** 31), NaN),
  fc.integer(),
  fc.double(),
  fc.bigInt(),
  text,
);
const bytes = fc.oneof(
  fc.uint8Array({ maxLength: 100, size: 'max' }),
  fc.integer({ min: LARGE - 1, max: LARGE + 1 }).map((length) => new Uint8Array(length).fill(length)),
);
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    primitive,
    bytes,
    fc.array(tie('data'), { maxLength: 5 }),
    fc.array(fc.tuple(text, tie('data')), { maxLength: 5 }).map(Object.fromEntries),
  ),
}));

function linkedList(length: number) {
  let list: object | undefined;
  for (let value = 0; value < length; value += 1) list = { value, rest: list };
  return list;
}

describe('a channel', () => {
  it('delivers any plain data unchanged and in order', async () => {
    const { near, next } = connect();
    await fc.assert(
      fc.asyncProperty(fc.array(data, { maxLength: 4 }), async (messages) => {
        for (const message of messages) near.send(message);
        for (const message of messages) expect(difference(message, (await next())[0])).toBeUndefined();
      }),
      { numRuns: runs(150) },
    );
  });

  it('carries deep values, wide objects, and more shapes and words than its tables hold', async () => {
    const { carry } = connect();
    const word = (n: number) => n.toString(10).replace(/\d/g, (digit) => 'abcdefghij'.charAt(+digit));
    const fields = (from: number, count: number) =>
      Object.fromEntries(Array.from({ length: count }, (_, i) => [word(from + i), word(i)]));
    const many = Array.from({ length: 150 }, (_, i) => ({
      type: 'Outer',
      inner: fields(70 * i, 60 + (i % 9)),
    }));
    const wide = Object.fromEntries([...Object.entries(fields(0, 100)), ['__proto__', { a: 1 }]]);

    for (const message of [linkedList(30_000), wide, many, 'x'.repeat(2 << 20), many[0]])
      expect(difference(message, await carry(message))).toBeUndefined();
  });

  it('clones objects that are not plain', async () => {
    const message = { error: new RangeError('too far'), map: new Map([[1, 2]]), sums: Float64Array.of(0.5) };

    expect(await connect().carry(message)).toEqual(message);
  });

  it('posts the messages of a callback and its promise reactions together, before the next callback', async () => {
    const { port1, port2 } = new MessageChannel();
    ports.push(port1, port2);
    const channel = openChannel(port1, () => {});
    const posted: unknown[] = [];
    port1.postMessage = (frame) => posted.push(frame);
    const before = await new Promise((resolve) => {
      setImmediate(() => {
        channel.send(1);
        void Promise.resolve(2)
          .then((two) => two)
          .then((two) => channel.send(two));
      });
      setImmediate(() => resolve(posted.length));
    });

    expect([before, posted.length]).toEqual([1, 1]);
  });

  it('reads a message when it is sent', async () => {
    const { near, next } = connect();
    const message = { list: [1], small: new Uint8Array(1), large: new Uint8Array(LARGE) };
    const original = structuredClone(message);
    near.send(message);
    message.list[0] = message.small[0] = message.large[0] = 9;

    expect(difference(original, (await next())[0])).toBeUndefined();
  });

  it('refuses functions and cycles, and loses no other message', async () => {
    const { near, next, carry } = connect();
    const good = { kind: 'Fresh', large: new Uint8Array(LARGE) };
    const cycle = { items: [] as object[] };
    cycle.items.push(cycle);
    near.send('before');

    expect(() => near.send([good, () => 1], [good.large.buffer])).toThrow('a function cannot be sent');
    expect(() => near.send(cycle)).toThrow('contains itself');
    expect(await next()).toEqual(['before']);
    expect(good.large.length).toBe(LARGE);
    expect(difference(good, await carry(good))).toBeUndefined();
  });

  it('gives each byte array a buffer of its own length, and sends a large one once', async () => {
    const { carry, frames } = connect();
    const chunk = Buffer.alloc(1 << 20, 7);
    const large = chunk.subarray(5, 5 + LARGE);
    const got = await carry([chunk.subarray(1, 11), chunk.subarray(1, 201), large, large], [chunk.buffer]);

    expect(got.map(({ buffer }: Uint8Array) => buffer.byteLength)).toEqual([10, 200, LARGE, LARGE]);
    expect(got[2]).toBe(got[3]);
    expect(sizeOf(frames[0])).toBeLessThan(LARGE + 300);
    expect(chunk.length).toBe(1 << 20);
  });

  it('transfers a given buffer', async () => {
    const whole = new Uint8Array(2 * LARGE + 8).fill(3);
    const parts = [whole.subarray(8, 8 + LARGE), whole.subarray(8 + LARGE)];
    const got = await connect().carry(parts, [whole.buffer]);

    expect(whole.length).toBe(0);
    expect(got[0].buffer).toBe(got[1].buffer);
    expect(got.map((part: Uint8Array) => [part.byteOffset, part.length, part[0]])).toEqual([
      [8, LARGE, 3],
      [8 + LARGE, LARGE, 3],
    ]);
  });

  it('posts what was sent before it closes, and nothing later', async () => {
    const { near, next, frames, port2 } = connect();
    near.send('last');
    near.close();
    near.send('late');

    expect(await next()).toEqual(['last']);
    ports[0]?.close();
    await new Promise((resolve) => port2.on('close', resolve));
    expect(frames).toHaveLength(1);
  });
});

describe('copying ahead', () => {
  const entry = (n: number) => ({ value: new Uint8Array(8).fill(n), revision: n, history: [] });

  function filledMap(count: number) {
    let map = emptyOrderedMap<object>();
    for (let n = 0; n < count; n += 1) map = mapSet(map, `key/${n}`, entry(n));
    return map;
  }

  it('keeps the sharing of any graph, among copied and new objects', async () => {
    const { near, carry } = connect();
    const node = fc.tuple(fc.boolean(), fc.array(fc.nat(), { maxLength: 4 }), fc.oneof(primitive, bytes));
    await fc.assert(
      fc.asyncProperty(fc.array(node, { maxLength: 30, size: 'max' }), fc.nat(30), async (plan, copied) => {
        const nodes: unknown[] = [[]];
        for (const [isArray, links, leaf] of plan) {
          const parts = [leaf, ...links.map((link) => nodes[link % nodes.length])];
          if (leaf instanceof Uint8Array) nodes.push(leaf);
          nodes.push(isArray ? parts : Object.fromEntries(parts.map((part, i) => [`f${i}`, part])));
        }
        const copy = await near.copyAhead(() => nodes.slice(0, copied));
        const got = [await carry(nodes), await carry(nodes)];
        copy.release();

        expect(got.map((one) => difference(nodes, one, true))).toEqual([undefined, undefined]);
      }),
      { numRuns: runs(60) },
    );
  });

  it('copies any edit of an array from one round to the next', async () => {
    const { near, carry } = connect();
    const items = [0, -0, NaN, 'a', undefined, null, {}, {}, { a: [1] }, { a: [1, 2] }, [], [[]], ['a', 0]];
    const edit = fc.tuple(fc.nat(70), fc.nat(2), fc.array(fc.constantFrom(...items), { maxLength: 2 }));
    const list = fc.array(fc.constantFrom<unknown>(...items), { maxLength: 70, size: 'max' });
    // Every slice ends at the first reading of the clock, so the first round has several, and a second one follows.
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => (now += 100));
    const filler = Array.from({ length: 130 }, (_, i) => i);
    await fc.assert(
      fc.asyncProperty(list, fc.array(edit, { maxLength: 4 }), async (first, edits) => {
        const second = [...first];
        for (const [at, removed, added] of edits) second.splice(at, removed, ...added);
        const versions = [first, second];
        const copy = await near.copyAhead(() => ({ filler, list: versions.shift() ?? second }));
        const got = await carry([first, second]);
        copy.release();

        expect(versions).toEqual([]);
        expect(difference([first, second], got, true)).toBeUndefined();
      }),
    );
  });

  it('follows a changing state among other messages, and then sends only what is new', async () => {
    const { near, next, carry, frames } = connect();
    // A clock that counts its readings makes the slices the same on every computer.
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => (now += 0.02));
    const snapshot = filledMap(5000);
    const large = new Uint8Array(1 << 20).map((_, i) => i % 251);
    // The equal objects fill more than one map of their shard.
    const equal = Array.from({ length: 33_000 }, () => []);
    let state = { snapshot, keys: snapshot, queue: linkedList(20_000), large, equal };
    let writes = 0;
    const write = () => {
      writes += 1;
      state = { ...state, keys: mapSet(state.keys, `key/${(writes * 7919) % 6000}`, entry(writes)) };
      near.send({ write: writes });
      timer = setImmediate(write);
    };
    let timer = setImmediate(write);
    const copy = await near.copyAhead(() => state).finally(() => clearImmediate(timer));
    for (let n = 1; n <= writes; n += 1) expect(await next()).toEqual([{ write: n }]);
    await carry('all slices have arrived');
    const last = { ...state, again: [large, equal[0], equal.at(-1)] };

    expect(difference(last, await carry(last), true)).toBeUndefined();
    expect(sizeOf(frames.at(-1))).toBeLessThan(frames.reduce((sum, frame) => sum + sizeOf(frame), 0) / 10);
    copy.release();
  });

  it('refers to copied objects until the release, and never to those of earlier messages', async () => {
    const { near, carry } = connect();
    const copied = { a: 1 };
    const reused = { count: 1 };
    const copy = await near.copyAhead(() => copied);
    const first = await carry({ copied, reused });
    reused.count = 2;
    const second = await carry({ copied, reused });

    expect(second.copied).toBe(first.copied);
    expect(second.reused).toEqual({ count: 2 });
    await expect(near.copyAhead(() => 1)).rejects.toThrow('has an open copy');
    copy.release();
    expect(await carry(copied)).not.toBe(first.copied);
  });

  it('waits for a receiver that takes nothing, and ends when the port closes', async () => {
    const { near, far, frames, port2 } = connect();
    far.close();
    let now = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => (now += 100));
    const long = linkedList(5000);
    const copying = near.copyAhead(() => long);
    for (let turn = 0; turn < 30; turn += 1) await new Promise((resolve) => setImmediate(resolve));

    ports[0]?.close();
    await new Promise((resolve) => port2.on('close', resolve));

    expect(frames).toHaveLength(2);
    expect(await copying).toHaveProperty('release');
  });

  it('can begin again after an error', async () => {
    const { near, carry } = connect();
    const list = linkedList(5000);

    await expect(near.copyAhead(() => [list, Symbol()])).rejects.toThrow('a symbol cannot be sent');
    await near.copyAhead(() => [{ other: 1 }, list]);
    expect(difference(list, await carry(list), true)).toBeUndefined();
  });
});
