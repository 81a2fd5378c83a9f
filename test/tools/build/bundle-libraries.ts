/**
 * A step of `npm run build`: replaces each built file of `runtime-node/adapter/libraries` with a bundle of the libraries that it names.
 *
 * Installed, those libraries are about 95 packages and 70 MB. Most of that is types, source maps and code that we never load.
 */

import { readdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build, type Plugin } from 'rolldown';
import { asciiOnly } from './ascii-only.js';
import { MODULES_OF_CORE } from './bundle-core.js';
import { BETWEEN_LICENSES, licensesOf, packagesOf } from './licenses.js';

const ROOT = join(import.meta.dirname, '../../../..');
const FOLDER = 'runtime-node/adapter/libraries';

/** The gRPC library needs the first for channelz and ORCA, the Lua engine two for files and terminals, and pg two for other platforms. We use none of that. */
const NEVER_LOADED = /^(@grpc\/proto-loader|readline-sync|tmp|pg-native|pg-cloudflare)$/;

const withoutUnused: Plugin = {
  name: 'without-unused',
  resolveId: { filter: { id: NEVER_LOADED }, handler: (id) => `\0unused:${id}` },
  load: {
    filter: { id: /^\0unused:/ },
    handler: (id) => `throw new Error('${id.split(':')[1]} is not bundled'); module.exports = {};`,
  },
};

/** The bundler follows calls of `require` only if the module does not define it. */
const followRequire: Plugin = {
  name: 'follow-require',
  transform: {
    filter: { id: /adapter[\\/]libraries/ },
    handler: (code) => code.replace('const require = createRequire(import.meta.url);', ''),
  },
};

/** @returns the paths of the bundled files. */
async function bundle(file: string): Promise<readonly string[]> {
  const { output } = await build({
    cwd: ROOT,
    input: join(FOLDER, file),
    platform: 'node',
    plugins: [withoutUnused, followRequire, asciiOnly],
    output: {
      file: join(ROOT, 'dist', FOLDER, file.replace(/ts$/, 'js')),
      codeSplitting: false,
      comments: false,
      postBanner: ({ moduleIds }) =>
        packagesOf(moduleIds)
          .map((folder) => `// ${relative(ROOT, folder).replaceAll('\\', '/')}`)
          .join('\n'),
      // The names of functions stay, so stack traces are readable.
      minify: { compress: false, mangle: { keepNames: true }, codegen: { removeWhitespace: true } },
    },
  });
  return output[0].moduleIds;
}

const modules = await Promise.all(readdirSync(join(ROOT, FOLDER)).map(bundle));
writeFileSync(
  join(ROOT, 'dist', FOLDER, 'LICENSES.txt'),
  licensesOf([...modules.flat(), ...MODULES_OF_CORE]).join(BETWEEN_LICENSES),
);
