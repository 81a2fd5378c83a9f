/** The tests of the gallery's services. Those with Postgres run in `test/outside`. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type * as Catalog from '../../../../runtime-node/tools/gallery/catalog.js';
import type * as Recording from '../../../../runtime-node/tools/gallery/recording.js';
import type * as Loading from '../../../../runtime-node/tools/systems/load-system.js';
import type * as Sweep from '../../../../runtime-node/service/sweep/sweep.js';
import type { FailureReport } from '../../../../sim/story/report.js';
import { seedsDone } from '../../../../sim/sweep/report.js';
import { verdictOf } from '../../../../sim/sweep/verdict.js';

// The examples import the built package, and must share its modules with the sweep.
const built = (path: string): Promise<unknown> =>
  import(new URL(`../../../../dist/runtime-node/${path}`, import.meta.url).href);
const { readCatalog } = (await built('tools/gallery/catalog.js')) as typeof Catalog;
const { recordFailure } = (await built('tools/gallery/recording.js')) as typeof Recording;
const { loadSystem } = (await built('tools/systems/load-system.js')) as typeof Loading;
const { runSweep } = (await built('service/sweep/sweep.js')) as typeof Sweep;
const catalog = await readCatalog();

/** The sweep of each bug has the default seeds from 1 to `seeds`. `marks` is the step at which the bug first matters. */
export const SWEEPS: Readonly<Record<string, { readonly seeds: number; readonly marks: RegExp }>> = {
  'lost-update': { seeds: 8, marks: /select balance/ },
  'write-skew': { seeds: 20, marks: /repeatable read/ },
  'retried-commit': { seeds: 8, marks: /insert into payments.*NULL/ },
  'half-transaction': { seeds: 8, marks: /balance - 4/ },
  'torn-file': { seeds: 14, marks: /empties settings\.json/ },
  'keep-alive-race': { seeds: 60, marks: /socket hang up/ },
  'no-fencing': { seeds: 14, marks: /written/ },
};

export function describeServices(needed: 'Node' | 'Postgres'): void {
  const chosen = catalog.filter(
    ({ reportFile, notes }) =>
      reportFile !== undefined && (notes.needs === undefined) === (needed === 'Node'),
  );
  describe.each(chosen)('$notes.id', (bug) => {
    const { notes, variant, systemFile, reportFile = '' } = bug;
    const { seeds, marks } = SWEEPS[variant] ?? expect.fail(`add ${variant} to SWEEPS`);
    const saved = JSON.parse(readFileSync(reportFile, 'utf8')) as FailureReport;
    const sweep = async (name?: string) =>
      runSweep(await loadSystem(systemFile, undefined, undefined, name), { from: 1, seeds, quiet: true });

    it('is found by the default sweep', async () => {
      const { failures } = await sweep(variant);

      expect(failures[0]).toMatchObject({ verdict: 'invalid', property: saved.property });
    });

    it('passes the same seeds with its fix', async () => {
      const report = await sweep();

      expect([report.failures, verdictOf(report), seedsDone(report)]).toEqual([[], 'valid', seeds]);
    });

    it('has a current recording (`wavetank gallery BUG --save` rewrites it)', async () => {
      expect(await recordFailure(await loadSystem(systemFile), bug)).toEqual(saved);
    });

    it('shows its code, and marks the step at which it first matters', () => {
      const marked = saved.rows.filter(({ mark }) => mark?.includes('first matters'));

      expect(notes.excerpts).toHaveLength(1);
      expect(marked.map(({ parts }) => parts.join('; '))).toEqual([expect.stringMatching(marks)]);
    });
  });
}
