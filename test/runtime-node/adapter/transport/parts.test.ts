import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { createAssembly } from '../../../../runtime-node/adapter/transport/assembly.js';
import { createBulkQueue, PART_BYTES, type Part } from '../../../../runtime-node/adapter/transport/bulk.js';
import { createFrameReader } from '../../../../runtime-node/adapter/transport/frame.js';
import { createLateness } from '../../../../runtime-node/adapter/transport/lateness.js';
import { packetFrame, PacketKind, readPacket } from '../../../../runtime-node/adapter/transport/packet.js';
import { runs } from '../../../support/tiers.js';

const MOST = 8 * PART_BYTES;

function loadOf(bytes: number, fill: number): { pieces: Uint8Array[]; bytes: number } {
  const whole = new Uint8Array(bytes).fill(fill);
  return { pieces: [whole.subarray(0, bytes >> 1), whole.subarray(bytes >> 1)], bytes };
}

/** All parts, each taken as soon as it is sent. */
function drain(queue: ReturnType<typeof createBulkQueue>): readonly Part[] {
  const parts: Part[] = [];
  for (;;) {
    const part = queue.next(0);
    if (part === undefined) return parts;
    parts.push(part);
    expect(queue.taken(parts.length, 0)).toBe(true);
  }
}

function packetOf(frame: readonly Uint8Array[]): ReturnType<typeof readPacket> {
  const reader = createFrameReader();
  reader.push(Buffer.concat(frame));
  const result = reader.next(1 << 24);
  if (result.type !== 'Frame') throw new Error(`no frame, but ${result.type}`);
  return readPacket(result.body);
}

describe('large frames', () => {
  it('arrive as they were sent, each series in its order', () => {
    const sizes = fc.array(
      fc.record({ series: fc.nat({ max: 3 }), bytes: fc.integer({ min: 1, max: MOST }) }),
      {
        minLength: 1,
        maxLength: 6,
      },
    );
    fc.assert(
      fc.property(sizes, (loads) => {
        const queue = createBulkQueue(MOST);
        loads.forEach(({ series, bytes }, at) => queue.add(series, loadOf(bytes, at + 1)));
        const assembly = createAssembly(MOST);
        const arrived: { at: number; bytes: number }[] = [];

        for (const part of drain(queue)) {
          const packet = packetOf(packetFrame(PacketKind.part, 0, [part.id, part.total], part.pieces));
          if (typeof packet === 'string' || packet.type !== 'Part') throw new Error('no part');
          const result = assembly.take(packet);
          if (result.type === 'Wrong') throw new Error(result.reason);
          if (result.type === 'Incomplete') continue;
          const [first = 0] = result.body;
          expect(result.body.every((byte) => byte === first)).toBe(true);
          arrived.push({ at: first - 1, bytes: result.body.length });
        }

        expect(arrived.map(({ at }) => at).sort((a, b) => a - b)).toEqual(loads.map((_load, at) => at));
        for (const { at, bytes } of arrived) expect(bytes).toBe(loads[at]?.bytes);
        for (const series of [0, 1, 2, 3]) {
          const ofSeries = arrived.map(({ at }) => at).filter((at) => loads[at]?.series === series);
          expect(ofSeries).toEqual([...ofSeries].sort((a, b) => a - b));
          expect(queue.holds(series)).toBe(false);
        }
        expect(queue.waitingBytes()).toBe(0);
      }),
      { numRuns: runs(40, 8) },
    );
  });

  it('of another series need not wait for one that is larger', () => {
    const queue = createBulkQueue(MOST);
    queue.add(1, loadOf(6 * PART_BYTES, 1));
    queue.add(2, loadOf(10, 2));

    const totals = drain(queue).map(({ total }) => total);

    expect(totals.indexOf(10)).toBe(1);
  });

  it('wait when too many of their parts have not arrived', () => {
    const queue = createBulkQueue(MOST);
    queue.add(1, loadOf(MOST, 1));

    let sent = 0;
    while (queue.next(0) !== undefined) sent += 1;
    const capacity = sent;
    queue.taken(1, 0);
    while (queue.next(0) !== undefined) sent += 1;

    expect(capacity).toBe(4);
    expect(sent).toBeGreaterThan(capacity);
    expect(queue.taken(99, 0)).toBe(false);
  });

  it('keep fewer parts on their way when these queue up', () => {
    const queue = createBulkQueue(100 * PART_BYTES);
    queue.add(1, loadOf(100 * PART_BYTES, 1));
    const fill = (now: number): number => {
      let count = 0;
      while (queue.next(now) !== undefined) count += 1;
      return count;
    };

    const first = fill(0);
    queue.taken(first, 1);
    const second = fill(1_000);
    queue.taken(first + second, 1_500);

    expect(fill(2_000)).toBeLessThan(second);
  });
});

describe('an assembly', () => {
  const part = (id: number, total: number, bytes: number) =>
    ({ type: 'Part', sentAt: 0, id, total, bytes: new Uint8Array(bytes) }) as const;

  it('refuses frames beyond the limit, one or all together, before it reserves memory', () => {
    const assembly = createAssembly(1_000);

    expect(assembly.take(part(1, 2 ** 32 - 1, 1))).toMatchObject({ type: 'Wrong' });
    expect(assembly.take(part(2, 600, 1))).toEqual({ type: 'Incomplete' });
    expect(assembly.take(part(3, 600, 1))).toMatchObject({ type: 'Wrong' });
  });

  it('refuses parts that do not fit together', () => {
    expect(createAssembly(1_000).take(part(1, 10, 11))).toMatchObject({ type: 'Wrong' });
    const assembly = createAssembly(1_000);
    assembly.take(part(1, 10, 5));

    expect(assembly.take(part(1, 12, 5))).toMatchObject({ type: 'Wrong' });
  });

  it('survives any parts, and never gives more than was announced', () => {
    const parts = fc.array(
      fc.record({
        id: fc.nat({ max: 3 }),
        total: fc.nat({ max: 60 }),
        bytes: fc.integer({ min: 1, max: 40 }),
      }),
    );
    fc.assert(
      fc.property(parts, (taken) => {
        const assembly = createAssembly(50);
        for (const { id, total, bytes } of taken) {
          const result = assembly.take(part(id, total, bytes));
          if (result.type === 'Wrong') return;
          if (result.type === 'Whole') expect(result.body.length).toBe(total);
        }
      }),
      { numRuns: runs(100, 20) },
    );
  });
});

describe('a packet', () => {
  it('is read or refused, whatever the bytes are', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), fc.integer({ min: 0, max: 7 }), (bytes, kind) => {
        const packet = readPacket(Uint8Array.of(kind, ...bytes));

        expect(typeof packet === 'string' ? packet.length : packet.sentAt).toBeGreaterThanOrEqual(0);
      }),
      { numRuns: runs(500, 100) },
    );
  });

  it('is read as it was written', () => {
    expect(packetOf(packetFrame(PacketKind.beat, 70, [3, 2 ** 32 - 1], []))).toEqual({
      type: 'Beat',
      sentAt: 70,
      number: 3,
      heard: 2 ** 32 - 1,
    });
  });
});

describe('lateness', () => {
  it('is what a packet took longer than the quickest one, whatever the clocks say', () => {
    const lateness = createLateness(3_000);

    expect(lateness.of(2 ** 32 - 10, 50)).toBe(0);
    expect(lateness.of(2 ** 32 - 10, 2_050)).toBeCloseTo(1_998, 0);
    expect(lateness.of(2_000, 2_060)).toBeCloseTo(0, 0);
  });

  it('is forgotten when all packets take that long: a clock has jumped', () => {
    const lateness = createLateness(3_000);
    lateness.of(0, 10);

    const late = [0, 1_000, 2_000, 3_000, 4_000].map((at) => lateness.of(at, at + 10_010) > 3_000);

    expect(late).toEqual([true, true, true, false, false]);
  });
});
