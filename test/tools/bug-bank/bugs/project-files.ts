/** Mistakes in the handling of a user's code, settings and requests. No sweep reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const PROJECT_FILES: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tester/programs/typescript.test.ts': [
    bug(
      'star-import-not-callable',
      '`import * as` never gives a function',
      edit('runtime-node/tester/programs/loader/importable.ts', '? this.lacksInterop :', '? false :'),
    ),
    bug(
      'star-import-without-methods',
      '`import * as` loses the methods of an instance',
      edit('runtime-node/tester/programs/loader/importable.ts', '&& isInstance(exports)', '&& false'),
    ),
    bug(
      'star-import-adds-default',
      'a compiled module gets a default export',
      edit(
        'runtime-node/tester/programs/loader/importable.ts',
        'return Object.keys(exports);',
        "return ['default', ...Object.keys(exports)];",
      ),
    ),
    bug(
      'package-misses-source',
      "a package cannot load the project's TypeScript",
      edit('runtime-node/service/modules/resolve-module.ts', 'if (source === undefined) throw', 'throw'),
    ),
    bug(
      'index-loses-exports',
      '`export *` loses the names of CommonJS',
      edit('runtime-node/tester/programs/loader/es-module.ts', 'this.#incomplete.push(namespace);', ''),
    ),
    bug(
      'imported-type-refused',
      'the import of a type must have a value',
      edit('runtime-node/tester/programs/loader/es-module.ts', '!this.source.mayBeType(local)', 'true'),
    ),
    bug(
      'early-export-throws',
      'an export throws when a cycle reads it',
      edit(
        'runtime-node/tester/programs/loader/es-module.ts',
        'this.#own(own)',
        'this.context.bindings[own]',
      ),
    ),
    bug(
      'enum-is-object',
      'an imported enum has the metadata Object',
      edit('runtime-node/service/modules/compile-types.ts', '$1__typeOfEnum($2)', '$1Object'),
    ),
    bug(
      'compiler-error-has-frames',
      'a missing compiler shows our frames',
      edit('runtime-node/service/modules/compile-types.ts', '{ stack: String(error) }', '{}'),
    ),
  ],
  'test/runtime-node/cli/load-errors.test.ts': [
    bug(
      'own-frame-shown',
      'a failing migration shows our frame',
      edit('runtime-node/adapter/support/user-frame.ts', '!OURS.test(line)', 'true'),
    ),
  ],
  'test/runtime-node/tester/programs/env-file.test.ts': [
    bug(
      'env-file-ignores-cr',
      'CR ends no line of a .env file',
      edit('runtime-node/adapter/support/env-file.ts', 'parse(text)', "parse(text.replaceAll('\\r', ''))"),
    ),
  ],
  'test/runtime-node/tester/init/compose.test.ts': [
    bug(
      'compose-without-anchors',
      'merged variables are lost',
      edit('runtime-node/tester/init/yaml.ts', 'merge: true', 'merge: false'),
    ),
  ],
  'test/runtime-node/tester/init/start-script.test.ts': [
    bug(
      'script-expansion-refused',
      'a start script cannot have an expansion',
      edit('runtime-node/tester/programs/node/children/shell-syntax.ts', 'take(AS_WRITTEN)', 'undefined'),
    ),
  ],
  'test/runtime-node/tester/requests/exchanges.test.ts': [
    bug(
      'embedded-value-not-linked',
      'tokens of pages, cookies and redirects stay as recorded',
      edit('runtime-node/tester/requests/exchanges.ts', '[...values, ...embedded]', 'values'),
    ),
    bug(
      'fixed-segment-linked',
      'a fixed word of a redirect is linked',
      edit('runtime-node/tester/requests/exchanges.ts', '!GENERATED.test(text)', 'false'),
    ),
    bug(
      'small-id-linked-by-chance',
      'an id is linked to another kind of thing',
      edit('runtime-node/tester/requests/exchanges.ts', 'SMALL.test(text)', 'false'),
    ),
  ],
  'test/runtime-node/tester/requests/sources.test.ts': [
    bug(
      'old-csrf-token-untold',
      'a token without a link gets no note',
      edit('runtime-node/tester/requests/sources/har.ts', 'if (FIXED_TOKEN', 'if (false && FIXED_TOKEN'),
    ),
    bug(
      'login-parameter-ignored',
      'a header parameter gets no token',
      edit('runtime-node/tester/requests/sources/openapi.ts', '...logins,', ''),
    ),
    bug(
      'placeholder-sent',
      'the example "any" is sent',
      edit('runtime-node/tester/requests/sources/schema-sample.ts', "given === 'any'", 'false'),
    ),
    bug(
      'one-request-refuses-file',
      'one mistake refuses a .http file',
      edit('runtime-node/tester/requests/sources/http-file.ts', '!(error instanceof BadRequest)', 'true'),
    ),
    bug(
      'assertion-sent',
      'an assertion of httpyac is sent',
      edit('runtime-node/tester/requests/sources/httpyac.ts', "return '';", 'return line;'),
    ),
  ],
  'test/runtime-node/tester/databases/migrations.test.ts': [
    bug(
      'toml-error-quotes-file',
      'an error in TOML quotes a password',
      edit(
        'runtime-node/tester/databases/postgres/migrations/settings.ts',
        "error.message.split('\\n')[0]",
        'error.message',
      ),
    ),
    bug(
      'comment-drops-migration',
      'a comment counts as the marker of a down migration',
      edit(
        'runtime-node/tester/databases/postgres/migrations/undo-parts.ts',
        'remark === undefined ||',
        'true ||',
      ),
    ),
    bug(
      'heading-names-tool',
      'a heading counts as the markers of node-pg-migrate',
      edit(
        'runtime-node/tester/databases/postgres/migrations/node-pg-migrate.ts',
        'hasOnlyRemarks(textOf(folder, file))',
        'false',
      ),
    ),
  ],
  'test/runtime-node/tester/programs/private-data.test.ts': [
    bug(
      'export-without-warning',
      'an export gives no warning',
      edit('runtime-node/tools/page/exported-page.ts', 'system)) warn?.(text)', 'system)) void text'),
    ),
  ],
  'test/outside/template-data.test.ts': [
    bug(
      'template-empties-any-table',
      'the template empties the table of another project',
      edit('runtime-node/examples/tickets/app.test.ts', 'rows[0] !== undefined', 'false'),
    ),
  ],
};
