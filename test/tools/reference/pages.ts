/** The generated pages of the reference. `npm run reference` writes them, and a test fails when one is out of date. */

import { ENTRIES, pageOf } from './typescript/entries.js';

/** Relative to the root of the repository. */
export const REFERENCE_FOLDER = 'runtime-node/docs/reference';

/** The generator of each page, by file name. */
export const PAGES: Readonly<Record<string, () => Promise<string>>> = {
  'commands.md': async () => (await import('./commands.js')).commandsPage(),
  'rest.md': async () => (await import('./rest.js')).restPage(),
  'openapi.json': async () => (await import('./openapi.js')).openApiFile(),
  'grpc.md': async () => (await import('./grpc.js')).grpcPage(),
  'result-codes.md': async () => (await import('./result-codes.js')).resultCodesPage(),
  'settings.md': async () => (await import('./settings.js')).settingsPage(),
  'metrics.md': async () => (await import('./metrics.js')).metricsPage(),
  'typescript.md': async () => (await import('./typescript/pages.js')).indexPage(),
  ...Object.fromEntries(
    Object.keys(ENTRIES).map((entry) => [
      pageOf(entry),
      async (): Promise<string> => (await import('./typescript/pages.js')).entryPage(entry),
    ]),
  ),
};

/** The generator of each generated source file, by path. */
export const SOURCES: Readonly<Record<string, () => Promise<string>>> = {
  'core/wire/wavetank.proto': async () => (await import('./wire/schema-file.js')).schemaFile(),
  'core/wire/schema/unrolled.generated.ts': async () => (await import('./wire/unrolled.js')).unrolledFile(),
  'runtime-node/store/rest/route-fields.generated.ts': async () =>
    (await import('./rest/route-fields.js')).routeFieldsFile(),
  'test/project/public-api.txt': async () => (await import('./api/report.js')).apiReport(),
};
