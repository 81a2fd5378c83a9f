/**
 * The texts of the two files that `wavetank init` writes. They are JavaScript, so that they run without a build and are not
 * included in the project's own build.
 */

import { inspect } from 'node:util';
import { REQUESTS_FILE, SCHEMA_FILE } from '../requests/format.js';
import { sealed, UNEDITED } from '../requests/seal.js';
import { GOES_ON } from './goes-on.js';
import type { PackageManager } from '../../service/modules/package-manager.js';
import {
  ANY_ANSWER,
  envFilesOfSchema,
  envOf,
  loadingOfSchema,
  MAX_STEPS,
  seenFrom,
  type Guess,
} from './guess.js';
import { ownHosts, urlOf, type OwnHost } from './hosts.js';
import { BUILT_CONFIG } from './next-build.js';
import type { Replay } from './trial/evidence.js';

export function fileNames({
  isCommonJs,
  runner,
}: Pick<Guess, 'isCommonJs' | 'runner'>): Readonly<Record<'system' | 'test', string>> {
  // Before version 30, Jest finds only tests in .js and .ts files.
  return {
    system: `wavetank.system.${isCommonJs ? 'cjs' : 'mjs'}`,
    test: `wavetank.test.${runner === 'jest' ? 'js' : 'mjs'}`,
  };
}

export function testCommand(guess: Guess, { name, exec }: PackageManager): string {
  const forModules =
    name === 'npm'
      ? 'npx --node-options=--experimental-vm-modules jest'
      : 'node --experimental-vm-modules node_modules/jest/bin/jest.js';
  const jest = guess.isCommonJs ? `${exec} jest` : forModules;
  return `${{ vitest: `${exec} vitest run`, jest, node: 'node --test' }[guess.runner]} ${fileNames(guess).test}`;
}

const MAX_OPTIONS_CHARS = 100;

export const literal = (value: unknown): string =>
  inspect(value, {
    depth: null,
    breakLength: Infinity,
    compact: true,
    maxStringLength: null,
    maxArrayLength: null,
  });

const keyOf = (name: string): string => (/^[a-z_]\w*$/i.test(name) ? name : literal(name));

const list = (name: string, items: readonly string[]): readonly string[] =>
  items.length === 0 ? [] : [`${name}: [${items.join(', ')}]`];

const preloadOption = (names: readonly string[], file: (path: string) => string): readonly string[] =>
  list(
    'preload',
    names.map((name) => (name.startsWith('.') ? file(name) : literal(name))),
  );

function importOf({ isCommonJs }: Guess, names: string, from: string): string {
  return isCommonJs ? `const ${names} = require('${from}');` : `import ${names} from '${from}';`;
}

/** @param replay the result of the last trial run. */
export function systemText(guess: Guess, replay?: Replay): string {
  const { isCommonJs, argv, preload, envFiles, exclude, paceMs, builtConfig } = guess;
  const hasBuiltConfig = builtConfig !== undefined;
  const services = Object.values(guess.services).filter((service) => service !== undefined);
  const isRecorded = guess.recorded !== undefined;
  const imported = [
    'defineProcesses',
    'httpClients',
    'program',
    ...(isRecorded ? ['recordedEnv'] : []),
    ...(guess.outside.length > 0 ? ['recordedService'] : []),
    ...(guess.standIns === undefined ? [] : ['httpService']),
    ...services.map(({ maker }) => maker),
  ];
  const variables = [
    ...(isRecorded ? [guess.unset === undefined ? '...recordedEnv(recorded)' : '...ofTests'] : []),
    ...Object.entries(envOf({ ...guess, recorded: {} })).map(
      ([name, value]) => `${keyOf(name)}: ${literal(value)}`,
    ),
    ...(hasBuiltConfig ? [`${BUILT_CONFIG.variable}: JSON.stringify(built.config)`] : []),
  ];
  const env = `{ ${variables.join(', ')} }`;
  const envLines = variables.map((variable) => `    ${variable},\n`);
  const file = (path: string): string =>
    isCommonJs ? `join(__dirname, ${literal(path)})` : `new URL(${literal(path)}, import.meta.url)`;
  const options = [
    `env: ${env.length <= MAX_OPTIONS_CHARS ? env : `{\n${envLines.join('')}  }`}`,
    `expose: [${guess.port.number}]`,
    ...(Object.keys(guess.forward).length === 0 ? [] : [`forward: ${literal(guess.forward)}`]),
    ...(guess.cwd === undefined ? [] : [`cwd: ${file(guess.cwd)}`]),
    ...(isRecorded ? [`maxSteps: ${MAX_STEPS.toLocaleString('en').replaceAll(',', '_')}`] : []),
    ...list('envFiles', seenFrom(guess.cwd, envFiles).map(literal)),
    ...list('exclude', exclude.map(literal)),
    ...list('argv', argv.map(literal)),
    ...list('recordedStubs', (guess.recordedStubs ?? []).map(literal)),
    ...preloadOption(preload, file),
  ];
  const inOneLine = `{ ${options.join(', ')} }`;
  const lines = [
    `// The service and its clients in the simulator. See node_modules/wavetank/sim/docs/${isRecorded ? 'two-commands' : 'http-service'}.md.${isRecorded ? ` ${UNEDITED}` : ''}`,
    ...(hasBuiltConfig ? [importOf(guess, '{ readFileSync }', 'node:fs')] : []),
    ...(isCommonJs ? [importOf(guess, '{ join }', 'node:path')] : []),
    ...(isRecorded ? [] : [`// ${importOf(guess, isCommonJs ? 'fc' : '* as fc', 'fast-check')}`]),
    importOf(guess, `{ ${imported.toSorted().join(', ')} }`, 'wavetank/processes'),
    '',
    ...(isRecorded ? [`const recorded = ${file(`./${REQUESTS_FILE}`)};`] : []),
    ...(guess.unset === undefined
      ? []
      : [
          'const ofTests = recordedEnv(recorded);',
          `for (const name of ${literal(guess.unset)}) delete ofTests[name];`,
        ]),
    ...(hasBuiltConfig
      ? [`const built = JSON.parse(readFileSync(${file(builtConfig)}, 'utf8')); // From \`next build\`.`]
      : []),
    '// `expose` lets the clients in, even if the service listens only on localhost.',
    `const options = ${inOneLine.length <= MAX_OPTIONS_CHARS ? inOneLine : `{\n  ${options.join(',\n  ')},\n}`};`,
    '',
    `${isCommonJs ? 'const define = async () =>' : 'export const system ='} defineProcesses({`,
    `  name: ${literal(guess.name)},`,
    ...(paceMs === undefined
      ? []
      : [`  paceMs: ${paceMs}, // The faults must last longer than the start of the service.`]),
    GOES_ON.trimEnd(),
    '  processes: {',
    ...ownHosts(guess).map((host) => hostLine(guess, host, file)),
    ...services.flatMap(({ maker, host }) =>
      maker === 'postgres'
        ? postgresLines(guess, host, file)
        : `    ${keyOf(host)}: ${maker === 'mailServer' ? '' : 'await '}${maker}(),`,
    ),
    ...guess.outside.map((host) => `    ${keyOf(host)}: recordedService(recorded, ${literal(host)}),`),
    ...(guess.standIns ?? []).map((host) => `    ${keyOf(host)}: httpService(${literal(ANY_ANSWER)}),`),
    '    clients: httpClients({',
    `      url: ${literal(urlOf(guess)).replace(/^\[ (.*) \]$/, '[$1]')},`,
    ...(isRecorded ? recordedClients(guess, replay) : ownClients(guess)),
    '});',
    ...(isCommonJs ? ['', 'exports.system = define();'] : []),
    '',
  ];
  return sealed(lines.join('\n'));
}

function hostLine(
  guess: Guess,
  { name, entry, env, worker = guess }: OwnHost,
  file: (path: string) => string,
): string {
  const differs = (option: keyof typeof worker): boolean => worker[option].join() !== guess[option].join();
  const more = [
    ...(Object.keys(env).length === 0 ? [] : [`env: { ...options.env, ${literal(env).slice(2)}`]),
    ...(['argv', 'envFiles'] as const)
      .filter(differs)
      .map((option) => `${option}: [${worker[option].map(literal).join(', ')}]`),
    ...(differs('preload') ? preloadOption(worker.preload, file) : []),
  ];
  return `    ${keyOf(name)}: await program(${file(entry)}, ${more.length === 0 ? 'options' : `{ ...options, ${more.join(', ')} }`}),`;
}

const LOGIN_EXAMPLE = [
  '      // The tests mock the login. Log in for all recorded requests, and remove their routes from `notReplayed`:',
  '      // login: {',
  '      //   requests: [',
  "      //     { path: '/signup', body: { email: 'ann@example.com', password: 'only-for-tests' } },",
  "      //     { path: '/login', body: { email: 'ann@example.com', password: 'only-for-tests' } },",
  '      //   ],',
  "      //   headers: { authorization: 'Bearer {{token}}' }, // Leave it out for a cookie. A fixed API key needs no `requests`.",
  '      // },',
];

/** An expression for a text. A path can have a private value, which the expression reads from its variable. */
function expressionOf(text: string, guess: Guess): string {
  const { privateNames = [], recorded = {} } = guess;
  const name = privateNames.find((each) => text.includes(recorded[each] ?? ''));
  if (name === undefined) return literal(text);
  return text
    .split(recorded[name] ?? '')
    .map((part) => expressionOf(part, guess))
    .join(` + recordedEnv(recorded)[${literal(name)}] + `);
}

function recordedClients(guess: Guess, replay: Replay | undefined): readonly string[] {
  const { prefix, path } = guess;
  const entry = ([route, text]: readonly [string, string]): string => {
    const key = expressionOf(route, guess);
    return `        ${key === literal(route) ? key : `[${key}]`}: ${expressionOf(text, guess)},`;
  };
  const option = (name: string, value: string | Readonly<Record<string, string>>): readonly string[] => {
    if (typeof value === 'string') return [`      ${name}: ${expressionOf(value, guess)},`];
    const entries = Object.entries(value).map(entry);
    return entries.length === 0 ? [`      ${name}: {},`] : [`      ${name}: {`, ...entries, '      },'];
  };
  return [
    '      recorded,',
    `      healthPath: ${expressionOf(path, guess)}, // It must answer again after the faults. Prefer a path that uses the database.`,
    ...(prefix === undefined ? [] : option('prefix', prefix)),
    ...((replay?.loggedOut.length ?? 0) > 0 ? LOGIN_EXAMPLE : []),
    '      // The routes that do not work as they did in the recording. Any other such route makes the verdict `unknown`.',
    ...(replay === undefined
      ? ['      // notReplayed: {}, // `wavetank init --retry` prints them.']
      : option('notReplayed', replay.routes.unlisted)),
    "      // ignore: ['audit_log', 'users.last_seen_at'], // Tables and columns that may differ.",
    '    }),',
    '  },',
  ];
}

function ownClients(guess: Guess): readonly string[] {
  return [
    '      // retries: 2, // As your real clients do. A repeated request must not take effect twice.',
    '      // `requests` are all that is tested. Add those that change data.',
    '      requests: {',
    `        get: { path: ${literal(guess.path)} },`,
    "        // create: { method: 'POST', path: '/items', body: { name: fc.string() } },",
    "        // read: ({ pick }) => ({ path: `/items/${pick('create').body.id}` }),",
    '      },',
    '    }),',
    '  },',
    '  // always: {',
    "  //   'no item is lost': ({ exchanges }) => !exchanges.some(({ name, status }) => name === 'read' && status === 404),",
    '  // },',
  ];
}

function postgresLines(guess: Guess, host: string, file: (path: string) => string): readonly string[] {
  const { schema, login, entry } = guess;
  const { env, preload, cwd } = loadingOfSchema(guess);
  const envFiles = envFilesOfSchema(guess);
  const ofScript = [
    ...(Object.keys(env).length === 0 ? [] : [`env: { ...options.env, ${literal(env).slice(2)}`]),
    ...(cwd === undefined ? [] : [`cwd: ${file(cwd)}`]),
    ...list(
      'envFiles',
      envFiles.join() === seenFrom(guess.cwd, guess.envFiles).join() ? [] : envFiles.map(literal),
    ),
    ...preloadOption(preload.length === 0 ? [] : [...guess.preload, ...preload], file),
  ];
  const prepare = (path: string, more: string): string =>
    `      prepare: await program(${file(path)}, { ...options, ${more} }),`;
  return [
    '    // See node_modules/wavetank/sim/docs/postgres.md.',
    `    ${keyOf(host)}: await postgres({`,
    ...Object.entries(login).map(([option, name]) => `      ${option}: ${literal(name)},`),
    ...(schema.type === 'recorded' ? [`      schema: ${file(`./${SCHEMA_FILE}`)},`] : []),
    ...(schema.type === 'sql' ? [`      schema: ${file(schema.path)},`] : []),
    ...(schema.type === 'program'
      ? [prepare(schema.entry, [...ofScript, `argv: [${schema.argv.map(literal).join(', ')}]`].join(', '))]
      : []),
    ...(schema.type === 'first start'
      ? [
          '      // The service makes its tables once, before all seeds. It ends where it would listen.',
          prepare(entry, "stubs: { 'net.Server.listen': () => process.exit(0) }"),
        ]
      : []),
    '      // Copy your production settings. Without this timeout, the locks of a lost client stay for hours.',
    '      settings: { tcp_keepalives_idle: 60 },',
    "      // always: { 'no debt': 'select balance >= 0, * from accounts' },",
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
    '// `wavetank init --record` runs all tests, and needs only the others.',
    'const simulated = process.env.WAVETANK_RECORDING ? test.skip : test;',
    `simulated('the service survives faults', ${isCommonJs ? 'async () => check(await ' : '() => check('}system, { seeds: 20 }));`,
    '',
  ].join('\n');
}
