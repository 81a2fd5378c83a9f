/** `flyway migrate`: the newest baseline, the versions after it, the repeatable files, and the callbacks around them. */

import { basename } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Step } from '../script.js';
import { identifier } from '../sql-script.js';
import { FlywaySettings } from './flyway-settings.js';
import {
  checkVersions,
  compare,
  insert,
  inTransaction,
  named,
  nameOf,
  own,
  session,
  textOf,
  UNDO,
  type Folder,
  type Tool,
} from './folder.js';

const VERSIONED = /(?:^|\/)([VBU])(\d+(?:[._]\d+)*)(?:__[^/]*)?\.[sS][qQ][lL]$/;
const REPEATABLE = /(^|\/)R__[^/]*\.[sS][qQ][lL]$/;
const CALLBACK = /(?:^|\/)((?:before|after|create)[A-Z][A-Za-z]+)(?:__[^/]*)?\.[sS][qQ][lL]$/;

const versionOf = (file: string): string => VERSIONED.exec(file)?.[2]?.replaceAll('_', '.') ?? '';
const descriptionOf = (file: string): string =>
  (/__(.*)\.sql$/is.exec(basename(file))?.[1] ?? '').replaceAll('_', ' ');
/** A sort key for the version of a file. It is the same for 1, 01 and 1.0. */
const rankOf = (file: string): string =>
  versionOf(file)
    .replace(/(\.0+)+$/, '')
    .replace(/\d+/g, (digits) => digits.padStart(50, '0'));
const byDescription = (a: string, b: string): number => compare(descriptionOf(a), descriptionOf(b));

export const flyway: Tool = {
  name: 'Flyway',
  evidence: (folder) =>
    // A `V*.down.sql` file rules out Flyway, which would take it and its up file for two migrations of one version.
    named(folder, /(^|\/)V\d[^/]*\.down\.sql$/).length > 0
      ? undefined
      : folder.files.find((file) => (VERSIONED.test(file) && file.includes('__')) || REPEATABLE.test(file)),
  plan(folder, target) {
    const { versioned, repeatable } = migrationsIn(folder);
    const settings = new FlywaySettings(folder, target);
    const history = `${identifier(settings.schema)}.${identifier(settings.table)}`;
    const name = nameOf(folder, '');
    const ran = new Set<string>();
    const reset = own(name, `reset role; set search_path = ${identifier(settings.schema)}, "$user", public`);
    const allCallbacks = named(folder, CALLBACK).toSorted(byDescription);
    const callbacks = (event: string): readonly string[] =>
      allCallbacks.filter((file) => CALLBACK.exec(file)?.[1] === event);
    const read = (file: string): ReturnType<FlywaySettings['read']> => (ran.add(file), settings.read(file));
    const around = (event: string): readonly Step[] => callbacks(event).flatMap((file) => read(file).steps);
    const at = (...events: readonly string[]): readonly Step[] =>
      events.flatMap(callbacks).flatMap((file) => {
        const { steps, isTransaction } = read(file);
        return [reset, ...(isTransaction ? inTransaction(nameOf(folder, file), steps) : steps)];
      });
    const migrate = (file: string): readonly Step[] => {
      const before = around('beforeEachMigrate');
      const { steps, isTransaction } = read(file);
      const all = [
        ...before,
        ...steps.flatMap((step) => [
          ...around('beforeEachMigrateStatement'),
          step,
          ...around('afterEachMigrateStatement'),
        ]),
        ...around('afterEachMigrate'),
      ];
      const shown = nameOf(folder, file);
      return [
        reset,
        ...(isTransaction ? inTransaction(shown, all) : all),
        reset,
        own(shown, record(folder, file, history)),
      ];
    };
    const steps = [
      ...at('afterConnect', 'beforeValidate', 'afterValidate'),
      ...(settings.schemas.length === 0 ? [] : at('beforeCreateSchema', 'createSchema')),
      ...settings.schemas.map((schema) => own(name, `create schema if not exists ${identifier(schema)}`)),
      own(name, createHistory(history, settings.table)),
      ...at('beforeMigrate'),
      ...versioned.flatMap(migrate),
      ...at('afterVersioned', ...(repeatable.length === 0 ? [] : ['beforeRepeatables'])),
      ...repeatable.flatMap(migrate),
      ...at('afterMigrateApplied', 'afterMigrate'),
    ];
    return {
      scripts: session(
        target,
        'Flyway runs each file in a transaction, unless a statement or FILE.conf forbids it',
        steps,
      ),
      ran: [...ran],
      whyNot(file) {
        const kind = VERSIONED.exec(file)?.[1];
        if (kind !== undefined) return kind === 'U' ? UNDO : 'the baseline replaces it';
        return CALLBACK.test(file)
          ? 'a callback of another event'
          : 'not named VNUMBER__NAME.sql or R__NAME.sql';
      },
    };
  },
};

function migrationsIn(folder: Folder): Readonly<Record<'versioned' | 'repeatable', readonly string[]>> {
  const [code] = named(folder, /(^|\/)(V\d[\d._]*|R)__[^/]*\.(java|kt|class|sh|bash|py|ps1|cmd|bat)$/);
  if (code !== undefined)
    throw new Error(`${code} is a program, which cannot run here. Give a dump as the schema`);
  const [numbered] = named(folder, /(^|\/)\d[^/]*\.sql$/i);
  if (numbered !== undefined)
    throw new Error(`Flyway would not run ${numbered}. Move it away, or list the files in \`schema\``);
  const [versions = [], baselines = []] = ['V', 'B'].map((kind) =>
    folder.files
      .filter((file) => VERSIONED.exec(file)?.[1] === kind)
      .sort((a, b) => compare(rankOf(a), rankOf(b))),
  );
  const repeatable = named(folder, REPEATABLE).toSorted(byDescription);
  checkVersions(versions, rankOf);
  checkVersions(baselines, rankOf);
  checkVersions(repeatable, descriptionOf);
  const baseline = baselines.slice(-1);
  const later = versions.filter((file) => baseline.every((first) => rankOf(file) > rankOf(first)));
  return { versioned: [...baseline, ...later], repeatable };
}

function createHistory(history: string, table: string): string {
  return `create table if not exists ${history} (installed_rank integer constraint ${identifier(`${table}_pk`)} primary key,
    version varchar(50), description varchar(200) not null, type varchar(20) not null, script varchar(1000) not null, checksum integer,
    installed_by varchar(100) not null, installed_on timestamp not null default now(), execution_time integer not null, success boolean not null);
    create index if not exists ${identifier(`${table}_s_idx`)} on ${history} (success)`;
}

function record(folder: Folder, file: string, history: string): string {
  return insert(history, {
    installed_rank: { sql: `(select count(*) + 1 from ${history})` },
    version: versionOf(file) || { sql: 'null' },
    description: descriptionOf(file).slice(0, 200),
    type: basename(file).startsWith('B') ? 'SQL_BASELINE' : 'SQL',
    script: file,
    checksum: String(crc32(textOf(folder, file).replaceAll('\n', '')) | 0),
    installed_by: { sql: 'current_user' },
    execution_time: '0',
    success: 'true',
  });
}
