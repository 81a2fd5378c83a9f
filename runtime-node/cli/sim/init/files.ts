/** The two files of `wavetank init`. They are JavaScript, so that they run without a build and stay out of the project's. */

import { inspect } from 'node:util';
import type { Guess } from './guess.js';

export function fileNames({ isCommonJs, runner }: Guess): Readonly<Record<'system' | 'test', string>> {
  // Before version 30, Jest finds only tests in .js and .ts files.
  return {
    system: `wavetank.system.${isCommonJs ? 'cjs' : 'mjs'}`,
    test: `wavetank.test.${runner === 'jest' ? 'js' : 'mjs'}`,
  };
}

export function testCommand(guess: Guess): string {
  const jest = guess.isCommonJs ? 'npx jest' : 'npx --node-options=--experimental-vm-modules jest';
  return `${{ vitest: 'npx vitest run', jest, node: 'node --test' }[guess.runner]} ${fileNames(guess).test}`;
}

const OPTIONS_ROOM = 100;

const literal = (value: unknown): string =>
  inspect(value, { breakLength: Infinity, compact: true, maxStringLength: null, maxArrayLength: null });

function importOf({ isCommonJs }: Guess, names: string, from: string): string {
  return isCommonJs ? `const ${names} = require('${from}');` : `import ${names} from '${from}';`;
}

export function systemText(guess: Guess): string {
  const { isCommonJs, redis, postgres, argv, preload, envFiles } = guess;
  const file = (path: string): string =>
    isCommonJs ? `join(__dirname, ${literal(path)})` : `new URL(${literal(path)}, import.meta.url)`;
  const list = (name: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : [`${name}: [${items.join(', ')}]`];
  const options = [
    `env: ${literal(guess.env)}`,
    `expose: [${guess.port}]`,
    // In a workspace, a package may be installed above the project.
    ...(guess.entry.startsWith('../') ? [`cwd: ${file('./')}`] : []),
    ...list('envFiles', envFiles.map(literal)),
    ...list('argv', argv.map(literal)),
    ...list(
      'preload',
      preload.map((name) => (name.startsWith('.') ? file(name) : literal(name))),
    ),
  ];
  const inOneLine = `{ ${options.join(', ')} }`;
  return [
    '// The service and its clients in the simulator. See node_modules/wavetank/sim/docs/http-service.md.',
    ...(isCommonJs ? [importOf(guess, '{ join }', 'node:path')] : []),
    `// ${importOf(guess, isCommonJs ? 'fc' : '* as fc', 'fast-check')}`,
    importOf(
      guess,
      `{ defineProcesses, httpClients, ${postgres ? 'postgres, ' : ''}program${redis ? `, ${redis}` : ''} }`,
      'wavetank/processes',
    ),
    '',
    '// `expose` lets the clients in, even if the service listens only on localhost.',
    `const options = ${inOneLine.length <= OPTIONS_ROOM ? inOneLine : `{\n  ${options.join(',\n  ')},\n}`};`,
    '',
    `${isCommonJs ? 'const define = async () =>' : 'export const system ='} defineProcesses({`,
    `  name: ${literal(guess.name)},`,
    '  processes: {',
    `    server: await program(${file(guess.entry)}, options),`,
    ...(postgres === undefined ? [] : postgresLines(postgres, file)),
    ...(redis === undefined ? [] : [`    redis: await ${redis}(),`]),
    '    clients: httpClients({',
    `      url: 'http://server:${guess.port}',`,
    '      // retries: 2, // As your real clients do. A repeated request must not take effect twice.',
    '      // `requests` are all that is tested. Add those that change data.',
    '      requests: {',
    `        get: { path: ${literal(guess.path)} },`,
    "        // create: { method: 'POST', path: '/items', body: { name: fc.string() } },",
    "        // read: ({ pick }) => ({ path: `/items/${pick('create').body.id}` }),",
    '      },',
    '    }),',
    '  },',
    '  // watch: () => ({',
    "  //   exchanged: ({ name, status }) => (name === 'read' && status === 404 ? 'no item is lost' : undefined),",
    '  // }),',
    '});',
    ...(isCommonJs ? ['', 'exports.system = define();'] : []),
    '',
  ].join('\n');
}

function postgresLines(
  { schema, prepare }: NonNullable<Guess['postgres']>,
  file: (path: string) => string,
): readonly string[] {
  return [
    '    // See node_modules/wavetank/sim/docs/postgres.md.',
    '    db: await postgres({',
    ...(schema === undefined ? [] : [`      schema: ${file(schema)},`]),
    ...(prepare === undefined
      ? []
      : [
          `      prepare: await program(${file(prepare.entry)}, { ...options, argv: [${prepare.argv.map(literal).join(', ')}] }),`,
        ]),
    '      // `settings` should be those of your production. Without this one, a lost client breaks "no transaction stays open".',
    "      // settings: { idle_in_transaction_session_timeout: '5s' },",
    "      // never: { 'a negative balance': 'select * from accounts where balance < 0' },",
    '    }),',
  ];
}

export function testText(guess: Guess): string {
  const { runner, isCommonJs } = guess;
  return [
    ...(runner === 'jest' ? [] : [importOf(guess, '{ test }', runner === 'node' ? 'node:test' : runner)]),
    importOf(guess, '{ check }', 'wavetank/test'),
    importOf(guess, '{ system }', `./${fileNames(guess).system}`),
    '',
    `test('the service survives faults', ${isCommonJs ? 'async () => check(await ' : '() => check('}system, { seeds: 20 }));`,
    '',
  ].join('\n');
}
