/** The search finds each planted bug about as often as the manual says. `npm run bench -- shares` measures that table again. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { EXAMPLES, PROGRAMS_EXAMPLE } from '../../../runtime-node/cli/sim/new-files.js';
import type * as Catalog from '../../../runtime-node/gallery/catalog.js';
import type * as Bugs from '../../tools/planted/bugs.js';
import type * as Share from '../../tools/planted/share.js';

// The examples import the built package, and must share its modules with the sweep.
const built = (path: string): Promise<unknown> =>
  import(new URL(`../../../dist/${path}`, import.meta.url).href);
const { PLANTED_BUGS } = (await built('test/tools/planted/bugs.js')) as typeof Bugs;
const { failuresOf } = (await built('test/tools/planted/share.js')) as typeof Share;
const { readCatalog } = (await built('runtime-node/gallery/catalog.js')) as typeof Catalog;

const ROWS = readFileSync(new URL('../../../sim/docs/search.md', import.meta.url), 'utf8')
  .split('\n')
  .map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );

it.each(PLANTED_BUGS)('$name keeps two thirds of its failing seeds', async (bug) => {
  const [, profile, seeds, failing] = ROWS.find(([name]) => name === bug.name) ?? [];
  expect([profile, Number(seeds)]).toEqual([bug.profile ?? 'default', bug.seeds]);

  const { length } = await failuresOf(bug);

  expect(length).toBeGreaterThanOrEqual(Math.max(1, (2 * Number(failing)) / 3));
});

it("every bug of the gallery's protocols and every template is measured", async () => {
  const shipped = [
    ...(await readCatalog()).flatMap(({ notes, reportFile }) => (reportFile === undefined ? notes.id : [])),
    ...Object.keys(EXAMPLES),
    PROGRAMS_EXAMPLE,
  ];
  const measured = PLANTED_BUGS.flatMap(({ name }) => [name, name.split('/')[0]]);

  expect(shipped.filter((name) => !measured.includes(name))).toEqual([]);
});
