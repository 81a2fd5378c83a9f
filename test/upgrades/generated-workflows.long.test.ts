/** Generated workflows on releases 0.3.0 to 0.8.0. Each row leaves out the parts whose results are corrected since. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import type * as Entities from '../../core/machine/entity.js';
import { checkCase, CURRENT, waitsIn } from '../tools/workflow-model/agreement.js';
import { cases } from '../tools/workflow-model/cases.js';
import { createEngine, type Release } from '../tools/workflow-model/engine.js';
import { importRelease } from './release.js';

const RUNS = { numRuns: 400, seed: 1 };
const TIME = { timeout: 600_000 };
/** No release has named keys. */
const ALL = ['callWithKey'];
/** 0.3.0 and 0.4.0 give wrong keys after a restore, cancel a client's run, and do not list a stuck run. */
const BOTH = [...ALL, 'neededChild', 'restore', 'join', 'joinMain', 'signalToWrongCode'];
/** 0.3.0 tells nobody of an erasure, and has no `again`. 0.4.0 fails at a finished step and at a stack. */
const WITHOUT = {
  4: [...BOTH, 'erase', 'cancelAgain'],
  5: [...BOTH, 'again', 'callWithStack'],
  6: ALL,
  7: [],
  8: [],
  9: [],
};
type Version = keyof typeof WITHOUT;
const ERRORS = ['bug', 'throw'];

async function load(version: Version): Promise<Release> {
  const modules = ['core/index.js', 'core/entities/handle.js'].map((file) =>
    importRelease<object>(version, file),
  );
  return Object.assign({}, ...(await Promise.all(modules))) as Release;
}

/** 0.3.0 forgets a loser, and 0.4.0 only stops it. 0.4.0 refuses a second `cancel`. */
const comparedFor =
  (version: Version) =>
  (seen: object, action: string): unknown =>
    version === 6
      ? seen
      : JSON.parse(JSON.stringify(seen), (name, value: unknown) => {
          if (name === 'isTaken' && action.startsWith('cancel ') && version === 5) return undefined;
          if (typeof value !== 'string' || !value.startsWith('lost')) return value;
          return version === 4 ? undefined : value.replace('lost', 'stopped');
        });

test.each<[Version, string, string[]]>([
  [6, 'all that it has', []],
  [5, 'errors without children', ['child']],
  [5, 'children without errors', ERRORS],
  [4, 'cancellations without races and errors', [...ERRORS, 'invalid', 'race']],
  [
    4,
    'races without clean-ups',
    [...ERRORS, 'finally', 'catchAll', 'uncancellable', 'cancel', 'ask', 'child'],
  ],
  [4, 'errors outside branches', ['all', 'race', 'uncancellable', 'cancel']],
])('the release of cluster version %i agrees with the reference on %s', TIME, async (version, _, without) => {
  const release = await load(version);
  const counts = {};

  fc.assert(
    fc.property(cases([...WITHOUT[version], ...without, 'readsLate']), (given) =>
      checkCase(
        { ...given, readsLate: version === 4 },
        createEngine(release, given, true),
        counts,
        comparedFor(version),
        true,
      ),
    ),
    RUNS,
  );

  expect(counts).toHaveProperty('done');
});

test.each([4, 5, 6, 7, 8, 9] as const)(
  'runs of cluster version %i end after an upgrade at any step, with the keys of their release',
  TIME,
  async (version) => {
    const release = await load(version);
    // Release 0.3.0 derives the keys of a later run from its time, so only the first run of `main` is compared.
    const without = [
      ...WITHOUT[version],
      'readsLate',
      'joinMain',
      ...(version === 4 ? ['child'] : [...ERRORS, 'invalid']),
    ];
    fc.assert(
      fc.property(cases(without), fc.nat(4), (given, steps) => {
        fc.pre(version > 4 || given.main.type !== 'continue');
        const [upgraded, unchanged] = [CURRENT, release].map((next) => {
          const engine = createEngine(release, given, true);
          const keys: unknown[] = [];
          engine.command('main', { start: 0 });
          for (let step = 0; ; step += 1) {
            if (step === steps) engine.upgrade(next);
            engine.deliver();
            const waits = waitsIn(engine);
            const wait = waits[(given.schedule[step]?.choice ?? 0) % waits.length];
            if (wait === undefined) return { keys, view: engine.view() };
            keys.push(engine.keyOf(...wait));
            engine.end(...wait, step);
          }
        });
        expect(upgraded).toEqual(unchanged);
        expect(upgraded?.view['main']?.status).not.toBe('running');
      }),
      RUNS,
    );
  },
);

test.each([4, 5, 6] as const)(
  'the release of cluster version %i does not ignore a named key silently',
  TIME,
  async (version) => {
    const { problemWithEntities } = await importRelease<typeof Entities>(version, 'core/machine/entity.js');
    const { warningsOf } = await importRelease<{ warningsOf: (defined: object) => readonly string[] }>(
      version,
      'core/machine/definition-fields.js',
    );
    const fake = { initial: {}, receive: () => 0 };
    const pay = { name: 'pay', timeoutMs: 1, idempotencyKey: { from: String }, run: async () => 0, fake };

    expect(warningsOf((await load(version)).defineEffect(pay)).join()).toContain('"idempotencyKey"');
    expect(problemWithEntities([CURRENT.defineEffect(pay)])).toContain('Install the same version');
  },
);
