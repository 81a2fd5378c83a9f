import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  decodeFrames,
  decodeHeaders,
  encodeFrame,
  encodeHeaders,
} from '../../../../runtime-node/tester/programs/node-internals/net/http2/frames.js';
import { runs } from '../../../support/tiers.js';

const options = { numRuns: runs(500) };
const bytes = fc.string({ unit: fc.constantFrom(...'\0\x01\x10a\x7f\x80\xff') });
const text = fc
  .tuple(bytes, fc.constantFrom(0, 120, 250, 17_000))
  .map(([start, more]) => start + 'x'.repeat(more));
const frame = fc.record({ type: fc.nat(255), flags: fc.nat(255), stream: fc.nat(), payload: text });
const header = fc.record({ name: bytes, value: text, isSensitive: fc.boolean() });

it('reads frames that are cut anywhere', () => {
  fc.assert(
    fc.property(fc.array(frame), fc.nat(), (frames, place) => {
      const sent = frames.map(encodeFrame).join('');
      const cut = place % (sent.length + 1);

      const first = decodeFrames(sent.slice(0, cut));
      const second = decodeFrames(first.rest + sent.slice(cut));

      expect([...first.frames, ...second.frames, second.rest]).toEqual([...frames, '']);
    }),
    options,
  );
});

it('reads whole blocks of headers only', () => {
  fc.assert(
    fc.property(fc.array(header, { minLength: 1 }), (headers) => {
      expect(decodeHeaders(encodeHeaders(headers))).toEqual(headers);
      expect(decodeHeaders(encodeHeaders(headers).slice(0, -1))).toBeUndefined();
    }),
    options,
  );
});

it('reads arbitrary bytes as headers that give the same bytes, or not at all', () => {
  fc.assert(
    fc.property(bytes, (block) => {
      const headers = decodeHeaders(block);
      expect([undefined, block]).toContain(headers && encodeHeaders(headers));
    }),
    options,
  );
});
