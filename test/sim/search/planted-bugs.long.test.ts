/** The search finds each planted bug. `npm run bench -- shares` measures how often. */

import { expect, it } from 'vitest';
import { EXAMPLES, PROGRAMS_EXAMPLE } from '../../../runtime-node/cli/sim/new-files.js';
import type * as Catalog from '../../../runtime-node/tools/gallery/catalog.js';
import { defined } from '../../support/defined.js';
import type * as Bugs from '../../tools/planted/bugs.js';
import { fewestFailing, recordedOf } from '../../tools/planted/recorded.js';
import type * as Share from '../../tools/planted/share.js';

// The examples import the built package, and must share its modules with the sweep.
const built = (path: string): Promise<unknown> =>
  import(new URL(`../../../dist/${path}`, import.meta.url).href);
const { PLANTED_BUGS } = (await built('test/tools/planted/bugs.js')) as typeof Bugs;
const { failuresOf } = (await built('test/tools/planted/share.js')) as typeof Share;
const { readCatalog } = (await built('runtime-node/tools/gallery/catalog.js')) as typeof Catalog;

/** Many seeds of these bugs fail, and each is cheap, so their counts vary little. */
const GUARDS = ['primary-backup-log', 'kafka-isr/kip-101', 'redlock/unlock-without-owner', 'paxos/own-value'];

it.each(PLANTED_BUGS)('$name is found', async (bug) => {
  const { profile, seeds, first } = recordedOf(bug.name);
  expect([profile, seeds]).toEqual([bug.profile ?? 'default', bug.seeds]);

  const known = await failuresOf({ ...bug, seeds: 1 }, first);
  // Where the storms have changed since, other seeds find it.
  const found = known.length > 0 ? known : await failuresOf(bug);

  expect(found).not.toEqual([]);
});

it.each(GUARDS)('%s keeps two thirds of its failing seeds', async (name) => {
  const { length } = await failuresOf(defined(PLANTED_BUGS.find((bug) => bug.name === name)));

  expect(length).toBeGreaterThanOrEqual(fewestFailing(name));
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
