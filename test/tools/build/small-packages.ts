/**
 * A step of `npm run build`: the packages for production code, in `dist/packages`. Each has entries of `wavetank`, as ES modules
 * and as CommonJS. Libraries are bundled, so they have no dependencies.
 */

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { declarationsFor } from './declarations.js';
import { BETWEEN_LICENSES, licensesOf } from './licenses.js';

const ROOT = join(import.meta.dirname, '../../../..');
const TARGET = join(ROOT, 'dist/packages');

interface SmallPackage {
  readonly description: string;
  /** The folders of `runtime-node` that have the entries, by the names of the built files. */
  readonly entries: { readonly index: string } & Readonly<Record<string, string>>;
}

const PACKAGES: Readonly<Record<string, SmallPackage>> = {
  facts: {
    description: "Tells Wavetank's simulator what a program did. Outside the simulator it does nothing.",
    entries: { index: 'facts' },
  },
  client: {
    description: 'The clients of a Wavetank cluster, and the definitions of entities, effects and workflows.',
    entries: { index: 'client', browser: 'browser' },
  },
};

/** CommonJS is at the top of a package, where tools that do not know `exports` find it. */
const FORMATS = [
  { format: 'esm', condition: 'import', folder: './esm', top: '..' },
  { format: 'cjs', condition: 'require', folder: '.', top: '.' },
] as const;

/** The types of the clients name `AsyncDisposable`, which no `target` includes. */
const DISPOSABLE = '/// <reference lib="esnext.disposable" />\n';

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const json = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;

async function buildPackage(name: string, small: SmallPackage): Promise<void> {
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(TARGET, name, file)), { recursive: true });
    writeFileSync(join(TARGET, name, file), text);
  };
  const entries = Object.entries(small.entries);
  const types = declarationsFor(
    join(ROOT, 'dist'),
    entries.map(([, source]) => `runtime-node/${source}/index.d.ts`),
  );
  const modules: string[] = [];
  for (const [entry, source] of entries) {
    const bundle = await rolldown({
      cwd: ROOT,
      input: `runtime-node/${source}/index.ts`,
      platform: source === 'client' ? 'node' : 'neutral',
      // Node 20 has no `await using`.
      transform: { target: 'es2023' },
    });
    for (const { format, folder, top } of FORMATS) {
      const { output } = await bundle.generate({
        format,
        strict: true,
        codeSplitting: false,
        comments: false,
      });
      modules.push(...output[0].moduleIds);
      write(`${folder}/${entry}.js`, output[0].code);
      write(
        `${folder}/${entry}.d.ts`,
        `${DISPOSABLE}export * from '${top}/types/runtime-node/${source}/index.js';\n`,
      );
    }
    await bundle.close();
  }
  for (const [file, text] of types) write(`types/${file}`, text);
  write('esm/package.json', json({ type: 'module', sideEffects: false }));
  write('package.json', json(manifestOf(name, small)));
  write('LICENSE', [read('LICENSE'), ...licensesOf(modules)].join(BETWEEN_LICENSES));
  write('README.md', `# wavetank-${name}\n\n${small.description}\n\n${SEE}\n`);
}

const SEE = 'The manual is in the package `wavetank`. Begin with `runtime-node/docs/install.md`.';

function manifestOf(name: string, { description, entries }: SmallPackage): object {
  const { version, license, engines } = JSON.parse(read('package.json')) as Readonly<Record<string, unknown>>;
  const exported = Object.keys(entries).map((entry): [string, object] => [
    entry === 'index' ? '.' : `./${entry}`,
    Object.fromEntries(FORMATS.map(({ condition, folder }) => [condition, `${folder}/${entry}.js`])),
  ]);
  return {
    name: `wavetank-${name}`,
    version,
    description,
    license,
    engines,
    type: 'commonjs',
    main: './index.js',
    types: './index.d.ts',
    exports: { ...Object.fromEntries(exported), './package.json': './package.json' },
    sideEffects: false,
  };
}

rmSync(TARGET, { recursive: true, force: true });
await Promise.all(Object.entries(PACKAGES).map(([name, small]) => buildPackage(name, small)));
