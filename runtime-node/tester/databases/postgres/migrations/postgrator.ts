/** Postgrator's `migrate`: each `NUMBER.do.NAME.sql` as one query, in the order of the numbers. */

import { createHash } from 'node:crypto';
import {
  bytesOf,
  checkVersions,
  insert,
  named,
  nameOf,
  NOW,
  own,
  part,
  session,
  textOf,
  UNDO,
  type Tool,
} from './folder.js';

const MIGRATION = /^\d+\.do\.([^/]*\.)?sql$/;
const HISTORY = 'public.schemaversion';
const CREATE_HISTORY = `create table if not exists ${HISTORY} (version bigint primary key, name text, md5 text, run_at timestamptz);
  insert into ${HISTORY} (version) values (0) on conflict do nothing`;

const versionOf = (file: string): number => parseInt(file, 10);

export const postgrator: Tool = {
  name: 'Postgrator',
  evidence: (folder) => named(folder, MIGRATION)[0],
  plan(folder, target) {
    const [below] = named(folder, /\/\d+\.do\.[^/]*$/);
    if (below !== undefined)
      throw new Error(
        `only Postgrator's migrationPattern says whether ${below} runs. Run Postgrator in \`prepare\``,
      );
    // Skip version 0: Postgrator treats an empty database as being at that version already.
    const ran = named(folder, MIGRATION)
      .filter((file) => versionOf(file) > 0)
      .toSorted((a, b) => versionOf(a) - versionOf(b));
    checkVersions(ran, versionOf);
    const steps = ran.flatMap((file) => {
      const name = nameOf(folder, file);
      const row = {
        version: String(versionOf(file)),
        name: file.split('.').slice(2, -1)[0] ?? '',
        md5: createHash('md5').update(bytesOf(folder, file).toString()).digest('hex'),
        run_at: NOW,
      };
      return [part(name, textOf(folder, file)), own(name, insert(HISTORY, row))];
    });
    return {
      scripts: session(target, 'Postgrator runs each file as one query', [
        own(nameOf(folder, ''), CREATE_HISTORY),
        ...steps,
      ]),
      ran,
      whyNot: (file) =>
        /^\d+\.undo\./.test(file)
          ? UNDO
          : MIGRATION.test(file)
            ? 'versions begin with 1'
            : 'not named NUMBER.do.NAME.sql',
    };
  },
};
