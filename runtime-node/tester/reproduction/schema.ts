/**
 * The schema of a reproduction. One role owns all of it and runs the service, so other roles and their rights are left out. This file
 * protects nothing: the role does (`script/database.ts`).
 */

import { outlineOf, termsOf } from '../../../sim/tester/protocols/sql-terms.js';
import { oneLine } from '../../../sim/story/rows.js';
import type { Script } from '../databases/postgres/script.js';
import { statementsOf } from '../databases/postgres/sql-script.js';
import { NotCovered } from './evidence.js';
import type { SchemaStatement } from './script/data.js';

/** The rows of `copy` come with all others. */
const LEFT_OUT = new RegExp(
  [
    String.raw`(?:create|alter|drop|comment on) (?:role|user|group|database|system|tablespace|subscription|publication|owned)\b`,
    String.raw`(?:grant|revoke|reassign owned|alter default privileges|comment on extension|copy) `,
    String.raw`alter .* owner to \S+$`,
    String.raw`set (?:role|session authorization|session_replication_role|transaction_timeout)\b`,
  ]
    .map((each) => `^${each}`)
    .join('|'),
);
const SETTING = /^alter (?:role \S+ in )?database \S+ set /;
const SETS_ROLE = /\sset\s+"?role\b/i;

/** @throws NotCovered */
export function schemaOf(scripts: readonly Script[], database: string): readonly SchemaStatement[] {
  const steps = scripts.filter((each) => each.database === database).flatMap(({ statements }) => statements);
  return steps.flatMap(({ sql: text, givesStatements = false, tolerates }) =>
    statementsOf(text).flatMap(({ sql }): SchemaStatement | [] => {
      const terms = termsOf(sql);
      const outline = outlineOf(terms);
      if (SETTING.test(outline) && !SETS_ROLE.test(sql))
        return { sql: sql.replace(/^.*?\sset\s/is, 'alter database this set ') };
      if (LEFT_OUT.test(outline) || tolerates !== undefined) return [];
      // No policy holds for the owner of a table.
      if (givesStatements || /^create (?:policy|server) /.test(outline))
        throw new NotCovered(`its schema may need roles, or reach beyond its database: ${oneLine(sql, 80)}`);
      if (!outline.startsWith('create extension ')) return { sql };
      return {
        sql,
        extension: terms[outline.startsWith('create extension if not exists ') ? 5 : 2]?.value ?? '',
      };
    }),
  );
}
