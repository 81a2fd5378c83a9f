import { expect, it } from 'vitest';
import { workflowCommand } from '../../../../runtime-node/simulator/sweep/annotations.js';
import { selectRoutes } from '../../../../runtime-node/simulator/comparison/sweep/changes/routes.js';
import { outcome } from '../../../sim/comparison/outcomes.js';

const CODE = `interface Unused { limit: number }
const LIMIT = 1; // a comment
const plain = () => 'plain';
async function shared() { return 'shared'; }
async function chore() { return 'chore'; }
export function routes(app: App) {
  app.use('setup');
  app.post('/a', async () => {
    await shared('first');
    return rows.map(() => 'callback');
  });
  app.post('/b', async () => {
    await shared(await chore());
  });
}
function lock(table) { if (table !== 'skipped') return q('lock'); }
const ask = () => q('straight');
async function guard(table) { if (table !== 'guarded') await q('lock'); }
async function each(tables) {
  return tables.map((table) =>
    table === 'inner' ? q('lock') : undefined);
}`;
const lines = (...numbers: number[]) => numbers.map((line) => `app.ts:${line}`);
const VISITS = Object.entries({ a: lines(4, 9, 16, 17, 18, 19, 21), b: lines(4, 5, 13, 19) }).map(
  ([route, ran]) => ({
    step: { number: 0, from: 0, route },
    outcome: outcome([], {}, { ran }),
  }),
);

it.each([
  ['app.ts', 'first', /^a$/],
  ['app.ts', 'callback', /^a$/],
  ['app.ts', "'shared'", /^a,b$/],
  ['app.ts', 'comment', /^$/],
  ['app.ts', 'number', /^$/],
  ['app.ts', '1', /outside its functions/],
  ['app.ts', "'plain'", /no request was seen in the function at app.ts:3/],
  ['app.ts', 'setup', /no request was seen/],
  ['app.ts', "'chore'", /also runs without a request/],
  ['app.ts', 'skipped', /pass unseen through the function at app.ts:16/],
  ['app.ts', 'straight', /^a$/],
  ['app.ts', 'guarded', /^a$/],
  ['app.ts', 'inner', /^a,b$/],
  ['app.ts', 'export', /cannot be parsed/],
  ['migration.sql', '1', /no code/],
  ['app.test.ts', '1', /^$/],
  ['src/api.spec.ts', '1', /outside its functions/],
])('a change of %s at %s concerns %s', (path, word, expected) => {
  const files = [{ path, texts: () => [CODE.replace(word, 'old'), CODE] as const }];

  const { changed, unclear } = selectRoutes({ revision: '', files }, VISITS, lines(5), [
    '/app/dist/api.spec.js',
  ]);

  expect(unclear ?? changed?.join()).toMatch(expected);
});

it('an annotation is one line, whatever its texts are', () => {
  expect(
    workflowCommand({
      level: 'error',
      property: '',
      name: 'a: b',
      text: '5%, a: b\r\n',
      file: 'a,b',
      line: 2,
    }),
  ).toBe('::error file=a%2Cb,line=2,title=a%3A b::5%25, a: b%0D%0A');
});
