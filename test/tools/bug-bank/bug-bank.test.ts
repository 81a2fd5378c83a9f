import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { BUGS, FALSE_ALARMS, LEGAL } from './bugs.js';
import { FAILURE_PAGE } from './bugs/failure-page.js';
import { VERDICTS } from './bugs/verdicts.js';
import { FORMS } from './bugs/forms.js';
import { HOSTS } from './bugs/hosts.js';
import { NODE_HEALTH } from './bugs/node-health.js';
import { ASSERTIONS } from './bugs/assertions.js';
import { CHAINS } from './bugs/chains.js';
import { COMPARISONS } from './bugs/comparisons.js';
import { DIFFERENCES_BY_TEST } from './bugs/differences.js';
import { WATCHES_BY_TEST } from './bugs/watches.js';
import { LESSONS } from './bugs/lessons.js';
import { STORY_ROWS } from './bugs/story-rows.js';
import { GRADING } from './bugs/grading.js';
import { PAGE_FILES } from './bugs/page-files.js';
import { SEARCH } from './bugs/search.js';
import { GROUPS } from './bugs/groups.js';
import { GUESSES } from './bugs/guesses.js';
import { LARGE_INPUT } from './bugs/large-input.js';
import { LASTING } from './bugs/lasting.js';
import { LIVE_PAGE } from './bugs/live-page.js';
import { MIGRATIONS } from './bugs/migrations.js';
import { REPLICATED } from './bugs/replicated.js';
import { REPLICATED_GROWTH } from './bugs/replicated-growth.js';
import { REPLICATED_OPERATION } from './bugs/replicated-operation.js';
import { STORE_READERS } from './bugs/store-readers.js';
import { REPLICATED_READERS } from './bugs/replicated-readers.js';
import { MACHINE_CHECKS } from './bugs/machine-checks.js';
import { AGEING } from './bugs/packing.js';
import { MEMBERS_BY_TEST } from './bugs/members.js';
import { MEMORY_BY_TEST } from './bugs/memory.js';
import { APPEND_QUORUM } from './bugs/append-quorum.js';
import { HEALTH } from './bugs/health.js';
import { ONE_ROUND_BY_TEST } from './bugs/one-round.js';
import { WAITERS_BY_TEST } from './bugs/waiters.js';
import { SHARING_BY_TEST } from './bugs/sharing.js';
import { LEAN_SEEDS } from './bugs/lean-seeds.js';
import { OUTPUTS } from './bugs/outputs.js';
import { CLIENT_CALLS } from './bugs/client-calls.js';
import { OVERLOAD } from './bugs/overload.js';
import { SETTLING_BY_TEST } from './bugs/settling.js';
import { PROJECT_FILES } from './bugs/project-files.js';
import { RETRIES_BY_TEST } from './bugs/retries.js';
import { WRONG_TYPES } from './bugs/wrong-types.js';
import { READERS } from './bugs/readers.js';
import { RECORDINGS } from './bugs/recordings.js';
import { RELEASED } from './bugs/released.js';
import { STOPPING_REQUESTS } from './bugs/stopping-requests.js';
import { SUPERVISION } from './bugs/supervision.js';
import { applyEdits, hunt, transpile } from './mutant.js';
import { sweep } from './sweep.js';
import { readSample } from './sample.js';
import { long } from '../../support/tiers.js';

const ALL = [
  ...BUGS,
  ...Object.values(NODE_HEALTH).flat(),
  ...Object.values(FORMS).flat(),
  ...Object.values(VERDICTS).flat(),
  ...Object.values(FAILURE_PAGE).flat(),
  ...Object.values(HOSTS).flat(),
  ...Object.values(ASSERTIONS).flat(),
  ...LEGAL,
  ...FALSE_ALARMS,
  ...[
    AGEING,
    APPEND_QUORUM,
    CHAINS,
    CLIENT_CALLS,
    HEALTH,
    COMPARISONS,
    DIFFERENCES_BY_TEST,
    WATCHES_BY_TEST,
    GRADING,
    STORY_ROWS,
    LESSONS,
    GROUPS,
    GUESSES,
    PAGE_FILES,
    SEARCH,
    LARGE_INPUT,
    LASTING,
    LIVE_PAGE,
    MACHINE_CHECKS,
    MEMBERS_BY_TEST,
    MEMORY_BY_TEST,
    ONE_ROUND_BY_TEST,
    SHARING_BY_TEST,
    WAITERS_BY_TEST,
    LEAN_SEEDS,
    OUTPUTS,
    OVERLOAD,
    PROJECT_FILES,
    READERS,
    RECORDINGS,
    RELEASED,
    MIGRATIONS,
    REPLICATED,
    REPLICATED_GROWTH,
    REPLICATED_OPERATION,
    REPLICATED_READERS,
    STORE_READERS,
    STOPPING_REQUESTS,
    SUPERVISION,
    SETTLING_BY_TEST,
    WRONG_TYPES,
    RETRIES_BY_TEST,
  ].flatMap((byTest) => Object.values(byTest).flat()),
];
const MOST_SEEDS = 60;
const upTo = (count: number): readonly number[] => Array.from({ length: count }, (_, i) => i + 1);

long.describe('the simulator', () => {
  // It takes some minutes, which is too near the usual limit for a test that hangs.
  it(
    'still finds the mistakes of the last sample that its first seeds found',
    { timeout: 900_000 },
    async () => {
      const recorded = new Map(readSample().mistakes.map(({ id, seed }) => [id, seed]));
      const seedOf = ({ id }: { readonly id: string }): number => recorded.get(id) ?? Infinity;
      const early = BUGS.filter((bug) => seedOf(bug) <= 2);
      const seeds = [...new Set(early.map(seedOf))].sort((a, b) => a - b);

      const found = await sweep({ mutants: early, seeds, seedOf });
      // Where the code or the storms have changed since, other seeds find them.
      const others = early.filter((bug) => !found.has(bug));
      const later = others.length === 0 ? found : await sweep({ mutants: others, seeds: upTo(MOST_SEEDS) });

      expect(early.length).toBeGreaterThan(10);
      expect(others.filter((bug) => !later.has(bug)).map(({ id }) => id)).toEqual([]);
    },
  );

  it('finds nothing wrong with legal changes', async () => {
    const found = await sweep({ mutants: LEGAL, seeds: upTo(2) });

    expect([...found].map(([{ id }, { seed, detail }]) => [id, seed, detail])).toEqual([]);
  });
});

describe('the bank', () => {
  // An exception counts as a find, so a broken hunt would find every mistake.
  long.it.each(['idle', 'entities', 'workflows', 'upgrades', 'runtime'])(
    'finds nothing in the unchanged source, under %s',
    async (profile) => {
      expect(await hunt({ name: 'nothing', edits: [], profile }, { seeds: [1] })).toBeUndefined();
    },
  );

  it('does not count a mistyped profile as a find', async () => {
    const hunted = hunt({ name: 'nothing', edits: [], profile: 'idel' }, { seeds: [1] });

    await expect(hunted).rejects.toThrow('there is no profile "idel"');
  });

  // Also those without a recorded seed, which nothing else here would miss.
  it.each(ALL.map((bug) => [bug.id, bug] as const))('can plant %s', (_id, { edits }) => {
    for (const file of new Set(edits.map((edit) => edit.file))) {
      const source = readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8');

      const planted = applyEdits(file, source, edits);

      expect(planted).not.toBe(source);
      expect(() => transpile(planted)).not.toThrow();
    }
  });

  it('names every bug once', () => {
    const ids = ALL.map(({ id }) => id);

    expect(new Set(ids).size).toBe(ids.length);
  });
});

describe('a planted change', () => {
  const edit = { file: 'a.ts', find: 'one', replace: 'two' };

  it('is refused when its text is not there', () => {
    const plant = (): string => applyEdits('a.ts', 'three', [edit]);

    expect(plant).toThrow('stands 0 times in a.ts');
  });

  it('is refused when its text is there twice', () => {
    const plant = (): string => applyEdits('a.ts', 'one one', [edit]);

    expect(plant).toThrow('stands 2 times in a.ts');
  });

  it('is put in literally, whatever signs it holds', () => {
    const planted = applyEdits('a.ts', 'say one', [{ ...edit, replace: '$& $1' }]);

    expect(planted).toBe('say $& $1');
  });
});
