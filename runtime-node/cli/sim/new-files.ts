/** The files of a new project. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** What each example exports. */
export const EXAMPLES = {
  'job-queue': 'jobQueue',
  ledger: 'ledger',
  'rate-limiter': 'rateLimiter',
  'quorum-register': 'system',
  'primary-backup-log': 'system',
} as const;
export type Example = keyof typeof EXAMPLES;

type Manifest = Readonly<
  Record<'engines' | 'dependencies' | 'devDependencies', Readonly<Record<string, string>>>
>;

export function packageFolder(): string {
  return dirname(createRequire(import.meta.url).resolve('wavetank/package.json'));
}

/** By their paths. */
export function projectFiles(
  name: string,
  example: Example,
  wavetank: string,
): Readonly<Record<string, string>> {
  const read = (file: string): string => readFileSync(join(packageFolder(), file), 'utf8');
  const json = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;
  const { engines, dependencies, devDependencies } = JSON.parse(read('package.json')) as Manifest;
  return {
    'package.json': json({
      name,
      private: true,
      type: 'module',
      engines,
      scripts: {
        start: 'wavetank up --system service.ts',
        test: 'tsc && vitest run .test.ts',
        sim: 'wavetank sim --system service.ts --seeds 1000',
      },
      dependencies: { 'fast-check': dependencies['fast-check'], wavetank },
      devDependencies: Object.fromEntries(
        ['@types/node', 'typescript', 'vitest'].map((tool) => [tool, devDependencies[tool]]),
      ),
    }),
    'tsconfig.json': json({ compilerOptions: COMPILER_OPTIONS }),
    'service.ts': read(`runtime-node/examples/${example}.ts`).replace(
      'PLANTED_BUG: boolean = true',
      'PLANTED_BUG: boolean = false',
    ),
    'service.test.ts': testOf(EXAMPLES[example]),
    '.github/workflows/ci.yml': WORKFLOW,
    '.gitignore': 'node_modules/\ndist/\n.wavetank/\nwavetank-failure-*\n',
    'README.md': `# ${name}\n${README}`,
  };
}

/** Wavetank only takes the types out of a file. The last two options make the compiler refuse what needs more. */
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

function testOf(exported: string): string {
  const isEntity = exported !== 'system';
  return `import fc from 'fast-check';
import { expect, test } from 'vitest';
import { ${isEntity ? 'entitySystem, ' : ''}runSystem, storm } from 'wavetank';
import { ${exported} } from './service.js';
${isEntity ? `\nconst system = entitySystem([${exported}]);\n` : ''}
test('the service is correct under crashes and faults of the network, disks and clocks', { timeout: 600_000 }, () => {
  fc.assert(
    fc.property(storm(system), (scenario) => {
      const { verdict, failure } = runSystem(system, scenario);
      expect(verdict, failure && \`\${failure.property}\\n\${failure.detail}\`).toBe('valid');
    }),
    { numRuns: 20 },
  );
});
`;
}

const WORKFLOW = `name: CI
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
      - run: npm test
      - run: npm run sim
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failures
          path: wavetank-failure-*
`;

const README = `
A replicated service on Wavetank. All of it is in \`service.ts\`.

\`\`\`sh
npm install
npm test      # types, and the property test on a simulated cluster
npm run sim   # 1,000 simulated runs; a failure is shrunk and explained
npm start     # three real processes, data in .wavetank/
\`\`\`

Set \`PLANTED_BUG\` in \`service.ts\` to \`true\` to see the simulator find a bug.
[Getting started](node_modules/wavetank/runtime-node/docs/getting-started.md) goes on from there.
`;
