import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { guessFormat, readHistory } from '../../../../sim/check/history-files/read.js';

const readme = readFileSync(new URL('../../../../sim/docs/history-files.md', import.meta.url), 'utf8');
const formats: Readonly<Record<string, string>> = { clojure: 'edn', text: 'log', json: 'json' };
/** Commands and programs are run by the tests of the guides. */
const blocks = [...readme.matchAll(/^```(\w+)\n([^]*?)^```/gm)]
  .map(([, language = '', text = '']) => ({ language, text }))
  .filter(({ language }) => language in formats);

describe('every example in the description of the formats', () => {
  it('is there for each format', () => {
    expect(new Set(blocks.map(({ language }) => language))).toEqual(new Set(Object.keys(formats)));
  });

  it.each(blocks)('can be read, and is taken for what it is: $language $text', ({ language, text }) => {
    const format = guessFormat(text);

    expect(format).toBe(formats[language]);
    expect(readHistory(text, format).operations.length).toBeGreaterThan(0);
  });
});
