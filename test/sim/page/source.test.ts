import { describe, expect, it } from 'vitest';
import type { AnySystem } from '../../../sim/index.js';
import { MAX_KEPT_STEPS } from '../../../sim/page/evidence.js';
import {
  excerptOf,
  excerptsOfStep,
  lineWithName,
  MAX_EXCERPT_LINES,
  MAX_EXCERPTS,
  MAX_LINE_CHARS,
  type SourceReader,
} from '../../../sim/page/source.js';
import { quiet, systemOf } from '../story/systems.js';
import { fileOf, view } from './viewing.js';

function readerOf(lines: readonly string[], rest: Partial<SourceReader> = {}): SourceReader {
  return {
    systemFiles: ['a.ts'],
    read: (name) => ({ name, lines }),
    linesOf: (calls) => calls.map(() => [{ file: 'a.ts', line: 1 }]),
    lineOf: () => undefined,
    ...rest,
  };
}

const numbers = (count: number) => Array.from({ length: count }, (_, i) => i + 1);
const inFile = (...lines: number[]) => lines.map((line) => ({ file: 'a.ts', line }));
const long = readerOf(numbers(1_000).map(() => 'x'.repeat(1_000)));

describe('an excerpt', () => {
  it('has its main line at the first one that the fewest other steps run', () => {
    const [excerpt] = excerptsOfStep(long, inFile(1, 2, 50, 51, 3), [inFile(1, 2, 3), inFile(1, 2, 9, 3)]);

    expect(excerpt?.line).toBe(50);
    expect(excerpt?.lines.flatMap(({ n, hasRun }) => (hasRun ? n : []))).toEqual([1, 2, 3, 50, 51]);
  });

  it('is bounded, and keeps its main line', () => {
    const { lines } = excerptOf(long, { file: 'a.ts', line: 900 }, numbers(1_000));
    const files = numbers(20).map((n) => ({ file: `${n}.ts`, line: 1 }));

    expect(lines).toHaveLength(MAX_EXCERPT_LINES);
    expect(lines.find(({ n }) => n === 900)?.text).toHaveLength(MAX_LINE_CHARS);
    expect(excerptsOfStep(long, files, [])).toHaveLength(MAX_EXCERPTS);
  });

  it('says that a file has become too short', () => {
    expect(excerptOf(readerOf(['one']), { file: 'a.ts', line: 2 })).toMatchObject({
      lines: [],
      note: 'a.ts has no line 2 any more.',
    });
  });
});

it('a check is found by its name only if one line has it', () => {
  expect(lineWithName(readerOf(['', "'no debt': `select`"]), 'no debt')).toEqual({ file: 'a.ts', line: 2 });
  expect(lineWithName(readerOf(["'no debt'", "'no debt'"]), 'no debt')).toBeUndefined();
});

describe('a session', () => {
  const system = systemOf<{ ticks: number }>({
    initial: { ticks: 0 },
    start: (_own, { after }) => after(1, { to: 'one', type: 'Tick' }),
    receive: (_own, _note, { after }) => after(1, { to: 'one', type: 'Tick' }),
    request: (_own, _value, token, { reply }) => reply(token, -1),
  });
  const open = (askedMs: number, reader?: SourceReader) => {
    const calm = { atMs: askedMs + 5, heal: 'all', limitMs: 2_000 } as const;
    const scenario = quiet(system, [askedMs], { calm, minimumMs: calm.atMs });
    return view(fileOf(JSON.stringify(scenario)), system as unknown as AnySystem, undefined, reader);
  };

  it('takes no check of Wavetank for a text that happens to have its name', () => {
    expect(open(2, readerOf(["name: 'right answers'"])).at({}).run.failureSource).toBeUndefined();
  });

  it('exports source only if it has a reader', () => {
    const [without, withSource] = [undefined, readerOf(['the line'])].map((reader) => {
      const { session } = open(2, reader);
      return view({ type: 'Exported', text: session.exported?.() ?? '' }).at(session.start).run.sources;
    });

    expect(without).toBeUndefined();
    expect(withSource).toMatchObject([{ lines: [{ text: 'the line' }] }]);
  });

  it('keeps the lines of a bounded number of steps', () => {
    let searches = 0;
    const linesOf: SourceReader['linesOf'] = (calls) => calls.map(() => inFile((searches += 1)));
    const { at } = open(MAX_KEPT_STEPS / 2, readerOf([], { linesOf }));
    const { count } = at({});
    const lineAt = (n: number) => at({ n }).run.sources?.[0]?.line;

    const first = lineAt(10);
    expect(lineAt(10)).toBe(first);
    for (let n = 50; n < count; n += 40) lineAt(n);

    expect(lineAt(10)).not.toBe(first);
  });
});
