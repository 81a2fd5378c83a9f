/** Files that may leave the computer go through `support/output-file.ts`, which hides private values. So other code needs a reason to write. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const RUNTIME = join(import.meta.dirname, '../../runtime-node');

/** Files, and folders with a final slash. */
const MAY_WRITE: Readonly<Record<string, readonly string[]>> = {
  'the writer itself': ['adapter/support/output-file.ts', 'adapter/support/ignored-folder.ts'],
  'the data, backups, keys and logs of a real node, which must be exact': [
    'adapter/storage/',
    'store/',
    'adapter/recorder/',
    'service/effects/',
    'service/security/audit.ts',
    'cli/shared/replace-file.ts',
  ],
  "the shell's history, in the user's home": ['cli/data/shell.ts'],
  'templates and copies, which have nothing of a run': [
    'cli/sim/new.ts',
    'tester/init/own-entry.ts',
    'tools/exercises/submissions.ts',
  ],
  'the files of init, whose texts have passed `settle` and `withoutUnusedSecrets`': [
    'tester/init/old-files.ts',
    'tester/init/start-rows.ts',
  ],
  'caches, pipes and temporary files': [
    'tester/databases/real/',
    'tester/databases/template.ts',
    'tester/programs/loader/translation-cache.ts',
    'tester/programs/self-test/passes.ts',
    'tester/requests/recording/preload/',
    'tester/requests/recording/run-tests.ts',
    'tester/reproduction/script/inside.ts',
  ],
  'text that has passed `hidden`, when the event loop cannot run': [
    'cli/sim/interrupt.ts',
    'tester/programs/run/watchdog.ts',
  ],
  'programs, which write to a simulated disk': ['examples/', 'tester/programs/self-test/checks.ts'],
};

const WRITING = String.raw`(?:(?:write|writev|writeFile|appendFile|copyFile|cp)(?:Sync)?|createWriteStream)`;
const NAMED = new RegExp(
  String.raw`\{[^}]*\b${WRITING}\b[^}]*\}\s*(?:from |= await import\(|= require\()'(?:node:)?fs(?:/promises)?'`,
);
const OF_MODULE = new RegExp(String.raw`\b(?:fs|promises)\.${WRITING}\(`);
const OF_HANDLE =
  /\{[^}]*\bopen\b[^}]*\} from '(?:node:)?fs\/promises'[^]*\.(?:write|writeFile|appendFile)\(/;

const writes = (source: string): boolean =>
  [NAMED, OF_MODULE, OF_HANDLE].some((pattern) => pattern.test(source));
const covers = (entry: string, file: string): boolean =>
  entry.endsWith('/') ? file.startsWith(entry) : file === entry;

const writers = readdirSync(RUNTIME, { recursive: true, encoding: 'utf8' })
  .map((file) => file.replaceAll('\\', '/'))
  .filter((file) => file.endsWith('.ts') && writes(readFileSync(join(RUNTIME, file), 'utf8')));
const entries = Object.values(MAY_WRITE).flat();

it('no other code writes a file without writeOutput', () => {
  expect(writers.filter((file) => !entries.some((entry) => covers(entry, file)))).toEqual([]);
});

it('every exception is needed', () => {
  expect(entries.filter((entry) => !writers.some((file) => covers(entry, file)))).toEqual([]);
});

it.each([
  "import { existsSync, writeFileSync as put } from 'node:fs';",
  "const { appendFile } = await import('node:fs/promises');",
  "import * as fs from 'node:fs'; fs.createWriteStream(file);",
  "import { open } from 'node:fs/promises'; await (await open(file, 'w')).write(text);",
])('this counts as writing: %s', (source) => {
  expect(writes(source)).toBe(true);
});
