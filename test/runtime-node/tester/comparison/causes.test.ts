import { expect, it } from 'vitest';
import { Reported } from '../../../../runtime-node/tester/comparison/sweep/suspects.js';
import { byCause } from '../../../../sim/sweep/comparison-findings.js';
import { outcome, statement } from '../../../sim/tester/comparison/outcomes.js';

/** All statements go through helpers. Routes 0 and 1 call one function, and 2 and 3 have their own. */
const VISITS = new Map(
  ['shared', 'shared', 'two', 'three'].map((file, number) => {
    const statements = [
      statement('select t', { lines: ['db:1', `${file}:1`, `routes:${number}`] }),
      statement('update t', { lines: ['db:1', `${file}:2`, `routes:${number}`] }),
      statement('commit', { writes: false, lines: ['db:9'] }),
    ];
    return [
      number,
      { step: { number, from: number, route: `r${number}` }, outcome: outcome([200], {}, { statements }) },
    ];
  }),
);

/** A pair such as `01` holds route 0 back while 1 runs. With `!`, its race is worse. */
it.each([
  ['one line in two routes', 'select t', '00 11 22', ['shared:1 r0,r1', 'two:1 r2']],
  ['commits of different writes', 'commit', '00 11 22', ['shared:2 r0,r1', 'two:2 r2']],
  ['both orders of a pair', 'select t', '23 32', ['two:1 r2 with r3']],
  ['a worse race at a known line', 'select t', '00 11!', ['shared:1 r0', 'shared:1 r1']],
  ['a chain of pairs', 'select t', '00 12 21', ['shared:1 r0,r1 with r2', 'two:1 r1 with r2']],
])('the findings of %s', (_, shape, pairs, expected) => {
  const reported = new Reported(VISITS);

  const found = pairs.split(' ').map(([a, b, worse]) =>
    reported.add({
      trial: {
        type: 'overlap',
        start: { step: 0 },
        calls: [{ step: Number(a) }, { step: Number(b) }],
        at: { shape, nth: 1 },
      },
      ...{ property: 'race', level: 'fails', text: '', tables: [`t${a}`], isShared: false },
      ...{ routes: `r${a}`, place: `r${a}`, severity: worse === undefined ? 2 : 3 },
    }),
  );

  expect(byCause(found).map(({ source, routes }) => `${source} ${routes.join()}`)).toEqual(expected);
});
