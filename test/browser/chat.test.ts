/** The chat's page in a real browser, against `wavetank up`, with the commands of an operator. */

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../support/free-ports.js';
import { ISSUER, newIssuer } from '../runtime-node/service/security/jwts.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { launch } from './driving.js';

const MAIN = resolve('dist/runtime-node/cli/main.js');
const PAGE = '/chat.html';
const CLIENT = 'dist/runtime-node/browser/index.js';
const LONG_TIMEOUT = { timeout: 60_000 };
const CHAT = readFileSync('runtime-node/examples/applications/chat.ts', 'utf8');
const SENDER = `export const sender = defineEntity({ name: 'sender', initial: {},
  receive: (_state, _message, { send }) => send(room.of('x'), null) });`;

/** Serves the files as a project that has its own copy of the page would. */
async function serveFiles(): Promise<string> {
  const server = createServer(({ url = '' }, response) => {
    const isPage = url.startsWith(PAGE);
    const client = url === `/node_modules/wavetank/${CLIENT}` ? CLIENT : undefined;
    const file = isPage ? `runtime-node/examples/applications${PAGE}` : client;
    response.writeHead(file ? 200 : 404, { 'content-type': isPage ? 'text/html' : 'text/javascript' });
    response.end(file && readFileSync(file));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function startChat(more: readonly string[] = [], files: Readonly<Record<string, string>> = {}) {
  const cwd = await temporaryFolder();
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(resolve('.'), join(cwd, 'node_modules/wavetank'));
  for (const name of ['zod', 'fast-check'])
    symlinkSync(resolve('node_modules', name), join(cwd, 'node_modules', name));
  writeFileSync(join(cwd, 'package.json'), '{"type":"module"}');
  for (const [name, text] of Object.entries({ 'chat.ts': CHAT, ...files }))
    writeFileSync(join(cwd, name), text);
  const [allowed, other] = [await serveFiles(), await serveFiles()];
  const [port] = await freePorts(6);
  const node = `http://127.0.0.1:${port}`;
  const flags = [
    '--nodes',
    '1',
    '--client-port',
    `${port}`,
    '--system',
    'chat.ts',
    '--allow-origin',
    allowed,
  ];
  const up = spawn(process.execPath, [MAIN, 'up', ...flags, ...more], { cwd });
  onTestFinished(async () => void (up.kill() && (await once(up, 'exit'))));
  let said = '';
  for (const stream of [up.stdout, up.stderr]) stream.on('data', (text) => (said += String(text)));
  await expect.poll(() => said, LONG_TIMEOUT).toContain('The cluster is up');
  return { cwd, allowed, other, node, output: () => said };
}

it('pages of an allowed origin chat through a reload of the code, and an operator drops a stuck message', async () => {
  const { cwd, allowed, other, node, output } = await startChat();
  const entity = (...words: string[]) =>
    new Promise<string>((done) =>
      execFile(process.execPath, [MAIN, 'entity', ...words, '--endpoints', node], (_, out, error) =>
        done(out + error),
      ),
    );
  const browser = await launch();
  onTestFinished(() => browser.close());
  const [ada, bob, stranger] = [await browser.newPage(), await browser.newPage(), await browser.newPage()];
  for (const page of [ada, bob, stranger])
    await page.goto(`${page === stranger ? other : allowed}${PAGE}?nodes=${node}`);
  const post = async (text: string) => {
    await ada.getByLabel('Your name').fill('ada');
    await ada.getByLabel('Message').fill(text);
    await ada.getByRole('button').click();
    await expect.poll(() => bob.locator('li').last().textContent(), LONG_TIMEOUT).toBe(`ada: ${text}`);
  };

  await post('<b>hello</b>');
  writeFileSync(join(cwd, 'chat.ts'), `${CHAT} (`);
  await expect.poll(output, LONG_TIMEOUT).toContain('The nodes keep the old code');
  writeFileSync(
    join(cwd, 'chat.ts'),
    CHAT.replace('state.lines.push(message);', "if (message === null) throw new Error('no line'); $&") +
      SENDER,
  );
  await expect.poll(output, LONG_TIMEOUT).toContain('The new code runs');
  await post('again');

  expect(await bob.locator('li').allTextContents()).toEqual(['ada: <b>hello</b>', 'ada: again']);
  await expect
    .poll(() => stranger.getByRole('alert').textContent(), LONG_TIMEOUT)
    .toContain('--allow-origin');
  expect(await entity('list', 'room')).toBe('lobby\n');
  expect(await entity('show', 'room/lobby')).toMatch(/"again"[^]*idle .*"expire"/);
  expect(await entity('history', 'room/lobby')).toMatch(/hello[^]*again/);

  await fetch(`${node}/v1/entities/sender/a`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '1',
  });
  await expect.poll(() => entity('stuck'), LONG_TIMEOUT).toMatch(/sender\/a .*room\/x+ +no line\n1 stuck/);
  await expect.poll(output, LONG_TIMEOUT).toMatch(/has failed: no line, at .*chat\.ts:\d+/);
  const [, id = ''] = /sender\/a +(\w+)/.exec(await entity('stuck')) ?? [];
  expect(await entity('retry', 'sender/a', id)).toContain('tried again');
  expect(await entity('drop', 'sender/a', id)).toContain('dropped');
  expect(await entity('stuck')).toBe('0 stuck\n');
  expect(await entity('drop', 'sender/a', id)).toContain('no such message');
});

it('with JWTs, nobody posts as another user', async () => {
  const issuer = newIssuer();
  const jwt = { ...ISSUER, algorithms: ['ES256'], keyFile: 'issuer.pem', roles: ['chat'] };
  const access = JSON.stringify({ version: 1, roles: { chat: ['entities:read,write:room/'] }, jwt });
  const { allowed, node } = await startChat(['--access-file', 'access.json'], {
    'access.json': access,
    'issuer.pem': issuer.pem,
  });
  const browser = await launch();
  onTestFinished(() => browser.close());
  const [bob, stranger] = [await browser.newPage(), await browser.newPage()];
  await bob.goto(`${allowed}${PAGE}?nodes=${node}#${await issuer.sign({ sub: 'bob' })}`);
  await stranger.goto(`${allowed}${PAGE}?nodes=${node}#${await newIssuer().sign({ sub: 'ada' })}`);
  const post = async (name: string) => {
    await bob.getByLabel('Your name').fill(name);
    await bob.getByLabel('Message').fill('hello');
    await bob.getByRole('button').click();
  };

  await post('bob');
  await expect.poll(() => bob.locator('li').allTextContents(), LONG_TIMEOUT).toEqual(['bob: hello']);
  await post('ada');

  await expect
    .poll(() => bob.getByRole('alert').textContent(), LONG_TIMEOUT)
    .toContain('refuses the message of the user "bob"');
  await expect.poll(() => stranger.getByRole('alert').textContent(), LONG_TIMEOUT).toContain('signature');
  expect(await bob.locator('li').allTextContents()).toEqual(['bob: hello']);
});
