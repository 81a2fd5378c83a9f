/** The requests that `wavetank init` has gathered: their limits, their files, and their lines in its report. */

import { join } from 'node:path';
import { many } from '../../../sim/story/rows.js';
import { shouldWrite } from '../comparison/replay.js';
import {
  MAX_FILE_BYTES,
  MAX_REQUESTS,
  REQUESTS_FILE,
  SCHEMA_FILE,
  textOfLines,
  type Line,
  type Settings,
  type Tested,
} from '../requests/format.js';
import { readHeader } from '../requests/read.js';
import type { CopiedSchema } from '../requests/recording/schema-file.js';
import { sealed, UNEDITED } from '../requests/seal.js';
import { listed } from '../requests/text.js';

export interface Requests {
  /** A command, or the names of files. */
  readonly source: string;
  /** The lines of the request file. Empty if no request was found, and the first of `notes` then says why. */
  readonly lines: readonly Line[];
  readonly settings: Settings;
  readonly notes: readonly string[];
  /** For each recorded table, the most rows that it had before a request. */
  readonly rowCounts?: ReadonlyMap<string, number>;
  readonly schema?: CopiedSchema | undefined;
}

/** The space reserved for the first line. */
const SPARE_BYTES = 1 << 20;

/** Cuts the recording to the limits of a request file. The end is dropped, because a line depends only on earlier lines. */
export function withinLimits(requests: Requests): Requests {
  let [bytes, count] = [SPARE_BYTES, 0];
  const end = requests.lines.findIndex(
    (line) =>
      (bytes += Buffer.byteLength(JSON.stringify(line)) + 1) > MAX_FILE_BYTES ||
      (count += Number('path' in line)) > MAX_REQUESTS,
  );
  if (end < 0) return requests;
  const [lines, rest] = [requests.lines.slice(0, end), requests.lines.slice(end)];
  const note = `left out the last ${many(rest.filter((line) => 'path' in line).length, 'request')}, because a file holds ${MAX_REQUESTS} requests or ${MAX_FILE_BYTES >> 20} MiB. Record fewer tests with --test-command, or on a smaller database`;
  return {
    ...requests,
    lines: lines.some((line) => 'path' in line) ? lines : [],
    notes: [note, ...requests.notes],
  };
}

/** What the earlier recording has shown. Nothing if its file is missing or damaged, which a new recording mends. */
export function testedBefore(folder: string): Tested {
  try {
    return readHeader(join(folder, REQUESTS_FILE)).tested ?? {};
  } catch {
    return {};
  }
}

/** The texts of the recorded files, by name. */
export function filesOf(
  { source, lines, settings, schema }: Requests,
  startTables: readonly string[],
): Readonly<Record<string, string>> {
  const header = {
    ...settings,
    ...(schema && { tested: { ...settings.tested, startTables } }),
    digest: UNEDITED,
  };
  return {
    ...(schema && { [SCHEMA_FILE]: schema.text(startTables) }),
    [REQUESTS_FILE]: sealed(textOfLines(source, lines, header)),
  };
}

export function outsideHostsOf(lines: readonly Line[]): readonly string[] {
  return [...new Set(lines.flatMap((line) => ('outside' in line ? line.outside : [])))];
}

/** The lines of the report. */
export function reasonsOfRequests(
  { source, lines, settings, notes, rowCounts = new Map(), schema }: Requests,
  startTables: readonly string[],
): readonly (readonly [label: string, text: string])[] {
  const requests = lines.filter((line) => 'path' in line);
  const writes = requests.filter(shouldWrite).length;
  const ofSchema = schema?.tables(startTables).map(([key, { rows }]) => [key, rows.length] as const) ?? [];
  const counts = [...new Map([...ofSchema, ...rowCounts])]
    .sort(([, a], [, b]) => b - a)
    .map(([key, count]) => `${key} (${many(count, 'row')})`);
  const withTables = lines.filter((line) => 'tables' in line).length;
  const tables =
    withTables === 0
      ? ''
      : `, with the tables before ${withTables === requests.length ? 'each' : withTables}`;
  const names = Object.keys({ ...settings.env, ...settings.envFrom });
  const hosts = outsideHostsOf(lines);
  const found = [
    ['requests', `${requests.length} from ${source}${tables}; ${writes} can write`],
    ...(counts.length === 0 ? [] : [['tables', counts.join(', ')] as const]),
    ...(names.length === 0 ? [] : [['env', `${listed(names)}, as in the tests`] as const]),
    ...(hosts.length === 0
      ? []
      : [['outside', `${hosts.join(', ')}, with the answers of the tests' mocks`] as const]),
    ['note', `${REQUESTS_FILE} holds test data and tokens. Read it before you commit it`],
  ] as const;
  return [
    ...(requests.length === 0 ? [] : found),
    ...[...notes, ...(schema?.notes(startTables) ?? [])].map((note) => ['note', note] as const),
  ];
}
