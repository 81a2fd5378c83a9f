import { describe, expect, it } from 'vitest';
import { decoded, encoded, malformed, positive } from '../../../core/wire/fields.js';
import type { Codec } from '../../../core/wire/schema/field.js';
import { hotMessage } from '../../../core/wire/schema/hot-message.js';
import { bool, choice, list, signed, text, unsigned } from '../../../core/wire/schema/kinds.js';
import { message, messages, numbered, within, wrapper } from '../../../core/wire/schema/message.js';
import { oneOf } from '../../../core/wire/schema/one-of.js';
import { explicitUnsigned, optional, orElse, orRemoved, told } from '../../../core/wire/schema/optional.js';
import { part, repeated } from '../../../core/wire/schema/parts.js';

function bytesOf<T>({ write }: Codec<T>, value: T): number[] {
  return [...encoded(value, write)];
}

function read<T>(codec: Codec<T>, ...bytes: readonly number[]): T | string {
  const result = decoded(Uint8Array.from(bytes), 'it', codec.read);
  return result.ok ? result.value : result.reason;
}

interface Point {
  readonly type: 'Point';
  readonly label: string;
  readonly x: number;
  readonly deepPast?: number;
}

const POINT = message<Point>('Point', {
  type: 'Point',
  label: text(3),
  x: unsigned(1, positive),
  deepPast: explicitUnsigned(2),
});

describe('a table', () => {
  it('writes the fields by ascending numbers, and leaves out defaults and what a value lacks', () => {
    expect(bytesOf(POINT, { type: 'Point', label: 'a', x: 5, deepPast: 0 })).toEqual([
      8, 5, 16, 0, 26, 1, 97,
    ]);
    expect(bytesOf(POINT, { type: 'Point', label: '', x: 5 })).toEqual([8, 5]);
  });

  it('gives all values their properties in its own order, whatever the order of the bytes', () => {
    const one = read(POINT, 8, 5, 16, 0, 26, 1, 97);
    const other = read(POINT, 26, 1, 97, 16, 0, 8, 5);

    expect(Object.entries(one)).toEqual([
      ['type', 'Point'],
      ['label', 'a'],
      ['x', 5],
      ['deepPast', 0],
    ]);
    expect(Object.entries(other)).toEqual(Object.entries(one));
    expect(Object.keys(read(POINT, 8, 5))).toEqual(['type', 'label', 'x']);
  });

  it('passes over unknown fields, and over known ones of another wire type', () => {
    expect(read(POINT, 8, 5, 10, 1, 9, 32, 7, 24, 1)).toEqual({ type: 'Point', label: '', x: 5 });
  });

  it('takes the last value of a field that is there several times', () => {
    expect(read(POINT, 8, 5, 8, 6)).toMatchObject({ x: 6 });
  });

  it('names a field in refusals as the schema does', () => {
    expect(read(POINT)).toBe('it: Point.x is missing or 0, but must be 1 or more, at byte 0');
    expect(read(POINT, 8, 5, 16)).toBe('it: Point.deep_past is cut short, at byte 3');
  });

  it('may have a rule about several fields', () => {
    const codec = message<{ readonly from: number; readonly to: number }>(
      'Way',
      { from: unsigned(1), to: unsigned(2) },
      (reader, { from, to }) => void (to < from && malformed(reader, 'a Way goes back')),
    );

    expect(read(codec, 8, 2, 16, 3)).toEqual({ from: 2, to: 3 });
    expect(read(codec, 8, 3, 16, 2)).toBe('it: a Way goes back, at byte 4');
  });

  it('has no number twice', () => {
    const twice = (): unknown =>
      message<Omit<Point, 'type'>>('Point', {
        label: text(1),
        x: unsigned(2),
        deepPast: explicitUnsigned(2),
      });

    expect(twice).toThrow('Point.deep_past has the number of another field');
  });

  it('is refused by the compiler when it does not fit the type', () => {
    interface Pair {
      readonly type: 'Pair';
      readonly a: number;
      readonly b?: number;
    }
    const type = 'Pair';
    const [a, b] = [unsigned(1), optional(unsigned(2))];

    // @ts-expect-error -- a field of the type is missing
    message<Pair>('Pair', { type, a });
    // @ts-expect-error -- the type has no such field
    message<Pair>('Pair', { type, a, b, c: unsigned(3) });
    // @ts-expect-error -- a text is no number
    message<Pair>('Pair', { type, a: text(1), b });
    // @ts-expect-error -- values may lack it
    message<Pair>('Pair', { type, a, b: unsigned(2) });
    // @ts-expect-error -- values may not lack it
    message<Pair>('Pair', { type, a: optional(unsigned(1)), b });
    // @ts-expect-error -- this is another type
    message<Pair>('Pair', { type: 'Triple', a, b });

    expect(bytesOf(message<Pair>('Pair', { type, a, b }), { type, a: 1 })).toEqual([8, 1]);
  });
});

describe('a hot table', () => {
  it('is interpreted when the generated code is for another structure', () => {
    const changed = hotMessage<{ readonly node: number; readonly wall: number; readonly counter: number }>(
      'Timestamp',
      {
        node: unsigned(1),
        wall: unsigned(2),
        counter: unsigned(4),
      },
    );

    expect(bytesOf(changed, { node: 1, wall: 2, counter: 3 })).toEqual([8, 1, 16, 2, 32, 3]);
    expect(read(changed, 8, 1, 24, 9, 32, 3)).toEqual({ node: 1, wall: 0, counter: 3 });
  });
});

describe('fields that a value may lack', () => {
  interface Changes {
    readonly size?: number | null;
    readonly names?: readonly string[];
    readonly owner: string | null;
    readonly note: string | undefined;
  }
  const NAME = wrapper('Name', 'name', text<string>(1));
  const CHANGES = message<Changes>('Changes', {
    size: orRemoved(optional(unsigned(1)), 2),
    names: told(repeated(3, NAME), 4),
    owner: orElse(optional(text(5)), null),
    note: orElse(optional(text(6)), undefined),
  });

  it.each<[string, Changes, number[]]>([
    ['nothing', { owner: null, note: undefined }, []],
    ['a number', { size: 7, owner: null, note: undefined }, [8, 7]],
    ['a removal', { size: null, owner: null, note: undefined }, [16, 1]],
    ['an empty list', { names: [], owner: null, note: undefined }, [32, 1]],
    [
      'a list',
      { names: ['a', 'b'], owner: null, note: undefined },
      [26, 3, 10, 1, 97, 26, 3, 10, 1, 98, 32, 1],
    ],
    ['texts', { owner: 'x', note: 'y' }, [42, 1, 120, 50, 1, 121]],
  ])('tell %s from the others', (_what, value, bytes) => {
    expect(bytesOf(CHANGES, value)).toEqual(bytes);
    expect(read(CHANGES, ...bytes)).toStrictEqual(value);
  });

  it('say in refusals which flag is wrong', () => {
    expect(read(CHANGES, 16)).toContain('Changes.remove_size is cut short');
    expect(read(CHANGES, 32)).toContain('Changes.tells_names is cut short');
  });
});

describe('messages that several types share', () => {
  type Step =
    | { readonly type: 'Go'; readonly by: number; readonly how: 'slowly' | 'quickly' }
    | { readonly type: 'Wait'; readonly ms?: number };
  const tables = {
    Go: { type: 'Go', by: signed<number>(2), how: choice<'slowly' | 'quickly'>(3, ['slowly', 'quickly']) },
    Wait: { type: 'Wait', ms: optional(unsigned<number>(4)) },
  } as const;

  it('are read by who knows the type, without the fields of the others, which must be sound all the same', () => {
    const { Wait } = messages<Step>('Step', tables);

    expect(read(Wait, 16, 4, 32, 9)).toStrictEqual({ type: 'Wait', ms: 9 });
    expect(read(Wait, 32, 9, 16)).toBe('it: Step.by is cut short, at byte 3');
  });

  it('say their type by a number, which must be known', () => {
    const codec = numbered<Step>('Step', ['Go', 'Wait'], tables, {});
    const go = { type: 'Go', by: -1, how: 'quickly' } as const;

    expect(bytesOf(codec, go)).toEqual([8, 1, 16, 1, 24, 1]);
    expect(read(codec, 24, 1, 16, 1, 8, 1)).toEqual(go);
    expect(read(codec, 8, 3)).toBe('it: Step.type 3 is unknown, at byte 2');
    expect(read(codec, 8, 1, 24, 2)).toBe('it: Step.how 2 is unknown, at byte 4');
  });
});

describe('messages within messages', () => {
  type Shape =
    | { readonly type: 'Circle'; readonly radius: number }
    | { readonly type: 'Chain'; readonly links: readonly number[] };
  interface Drawing {
    readonly at: { readonly x: number; readonly y: number };
    readonly shape: Shape;
    readonly frame: { readonly wide: boolean };
  }
  const DRAWING = message<Drawing>('Drawing', {
    at: within<Drawing['at']>({ x: signed(1), y: signed(5) }),
    shape: oneOf<Shape>(
      {
        Circle: [2, message('Circle', { type: 'Circle', radius: unsigned<number>(1) })],
        Chain: [3, message('Chain', { type: 'Chain', links: list<number>(1) })],
      },
      'a Drawing has no shape that this version knows',
    ),
    frame: part(4, message<Drawing['frame']>('Frame', { wide: bool(1) })),
  });
  const drawing = {
    at: { x: 1, y: -1 },
    shape: { type: 'Circle', radius: 3 },
    frame: { wide: true },
  } as const;

  it('are fields of their own, or lie in the fields of the one around them', () => {
    const bytes = [8, 2, 18, 2, 8, 3, 34, 2, 8, 1, 40, 1];

    expect(bytesOf(DRAWING, drawing)).toEqual(bytes);
    expect(read(DRAWING, ...bytes)).toEqual(drawing);
  });

  it('must be there', () => {
    expect(read(DRAWING, 18, 0)).toBe('it: Drawing.frame is missing, at byte 2');
    expect(read(DRAWING, 34, 0)).toContain('a Drawing has no shape that this version knows');
    expect(read(DRAWING, 34, 9)).toContain('a part of 9 bytes does not fit into what is left');
  });
});
