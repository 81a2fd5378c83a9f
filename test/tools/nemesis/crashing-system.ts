/**
 * The entities that the nodes host under `npm run nemesis -- --applications`: the examples, and an effect that makes mistakes on
 * request.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import { defineEffect, defineWorkflow } from '../../../runtime-node/wavetank.js';

export * from './application-system.js';

const kept: unknown[] = [];

export const MISTAKES = {
  rejection: (): void => void Promise.reject(new Error('nobody awaits this')),
  exit: (): void => process.exit(3),
  loop(): void {
    for (;;);
  },
  async memory(): Promise<void> {
    for (;;) kept.push(await sleep(5, Buffer.alloc(10e6, 1)));
  },
} as const;
export type Mistake = keyof typeof MISTAKES;

export const hazard = defineEffect({
  name: 'hazard',
  timeoutMs: 20_000,
  idempotencyKey: 'perCall',
  backoff: { maxMs: 10_000 },
  async run(id: string, { signal }) {
    const answer = await fetch(`${process.env['HAZARDS']}/${id}/${process.pid}`, { signal });
    const mistake = (await answer.text()) as Mistake | '';
    await (mistake === '' ? sleep(100) : MISTAKES[mistake]());
    return id;
  },
  fake: { initial: {}, receive: (_state, id) => id },
});

export const errand = defineWorkflow({ name: 'errand', run: ({ call, id }, _: null) => call(hazard, id) });
