/** `prisma migrate deploy`: each `NAME/migration.sql`, in the order of the names as text. */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { inFile, readSql } from '../psql.js';
import type { Step } from '../script.js';
import { statementsOf } from '../sql-script.js';
import {
  bytesOf,
  compare,
  findAbove,
  insert,
  isSql,
  named,
  nameOf,
  NOW,
  own,
  part,
  session,
  textOf,
  UNDO,
  type Folder,
  type Tool,
} from './folder.js';
import { byNumbers, UNDOES } from './plain.js';
import { readSettings } from './settings.js';
import { needsTransaction } from './transactions.js';

export const LOCK = 'migration_lock.toml';
export const MIGRATION = /^[^/]+\/migration\.sql$/;
const HISTORY = 'public._prisma_migrations';
const CREATE_HISTORY = `create table if not exists ${HISTORY} (id varchar(36) primary key, checksum varchar(64) not null,
  finished_at timestamptz, migration_name varchar(255) not null, logs text, rolled_back_at timestamptz,
  started_at timestamptz not null default now(), applied_steps_count integer not null default 0)`;

export const prisma: Tool = {
  name: 'Prisma',
  evidence(folder) {
    if (folder.files.includes(LOCK)) return LOCK;
    const isAlone = folder.files.every((file) => !isSql(file) || MIGRATION.test(file) || UNDOES.test(file));
    return isAlone || hasSchemaFile(folder) ? named(folder, MIGRATION)[0] : undefined;
  },
  plan(folder, target) {
    const ran = named(folder, MIGRATION).toSorted((a, b) => compare(dirname(a), dirname(b)));
    checkOwner(folder, ran);
    const splits = splitsFiles(folder);
    const steps = ran.flatMap((file): readonly Step[] => {
      const [name, text] = [nameOf(folder, file), textOf(folder, file)];
      const statements = splits ? inFile(name, () => statementsOf(text)) : [];
      const row = {
        id: { sql: 'gen_random_uuid()' },
        checksum: createHash('sha256').update(bytesOf(folder, file)).digest('hex'),
        migration_name: dirname(file),
        finished_at: NOW,
        applied_steps_count: '1',
      };
      return [
        ...(splits && !statements.some(needsTransaction)
          ? statements.map((each) => ({ ...each, file: name }))
          : [part(name, text)]),
        own(name, insert(HISTORY, row)),
      ];
    });
    const rule = splits
      ? 'Prisma runs each statement by itself'
      : 'Prisma before 7.4 runs each file as one query';
    return {
      scripts: session(target, rule, [own(nameOf(folder, ''), CREATE_HISTORY), ...steps]),
      ran,
      whyNot: (file) => (UNDOES.test(file) ? UNDO : 'not named NAME/migration.sql'),
    };
  },
};

const hasSchemaFile = ({ path }: Folder): boolean => existsSync(join(path, '../schema.prisma'));

function checkOwner(folder: Folder, ran: readonly string[]): void {
  if (folder.files.includes(LOCK)) {
    const provider = readSettings(join(folder.path, LOCK), 'toml').get('provider') ?? 'postgresql';
    if (!/^(postgres|cockroach)/.test(provider)) throw new Error(`${LOCK} says that it is for ${provider}`);
  } else if (!hasSchemaFile(folder)) {
    const place = ran.toSorted(byNumbers).findIndex((file, at) => file !== ran[at]);
    if (place >= 0)
      throw new Error(
        `Prisma would run ${ran[place]} earlier than its number says. Add Prisma's ${LOCK}, or list the files in \`schema\``,
      );
  }
}

/** Whether Prisma splits a file into statements, as it does since 7.4. If none is installed, the newest version is assumed. */
function splitsFiles({ path }: Folder): boolean {
  const manifest = findAbove(
    path,
    'node_modules/prisma/package.json',
    'node_modules/@prisma/client/package.json',
  );
  const [, major = 7, minor = 4] =
    /"version":\s*"(\d+)\.(\d+)/.exec(manifest === undefined ? '' : readSql(manifest)) ?? [];
  return Number(major) * 1_000 + Number(minor) >= 7_004;
}
