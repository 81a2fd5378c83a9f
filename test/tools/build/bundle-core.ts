/**
 * A step of `npm run build`: makes the JavaScript of `core` and `sim`, for which tsc writes only the types.
 *
 * Their code goes into a few bundles. Node loads those faster than hundreds of modules, and V8 runs them faster. Each module keeps a
 * file in `dist`, which exports its names from the bundle.
 */

import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { productOf, type Product } from '../../project/folders.js';
import { asciiOnly } from './ascii-only.js';

const ROOT = join(import.meta.dirname, '../../../..');
const FOLDERS = ['core', 'sim'];
/** The libraries that stay installed. We use a fiftieth of the others, so they are bundled. */
const LIBRARY = /^(?!@noble\/hashes|protobufjs|long$|seedrandom)[@a-z](?!:)/i;

/**
 * A module goes into a bundle of the first user that imports it, directly or not. So a client does not load the whole core, and a
 * node does not load the simulator. A module that none of them imports stays in its own file.
 */
const USERS = {
  // `wavetank serve` reads these for every system.
  flags: ['core/settings/tuning.ts', 'core/settings/removed.ts', 'core/messages/thread-post.ts'],
  client: [
    'runtime-node/client/index.ts',
    'runtime-node/cli/cluster/status.ts',
    'runtime-node/cli/cluster/up.ts',
  ],
  node: ['runtime-node/store/server.ts', 'runtime-node/store/grpc/server.ts'],
  // These are loaded into the user's tests and into simulated processes.
  wire: ['sim/tester/protocols/postgres-wire.ts', 'sim/tester/protocols/resp.ts'],
  simulator: ['sim/index.ts'],
  replicated: ['sim/replicated/define.ts'],
};

/** Each product has its own bundles, in the order of their imports. So the framework loads without the others. */
const PREFIXES: Readonly<Record<Product, string>> = {
  framework: 'framework-',
  tester: 'tester-',
  store: '',
  tools: 'tools-',
};

/** The name of the bundle, by the path of a module. */
async function planBundles(): Promise<ReadonlyMap<string, string>> {
  const imports = new Map<string, readonly string[]>();
  await build({
    cwd: ROOT,
    input: Object.values(USERS)
      .flat()
      .map((file) => join(ROOT, file)),
    external: (id) => id.startsWith('node:') || LIBRARY.test(id),
    plugins: [{ name: 'imports', moduleParsed: ({ id, importedIds }) => void imports.set(id, importedIds) }],
    write: false,
  });
  const bundles = new Map<string, string>();
  for (const [user, files] of Object.entries(USERS)) {
    const reached = new Set(files.map((file) => join(ROOT, file)));
    for (const id of reached) {
      for (const imported of imports.get(id) ?? []) reached.add(imported);
      const folder = FOLDERS.find((name) => id.startsWith(join(ROOT, name, '/')));
      if (folder !== undefined && !bundles.has(id))
        bundles.set(id, `${folder}/${PREFIXES[productOf(relative(ROOT, id))]}${user}.bundle`);
    }
  }
  return bundles;
}

/**
 * V8 looks up an exported function at every call, but takes any other function of the same file for a constant. So a bundle exports copies
 * of its names. No module exports a variable that changes.
 */
const exportCopies: Plugin = {
  name: 'export-copies',
  renderChunk(code, { isEntry }) {
    const exported = /^export \{ (.*) \};\s*$/m.exec(code);
    if (isEntry || exported === null) return null;
    const copies = (exported[1] ?? '').split(', ').map((item) => {
      const [local, name = local] = item.split(' as ');
      return { declaration: `var ${local}$$${name} = ${local};`, item: `${local}$$${name} as ${name}` };
    });
    const lines = [
      ...copies.map(({ declaration }) => declaration),
      `export { ${copies.map(({ item }) => item).join(', ')} };`,
    ];
    // Only the last line changes, so the source map stays right.
    return { code: code.replace(exported[0], () => lines.join('\n')), map: null };
  },
};

const modules = FOLDERS.flatMap((folder) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.d.ts'))
    .map((name) => join(ROOT, folder, name)),
).sort();
const bundles = await planBundles();
// A group also takes what its modules import, unless an earlier group has it.
const groups = Object.values(PREFIXES)
  .flatMap((prefix) => Object.keys(USERS).map((user) => prefix + user))
  .flatMap((name) => FOLDERS.map((folder) => `${folder}/${name}.bundle`))
  .map((name) => ({ name, test: (id: string): boolean => bundles.get(id) === name }));

const { output } = await build({
  cwd: ROOT,
  input: Object.fromEntries(modules.map((file) => [relative(ROOT, file).replace(/\.ts$/, ''), file])),
  platform: 'neutral',
  external: LIBRARY,
  preserveEntrySignatures: 'strict',
  plugins: [exportCopies, asciiOnly],
  output: {
    dir: join(ROOT, 'dist'),
    // The bundler's own helpers have no folder, and the package has no file at the top of `dist`.
    chunkFileNames: ({ name }) => (name.includes('/') ? '[name].js' : 'core/[name].js'),
    codeSplitting: { groups },
    minifyInternalExports: false,
    comments: false,
    // Short local names save a quarter of the size. Lines and the names of functions stay, so stack traces are readable.
    minify: {
      compress: false,
      mangle: { keepNames: true },
      codegen: { removeWhitespace: false },
    },
    sourcemap: true,
    sourcemapExcludeSources: true,
    // Unlike a `const`, a `var` needs no check that it is initialized.
    topLevelVar: true,
  },
});

/** The paths of the bundled files. Whatever has a copy of `core` or `sim` needs the licences of the libraries among them. */
export const MODULES_OF_CORE: readonly string[] = output.flatMap((file) =>
  file.type === 'chunk' ? file.moduleIds : [],
);
