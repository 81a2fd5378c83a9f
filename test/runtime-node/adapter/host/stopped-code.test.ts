/** Endless loops on real nodes in this process. */

import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { utf8Bytes } from '../../../../core/data/utf8.js';
import { entityKey } from '../../../../core/operations/entity-command.js';
import { createTrust, PROCESS_TRUST } from '../../../../runtime-node/adapter/host/supervisor.js';
import { readRecording } from '../../../../runtime-node/adapter/recorder/files.js';
import {
  defineEffect,
  defineEntity,
  defineReplicated,
  startEmbedded,
  startReplicated,
} from '../../../../runtime-node/wavetank.js';
import { openRecording, type AnySystem } from '../../../../sim/index.js';
import { buildTimeline } from '../../../sim/store/trace/store-timeline.js';
import { executorInProcess } from '../../../../runtime-node/adapter/host/effect-executor.js';
import { loneServer } from '../support/lone-server.js';
import { temporaryFolder } from '../support/temporary-folder.js';

// The other files share this process.
afterEach(() => {
  Object.assign(PROCESS_TRUST, createTrust());
  vi.restoreAllMocks();
});

const STOPPED = { code: 'handlerFailed', message: expect.stringContaining('did not return') as unknown };

/** Code with a variable of its own, which is wrong while a call is halfway. */
function userCode() {
  const code = {
    hangs: true,
    depth: 0,
    calls: 0,
    run(what: unknown): number {
      code.calls += 1;
      code.depth += 1;
      try {
        while (what === 'loop' && code.hangs);
        return code.depth;
      } finally {
        code.depth -= 1;
      }
    },
  };
  return code;
}

function entityOf(code: ReturnType<typeof userCode>) {
  return defineEntity<{ depth: number }, string, number>({
    name: 'nested',
    initial: { depth: 0 },
    schema: { '~standard': { version: 1, validate: (value) => (code.run(0), { value: value as string }) } },
    authorize: (_caller, access) => access.type === 'list' || code.run(access.id) === 1,
    receive: (state, message, { reply }) => reply((state.depth = code.run(message))),
  });
}

it('a replicated node refuses the loop, runs nothing further, stops, and its recording replays', async () => {
  const code = userCode();
  const system = defineReplicated({
    name: 'nested',
    initial: { depth: 0 },
    apply: (state, command: string) => (state.depth = code.run(command)),
    reads: { depth: () => code.run(0) },
  });
  const dataFolder = join(await temporaryFolder(), 'data');
  const onFatal = vi.fn();
  await using node = await startReplicated(system, { dataFolder, timeoutMs: 600_000, record: {}, onFatal });
  expect(await node.send('first')).toBe(1);

  await expect(node.send('loop')).rejects.toMatchObject(STOPPED);

  const soon = { timeoutMs: 300 };
  const later = await Promise.allSettled([node.send('next', soon), node.read('depth', undefined, soon)]);
  expect([later.map(({ status }) => status), code.calls]).toEqual([['rejected', 'rejected'], 2]);
  await expect.poll(() => onFatal.mock.calls).toEqual([[expect.stringContaining('only a new process')]]);
  await node.close();
  await expect(startReplicated(system, { dataFolder })).rejects.toThrow('only a new process');
  code.depth = 0;
  const { verified } = openRecording(readRecording([`${dataFolder}-recording`]), {
    systems: [system],
    verifiesAll: true,
  });
  expect(verified?.turns).toBeGreaterThan(5);
});

it('a node of `startReplicated` without `onFatal` says why it has stopped', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const code = userCode();
  const system = defineReplicated({
    name: 'quiet',
    initial: {},
    apply: (_state, what: string) => code.run(what),
  });
  await using node = await startReplicated(system, {
    dataFolder: await temporaryFolder(),
    timeoutMs: 600_000,
  });

  await expect(node.send('loop')).rejects.toMatchObject(STOPPED);

  await expect
    .poll(() => warn.mock.calls)
    .toEqual([[expect.stringMatching(/"quiet" has stopped.*only a new process/)]]);
});

it.each(['handler', 'authorize'])(
  'after a loop in its %s, an embedded node runs no code of an entity, and serves keys',
  async (place) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    const code = userCode();
    const entity = entityOf(code);
    await using node = await startEmbedded({ entities: [entity], timeoutMs: 600_000 });
    const ada = node.as({ user: 'ada' });

    const loop =
      place === 'handler' ? ada.entity(entity, 'a').ask('loop') : ada.entity(entity, 'loop').read();
    await expect(loop).rejects.toThrow('did not return');

    const { calls } = code;
    const other = ada.entity(entity, 'b');
    await expect(other.ask('next', { timeoutMs: 300 })).rejects.toThrow();
    await expect(other.read({ timeoutMs: 300 })).rejects.toThrow();
    await node.keys.set('key', 'value');
    expect([code.calls, await node.keys.exists('key')]).toEqual([calls, true]);
    expect(node.metrics().includes('wavetank_entity_errors_total{entity="nested"} 1')).toBe(
      place === 'handler',
    );
    expect(warn.mock.calls).toEqual([[expect.stringContaining('restart the process')]]);
  },
);

it('a server stores the failure of a handler that loops, stops, and its recording replays', async () => {
  const code = userCode();
  const entity = entityOf(code);
  const folder = await temporaryFolder();
  const onFatal = vi.fn();
  const server = await loneServer(folder, { record: {}, entities: [entity], onFatal });
  const ask = (message: string) =>
    server.request({
      operation: { type: 'AskEntity', key: entityKey('nested', 'a'), message: utf8Bytes(`"${message}"`) },
    });
  await ask('first');

  expect(await ask('loop')).toMatchObject({ reason: expect.stringContaining('did not return') });

  await expect.poll(() => onFatal.mock.calls).toEqual([[expect.stringContaining('only a new process')]]);
  await server.stop();
  Object.assign(code, { hangs: false, depth: 0 });
  const { trace, subject } = openRecording(readRecording([folder]), {
    systems: [{ entities: [entity] } as unknown as AnySystem],
  });
  expect(buildTimeline(trace, subject).parted).toBeUndefined();
});

it('after a stop, no effect of this process begins, and one that had begun has no outcome', async () => {
  let runs = 0;
  const effect = defineEffect({
    name: 'count',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    run() {
      runs += 1;
      PROCESS_TRUST.lost = 'a loop';
      return Promise.resolve(1);
    },
    fake: { initial: {}, receive: () => 0 },
  });
  const done = vi.fn();
  const executor = executorInProcess([effect as never]);

  for (const key of ['a', 'b'])
    executor.run({ effect: 'count', key, caller: '', input: utf8Bytes('1') }, done);
  for (let turn = 0; turn < 3; turn += 1) await new Promise(setImmediate);

  expect([runs, done.mock.calls]).toEqual([1, []]);
});
