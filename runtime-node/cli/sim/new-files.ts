/** The files of a new project. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../adapter/support/package-folder.js';
import { GOES_ON } from '../../tester/init/goes-on.js';

/** The export of each example. */
export const EXAMPLES = {
  'job-queue': 'jobQueue',
  ledger: 'ledger',
  'rate-limiter': 'rateLimiter',
  'quorum-register': 'system',
  'primary-backup-log': 'system',
  'replicated-queue': 'system',
  'replicated-registry': 'system',
  'sharded-bank': 'system',
  bank: 'system',
  orders: 'system',
} as const;
/** The examples that are applications of several entities. They need Zod, and have no planted bug. */
export const APPLICATIONS: readonly string[] = ['bank', 'orders'];
/** An example of several ordinary programs, in a folder. */
export const PROGRAMS_EXAMPLE = 'lock-worker';
/** An HTTP service with a real database, in a folder. */
export const POSTGRES_EXAMPLE = 'postgres';
/** An HTTP service with ordinary tests and a race, in a folder. `wavetank init` is left to the user. */
export const TICKETS_EXAMPLE = 'tickets';
/** Fastify needs the second package, whose later versions need Node 22. */
const FASTIFY = ['fastify', 'light-my-request'];
export type Example =
  keyof typeof EXAMPLES | typeof PROGRAMS_EXAMPLE | typeof POSTGRES_EXAMPLE | typeof TICKETS_EXAMPLE;

type Manifest = Readonly<
  Record<'engines' | 'dependencies' | 'devDependencies', Readonly<Record<string, string>>>
>;

function read(file: string): string {
  return readFileSync(join(packageFolder(), file), 'utf8');
}

export function json(value: object): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}

/** A new project takes the versions of Node and of its dependencies from this package. */
export function ownManifest(): {
  readonly engines: object;
  readonly versionsOf: (...names: readonly string[]) => object;
} {
  const { engines, dependencies, devDependencies } = JSON.parse(read('package.json')) as Manifest;
  return {
    engines,
    versionsOf: (...names) =>
      Object.fromEntries(names.map((each) => [each, dependencies[each] ?? devDependencies[each]])),
  };
}

export function commonFiles(): Readonly<Record<string, string>> {
  return {
    'tsconfig.json': json({ compilerOptions: COMPILER_OPTIONS }),
    '.gitignore': 'node_modules/\ndist/\nwavetank.*.old\n',
  };
}

/** The files by path. */
export function projectFiles(
  name: string,
  example: Example,
  wavetank: string,
): Readonly<Record<string, string>> {
  const { engines, versionsOf } = ownManifest();
  const source = (file: string): string =>
    read(`runtime-node/examples/${file}`)
      .replace('PLANTED_BUG: boolean = true', 'PLANTED_BUG: boolean = false')
      .replace(/(?<=^export const system = define\w+(?:<\w+>)?\(\{\n {2}name: .*\n)/m, GOES_ON)
      .replace('entitySystem(parts, properties)', `entitySystem(parts, {\n  ...properties,\n${GOES_ON}})`);
  const hasPostgres = example === POSTGRES_EXAMPLE;
  const isService = example !== PROGRAMS_EXAMPLE && !hasPostgres;
  const common = commonFiles();
  const filesIn = (folder: string, textOf: (file: string) => string): object =>
    Object.fromEntries(
      readdirSync(join(packageFolder(), 'runtime-node/examples', folder)).map((file) => [
        file,
        textOf(`${folder}/${file}`),
      ]),
    );
  if (example === TICKETS_EXAMPLE)
    return {
      ...filesIn(example, (file) => read(`runtime-node/examples/${file}`)),
      ...common,
      'README.md': `# ${name}\n${TICKETS_README}`,
      '.github/workflows/ci.yml': workflowOf(STEPS.compared),
      'package.json': json({
        name,
        private: true,
        type: 'module',
        engines,
        scripts: { start: 'tsc --noEmit false --outDir dist && node dist/server.js', test: 'vitest run' },
        dependencies: versionsOf(...FASTIFY, 'pg'),
        devDependencies: { ...versionsOf('@types/node', '@types/pg', 'typescript', 'vitest'), wavetank },
      }),
    };
  const isApplication = APPLICATIONS.includes(example);
  const own = isService
    ? {
        'service.ts': source(`${isApplication ? 'applications/' : ''}${example}.ts`),
        ...(isApplication && {
          'system.ts': source(`applications/${example}.system.ts`).replace(`./${example}.js`, './service.js'),
        }),
        'service.test.ts': testOf(EXAMPLES[example], isApplication ? 'system' : 'service', 100),
        'README.md': `# ${name}\n${README}${example === 'orders' ? PAYMENTS : isApplication ? '' : PLANT}${isApplication ? SYSTEM : ''}${guideOf(example)}`,
      }
    : {
        ...filesIn(example, source),
        'system.test.ts': testOf('system', 'system', 10),
        'README.md': `# ${name}\n${hasPostgres ? POSTGRES_README : PROGRAMS_README}`,
      };
  return {
    ...own,
    'package.json': json({
      name,
      private: true,
      type: 'module',
      engines,
      scripts: {
        start: isService
          ? 'wavetank up --system service.ts'
          : hasPostgres
            ? 'tsc --noEmit false --outDir dist && node dist/migrate.js && node dist/server.js'
            : 'wavetank up',
        test: 'tsc && vitest run .test.ts',
        sim: `wavetank sim --system ${isService && !isApplication ? 'service' : 'system'}.ts --seeds ${isService ? 1000 : 100}${isService && EXAMPLES[example] !== 'system' ? ' --keep-going' : ''}`,
      },
      dependencies: {
        ...(isService && versionsOf('fast-check')),
        ...(hasPostgres ? versionsOf(...FASTIFY, 'kysely', 'pg') : { wavetank }),
        ...(example === 'sharded-bank' && versionsOf('immer')),
        ...(isApplication && versionsOf('zod')),
      },
      devDependencies: {
        ...versionsOf('@types/node', 'typescript', 'vitest'),
        ...(hasPostgres && { ...versionsOf('@types/pg', 'fast-check'), wavetank }),
      },
    }),
    ...common,
    '.github/workflows/ci.yml': workflowOf(STEPS.seeded),
  };
}

/** Wavetank only strips the types from a file. The last two options make the compiler refuse syntax that needs more. */
const COMPILER_OPTIONS = {
  target: 'esnext',
  module: 'nodenext',
  types: ['node'],
  strict: true,
  noEmit: true,
  skipLibCheck: true,
  erasableSyntaxOnly: true,
  verbatimModuleSyntax: true,
};

/**
 * The text of the project's test. An example that exports only an entity has no system in which to set `keepGoing`, so its test
 * sets it.
 */
function testOf(exported: string, module: string, seeds: number): string {
  return `import { test } from 'vitest';
import { check } from 'wavetank/test';
import { ${exported} } from './${module}.js';

test('the ${module} is correct under crashes and faults of the network, disks and clocks', () =>
  check(${exported}, { seeds: ${seeds}${exported === 'system' ? '' : ', keepGoing: true'} }));
`;
}

const STEPS = {
  seeded: `      - run: npm test
      - run: npm run sim -- --from 101 # The test has run the first seeds.`,
  compared: `      - run: npm test -- --exclude wavetank.test.mjs
      # Commit the files of \`wavetank init\`. Findings appear as annotations, and code scanning can take the SARIF file.
      - if: github.event_name == 'pull_request'
        run: |
          git fetch --depth 1 origin "$GITHUB_BASE_REF"
          npx wavetank sim --since FETCH_HEAD --sarif wavetank-failure-files/all.sarif
      - if: github.ref_name == github.event.repository.default_branch
        run: npx wavetank sim --sarif wavetank-failure-files/all.sarif`,
};

const workflowOf = (steps: string): string => `name: CI
on: [push, pull_request]
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
${steps}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failures
          path: wavetank-failure-files/
`;

const README = `
A replicated service on Wavetank. All of it is in \`service.ts\`.

\`\`\`sh
npm install
npm test      # types, and 100 simulated runs; a failure is shrunk and explained
npm run sim   # 1,000 runs, on all cores
npm start     # three real processes, data in .wavetank/
\`\`\`

`;
const PAYMENTS = `
The simulator uses the fake of the payment service. \`npm start\` needs a real one: set \`PAYMENTS\` to its base URL.
It gets \`POST /charge\` and \`POST /void\`.
`;

const SYSTEM = '`system.ts` gives the service and its properties to the simulator.\n';
const PLANT = 'Set `PLANTED_BUG` in `service.ts` to `true` to see the simulator find a bug.\n';

const GUIDES: Readonly<Partial<Record<Example, string>>> = {
  'replicated-queue': 'runtime-node/docs/replicated.md',
  'replicated-registry': 'runtime-node/docs/replicated.md',
  'sharded-bank': 'runtime-node/docs/replicated.md',
  'quorum-register': 'sim/docs/own-machine.md',
  'primary-backup-log': 'sim/docs/own-machine.md',
};

function guideOf(example: Example): string {
  return `[The guide](node_modules/wavetank/${GUIDES[example] ?? 'runtime-node/docs/getting-started.md'}) has the next steps.\n`;
}

const PROGRAMS_README = `
Ordinary programs in Wavetank's simulator. \`worker.ts\` holds a lock while it changes the value in \`counter.ts\`.
\`system.ts\` runs both with three Wavetank nodes on simulated hosts, and checks that no update is lost.

\`\`\`sh
npm install
npm test      # types, and 10 simulated runs; a failure is shrunk and explained
npm run sim   # 100 runs, on all cores
npm start     # three real nodes, data in .wavetank/
\`\`\`

Set \`PLANTED_BUG\` in \`counter.ts\` to \`true\` to leave out the fencing check, and see the simulator lose an update.
With Node 24, \`node counter.ts\` and \`node worker.ts\` run the programs against the real nodes.
[Programs](node_modules/wavetank/sim/docs/programs.md) says what is simulated.
`;

const POSTGRES_README = `
An HTTP service with Kysely and migrations. \`system.ts\` runs it unchanged with your installed Postgres in Wavetank's
simulator, and checks that no update is lost. That needs Linux, Postgres 15 or later, and a C compiler.

\`\`\`sh
npm install
npm test      # types, and 10 simulated runs; a failure is shrunk and explained
npm run sim   # 100 runs, on all cores
npm start     # the service itself, on the database of DATABASE_URL
\`\`\`

Set \`PLANTED_BUG\` in \`server.ts\` to \`true\` to read without a lock, and see the simulator lose an update.
[The guide](node_modules/wavetank/sim/docs/postgres.md) explains each step.
`;

const TICKETS_README = `
An HTTP service with Fastify, Postgres and ordinary tests. The tests pass, and the service sells one ticket too many.

\`\`\`sh
npm install
npx wavetank init   # records the tests
npx wavetank sim    # finds the race
\`\`\`

You need Linux, an installed Postgres 15 or later, and a C compiler. The tests start a temporary Postgres. With \`DATABASE_URL\`,
they use that database instead, and stop if it has tables \`events\` or \`tickets\` that they did not make.
Set \`PLANTED_BUG\` in \`app.ts\` to \`false\` to fix the race.
[The guide](node_modules/wavetank/sim/docs/two-commands.md) explains each step.
`;
