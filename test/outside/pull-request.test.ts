/** `wavetank sim` with `--since`, `--sarif`, annotations and Ctrl-C. */

import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { expect, it, vi } from 'vitest';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { MAIN, projectIn } from './project.js';

vi.setConfig({ testTimeout: 900_000 });
const folder = useFolder();
const LINES = ['/a', '/b', '/c'].map((path) => ({ method: 'POST', path }));
const COMMIT = 'git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm a';
const SIM = [MAIN, 'sim', '--jobs', '1', '--keep-going'];

/** Without the lock, /a races with /b, but not with itself. /c has an older race. */
const service = (lock: string) => `serve({
  'POST /a': () => tx(async (q) => {
    const [{ n }] = await q('select n from a where id = 1 ${lock}');
    await q('update a set n = $1 where id = 1', n | 4);
  }),
  'POST /b': () => q('update a set n = n + 1 where id = 1'),
  'POST /c': async () => q('update c set n = $1', (await q('select n from c'))[0].n + 1),
});`;

it('--since tries a changed route with its partners, and puts the finding at its line', () => {
  const { cwd, node, serve, write } = projectIn(folder, LINES);
  serve(service('for update'));
  execSync(COMMIT, { cwd });
  const since = (revision = 'HEAD') =>
    node([...SIM, '--since', revision, '--sarif', 'out/a.sarif'], { GITHUB_ACTIONS: 'true' });

  const unchanged = since();
  serve(service(''));
  const changed = since();
  const { runs } = JSON.parse(readFileSync(join(cwd, 'out/a.sarif'), 'utf8'));
  write('migration.sql', '');

  expect(unchanged).toEqual({
    status: 0,
    text: expect.stringMatching(/^valid: 1 seed.*no route differs from HEAD/m),
  });
  expect(changed.text).toMatch(
    /^invalid: .* 1 failure .*changed since HEAD: POST \/a; left out 2 other routes/m,
  );
  expect(changed.text).toMatch(/^::error file=server\.js,line=4,title=race%3A POST \/a::.*for update/m);
  expect(runs[0].results).toMatchObject([
    {
      ruleId: 'race',
      level: 'error',
      locations: [{ physicalLocation: { artifactLocation: { uri: 'server.js' }, region: { startLine: 4 } } }],
    },
  ]);
  expect(since().text).toMatch(/2 failures .*left out no route, because migration\.sql/);
  expect(since('nothing')).toEqual({
    status: 2,
    text: expect.stringContaining('cannot compare with "nothing"'),
  });
});

it('--since skips a document or a test only if the service does not read it', () => {
  const { cwd, node, serve, write } = projectIn(folder, LINES.slice(0, 1));
  const files = ['README.md', 'mail.md', 'api.spec.js'];
  for (const file of files) write(file, '1');
  serve(`import './api.spec.js'; import { readFileSync } from 'node:fs';
    serve({ 'POST /a': () => q('update a set n = $1', readFileSync('mail.md', 'utf8')) });`);
  execSync(COMMIT, { cwd });

  const verdicts = files.map((file) => {
    write(file, '2');
    return /no route differs|left out no route, because \S+/.exec(
      node([...SIM, '--since', 'HEAD']).text,
    )?.[0];
  });

  expect(verdicts).toEqual([
    'no route differs',
    ...files.slice(1).map((file) => `left out no route, because ${file}`),
  ]);
});

it('Ctrl-C does not wait for the end of a turn', async () => {
  const { cwd, serve } = projectIn(folder, LINES);
  // Only a run of the comparison has that schema. Its first turn would then take years.
  serve(
    `serve({ 'POST /a': async () => (await q("select from pg_namespace where nspname = 'wavetank'")).length > 0 && /^(a+)+$/.test('a'.repeat(99) + 'b') });`,
  );
  const child = spawn(process.execPath, SIM, { cwd });
  const output = textOf(child.stdout);
  // The signal must have the same effect whenever it comes in the sweep.
  child.stderr.on(
    'data',
    (data) => String(data).includes('comparing') && setTimeout(() => child.kill('SIGINT'), 3_000),
  );

  expect(await once(child, 'close')).toEqual([null, 'SIGINT']);
  expect(await output).toMatch(/^interrupted: /m);
});

it('a file keeps its source lines in a folder with parentheses', () => {
  const { cwd, node, serve, write } = projectIn(folder, LINES.slice(2));
  mkdirSync(join(cwd, '(shop)'));
  write(
    '(shop)/add.js',
    "export const add = async (q) => q('update c set n = $1', (await q('select n from c'))[0].n + 1);",
  );
  serve("import { add } from './(shop)/add.js'; serve({ 'POST /c': () => add(q) });");

  expect(node([...SIM, '--seeds', '1']).text).toContain('writes c at (shop)/add.js:1');
});

it('Ctrl-C prints the findings so far, and a command that resumes', async () => {
  const { cwd, serve } = projectIn(folder, LINES);
  serve(service(''));
  /** It has so many seeds that only the signal ends it. */
  async function interruptedAt(name: string, args: readonly string[]) {
    const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'ignore'] });
    let text = '';
    child.stdout.on('data', (data) => {
      if ((text += data).includes(name) && !child.killed) child.kill('SIGINT');
    });
    expect(await once(child, 'close')).toEqual([null, 'SIGINT']);
    return text;
  }

  const first = await interruptedAt('race: POST /c', [...SIM, '--seeds', '100000']);
  const second = await interruptedAt('race: POST /a', [
    MAIN,
    ...(/^resume +npx wavetank (.*)/m.exec(first)?.[1]?.split(' ') ?? []),
  ]);

  expect(first).toMatch(/^interrupted: .*race: POST \/c.*--scenario.*--report \S+ --resume$/ms);
  expect(second).toMatch(/^interrupted: 2 failures so far/m);
});

it('Ctrl-C in the middle of a write still prints how to resume', async () => {
  const { cwd, serve, write } = projectIn(folder, LINES.slice(2));
  serve(service(''));
  write(
    'signal.cjs',
    `process.stdout._write = (chunk, encoding, done) => {
      require('node:fs').writeSync(1, chunk);
      if (!String(chunk).includes('race: POST /c')) return done();
      process.kill(process.pid, 'SIGINT');
      for (;;);
    };`,
  );

  const args = ['--require', './signal.cjs', ...SIM, '--seeds', '100000'];
  const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'ignore'] });
  const output = textOf(child.stdout);

  expect(await once(child, 'close')).toEqual([null, 'SIGINT']);
  expect(await output).toMatch(/^interrupted: 1 failure so far.*^resume /ms);
});
