/** Which statements can run in a transaction, and which need one. */

import type { Step } from '../script.js';
import { own } from './folder.js';

const OUTSIDE =
  /^((create|drop) (database|tablespace|subscription)|alter system|(create|drop)( unique)? index concurrently|reindex.* (schema|database|system|concurrently)|vacuum|discard all)\b/i;
const INSIDE = /^(lock|set (local|constraints)|savepoint|declare|create .* on commit (drop|delete rows))\b/i;
const ADDS_VALUE = /\balter\s+type\s[^;]*\badd\s+value\b/i;

const words = (sql: string): string => sql.replace(/(?:\s|--.*|\/\*[^]*?\*\/)+/g, ' ');

export const refusesTransaction = ({ sql }: Pick<Step, 'sql'>): boolean => OUTSIDE.test(words(sql));
export const needsTransaction = ({ sql }: Pick<Step, 'sql'>): boolean => INSIDE.test(words(sql));

/**
 * Runs all files in one transaction, but commits after a file that adds an enum value. Postgres allows using a new value only
 * after its commit, which production got from a separate deployment.
 */
export function inOneTransaction(folder: string, files: readonly (readonly Step[])[]): readonly Step[] {
  const [begin, commit] = [own(folder, 'begin'), own(folder, 'commit')];
  const steps = files.flatMap((each) =>
    each.some(({ sql }) => ADDS_VALUE.test(sql)) ? [...each, commit, begin] : each,
  );
  return [begin, ...steps, commit];
}
