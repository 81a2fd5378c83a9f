/** Brings the database to the newest schema. */

import { Migrator, type Migration } from 'kysely';
import { db } from './database.js';

const migrations: Record<string, Migration> = {
  '1-accounts': {
    async up({ schema }) {
      await schema
        .createTable('accounts')
        .addColumn('id', 'integer', (column) => column.primaryKey())
        .addColumn('balance', 'integer', (column) => column.notNull().defaultTo(0))
        .execute();
      await schema
        .createTable('deposits')
        .addColumn('id', 'serial', (column) => column.primaryKey())
        .addColumn('account', 'integer', (column) => column.notNull())
        .addColumn('amount', 'integer', (column) => column.notNull())
        .execute();
    },
  },
  '2-first-accounts': {
    async up(tables) {
      await tables
        .insertInto('accounts')
        .values([{ id: 1 }, { id: 2 }])
        .execute();
    },
  },
};

const provider = { getMigrations: () => Promise.resolve(migrations) };
const { error } = await new Migrator({ db, provider }).migrateToLatest();
await db.destroy();
if (error !== undefined) throw new Error('a migration has failed', { cause: error });
