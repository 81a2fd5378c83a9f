/** Reads `flyway.toml`, `flyway.conf` and the `.conf` of a file: schemas, placeholders and transactions. */

import { basename, dirname, join } from 'node:path';
import { inFile, shownPath, type Target } from '../psql.js';
import type { Step } from '../script.js';
import { statementsOf } from '../sql-script.js';
import { findAbove, nameOf, textOf, type Folder } from './folder.js';
import { readSettings, sectionOf, type Settings } from './settings.js';
import { refusesTransaction } from './transactions.js';

/** Flyway settings that change which files run, and that are not supported. Each is allowed only with the default value given here. */
const UNSUPPORTED: Readonly<Record<string, string>> = {
  sqlMigrationPrefix: 'V',
  repeatableSqlMigrationPrefix: 'R',
  baselineMigrationPrefix: 'B',
  sqlMigrationSeparator: '__',
  sqlMigrationSuffixes: '.sql',
  target: 'latest',
  cherryPick: '',
  initSql: '',
  skipDefaultCallbacks: 'false',
  shouldExecute: 'true',
};

export class FlywaySettings {
  /** The schemas that Flyway creates. */
  readonly schemas: readonly string[];
  /** The default schema. It comes first in the search path, and has the history table. */
  readonly schema: string;
  readonly table: string;
  readonly #settings: Settings;
  readonly #placeholders: ReadonlyMap<string, string>;

  /** @throws Error for a setting that is not supported. */
  constructor(
    readonly folder: Folder,
    { user, database, variables = new Map() }: Target,
  ) {
    const first = folder.files.find((file) => file.includes('__')) ?? '_';
    const start = dirname(join(folder.path, first));
    const path = findAbove(start, 'flyway.toml', 'flyway.conf', 'conf/flyway.toml', 'conf/flyway.conf');
    const all = readSettings(path, path?.endsWith('.toml') === true ? 'toml' : 'properties');
    const environment = `environments.${all.get('flyway.environment') ?? 'default'}`;
    const settings = new Map([
      ...sectionOf(all, 'flyway'),
      ...sectionOf(all, environment),
      ...sectionOf(all, `${environment}.flyway`),
    ]);
    checkSupported(settings, shownPath(path ?? ''));
    const listed = [settings.get('defaultSchema') ?? '', ...(settings.get('schemas') ?? '').split(',')];
    this.schemas = listed.map((name) => name.trim()).filter((name) => name !== '');
    this.schema = this.schemas[0] ?? 'public';
    this.table = settings.get('table') ?? 'flyway_schema_history';
    this.#settings = settings;
    const defaults = {
      defaultSchema: this.schema,
      user,
      database,
      table: this.table,
      timestamp: '2020-01-01 00:00:00',
    };
    this.#placeholders = new Map(
      [
        ...Object.entries(defaults).map(([name, value]) => [`flyway:${name}`, value] as const),
        ...sectionOf(settings, 'placeholders'),
        ...variables,
      ].map(([name, value]) => [name.toLowerCase(), value]),
    );
  }

  /** @throws Error that names the file. */
  read(file: string): { readonly steps: readonly Step[]; readonly isTransaction: boolean } {
    const { folder } = this;
    const [name, conf] = [nameOf(folder, file), `${file}.conf`];
    const own = readSettings(folder.files.includes(conf) ? join(folder.path, conf) : undefined, 'properties');
    checkSupported(own, conf);
    const replaces =
      (own.get('placeholderReplacement') ?? this.#settings.get('placeholderReplacement')) !== 'false';
    const text = textOf(folder, file);
    const statements = inFile(name, () =>
      statementsOf(replaces ? this.#replace(text, basename(file)) : text),
    );
    const isUsual =
      this.#settings.get('executeInTransaction') !== 'false' && !statements.some(refusesTransaction);
    return {
      steps: statements.map((each) => ({ ...each, file: name })),
      isTransaction: (own.get('executeInTransaction') ?? String(isUsual)) === 'true',
    };
  }

  #replace(text: string, filename: string): string {
    const [start, end] = [
      this.#settings.get('placeholderPrefix') || '${',
      this.#settings.get('placeholderSuffix') || '}',
    ].map((mark) => mark.replace(/\W/g, '\\$&'));
    return text.replace(new RegExp(`${start}(.{0,200}?)${end}`, 'g'), (whole, name: string, at: number) => {
      const value = name === 'flyway:filename' ? filename : this.#placeholders.get(name.toLowerCase());
      if (value !== undefined) return value;
      throw new Error(
        `${text.slice(0, at).split('\n').length}: the placeholder ${whole} has no value. Give postgres() variables: { ${JSON.stringify(name)}: '…' }`,
      );
    });
  }
}

function checkSupported(settings: Settings, file: string): void {
  for (const [name, usual] of Object.entries(UNSUPPORTED))
    if ((settings.get(name) ?? usual) !== usual)
      throw new Error(
        `${file} sets ${name}, which Wavetank does not follow. Give a dump as the schema, or list the files`,
      );
}
