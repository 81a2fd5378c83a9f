/** A replicated service, entities and workflows, each on a node in this process. */

import assert from 'node:assert/strict';
import { join } from 'node:path';

import { defineEffect, defineWorkflow } from '../../../../core/index.js';
import { startEmbedded, startReplicated } from '../../../../runtime-node/wavetank.js';
import { counter } from '../entity.js';
import { system } from '../replicated-map.js';
import { countOf, keyOf, mapConcurrently, numbers, valueOf } from './orders.js';
import { TIMEOUT_MS } from './processes.js';
import type { Suite } from './row.js';

const double = defineEffect<number, number, object>({
  name: 'double',
  timeoutMs: TIMEOUT_MS,
  idempotencyKey: 'perCall',
  fake: { initial: {}, receive: (_state, n) => 2 * n },
  run: (n) => Promise.resolve(2 * n),
});

const sum = defineWorkflow<number, number>({
  name: 'sum',
  *run(flow, steps) {
    let total = 0;
    for (let n = 0; n < steps; n += 1) {
      const result = yield* flow.call(double, n);
      if (result.ok) total += result.value;
    }
    return total;
  },
});

export const FRAMEWORK: Suite<string> = {
  open: (folder) => folder,
  rows: [
    {
      name: '2,000 commands and reads of a replicated Map with N entries',
      via: 'embedded',
      size: 20_000,
      job: 'constant',
      async run({ size, timed }, folder) {
        await using node = await startReplicated(system, {
          dataFolder: join(folder, 'map'),
          timeoutMs: TIMEOUT_MS,
        });
        const put = (n: number): Promise<unknown> => node.send({ key: keyOf(n), value: valueOf(n) });
        for (let n = await node.read('size'); n < size; n += 500) await Promise.all(numbers(500, n).map(put));
        const sample = numbers(2_000).map((i) => (i * 7_919) % size);
        const values = await timed(() =>
          mapConcurrently(sample, (n) => put(n).then(() => node.read('get', keyOf(n)))),
        );
        assert.deepEqual(values, sample.map(valueOf));
      },
    },
    {
      name: 'create and list N entities',
      via: 'embedded',
      size: 1_000,
      job: 'linear',
      async run({ size, id, timed }, folder) {
        await using node = await startEmbedded({ entities: [counter], folder: join(folder, id) });
        await timed(async () => {
          await mapConcurrently(numbers(size), async (n) =>
            assert.equal(await node.entity(counter, `c${n}`).ask(n), n),
          );
          assert.equal(await countOf(node.list(counter)), size);
        });
      },
    },
    {
      name: 'a workflow with N steps',
      via: 'embedded',
      size: 400,
      job: 'linear',
      async run({ size, id, timed }) {
        await using node = await startEmbedded({ entities: [sum, double], timeoutMs: TIMEOUT_MS });
        const run = node.workflow(sum, id);
        const total = await timed(() => run.start(size).then(() => run.result()));
        assert.equal(total, size * (size - 1));
      },
    },
  ],
};
