import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { excerptsOf } from '../../../../runtime-node/tools/gallery/excerpts.js';
import { withoutSwitches } from '../../../../runtime-node/tools/gallery/without-switches.js';

it('an excerpt is a paragraph that differs with the variant, in both forms', () => {
  const text = [
    "type Bug = 'a';",
    '',
    '  function f(x: number, bug?: Bug) {',
    "    if (bug === 'ab') h();",
    "    if (x > 0 && bug !== 'a') g();",
    '  }',
    '',
    "if (bug === 'ab') h();",
  ];
  const [head, end] = ['function f(x: number) {', '}'].map((line) => ({ text: line, isMarked: false }));

  expect(excerptsOf('x.ts', text.join('\n'), 'a')).toEqual([
    {
      file: 'x.ts',
      firstLine: 3,
      faulty: [head, end],
      fixed: [head, { text: '  if (x > 0) g();', isMarked: true }, end],
    },
  ]);
});

it('a comparison that cannot be decided is refused', () => {
  expect(() => excerptsOf('x.ts', "const x = y ? bug === 'a' : z;", 'a')).toThrow('cannot decide');
});

it('code without its switches does what the code with them does', () => {
  const atom = fc.constantFrom("bug === 'a'", "bug !== 'a'", "bug === 'b'", 'x', 'y');
  const operator = fc.constantFrom('&&', '||');
  const condition = fc.oneof(
    atom,
    fc.tuple(atom, operator, atom, operator, atom).map(([a, p, b, q, c]) => `${a} ${p} (${b} ${q} ${c})`),
    fc.tuple(atom, operator, atom, operator, atom).map((parts) => parts.join(' ')),
  );
  const forms = fc.constantFrom(
    'if (C) say(N);',
    'if (C)\n  say(N);',
    'if (C) {\n  say(N);\n  say(N);\n}',
    'if (C) say(N);\nelse say(-N);',
    'if (C) return say(N);',
    "say(0, bug === 'a' ? N : -N);",
  );
  const run = (lines: readonly (string | undefined)[], values: object) => {
    const said: unknown[] = [];
    runInNewContext(lines.join('\n'), { ...values, say: (...all: unknown[]) => said.push(all) });
    return said;
  };
  const programs = fc.array(fc.tuple(forms, condition), { maxLength: 4 });

  fc.assert(
    fc.property(programs, fc.constantFrom('a', undefined), fc.boolean(), fc.boolean(), (all, bug, x, y) => {
      const body = all.flatMap(([form, test], i) =>
        form
          .replace('C', test)
          .replaceAll('N', `${i + 1}`)
          .split('\n'),
      );
      const source = ['(() => {', ...body.map((line) => `  ${line}`), '})();'];

      expect(run(withoutSwitches(source, bug), { x, y })).toEqual(run(source, { x, y, bug }));
    }),
    { seed: 1, numRuns: 150 },
  );
});
