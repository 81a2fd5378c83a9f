import { describe, expect, it } from 'vitest';

import { examplesOf, listingOf } from './listing.js';

describe('the listing of a declaration', () => {
  it('has line comments, and its examples stand apart', () => {
    const comment = ['Adds.', '', '@example', '```ts', 'add(', '  1);', '```', '', '@throws Error'];
    const declaration = `/**\n${comment.map((line) => ` * ${line}\n`).join('')} */\nfunction add(): void;`;

    expect(listingOf(declaration)).toBe('// Adds.\n// @throws Error\nfunction add(): void;');
    expect(examplesOf(declaration)).toEqual(['add(\n  1);']);
  });

  it('drops the modifier readonly, and keeps a read-only array', () => {
    const declaration = 'interface A {\n    /** All. */\n    readonly ids: readonly number[];\n}';

    expect(listingOf(declaration)).toBe('interface A {\n    // All.\n    ids: readonly number[];\n}');
  });

  it('joins a short object type and a tuple', () => {
    const declaration = "type A = {\n    type: 'a';\n    at: number;\n} | [\n    A,\n    B\n];";

    expect(listingOf(declaration)).toBe("type A = { type: 'a'; at: number } | [A, B];");
  });

  it.each(['interface A {\n    at: number;\n}', 'type A = {\n    // When.\n    at: number;\n};'])(
    'keeps the lines of %j',
    (declaration) => {
      expect(listingOf(declaration)).toBe(declaration);
    },
  );
});
