import { describe, expect, it } from 'vitest';
import ts from 'typescript';
import { partedIn, probe } from './planted.js';
import { addProbes, noProbes, withProbes } from './probes.js';

const functionOf = (source: string): ts.FunctionDeclaration =>
  ts.createSourceFile('module.js', source, ts.ScriptTarget.ES2023, true, ts.ScriptKind.JS)
    .statements[0] as ts.FunctionDeclaration;

/** Whether a call of the sound function shows that the planted one might do something else. */
function parts(sound: string, planted: string, ...given: readonly unknown[]): boolean {
  const [one, other] = [
    functionOf(`function f(a, b) { ${sound} }`),
    functionOf(`function f(a, b) { ${planted} }`),
  ];
  const probes = noProbes();
  addProbes(probes, one, other, { mistake: 1, harmful: new Set(['change']) });
  const text = withProbes(one, probes);
  // oxlint-disable-next-line typescript/no-implied-eval -- the test runs generated code.
  const make = new Function('$probe', 'change', `return ${text}`) as (
    ...all: unknown[]
  ) => (...all: unknown[]) => void;
  const f = make(probe, (x: unknown) => x);
  return partedIn(new Set([1]), () => f(...given)).has(1);
}

describe('a probe', () => {
  it('notes another value, and no equal one', () => {
    expect(parts('return a < b;', 'return a <= b;', 1, 2)).toBe(false);
    expect(parts('return a < b;', 'return a <= b;', 2, 2)).toBe(true);
    expect(parts('return Math.max(a, b);', 'return Math.max(a, 2 * b);', 9, 2)).toBe(false);
    expect(parts('return { a, b: b + 1 };', 'return { a, b: b + a };', 1, 2)).toBe(false);
    expect(parts('return { a, b: b + 1 };', 'return { a, b: b + a };', 2, 2)).toBe(true);
  });

  it('compares what is spread into a list', () => {
    expect(parts('return [...a, 1];', 'return [...b, 1];', 'x', 'x')).toBe(false);
    expect(parts('return [...a, 1];', 'return [...b, 1];', 'x', 'y')).toBe(true);
  });

  it('takes conditions for what they decide', () => {
    expect(parts('if (a) change(b);', 'if (a.length > 0) change(b);', 'text')).toBe(false);
    expect(parts('if (a) change(b);', 'if (a.length > 1) change(b);', 'c')).toBe(true);
  });

  it('counts what cannot be computed as another value', () => {
    expect(parts('return a === 0;', 'return a.b.c === 0;', 1)).toBe(true);
    expect(parts('return a;', 'return unknown;', 1)).toBe(true);
  });

  it('notes only that a place is reached where its text does something', () => {
    expect(parts('if (a) { change(a); }', 'if (a) { change(b); }', 3, 3)).toBe(false);
    expect(parts('if (a) { change(a); }', 'if (a) { change(change(a)); }', 3)).toBe(true);
    expect(parts('if (a) { change(a); }', 'if (a) { change(change(a)); }', 0)).toBe(false);
    expect(parts('change(a);', '', 3)).toBe(true);
  });

  it('tells whether a guard that is gone, or has come, would have held', () => {
    expect(parts('if (a > 3) return 1; return 2;', 'return 2;', 3)).toBe(false);
    expect(parts('if (a > 3) return 1; return 2;', 'return 2;', 4)).toBe(true);
    expect(parts('return 2;', 'if (a > 3) return 1; return 2;', 3)).toBe(false);
    expect(parts('return 2;', 'if (a > 3) return 1; return 2;', 4)).toBe(true);
    expect(parts('change(a); change(b);', 'if (a > 3) change(a); change(b);', 4)).toBe(false);
    expect(parts('change(a); change(b);', 'if (a > 3) change(a); change(b);', 3)).toBe(true);
  });

  it('leaves the function as it is otherwise', () => {
    const source = 'function f(a, b) { for (const each of a) if (each > b) return `${each}!`; return {}; }';

    expect(withProbes(functionOf(source), noProbes())).toBe(source);
  });
});
