/**
 * Findings about checks that ran, but read fields that their input never had. Such a field may simply be optional: a correct
 * service never answers with an `error`. So a finding needs a second sign of a mistake, such as a field with a similar name.
 */

import { distance } from '../../core/machine/spelling.js';
import { oneLine } from '../story/rows.js';
import { addFindings, finding, type Finding } from '../system/findings/finding.js';
import type { Outcome } from '../system/outcome.js';
import { partsOfKey, type Read } from '../system/reads.js';

/** The paths of the arguments that the simulator makes itself. They always have all their fields, so a missing field is a mistake. */
const OURS = ['exchange', 'cluster', 'cluster.up[]', 'history', 'history[]', 'world', 'line', 'seen'];
const OFTEN_OPTIONAL = /^(err|errors?|code|message|reason|failure|leader|leaderId|then|toJSON)$/;
/**
 * Matches the paths of objects that are usually unions of several kinds, such as messages, which explains why their fields vary.
 * Any other object with varying fields may be a dictionary.
 */
const OF_SEVERAL_KINDS = /(^fact|\.(body|input|output|message|reply|rows\[\]))$/;
const MAX_FIELDS_CHARS = 200;

/**
 * The findings about fields that checks read in vain. A sweep that has failed gets none, because it ended before its checks had
 * seen much.
 *
 * @param isThorough whether the runs were enough to meet a rare condition.
 */
export function findingsOfReads(
  { reads = {}, verdicts }: Outcome & { readonly verdicts?: { readonly invalid: number } },
  isThorough: boolean,
): readonly Finding[] {
  if ((verdicts?.invalid ?? 0) > 0) return [];
  const all = Object.entries(reads).map(([key, read]) => [partsOfKey(key), read] as const);
  const findings = all.flatMap(([[check, path, wanted], read]) => {
    const [parent, name] = split(path);
    if (read.type === 'Fine' || (read.type === 'Unmet' && OFTEN_OPTIONAL.test(name))) return [];
    if (read.type === 'Unlisted')
      return finding(
        'a check lists a Map as an object',
        `${check} lists ${path} like a plain object, but it is a Map or Set, so the list is empty. Write \`[...it.values()]\``,
        path,
      );
    if (read.type === 'Unmet')
      return finding(
        isThorough ? 'a condition is never met' : 'a condition is not met yet',
        `${check} can only fail if ${path} is ${wanted}, which it never was. Check that the requests lead there, or run more seeds`,
        `${path} is ${wanted}`,
      );
    const found = all
      .filter(([[other, , asked], { type }]) => other === check && asked === '' && type === 'Fine')
      .map(([[, each]]) => split(each))
      .flatMap(([owner, field]) => (owner === parent ? [field] : []));
    const remedy = remedyFor(parent, name, read, found);
    if (remedy === undefined) return [];
    const text = `${check} reads ${path}, which was never there. ${remedy}. If it is optional, give it a default with \`??\``;
    return finding('a check reads a missing field', text, path);
  });
  return addFindings(findings);
}

/**
 * The advice for a field that a check read but never found. Undefined if the field may just be optional.
 *
 * @param found the other fields of the same object that the check reads, and that existed.
 */
function remedyFor(
  parent: string,
  name: string,
  { use, fields, isUniform, below }: Extract<Read, { type: 'Missing' }>,
  found: readonly string[],
): string | undefined {
  const isOurs = OURS.includes(parent);
  if (!isOurs && (OFTEN_OPTIONAL.test(name) || parent.endsWith('.headers') || fields.length === 0))
    return undefined;
  const isAlone = found.length === 0;
  const meant =
    fields.find((field) => !found.includes(field) && isNearly(name, field)) ??
    (isAlone || isOurs ? below : undefined);
  // If the objects vary and the check also reads a field that exists, that field may select a rare kind of object which has the
  // missing one. Then the missing field is no sign of a mistake.
  const isNeeded = use !== 'tested' && (isUniform || (isAlone && OF_SEVERAL_KINDS.test(parent)));
  if (!isOurs && !isNeeded && meant === undefined) return undefined;
  const guess = meant === undefined ? '' : `Did you mean "${oneLine(meant, MAX_FIELDS_CHARS)}"? `;
  return `${guess}The fields are ${oneLine(fields.join(', '), MAX_FIELDS_CHARS)}`;
}

/** Whether a name is a likely misspelling, such as `isPaid` for `paid`, `user_id` for `userId`, or `ballance` for `balance`. */
function isNearly(written: string, field: string): boolean {
  const plain = (text: string): string =>
    text
      .replace(/^(is|has)(?=[A-Z_])/, '')
      .replace(/[_-]/g, '')
      .toLowerCase();
  const [a, b] = [plain(written), plain(field)];
  return a === b || (a.length > 4 && a[0] === b[0] && !/\d/.test(a) && distance(a, b) <= 1);
}

function split(path: string): readonly [parent: string, name: string] {
  const dot = path.lastIndexOf('.');
  return [path.slice(0, dot), path.slice(dot + 1)];
}
