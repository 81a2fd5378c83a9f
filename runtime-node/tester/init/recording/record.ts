/** Records the project's tests, and says why if that gives no request. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { suggest } from '../../../../sim/scenario/shape.js';
import { localFilesOf } from '../../../service/modules/local-imports.js';
import { shouldWrite } from '../../comparison/replay.js';
import { assemble, type Recording } from '../../requests/recording/assemble.js';
import { confined } from '../../requests/recording/confinement.js';
import { findDumpTool } from '../../requests/recording/dump-tool.js';
import { runTests } from '../../requests/recording/run-tests.js';
import { CopiedSchema } from '../../requests/recording/schema-file.js';
import { withOneSchema } from '../../requests/recording/worker-schemas.js';
import { listed } from '../../requests/text.js';
import { quoted } from '../../../adapter/support/quoted.js';
import { printable } from '../../../adapter/support/terminal.js';
import { guessDeployment } from '../deployment/deployment.js';
import { guessPort } from '../port.js';
import { nativePrismaOf } from '../prisma.js';
import { localPath, type Project } from '../project.js';
import type { Requests } from '../request-files.js';
import { settle } from './settings.js';
import { notesOnSecrets, withoutUnusedSecrets } from '../../requests/recording/unused-secrets.js';
import { REQUESTS_FILE } from '../../requests/format.js';
import { decodeLeniently } from '../../../adapter/support/decode-text.js';

export interface TestCommand {
  readonly command: string;
  /** Whether it may reach only this computer. */
  readonly isConfined: boolean;
}

/** @param serve the command that starts the service, or true for its start script. */
export async function record(
  project: Project,
  commands: readonly TestCommand[],
  serve: string | true | undefined,
  tables: readonly string[],
): Promise<Requests> {
  const { client, refusal } = nativePrismaOf(project);
  if (refusal !== undefined) process.stderr.write(printable(`${refusal}\n`));
  const runs = [];
  const skipped: string[] = [];
  for (const { command, isConfined } of commands) {
    const line = isConfined ? confined(command) : command;
    if (line === undefined) {
      skipped.push(
        `\`${command}\` has not run, because only Linux with a C compiler can keep it from other computers. To run it, name it with --test-command`,
      );
      continue;
    }
    const limit = isConfined ? ' It can reach no other computer, unless --test-command names it.' : '';
    process.stderr.write(
      printable(`Recording \`${command}\`.${limit} If it waits for changes, end it with Ctrl-C.\n`),
    );
    runs.push({
      command,
      ...(await runTests(
        project.folder,
        line,
        undefined,
        serve === true ? startCommandOf(project) : serve,
        tables,
        client,
      )),
    });
  }
  const code = codeOf(project);
  const { threads, replaced } = withoutUnusedSecrets(withOneSchema(runs.flatMap((run) => run.threads)), code);
  const recording = assemble(project.folder, threads, code);
  const { lines, settings, notes, privateValues, isCommon } = settle(project, recording, process.env);
  const failures = runs.flatMap(({ command, failure }) =>
    failure === undefined ? [] : `\`${command}\` has failed with ${failure}`,
  );
  // Strip `NAME=value` assignments from the commands, because they can hold secrets.
  const source = runs
    .map(({ command }) => command)
    .join(' and ')
    .replace(/\b[A-Z_][A-Z\d_]*=(?:"[^"]*"|'[^']*'|\S*) */g, '');
  const { database, rowCounts, refused } = recording;
  // Without its database a service may still answer, but only with errors.
  const lacksServer =
    failures.length > 0 &&
    refused.length > 0 &&
    !recording.usesPostgres &&
    !lines.some((line) => 'path' in line && shouldWrite(line));
  if (lines.length === 0 || lacksServer)
    return {
      source,
      lines: [],
      settings: {},
      notes: [...skipped, whyEmpty(project, recording, failures), ...recording.notes],
    };
  return {
    source,
    lines,
    settings: {
      ...settings,
      tested: {
        ...settings.tested,
        ...(tables.length > 0 && { tables: tables.filter((key) => rowCounts.has(key)) }),
      },
    },
    rowCounts,
    schema: database?.dump && new CopiedSchema(database, database.dump, privateValues, isCommon, replaced),
    notes: [
      ...skipped,
      ...failures.map((text) => `${text}. The requests that it sent are kept`),
      ...recording.notes,
      ...notesOnVersion(database?.dump?.major),
      ...notes,
      ...notesOnSecrets(replaced, rowCounts.keys(), REQUESTS_FILE),
      ...tables
        .filter((key) => !rowCounts.has(key))
        .map(
          (key) =>
            `--table ${key} names no table that could be read. ${suggest(key, [...(database?.tables.keys() ?? [])])}`,
        ),
    ],
  };
}

function notesOnVersion(tested = 0): readonly string[] {
  const installed = findDumpTool()?.major ?? tested;
  return installed >= tested
    ? []
    : [
        `the tests run on Postgres ${tested}, but the simulator on ${installed}, which loses or weakens newer parts of a schema. If the trial prints a difference, put version ${tested} first in PATH, and record again`,
      ];
}

/** The texts of the project's files that the service and its workers import. */
function codeOf(project: Project): readonly string[] {
  const { workers } = guessDeployment(project, guessPort(project, undefined).number).deployment;
  const files = [project.entry.file, ...workers.map(({ entry }) => resolve(project.folder, entry))]
    .filter((entry) => existsSync(entry))
    .flatMap((entry) => localFilesOf(entry));
  return [...new Set(files.map(({ bytes }) => decodeLeniently(bytes)))];
}

function whyEmpty(project: Project, { unrecorded, refused }: Recording, failures: readonly string[]): string {
  const absent = refused.filter(
    (place) => !unrecorded.some((host) => place === `port ${host.split(':').at(-1)}`),
  );
  if (failures.length > 0 && absent.length > 0)
    return `no request was recorded, because the tests find no server at ${listed(absent)}. Start their database, and run \`wavetank init --force --record\``;
  if (unrecorded.length > 0)
    return `no request was recorded. The tests call ${listed(unrecorded)}, but do not start a server there. If your service runs there, stop it. Then run \`wavetank init --force --serve\`, which starts it with \`${startCommandOf(project)}\` and records it`;
  return failures.length > 0
    ? `no request was recorded, and ${failures.join(' and ')}. Make the tests pass, with their database running, and run \`wavetank init --force --record\`. --test-command names other tests`
    : 'the tests sent no HTTP request to a service in Node. Name other tests with --test-command, or give requests with --from FILE';
}

function startCommandOf(project: Project): string {
  const { script, file } = project.entry;
  return script === undefined
    ? `node ${quoted(localPath(project, file))}`
    : `${project.tool.name} run ${script}`;
}
