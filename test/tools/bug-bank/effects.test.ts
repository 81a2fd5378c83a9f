import { describe, expect, it } from 'vitest';
import ts from 'typescript';
import { harmfulNames, isHarmless } from './effects.js';

const parse = (source: string): ts.SourceFile =>
  ts.createSourceFile('module.js', source, ts.ScriptTarget.ES2023, true, ts.ScriptKind.JS);

const module = parse(`
  function sum(items) { let all = 0; for (const item of items) all += item; return all; }
  function open(turn) { turn.isOpen = true; return turn; }
  function reopen(turn) { return sum([1]) > 0 && open(turn); }
  function each(items, visit) { return items.map((item) => visit(item)); }
  const count = () => { total += 1; return total; };
`);
const harmful = harmfulNames([module]);
const harmless = (expression: string): boolean => isHarmless(parse(`(${expression})`), harmful);

describe('an expression', () => {
  it('is harmless when it only computes', () => {
    expect(harmless('sum(items.filter((item) => item > 2)) === Math.min(...others)')).toBe(true);
    expect(harmless('(() => { const all = []; all.push(1); return all; })()')).toBe(false);
    expect(harmless('{ ...turn, open: 1 }.open')).toBe(true);
  });

  it('is not when it changes what others see, or calls what does', () => {
    expect(harmless('turn.count++')).toBe(false);
    expect(harmless('(state = 3)')).toBe(false);
    expect(harmless('list.push(1)')).toBe(false);
    expect(harmless('open(turn)')).toBe(false);
    expect(harmless('reopen(turn)')).toBe(false);
    expect(harmless('count()')).toBe(false);
  });

  it('is not when it calls something that was handed over', () => {
    expect([...harmful].sort()).toEqual(['count', 'open', 'reopen', 'visit']);
    expect(harmless('visit(3)')).toBe(false);
    expect(harmless('each(items, (item) => item + 1)')).toBe(true);
    expect(harmless('each(items, open)')).toBe(false);
  });
});
