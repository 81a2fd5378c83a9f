import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseNodeCall } from '../../../../runtime-node/tester/programs/node/children/node-flags.js';
import {
  fieldsOf,
  parseShell,
  patternIn,
} from '../../../../runtime-node/tester/programs/node/children/shell-syntax.js';
import { long, runs } from '../../../support/tiers.js';

const lineOf = (pieces: readonly string[]) =>
  fc.array(fc.constantFrom(...pieces), { maxLength: 10 }).map((some) => some.join(''));
const OF_WORDS = ['a', 'b=', ' ', ' ', '"', "'", '\\', '\\\n', '$A', '${B}', '$C', '$', '#', 'ä', '*'];
const OF_LISTS = [
  'a',
  ' a ',
  ' ',
  ';',
  '\n',
  '&&',
  '||',
  '|',
  '>',
  '>>',
  '<',
  '2>&1',
  '"',
  '#',
  '&',
  '(',
  '`',
  '$(',
  'if',
];
const VARIABLES: Record<string, string> = { A: ' x  y ', B: 'z' };
const valueOf = (name: string): string => VARIABLES[name] ?? '';

describe('the parser of the shell', () => {
  it('gives back any words that are quoted', () => {
    fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary-ascii' }), { minLength: 1 }), (words) => {
        const parsed = parseShell(words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' '));
        const command = parsed.type === 'Script' ? parsed.pipelines[0]?.commands[0] : undefined;
        expect(command?.words.flatMap((word) => fieldsOf(word, valueOf))).toEqual(words);
      }),
      { numRuns: runs(1_000) },
    );
  });

  it.each([
    ['a $(b)', '$('],
    ['a "`b`"', '`'],
    ['a ${B:-c}', '${'],
    ['a $1', '$1'],
    ['a &', '&'],
    ['a &> b', '&'],
    ['(a)', '('],
    ['a <<END', '<<'],
    ['a 3>b', '3>'],
    ['a 2>&-', '2>&'],
    ['a; if b', 'if'],
  ])('names what it lacks in %s', (line, syntax) => {
    expect(parseShell(line)).toEqual({ type: 'Unsupported', syntax });
  });

  long.it('finds the arguments that sh finds', () => {
    fc.assert(
      fc.property(lineOf(OF_WORDS), (text) => {
        const line = `printf '<%s>' first ${text}`;
        const parsed = parseShell(line);
        const words = parsed.type === 'Script' ? (parsed.pipelines[0]?.commands[0]?.words ?? []) : [];
        // A comment does not go on in the next line, so that may be a second command.
        fc.pre(parsed.type !== 'Unsupported' && !/#.*\n/.test(text));
        fc.pre(words.every((word) => patternIn(word, valueOf) === undefined));
        const { stdout } = spawnSync('/bin/sh', ['-c', line], { env: VARIABLES, encoding: 'utf8' });
        const fields = words.slice(2).flatMap((word) => fieldsOf(word, valueOf));
        expect(fields.map((field) => `<${field}>`).join('')).toBe(stdout);
      }),
      { numRuns: 200 },
    );
  });

  long.it('rejects the lines that sh rejects', () => {
    fc.assert(
      fc.property(lineOf(OF_LISTS), (line) => {
        const { type } = parseShell(line);
        fc.pre(type !== 'Unsupported');
        // With -n it only parses.
        expect(type).toBe(spawnSync('/bin/sh', ['-n', '-c', line]).status === 0 ? 'Script' : 'Wrong');
      }),
      { numRuns: 200 },
    );
  });
});

it('each word of a command line of Node is a flag or an argument', () => {
  const word = fc.constantFrom(
    '-e',
    '-p',
    '-pe',
    '-r',
    '--import',
    '--import=a',
    '--x=',
    '-',
    'a.js',
    '',
    '"',
  );
  fc.assert(
    fc.property(fc.array(word), fc.string(), (args, options) => {
      const { execArgv, rest } = parseNodeCall(args, options);
      expect([...execArgv, ...rest]).toEqual(args);
    }),
    { numRuns: runs(1_000) },
  );
});
