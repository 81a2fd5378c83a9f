/** How the tables of a project are made. A recording has them. Without one: by a program of its own, from files of SQL, or by the service at its start. */

import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { recognizeMigrations } from '../databases/postgres/migrations/recognize.js';
import { SCHEMA_FILE } from '../requests/format.js';
import { entryFile } from './entry.js';
import { loadingOf, type Loading } from './loading.js';
import { fieldsOf } from './packages.js';
import { localPath, namesIn, type Project } from './project.js';
import { readStart } from './start-script.js';

export type Schema =
  /** The copy of the tests' database, with the rows of these tables. */
  | { readonly type: 'recorded'; readonly startTables: readonly string[] }
  | { readonly type: 'sql'; readonly path: string }
  | {
      readonly type: 'program';
      readonly entry: string;
      readonly argv: readonly string[];
      readonly source: string;
      /** The variables, env files and preloads from the migration's script, in addition to those of the service. */
      readonly loading?: Loading;
    }
  /** The service creates its tables itself, so it is run once before all seeds, until it listens. */
  | { readonly type: 'first start' }
  | { readonly type: 'none'; readonly why: string };

export const MIGRATES_ITSELF: Schema = { type: 'none', why: 'the service makes its tables at its start' };
export const NO_SCHEMA: Schema = {
  type: 'none',
  why: 'unless the service makes its tables, give postgres() `schema` or `prepare`',
};

const MIGRATES = /^((db|database):)?(migrate(:(latest|up|deploy|run))?|migrations?(:(run|up))?)$/;
const SEEDS = /^((db|database|prisma):)?seeds?(:run(:[\w-]+)?|:all)?$/;
/**
 * Migration tools that the simulator cannot run, because they start other programs. Their migrations are SQL files, which are
 * used instead.
 */
const WRITES_SQL = /^(prisma|drizzle-kit|dbmate|psql|flyway|sqitch)$/;
const PARENTS = [
  '',
  'db/',
  'database/',
  'sql/',
  'src/',
  'src/db/',
  'src/database/',
  'server/db/',
  'supabase/',
];
const PLACES = [
  'prisma/migrations',
  ...PARENTS.flatMap((parent) =>
    ['drizzle', 'migrations', 'migration', 'schema.sql', 'init.sql'].map((name) => parent + name),
  ),
];
/** These folders often hold queries and seed data too, so a plain SQL file in them is not taken as the schema. */
const PLACES_OF_TOOLS = ['sql', 'db', 'database', 'sqitch', 'flyway'];

export function guessSchema(project: Project): Schema {
  const [first = NO_SCHEMA] = schemasOf(project);
  const isNamed = (path: string): boolean => project.code.split(/['"`/]/).includes(basename(path));
  const isRunByCode = first.type === 'sql' && /migrat\w{0,20}\(/i.test(project.code) && isNamed(first.path);
  return isRunByCode ? MIGRATES_ITSELF : first;
}

/** The candidate schemas, the likeliest first. The project's own program comes before its files, because production runs it. */
export function schemasOf(project: Project): readonly Schema[] {
  const { folder, manifest, entry, settings, compose, tested } = project;
  if (tested?.startTables !== undefined && existsSync(resolve(folder, SCHEMA_FILE)))
    return [{ type: 'recorded', startTables: tested.startTables }];
  const scripts = fieldsOf(manifest['scripts']);
  const programs = (commands: readonly (readonly [command: unknown, source: string])[]): readonly Schema[] =>
    commands.flatMap(([command, source]) => {
      const start = typeof command === 'string' ? readStart(command, scripts) : undefined;
      if (start === undefined || WRITES_SQL.test(start.entry ?? '')) return [];
      const file = entryFile(folder, manifest, start);
      return file === undefined
        ? []
        : {
            type: 'program',
            entry: localPath(project, file),
            argv: start.argv,
            source,
            loading: loadingOf(project, start),
          };
    });
  const named = [
    ...settings.matchAll(/\b(?:out|path|directory) *: *['"]([\w./-]*(?:drizzle|migration)[\w./-]*)['"]/g),
  ]
    .map(([, path = '']) => path)
    .concat(compose.initPaths);
  return [
    ...programs([
      ...Object.keys(scripts)
        .filter((name) => MIGRATES.test(name))
        .map((name) => [scripts[name], `the script "${name}"`] as const),
      ...[...entry.start.leftOut, scripts['prestart']]
        .filter((command) => /migrat/i.test(String(command)))
        .map((command) => [command, entry.source] as const),
    ]),
    ...[...named, ...PLACES].flatMap((path) => schemaAt(project, path, true)),
    ...[...PLACES_OF_TOOLS, ...(existsSync(resolve(folder, 'sqitch.conf')) ? ['.'] : [])].flatMap((path) =>
      schemaAt(project, path, false),
    ),
    ...programs([
      ...(existsSync(resolve(folder, '.sequelizerc')) || /"dialect"|dialect:/.test(settings)
        ? [['sequelize-cli db:migrate', 'its settings'] as const]
        : []),
      ...[...PARENTS, 'bin/', 'lib/bin/', 'scripts/', 'src/scripts/'].flatMap((parent) =>
        namesIn(resolve(folder, parent), /^(migrate|run[-_]?migrations?)\.[cm]?[jt]s$/i).map(
          (name) => [`node ${parent}${name}`, 'its name'] as const,
        ),
      ),
    ]),
  ];
}

function schemaAt(project: Project, place: string, takesPlainSql: boolean): readonly Schema[] {
  const path = localPath(project, place);
  if (/\.sql$/i.test(path)) return existsSync(resolve(project.folder, path)) ? [{ type: 'sql', path }] : [];
  const found = recognizeMigrations(resolve(project.folder, path));
  if (found.type === 'code' && found.program !== undefined)
    return [
      {
        type: 'program',
        entry: localPath(project, found.program.file),
        argv: found.program.argv,
        source: `the migrations in ${path}`,
      },
    ];
  // A folder whose content is unclear is still chosen, so that `postgres()` refuses it and the user sees the cause.
  const isSchema =
    found.type === 'sql'
      ? takesPlainSql || found.tool !== 'plain SQL'
      : found.type === 'unclear' && takesPlainSql;
  return isSchema ? [{ type: 'sql', path }] : [];
}

/**
 * Returns a note that the project's database seed scripts are not run. `init` cannot tell whether the service needs their rows.
 */
export function notesOnSeeds({ manifest }: Project): readonly string[] {
  const names = Object.keys(fieldsOf(manifest['scripts'])).filter((name) => SEEDS.test(name));
  return names.length === 0
    ? []
    : [
        `the test does not run the script "${names.join('" or "')}". If your requests need its rows, add its program to \`prepare\`, which takes a list`,
      ];
}

export function describeSchema(schema: Schema): string {
  switch (schema.type) {
    case 'recorded':
      return `./${SCHEMA_FILE}, a copy of the tests' schema`;
    case 'sql':
      return schema.path;
    case 'program':
      return `${[schema.entry, ...schema.argv].join(' ')}, from ${schema.source}`;
    case 'first start':
      return 'one start of the service before all seeds, because its first start is slow';
    case 'none':
      return `none: ${schema.why}`;
  }
}
