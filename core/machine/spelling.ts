/** Tells whether a name is a misspelling of another. */

/** Whether a name may be meant as another, such as `onExchange` for `exchanged` and `wacth` for `watch`, but not `patch` for `watch`. */
export function isNearly(written: string, name: string): boolean {
  if (folded(written) === folded(name)) return true;
  const [a, b] = [written, name].map((text) => folded(text.replace(/^(on|at)(?=[A-Z_])/, ''))) as [
    string,
    string,
  ];
  if (a.length < 3 || a[0] !== b[0]) return false;
  const steps = distance(a, b);
  if (a.startsWith(b) || b.startsWith(a)) return steps <= 3;
  if (b.length >= 7 || haveSameLetters(a, b)) return steps <= 2;
  return steps <= 1 && b.length > 3;
}

/** Advice for an unknown name: "Did you mean …?" with the nearest known name, or the list of all known names if none is near. */
export function suggest(written: string, names: readonly string[]): string {
  const closest = closestName(written, names);
  return closest === undefined ? `Known are ${names.join(', ')}.` : `Did you mean "${closest}"?`;
}

/** The known name that was probably meant. Undefined if none is near. */
export function closestName(written: string, names: readonly string[]): string | undefined {
  const [nearest] = names
    .map((name) => ({ name, steps: distance(written.toLowerCase(), name.toLowerCase()) }))
    .sort((a, b) => a.steps - b.steps || (a.name < b.name ? -1 : 1));
  return nearest !== undefined && nearest.steps <= Math.max(2, nearest.name.length >>> 1)
    ? nearest.name
    : undefined;
}

function folded(text: string): string {
  return text.replace(/[_-]/g, '').toLowerCase();
}

function haveSameLetters(a: string, b: string): boolean {
  const sorted = (text: string): string =>
    text
      .split('')
      .sort((x, y) => (x < y ? -1 : 1))
      .join('');
  return sorted(a) === sorted(b);
}

/** The edit distance: the number of letters to insert, delete or change (Levenshtein, 1966). */
export function distance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i += 1) {
    const next = [i];
    for (let j = 1; j <= b.length; j += 1) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1;
      next.push(Math.min((next[j - 1] as number) + 1, (row[j] as number) + 1, (row[j - 1] as number) + same));
    }
    row = next;
  }
  return row[b.length] as number;
}
