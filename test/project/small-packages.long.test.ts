/** The small packages in a user's project: their types, and their definitions in `wavetank`, which has another copy of their code. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../support/free-ports.js';
import { ROOT, smallProject, type SmallProject } from './small-project.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const JEST = [join(ROOT, 'node_modules/jest/bin/jest.js'), '--no-watchman', '--cacheDirectory=jest-cache'];
const COMPILERS = ['typescript', '@typescript/native'];

/** The workflow keeps parts of its draft, and undoes its work when it is cancelled. */
const SHOP = `
import { defineEffect, defineEntity, defineWorkflow, EffectError } from 'wavetank-client';
export const charge = defineEffect({
  name: 'charge',
  timeoutMs: 5_000,
  idempotencyKey: 'perCall',
  async run(cents: number): Promise<string> {
    if (cents > 100) throw new EffectError('declined', { isFinal: true });
    return 'paid';
  },
  fake: {
    initial: { keys: new Set<string>() },
    receive({ keys }, cents, key) {
      if (cents > 100) throw new EffectError('declined', { isFinal: true });
      keys.add(key);
      return 'paid';
    },
  },
});
export const stock = defineEntity<{ readonly taken: ReadonlyMap<string, number> }, [string, number], ReadonlyMap<string, number>>({
  name: 'stock',
  initial: { taken: new Map() },
  receive(state, [order, count], { reply }) {
    if (count < 0) throw new Error('it is negative');
    if (count === 0) state.taken.delete(order);
    else state.taken.set(order, count);
    reply(state.taken);
  },
});
export const order = defineWorkflow({
  name: 'order',
  *run({ id, call, sleep, uncancellable }, cents: number) {
    let isPaid = false;
    try {
      yield* call(stock.of('all'), [id, 1]);
      yield* sleep(cents > 1_000 ? 3_600_000 : 10);
      const paid = yield* call(charge, cents);
      isPaid = paid.ok;
      return paid.ok ? paid.value : paid.error;
    } finally {
      if (!isPaid) yield* uncancellable(call(stock.of('all'), [id, 0]));
    }
  },
});`;

const CALLER = `
import { createClient, isWavetankError, type ApplicationClient, type Entity } from 'wavetank-client';
import { createBrowserClient } from 'wavetank-client/browser';
import { note, record } from 'wavetank-facts';
import { order, stock } from './shop.js';
export const connect = (url: string) => createClient({ endpoints: [url], timeoutMs: 120_000 });
export const look = (url: string) => createBrowserClient({ endpoints: [url] }).entity(stock, 'all').read();
export async function shop(client: ApplicationClient): Promise<string> {
  const [small, large, slow] = [client.workflow(order, 'small'), client.workflow(order, 'large'), client.workflow(order, 'slow')];
  await Promise.all([small.start(5), large.start(500), slow.start(5_000)]);
  await slow.cancel();
  const codeOf = (error: unknown) => isWavetankError(error) && error.code;
  const outputs = await Promise.all([small.result(), large.result(), slow.result().catch(codeOf)]);
  const refusal = await client.entity(stock, 'all').ask(['x', -1]).catch(codeOf);
  const taken = await record('read', async () => (await client.entity(stock, 'all').read())?.state.taken);
  await client.transaction((session) => session.set('done', 'yes'));
  note({ type: 'done' });
  return [...outputs, refusal, ...(taken?.keys() ?? [])].join();
}
// @ts-expect-error The types are not \`any\`.
export const wrong: Entity<{ n: number }> = stock;`;
const SHOPPED = 'paid,declined,aborted,handlerFailed,small';

const SYSTEM = `
import fc from 'fast-check';
import { entitySystem } from 'wavetank';
import * as full from 'wavetank/client';
import { defineEntity } from 'wavetank-client';
import { charge, order, stock } from './shop.js';
export const counter = full.defineEntity({ name: 'counter', initial: { n: 0 }, receive: (state, n) => void (state.n += n), messages: fc.nat() });
export const drawn: number[] = typeof counter.messages === 'object' ? fc.sample(counter.messages.map((n) => n + 1)) : [];
// @ts-expect-error The entity takes no such messages.
defineEntity({ ...stock, messages: fc.nat() });
export const system = entitySystem([
  defineEntity({ ...order, messages: fc.record({ start: fc.constantFrom(5, 500) }) }),
  stock,
  charge,
], {
  operations: 20,
  eventually: {
    'only paid orders keep goods': ({ states }) => {
      const paid = [...states(order)].filter(([, { output }]) => output === 'paid');
      return paid.length === ([...states(stock)][0]?.[1].taken.size ?? 0);
    },
  },
});`;

const EMBEDDED = `
import { startEmbedded } from 'wavetank';
import { shop } from './caller.js';
import { charge, order, stock } from './shop.js';
void startEmbedded({ entities: [charge, order, stock] }).then(async (node) => {
  await node.entity(stock, 'other').ask(['a', 1]);
  console.log(await shop(node));
  await node.close();
});`;

/** Compiles all files of the project in place. */
function compile(project: SmallProject, compiler: string, options: object = {}): unknown {
  const compilerOptions = {
    module: 'nodenext',
    target: 'es2022',
    strict: true,
    declaration: true,
    ...options,
  };
  project.write({ 'tsconfig.json': JSON.stringify({ compilerOptions, include: ['*.ts'] }) });
  return project.node(join(ROOT, 'node_modules', compiler, 'bin/tsc'));
}
const COMPILES = { status: 0, output: '' };

function shopProject(type: string, files: Readonly<Record<string, string>> = {}): SmallProject {
  const project = smallProject('wavetank', 'fast-check');
  project.write({ 'package.json': JSON.stringify({ type }), 'shop.ts': SHOP, 'caller.ts': CALLER, ...files });
  expect(compile(project, '@typescript/native', { skipLibCheck: true })).toEqual(COMPILES);
  return project;
}

it.each(COMPILERS.flatMap((compiler) => ['module', 'commonjs'].map((type) => [compiler, type] as const)))(
  '%s checks the types in a project of the type %s that has nothing else',
  (compiler, type) => {
    const project = smallProject();
    project.write({ 'package.json': JSON.stringify({ type }), 'shop.ts': SHOP, 'caller.ts': CALLER });

    expect(compile(project, compiler)).toEqual(COMPILES);
  },
);

it.each(['module', 'commonjs'])(
  'an embedded node runs the definitions of a project of the type %s',
  (type) => {
    const project = shopProject(type, { 'embedded.ts': EMBEDDED, 'system.ts': SYSTEM });

    expect(project.node('embedded.js')).toEqual({ status: 0, output: `${SHOPPED}\n` });
  },
);

it('a node runs the definitions, and both clients call it', async () => {
  const project = shopProject('module');
  const [port, peerPort] = await freePorts(2);
  const flags = `serve --id 1 --client 127.0.0.1:${port} --peers 1=127.0.0.1:${peerPort} --data data --system shop.js`;
  const node = spawn(process.execPath, [MAIN, ...flags.split(' ')], { cwd: project.folder, stdio: 'ignore' });
  const closed = once(node, 'close');
  onTestFinished(async () => void (node.kill(), await closed));
  project.write({
    'main.js': `import { connect, look, shop } from './caller.js';
      const client = connect('http://127.0.0.1:${port}');
      console.log(await shop(client), (await look('http://127.0.0.1:${port}')).state.taken.size);
      await client.close();`,
  });

  expect(project.node('main.js')).toEqual({ status: 0, output: `${SHOPPED} 1\n` });
});

it('a sweep passes the definitions, and finds a bug in them', () => {
  const project = shopProject('module', { 'system.ts': SYSTEM });
  const sweep = () =>
    project.node(MAIN, ...'sim --system system.ts --seeds 12 --jobs 1 --shrink-seconds 0'.split(' '));

  expect(sweep()).toEqual({ status: 0, output: expect.stringContaining('valid: 12 seeds') });

  project.write({ 'shop.ts': SHOP.replace('if (!isPaid)', 'if (false)') });

  expect(sweep().output).toMatch(/broken +only paid orders keep goods/);
});

it('the trace of a failed check names the file of an entity of `wavetank-client`', () => {
  const project = smallProject('wavetank', 'fast-check');
  project.write({
    'seats.mjs': `import fc from 'fast-check';
      import { defineEntity } from 'wavetank-client';
      export const seats = defineEntity({
        name: 'seats', initial: { n: 0 }, messages: fc.nat(5), receive: (state, n) => void (state.n = n),
        invariants: { 'one stays free': ({ n }) => n < 5 },
      });`,
    'main.mjs': `import { check } from 'wavetank/test';
      import { seats } from './seats.mjs';
      await check(seats, { shrinkSeconds: 0 }).catch(({ report }) => console.log(report.seed));`,
  });

  const seed = project.node('main.mjs').output.trim();

  expect(readFileSync(join(project.folder, `wavetank-failure-files/${seed}.jsonl`), 'utf8')).toContain(
    '"file":"../seats.mjs"',
  );
});

it('the simulator gets the facts of a program that uses both small packages', () => {
  const project = smallProject('wavetank', 'fast-check');
  project.write({
    'worker.cjs': `const client = require('wavetank-client').createClient({ endpoints: ['http://node1:2070'], timeoutMs: 600_000 });
      client.keys.set('a', 'b').then(() => client.keys.getText('a')).then((text) => require('wavetank-facts').note({ text }));`,
    'system.mjs': `import { cluster, defineProcesses, program } from 'wavetank/processes';
      export const system = defineProcesses({
        name: 'worker',
        processes: { worker: await program('worker.cjs'), ...(await cluster(1)) },
        watch: () => ({ note: ({ text }) => 'nothing is noted: it has read ' + text }),
      });`,
  });

  const { output } = project.node(MAIN, ...'sim --system system.mjs --seed 1 --shrink-seconds 0'.split(' '));

  expect(output).toContain('it has read b');
});

it('Jest loads the small packages without configuration', () => {
  const project = smallProject();
  project.write({
    'a.test.js': `const { defineEntity } = require('wavetank-client');
      test('they work', async () => {
        expect(defineEntity({ name: 'a', initial: new Map(), receive() {} }).name).toBe('a');
        expect(await require('wavetank-facts').record('read', () => 7)).toBe(7);
        expect(require('wavetank-client/browser').createBrowserClient).toBeDefined();
      });`,
  });

  expect(project.node(...JEST)).toEqual({ status: 0, output: expect.stringContaining('1 passed') });
});
