/** Records each distinct schema that the requests have met, once for all processes of the test run. */

import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reasonOf } from '../../../../adapter/support/reason.js';
import { MAX_SCHEMAS, type DumpTool, type Surroundings, type Variables } from '../events.js';
import { inOrderOfCreation } from '../foreign-keys.js';
import { FOREIGN_KEYS, outlineFor, SURROUNDINGS } from './catalog.js';
import { dumpSchema } from './dump.js';
import type { Journal } from './journal.js';
import { ask, askJson, readOnly, type Session } from './session.js';

/** A failure is recorded as a problem; this never rejects. */
export type SchemaCopier = (session: Session, schema: string, major: number) => Promise<void>;

const MARK = '.copied';
/** A parallel test can drop a table during a dump, so a later request tries again. */
const MAX_FAILURES = 3;

export function schemaCopier(journal: Journal, tool: DumpTool | undefined, folder: string): SchemaCopier {
  let failures = 0;
  return async (session, schema, major) => {
    if (tool === undefined) return journal.problem('undumped', 'pg_dump is not installed');
    const mark = join(folder, schema + MARK);
    try {
      if (failures >= MAX_FAILURES || existsSync(mark)) return;
      if (readdirSync(folder).filter((name) => name.endsWith(MARK)).length >= MAX_SCHEMAS) return;
      const [surroundings] = await readOnly(session, () => askJson<Surroundings>(session, SURROUNDINGS));
      const created = await readOnly(session, () => askJson<string>(session, FOREIGN_KEYS));
      const outline = Object.fromEntries(
        await readOnly(session, () => ask(session, outlineFor('session_user'))),
      ) as Variables;
      const sql = inOrderOfCreation(await dumpSchema(session, major, tool, folder), created);
      journal.write({ type: 'dump', schema, sql, major, outline, ...(surroundings as Surroundings) });
      writeFileSync(mark, '');
    } catch (error) {
      failures += 1;
      journal.problem('undumped', reasonOf(error));
    }
  };
}
