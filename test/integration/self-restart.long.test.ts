/** A process of `wavetank serve` that has started again after an endless loop. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createRealCluster } from './real-cluster.js';
import { serviceFile } from './service-file.js';

const PATIENT = { timeout: 120_000, interval: 100 };
const CODE = `
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineEffect, defineEntity } from 'wavetank';
process.env.LOADS = (process.env.LOADS ?? '') + 'x';
const loads = process.env.LOADS;
const here = (name) => new URL(name, import.meta.url);
export const mail = defineEffect({
  name: 'mail',
  timeoutMs: 600_000,
  idempotencyKey: 'perCall',
  fake: { initial: {}, receive: () => undefined },
  async run() {
    writeFileSync(here('begun'), '');
    while (!existsSync(here('go'))) await sleep(20);
    writeFileSync(here('done'), '');
  },
});
export const thing = defineEntity({
  name: 'thing',
  initial: {},
  receive(_, { type }, { reply, call }) {
    while (type === 'Loop');
    if (type === 'Mail') call(mail, {}, { type: 'Mailed' });
    reply(loads);
  },
});`;

async function restarted() {
  const file = await serviceFile(CODE);
  const cluster = await createRealCluster(1, 1, ['--system', file, '--partitions', '1']);
  onTestFinished(() => cluster.destroy());
  cluster.start(1);
  const send = (type: string) =>
    fetch(`${cluster.endpoints[0]}/v1/entities/thing/a`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ type }),
    }).then((answer) => answer.text(), String);
  await expect.poll(() => send('Ask'), PATIENT).toContain('"x"');
  const parent = cluster.pidOf(1) ?? NaN;
  void send('Loop');
  await expect.poll(async () => (await cluster.status(1))?.pid ?? parent, PATIENT).not.toBe(parent);
  await expect.poll(() => send('Ask'), PATIENT).toMatch(/"x+"/);
  const here = (name: string) => join(dirname(file), name);
  const answer = await send('Mail');
  await expect.poll(() => existsSync(here('begun')), PATIENT).toBe(true);
  return { cluster, parent, child: (await cluster.status(1))?.pid ?? NaN, here, answer };
}

/** The kernel merges two signals that are both pending. */
async function delivered(pid: number): Promise<void> {
  const pending = () => (existsSync(`/proc/${pid}`) ? readFileSync(`/proc/${pid}/status`, 'utf8') : '');
  await expect.poll(pending, { interval: 5 }).not.toMatch(/^ShdPnd:\s*0*[1-9a-f]/m);
}

it('has the first environment, and stops in order when each of its processes gets SIGTERM', async () => {
  const { cluster, parent, child, here, answer } = await restarted();

  process.kill(child, 'SIGTERM');
  await delivered(child);
  const code = cluster.stop(1);
  await delivered(parent);
  writeFileSync(here('go'), '');

  expect(answer).toContain('"x"');
  expect([await code, existsSync(here('done'))]).toEqual([0, true]);
});

it('stops at once at a second signal to its first process', async () => {
  const { cluster, parent, child } = await restarted();
  process.kill(child, 'SIGSTOP');

  process.kill(parent, 'SIGINT');

  expect(await cluster.stop(1)).toBe(130);
});
