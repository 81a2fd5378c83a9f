/**
 * Findings about checks that ran, but read fields that their input never had. A check says with `??` that a field is optional.
 */

import { oneLine } from '../story/rows.js';
import { addFindings, finding, type Finding } from '../system/findings/finding.js';
import type { Outcome } from '../system/outcome.js';
import { isNearly, partsOfKey, type Read } from '../system/reads.js';

/** The paths of the arguments that the simulator makes itself. They always have all their fields, so a missing field is a mistake. */
const OURS = [
  'exchange',
  'cluster',
  'cluster.up[]',
  'history',
  'history[]',
  'world',
  'line',
  'seen',
  'seen.exchanges[]',
];
const OFTEN_OPTIONAL = /^(err|errors?|code|message|reason|failure|leader|leaderId|then|toJSON)$/;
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
        `${check} uses ${path} like a plain object, but it is a Map or Set, so it finds nothing there. Write \`[...it.values()]\` or \`it.get(key)\``,
        path,
      );
    if (read.type === 'Misspelt')
      return finding(
        'a check compares with a misspelt text',
        `${check} compares ${path} with ${wanted.slice(1)}, which it never was. Did you mean ${JSON.stringify(read.meant)}?`,
        `${path} is ${wanted.slice(1)}`,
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
    const text = `${check} reads ${path}, which was never there. ${remedy}`;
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
  { fields, isUniform, below }: Extract<Read, { type: 'Missing' }>,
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
  if (!isOurs && !isUniform && !isAlone && meant === undefined) return undefined;
  const list = `The fields are ${oneLine(fields.join(', '), MAX_FIELDS_CHARS)}`;
  if (meant !== undefined) return `Did you mean "${oneLine(meant, MAX_FIELDS_CHARS)}"? ${list}`;
  return isOurs ? list : `${list}. If it is spelt right and optional, give it a default with \`??\``;
}

function split(path: string): readonly [parent: string, name: string] {
  const dot = path.lastIndexOf('.');
  return [path.slice(0, dot), path.slice(dot + 1)];
}
