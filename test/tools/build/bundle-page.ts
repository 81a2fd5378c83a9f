/** A step of `npm run build`: puts the compiled page, its worker and its style into one file. */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { rolldown, type Plugin } from 'rolldown';
import { PAGE_FILE } from '../../../runtime-node/service/http/page-file.js';
import { readCatalog } from '../../../runtime-node/tools/gallery/catalog.js';
import { MODULES_OF_CORE } from './bundle-core.js';
import { packagesOf } from './licenses.js';

const BUILT = join(import.meta.dirname, '../../../runtime-node/tools/page');
const SOURCES = join(BUILT, '../../../../runtime-node/tools/page/browser');
const libraries = new Set(packagesOf(MODULES_OF_CORE));

const catalog = await readCatalog();

/** Makes the module `wavetank:gallery`, which has the notes and saved failures of all bugs, and the systems of the protocols. */
const gallery: Plugin = {
  name: 'gallery',
  resolveId: (id) => (id === 'wavetank:gallery' ? '\0gallery' : null),
  load(id) {
    if (id !== '\0gallery') return null;
    const read = (file: string): unknown =>
      existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
    const imports = catalog.flatMap(({ systemFile, reportFile }, i) =>
      reportFile === undefined ? `import { system as system${i} } from ${JSON.stringify(systemFile)};` : [],
    );
    const bugs = catalog.map(({ notes, variant, scenarioFile, reportFile }, i) =>
      reportFile === undefined
        ? `{ system: system${i}, ...${JSON.stringify({ notes, variant, scenario: read(scenarioFile) })} }`
        : JSON.stringify({ notes, report: read(reportFile) }),
    );
    return `${imports.join('\n')}\nexport const GALLERY = [${bugs.join(',\n')}];`;
  },
};

/** The panels need a few small files of `core` and `sim`. In `dist`, those lead to bundles, and so to a second copy of the simulator. */
const fromSources: Plugin = {
  name: 'from-sources',
  resolveId: (id, importer = '') =>
    importer.startsWith(join(BUILT, 'browser')) && id.startsWith('../../../../')
      ? join(SOURCES, id.replace(/\.js$/, '.ts'))
      : null,
};

/** In `dist`, a library is already bundled for Node, and no longer shows whose licence it needs. */
const unbundled: Plugin = {
  name: 'unbundled',
  resolveId: (id) =>
    id.includes('/libraries/')
      ? join(SOURCES, '../../../adapter/libraries', basename(id).replace(/js$/, 'ts'))
      : null,
};

async function bundle(entry: string, plugin: Plugin, define: Record<string, string> = {}): Promise<string> {
  const build = await rolldown({
    input: join(BUILT, 'browser', entry),
    platform: 'browser',
    transform: { define },
    plugins: [unbundled, plugin],
  });
  const [{ code, moduleIds }] = (await build.generate({ format: 'iife', minify: true })).output;
  await build.close();
  for (const folder of packagesOf(moduleIds)) libraries.add(folder);
  return code;
}

/** The licences of the libraries ask that their text comes with every copy. */
function licenceOf(folder: string): string {
  const file = readdirSync(folder).find((name) => /^licen[cs]e/i.test(name));
  const text = readFileSync(join(folder, file ?? 'README.md'), 'utf8');
  return `${basename(folder)}\n\n${file === undefined ? text.slice(text.lastIndexOf('Copyright')) : text}`;
}

const page = await bundle('main.js', fromSources, {
  WORKER_CODE: JSON.stringify(await bundle('worker.js', gallery)),
  GALLERY_MENU: JSON.stringify(catalog.map(({ notes: { id, about } }) => ({ id, about }))),
});
const script = page.replace(/<(?=\/?script|!--)/gi, '\\x3c');
const parts: Readonly<Record<string, string>> = {
  SCRIPT_HASH: createHash('sha256').update(script).digest('base64'),
  '<!-- style -->': `<style>${readFileSync(join(SOURCES, 'style.css'), 'utf8')}</style>`,
  '<!-- script -->': `<script>${script}</script>`,
  '<!-- licences -->': `<!--\n${[...libraries].map(licenceOf).join('\n').replaceAll('-->', '')}-->`,
};
const template = readFileSync(join(SOURCES, 'index.html'), 'utf8');
mkdirSync(dirname(PAGE_FILE), { recursive: true });
writeFileSync(
  PAGE_FILE,
  template.replace(/SCRIPT_HASH|<!-- \w+ -->/g, (name) => parts[name] ?? name),
);
