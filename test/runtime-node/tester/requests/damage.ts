/** Damaged copies of a file, for fuzzing its reader. */

import fc from 'fast-check';

const PIECES = [
  '',
  'null',
  '7',
  '[]',
  '{}',
  '"{{"',
  '""',
  '"__proto__"',
  '[null]',
  '{{',
  '}}',
  '\n',
  '"',
  '%',
  '\\ud800',
  '###',
  '> {%',
];

/** Replaces a few words, marks or quoted texts. */
export function damaged(text: string): fc.Arbitrary<string> {
  const tokens = text.match(/"(?:[^"\\\n]|\\.)*"|\w+|[^]/g) ?? [];
  const places = [...tokens.keys()].filter((place) => tokens[place] !== ' ');
  const words = places.filter((place) => /\w/.test(tokens[place] ?? ''));
  const edit = fc.tuple(
    fc.oneof(fc.constantFrom(...places), fc.constantFrom(...words)),
    fc.constantFrom(...PIECES),
  );
  return fc.array(edit, { minLength: 1, maxLength: 2 }).map((edits) => {
    const changes = new Map(edits);
    return tokens.map((token, place) => changes.get(place) ?? token).join('');
  });
}
