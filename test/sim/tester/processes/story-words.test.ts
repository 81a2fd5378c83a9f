import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createSegmentWords } from '../../../../sim/tester/processes/conversations.js';
import type { Segment } from '../../../../sim/tester/processes/protocol.js';
import { FrameReader, KEPT_BYTES } from '../../../../sim/tester/processes/websocket.js';
import { describeNotice } from '../../../../sim/tester/processes/words.js';
import { foldHeartbeats } from '../../../../sim/tester/processes/story/heartbeats.js';
import { entryAt, type Entry } from '../../../../sim/story/rows.js';

function frameOf(first: number, payload: string, mask?: Uint8Array): string {
  const { length } = payload;
  const size = Buffer.alloc(8);
  size.writeBigUInt64BE(BigInt(length));
  const [short = 0, ...long] =
    length < 126 ? [length] : length < 65_536 ? [126, ...size.subarray(6)] : [127, ...size];
  const body = Buffer.from(payload, 'latin1').map((byte, at) => byte ^ (mask?.[at % 4] ?? 0));
  return Buffer.concat([
    Buffer.from([first, short | (mask ? 0x80 : 0), ...long, ...(mask ?? [])]),
    body,
  ]).toString('latin1');
}

function inPieces(data: string, cuts: readonly number[]): readonly string[] {
  const places = [0, ...cuts.toSorted((a, b) => a - b)];
  return places.map((at, i) => data.slice(at, places[i + 1]));
}

const bytes = fc
  .uint8Array({ minLength: 1, maxLength: 40 })
  .map((each) => Buffer.from(each).toString('latin1'));

describe('WebSocket frames', () => {
  it('are read however they are masked, joined and split, and only their start is kept', () => {
    const frame = fc.record({
      payload: fc
        .tuple(bytes, fc.constantFrom(0, 1, 5, 125, 126, 200, 65_535, 65_536))
        .map(([fill, length]) => ''.padEnd(length, fill)),
      mask: fc.option(fc.uint8Array({ minLength: 4, maxLength: 4 }), { nil: undefined }),
    });
    const property = fc.property(
      fc.array(frame, { maxLength: 4 }),
      fc.array(fc.oneof(fc.nat(20), fc.nat(400))),
      (frames, cuts) => {
        const reader = new FrameReader();
        const data = frames.map(({ payload, mask }) => frameOf(0x82, payload, mask)).join('');

        expect(inPieces(data, cuts).flatMap((piece) => reader.read(piece))).toMatchObject(
          frames.map(({ payload }) => ({
            kind: 'binary',
            length: payload.length,
            start: payload.slice(0, KEPT_BYTES),
          })),
        );
        expect(reader.isInsideFrame).toBe(false);
      },
    );
    fc.assert(property, { numRuns: 200 });
  });

  it('give the same for any bytes, whole or in pieces', () => {
    const property = fc.property(bytes, fc.array(fc.nat(40)), (data, cuts) => {
      const reader = new FrameReader();
      const read = inPieces(data, cuts).flatMap((piece) => reader.read(piece));

      expect(read.includes(undefined) ? undefined : read).toEqual(new FrameReader().read(data));
    });
    fc.assert(property, { numRuns: 2_000 });
  });

  it('are told after the upgrade of their connection, and alike for sender and receiver', () => {
    const hello = frameOf(0x81, 'hello', Uint8Array.of(1, 2, 3, 4));
    const sent = [
      [false, '\x89\0'],
      [true, 'HTTP/1'],
      [true, `.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n${frameOf(0x89, '')}`],
      [false, hello.slice(0, 7)],
      [false, hello.slice(7) + frameOf(0xc1, 'xy') + frameOf(0x88, '\x03\xe8bye')],
    ].map(
      ([toClient, data], sequence) => ({ type: 'Data', connection: 1, toClient, data, sequence }) as Segment,
    );
    const words = createSegmentWords();

    const told = sent.map((each) => words(each));

    expect(told).toEqual([
      '\\x89\\x00',
      'HTTP/1',
      'HTTP 101 Switching Protocols, WebSocket ping',
      'a part of a frame',
      'WebSocket text hello, text (2 bytes, compressed), close 1000 bye (in pieces)',
    ]);
    expect(sent.map((each) => words(each))).toEqual(told);
  });
});

describe('heartbeats', () => {
  const steps = (text: (n: number) => string, atUs = (n: number): number => n * 1e6): Entry[] =>
    Array.from({ length: 10 }, (_, n) => ({
      ...entryAt(atUs(n), n, 'a', [text(n)]),
      traits: {
        plain: [text(n).replace(' (lost)', '')],
        shapes: [text(n).replace(' (lost)', '')],
        isDisturbed: n === 4,
        mayBeHeartbeat: !text(n).includes('POST'),
      },
    }));

  it('are folded, but for the first, the last and a lost one', () => {
    const folded = foldHeartbeats(steps((n) => `sends ping ${n} to b${n === 4 ? ' (lost)' : ''}`));

    expect(folded.map(({ parts }) => parts.join('; '))).toEqual([
      'sends ping 0 to b; again about every 1000 ms (7 times not shown)',
      'sends ping 4 to b (lost)',
      'sends ping 9 to b',
    ]);
  });

  it('are not mistaken for work', () => {
    for (const work of [
      steps((n) => `sends save ${n} to b`),
      steps(() => 'sends POST /add to b'),
      steps(
        () => 'sends x to b',
        (n) => 3 ** n,
      ),
    ])
      expect(foldHeartbeats(work)).toEqual(work);
  });
});

it('a log line is told without its colours', () => {
  expect(describeNotice({ type: 'Log', text: '\x1b[0mPOST \x1b[1;32m201\x1b[0m' })).toBe('logs: POST 201');
});

it.each([
  ['{"level":50,"pid":7,"msg":"no database"}', 'no database {"level":50,"pid":7}'],
  ['{"message":"ready"}', 'ready'],
  ['{"msg":7}', '{"msg":7}'],
  ['{"msg":"cut', '{"msg":"cut'],
])('the log line %s is told as %s', (text, told) => {
  expect(describeNotice({ type: 'Log', text })).toBe(`logs: ${told}`);
});
