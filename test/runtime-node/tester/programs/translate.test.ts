import { compileFunction } from 'node:vm';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Units } from '../../../../runtime-node/tester/programs/loader/unit.js';
import { runs } from '../../../support/tiers.js';

/** `E` is an expression and `S` a statement. `a` and `C` are imported, and often hidden by a declaration. */
const EXPRESSIONS = [
  '(E,E)',
  '(o.x=E)',
  '((E,o)[E]=E)',
  'o.x++',
  '({a}).a',
  '({a:E,[a]:1}).a',
  'new C(E).v',
  'new C.inner(a).v',
  '(a=>E)(7)',
  '((b=a)=>{var a=8;return b})()',
  '(function a(){return typeof a})()',
  '`${E}`',
  'typeof(E)',
  'o.then(E)',
  'o?.a',
  'delete(o).x',
  '(class{static a=a}).a',
  '(({a=9})=>E)({})',
  '([o.x]=[E])[0]',
];
const STATEMENTS = [
  'log(E);',
  'log(E)\n',
  '{let a=2;S}',
  'for(let a=0;a<2;a++)S',
  'do S while(0);',
  'if(E)while(0)S else S',
  'try{throw 3}catch(a){S}',
  'switch(a){case 1:let a=4;S}',
  'void function(){S{var a=5}S}();',
  'void(async()=>{S})();',
  'if(0);else[o][0].x=E;',
  'for(const a of[6])S',
];

function generate(choices: number[]): string {
  const expand = (text: string): string =>
    text.replace(/[ES]/g, (kind) => {
      const forms = kind === 'E' ? EXPRESSIONS : STATEMENTS;
      return expand(forms[(choices.pop() ?? NaN) % forms.length] ?? (kind === 'E' ? 'a' : 'log(a);'));
    });
  return `const o={x:0,then:(v)=>v};${expand('SSS')};log(o.x)`;
}

class C {
  static inner = C;
  constructor(readonly v: unknown) {}
}

it('a translated module does what its text does', () => {
  fc.assert(
    fc.property(
      fc.array(fc.nat(), { maxLength: 25, size: 'max' }).map((choices) => generate([...choices])),
      (body) => {
        const [expected, seen]: [unknown[], unknown[]] = [[], []];
        const unit = new Units().of({
          name: 'm',
          text: `import {a,C,log} from 'x';${body}`,
          format: 'module',
        });
        const imports = [1, C, (value: unknown) => seen.push(value)].map((value) => () => value);

        compileFunction(`'use strict';${body}`, ['a', 'C', 'log'])(1, C, (value: unknown) =>
          expected.push(value),
        );
        const module = unit.bind({ declare: (_: unknown, link: (all: unknown) => void) => link(imports) })();
        Array.from((module as () => Generator)());

        expect(seen).toEqual(expected);
      },
    ),
    { numRuns: runs(5_000, 300) },
  );
});
