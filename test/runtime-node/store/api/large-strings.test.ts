import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { readBody } from '../../../../runtime-node/store/rest/fields.js';
import { createLifter, type LargeStrings } from '../../../../runtime-node/service/http/large-strings.js';
import { runs } from '../../../support/tiers.js';

function lift(
  body: Buffer,
  sizes: readonly number[],
  expected: number | undefined,
): { readonly text: string; readonly strings: LargeStrings } {
  const lifter = createLifter(expected);
  for (let at = 0, i = 0; at < body.length; i += 1) {
    const size = sizes[i % sizes.length] ?? 1;
    lifter.push(body.subarray(at, at + size));
    at += size;
  }
  const { chunks, strings } = lifter.end();
  return { text: Buffer.concat(chunks).toString('utf8'), strings };
}

const LARGE = 100_000;

/** Strings of all kinds, some of them large: base64 of any length, and strings that only begin like base64. */
const anyString = fc.oneof(
  fc.string({ unit: 'binary', maxLength: 20 }),
  fc.constantFrom('"', '\\', '\\"', 'a\\', '\n'),
  fc.nat({ max: 2 }).map((more) => Buffer.alloc(LARGE + more, 'value').toString('base64')),
  fc.constantFrom(' ', '-', '"', '\\', 'é', '=', 'ab').map((end) => 'abcd'.repeat(LARGE / 4) + end),
  fc.constantFrom(' ', '_', '"', '\\', 'é', '=').map((start) => start + 'abcd'.repeat(LARGE / 4)),
);

describe('the large strings of a body', () => {
  it('and all others are read as they were sent, however the network cuts the body', () => {
    const sizes = fc.array(fc.integer({ min: 1_000, max: 70_001 }), { minLength: 1, maxLength: 4 });
    fc.assert(
      fc.property(fc.array(anyString, { maxLength: 4 }), sizes, fc.boolean(), (texts, cuts, isDeclared) => {
        const body = Buffer.from(
          JSON.stringify(Object.fromEntries(texts.map((text, at) => [`v${at}`, text]))),
        );

        const { text, strings } = lift(body, cuts, isDeclared ? body.length : undefined);

        const read = readBody(text, strings);
        texts.forEach((sent, at) => expect(read.optionalText(`v${at}`) === sent).toBe(true));
      }),
      { numRuns: runs(60) },
    );
  });

  it('are no longer in its text, and give the bytes that were encoded', () => {
    for (const more of [0, 1, 2]) {
      const value = Buffer.alloc(LARGE + more, 'xyz');
      const body = Buffer.from(JSON.stringify({ key: 'k', value: value.toString('base64'), flags: 1 }));

      const { text, strings } = lift(body, [65_536], body.length);

      expect(text.length).toBeLessThan(200);
      expect(value.equals(readBody(text, strings).bytes('value') ?? Buffer.alloc(0))).toBe(true);
    }
  });

  it('are refused as values when they are not base64', () => {
    const body = Buffer.from(JSON.stringify({ value: `${'abcd'.repeat(LARGE)}abc` }));

    const { text, strings } = lift(body, [65_536], body.length);

    expect(() => readBody(text, strings).bytes('value')).toThrow('expected standard base64 with padding');
  });
});
