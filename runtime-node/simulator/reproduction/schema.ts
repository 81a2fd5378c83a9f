/** The schema of a reproduction. It runs on somebody's real server, so nothing in it may reach beyond the script's database. */

import { outlineOf, termsOf } from '../../../sim/protocols/sql-terms.js';
import { oneLine } from '../../../sim/story/rows.js';
import type { Script } from '../databases/postgres/script.js';
import { statementsOf } from '../databases/postgres/sql-script.js';
import { NotCovered } from './evidence.js';

const OF_SERVER = String.raw`(?:(?:create|alter|drop|comment on) (?:role|user|group|database|system|tablespace|subscription|owned)|grant|revoke|reassign owned)\b`;
/** The service runs as the script's user, so owners and rights are left out. The rows of `copy` come with all others. */
const LEFT_OUT = new RegExp(
  `^(?:${OF_SERVER}|alter default privileges|alter .* owner to \\S+$|set (?:role|session authorization|transaction_timeout)|(?:create|alter) publication|copy )`,
);
/** In the body of a function or of `do`. */
const NESTED = new RegExp(`(?:begin|then|else|loop|;|\\$) ${OF_SERVER}|^do .* execute `);

/** @throws NotCovered */
export function schemaOf(scripts: readonly Script[], database: string): readonly string[] {
  const steps = scripts.filter((each) => each.database === database).flatMap(({ statements }) => statements);
  return steps.flatMap(({ sql: text, givesStatements = false, tolerates }) =>
    statementsOf(text).flatMap(({ sql }) => {
      const outline = outlineOf(termsOf(sql));
      if (/^alter database \S+ set /.test(outline))
        return sql.replace(/^.*?\sset\s/is, 'alter database this set ');
      if (LEFT_OUT.test(outline) || tolerates !== undefined) return [];
      if (givesStatements || NESTED.test(outline) || /^create (?:policy|server) /.test(outline))
        throw new NotCovered(`its schema may need roles, or reach beyond its database: ${oneLine(sql, 80)}`);
      return sql;
    }),
  );
}
