import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { workflowCommands } from '../../../../runtime-node/service/sweep/annotations.js';
import { selectRoutes } from '../../../../runtime-node/tester/comparison/sweep/changes/routes.js';
import { outsideOf } from '../../../../runtime-node/tester/comparison/sweep/changes/outside.js';
import { writeProject } from '../programs/projects.js';
import { outcome } from '../../../sim/tester/comparison/outcomes.js';

const CODE = `interface Unused { limit: number }
const LIMIT = 1; // a comment
const plain = () => 'plain';
async function shared() { return 'shared'; }
async function chore() { return 'chore'; }
export function routes(app: App) {
  app.use('setup');
  app.post('/a', async () => {
    await shared('first', lock(), undo(), renamed(), table.member(), await store());
    return rows.map(() => 'callback');
  });
  app.post('/b', async () => {
    await shared(await chore()).catch(() => repair());
  });
  app.use(async (error) => q('middleware'));
  app.put('/c', named);
  app.post('/d', (request) => (request.isOdd ? q('odd') : undefined));
  app.post('/e', twice);
  app.post('/f', other, twice);
}
function lock(table) { if (table !== 'skipped') return q('lock'); }
export async function store() { await q('stored'); }
async function named() { await q('by name'); }
async function twice() { await q('two routes'); }
export async function renamed() { await q('aliased'); }
const table = { async member() { await q('in a table'); } };
async function undo() { await q('undone'); }
module.exports = { undo };`;
const OTHERS = {
  'repair.ts': `import { store, renamed as other } from './app.js';
    export async function repair() { await store(other); await Object.values(table).at(0)(); }`,
  'app.test.ts': 'undo();',
  'web/page.ts': 'undo();',
};
const lines = (...numbers: number[]) => numbers.map((line) => `app.ts:${line}`);
const VISITS = Object.entries({
  'POST /a': lines(4, 9, 15, 21, 22, 25, 26, 27),
  'POST /b': lines(4, 5, 13),
  'PUT /c': lines(23),
  'POST /d': lines(17),
  'POST /e': lines(24),
}).map(([route, ran]) => ({ step: { number: 0, from: 0, route }, outcome: outcome([], {}, { ran }) }));

function select(path: string, word: string, more = {}) {
  const files = [{ path, texts: () => [CODE.replace(word, 'old'), CODE] as const }];
  const filesWith = () =>
    Object.entries({ 'app.ts': CODE, ...OTHERS, ...more }).map(([path, text]) => ({
      path,
      text: () => text,
    }));
  const { changed, unclear } = selectRoutes(
    { revision: '', files, ofSystem: [], filesWith },
    {
      visits: VISITS,
      ofJobs: lines(5),
      used: ['dist/api.spec.js'],
      isOutside: (each) => each.startsWith('web/'),
    },
  );
  return unclear ?? changed?.map((route) => route.at(-1)).join();
}

it.each([
  ['app.ts', 'first', /^a$/],
  ['app.ts', 'callback', /^a$/],
  ['app.ts', "'shared'", /^a,b$/],
  ['app.ts', 'comment', /^$/],
  ['app.ts', 'number', /^$/],
  ['app.ts', '1', /outside its functions/],
  ['app.ts', "'plain'", /not known what calls the function at app.ts:3/],
  ['app.ts', 'setup', /not known what calls the function at app.ts:6/],
  ['app.ts', "'chore'", /also runs without a request/],
  ['app.ts', 'skipped', /^a$/],
  ['app.ts', "'odd'", /pass unseen through the function at app.ts:17/],
  ['app.ts', 'stored', /^a,b$/],
  ['app.ts', 'in a table', /^a,b$/],
  ['app.ts', 'undone', /^a$/],
  ['app.ts', 'by name', /^c$/],
  ['app.ts', 'middleware', /not known what calls/],
  ['app.ts', 'two routes', /not known what calls/],
  ['app.ts', 'aliased', /repair.ts uses the function at app.ts:25 outside a route/],
  ['app.ts', 'export', /cannot be parsed/],
  ['migration.sql', '1', /no code/],
  ['web/style.css', '1', /^$/],
  ['app.test.ts', '1', /^$/],
  ['src/api.spec.ts', '1', /outside its functions/],
])('a change of %s at %s concerns %s', (path, word, expected) => {
  expect(select(path, word)).toMatch(expected);
});

it('a call by a computed name can mean any function but a handler', () => {
  const more = { 'repair.ts': 'export async function repair(kind) { await steps[kind](); }' };

  expect([select('app.ts', 'undone', more), select('app.ts', 'by name', more)]).toEqual(['a,b', 'c']);
});

it('a package is outside, unless the service uses a file of it or depends on it', () => {
  const root = writeProject({
    'package.json': '{ "name": "all" }',
    'api/package.json': '{ "name": "api", "dependencies": { "lib": "*" } }',
    ...Object.fromEntries(
      ['web', 'lib', 'db'].map((name) => [`${name}/package.json`, `{ "name": "${name}" }`]),
    ),
  });
  mkdirSync(join(root, 'node_modules'));
  symlinkSync(join(root, 'lib'), join(root, 'node_modules/lib'));
  const files = ['web/a.ts', 'docs/a.png', 'api/new/a.sql', 'lib/a.ts', 'db/2.sql', 'package-lock.json'];

  const isOutside = outsideOf([join(root, 'api/main.ts'), join(root, 'db/1.sql')]);

  expect(files.filter((file) => isOutside(join(root, file)))).toEqual(['web/a.ts', 'docs/a.png']);
});

const ANNOTATION = {
  level: 'error',
  property: '',
  name: 'a: b',
  text: '5%, a: b\r\n',
  file: 'a,b',
  line: 2,
} as const;

it('an annotation is one line, whatever its texts are', () => {
  expect(workflowCommands([ANNOTATION])).toEqual([
    '::error file=a%2Cb,line=2,title=a%3A b::5%25, a: b%0D%0A',
  ]);
});

it('a notice says that GitHub shows only ten errors', () => {
  const [ten, eleven] = [10, 11].map((count) => workflowCommands(Array(count).fill(ANNOTATION)).at(-1));

  expect([ten, eleven]).toEqual([
    expect.stringMatching(/^::error/),
    expect.stringContaining('only 10 of the 11 errors'),
  ]);
});
