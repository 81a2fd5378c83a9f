import { expect, it } from 'vitest';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { admitMessage } from '../../../core/entities/client-message.js';
import { handleMessage, stateInRecord } from '../../../core/entities/handle.js';
import { idPrefix } from '../../../core/entities/message-ids.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { dataCodec, defineEffect, defineWorkflow, type Entity, type Flow } from '../../../core/index.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';

const fake = { initial: {}, receive: () => 0 };
const effectOf = (name: string) =>
  defineEffect({ name, timeoutMs: 1, idempotencyKey: 'perCall', run: async (n: number) => n, fake });
const [a, b] = [effectOf('a'), effectOf('b')];
const { encode } = dataCodec();

function start(code: unknown, input: unknown = 0) {
  let runs = 0;
  const run = {
    code: code as Entity,
    record: NO_ENTITY_RECORD as EntityRecord,
    handle(message: Uint8Array, more = {}): string {
      runs += 1;
      const ids = idPrefix(ZERO_TIMESTAMP, runs);
      const record = handleMessage(run.code, run.record, { id: 'w', message, wallMs: runs, ids, ...more });
      const error = record.failure ?? record.error;
      if (error === '') run.record = record;
      return error;
    },
    answer(effect: string, value: unknown): string {
      const open = run.record.outbox?.find(({ to }) => to === effect);
      return run.handle(encode(value), { envelope: plainEnvelope('result', open?.id ?? '') });
    },
    fire(): string {
      const [timer] = run.record.timers;
      return run.handle(timer?.message as Uint8Array, { timer });
    },
    output: (): unknown => (stateInRecord(run.code, run.record) as { output?: unknown }).output,
  };
  const error = run.handle(encode({ start: input }));
  return Object.assign(run, { error });
}

function* both({ all, call }: Flow) {
  const results = yield* all([call(a, 1), call(b, 2)]);
  return results.map((result) => result.ok && result.value);
}

it('parallel steps give their results in the order of the code, and a second start changes nothing', () => {
  const run = start(defineWorkflow({ name: 'w', run: both }));
  run.answer('b', 20);
  run.handle(encode({ start: 5 }));
  expect(run.record.outbox).toHaveLength(1);
  run.answer('a', 10);

  expect(run.output()).toEqual([10, 20]);
  expect(run.record.events).toEqual([{ bytes: encode({ output: [10, 20] }) }]);
  run.handle(encode({ start: 5 }));
  expect(run.record).toMatchObject({ reply: encode([10, 20]) });
});

it('a signal waits for `receive`, which cancels its timer; `now` is the end of the step before', () => {
  const run = start(
    defineWorkflow({
      name: 'w',
      *run(flow: Flow<string>) {
        yield* flow.sleep(100);
        const woke = flow.now;
        return [woke, yield* flow.receive(50), yield* flow.receive(50), yield* flow.receive(50)];
      },
    }),
  );
  run.handle(encode({ signal: 'early' }));
  run.fire();
  run.handle(encode({ signal: 'in time' }));
  expect(run.record.timers).toHaveLength(1);
  run.fire();

  expect(run.output()).toEqual([101, 'early', 'in time', undefined]);
});

it('a run with other steps fails and loses nothing; with `previous` it keeps its version', () => {
  const run = start(defineWorkflow({ name: 'w', run: both }));
  function* other({ call }: Flow) {
    yield* call(b, 1);
    return [0];
  }
  run.code = defineWorkflow({ name: 'w', run: other }) as never;
  expect(run.answer('a', 10)).toContain('Raise `version`');
  run.code = defineWorkflow({ name: 'w', version: 2, run: other }) as never;
  expect(run.answer('a', 10)).toContain('began with version 1');
  run.code = defineWorkflow({ name: 'w', version: 2, run: other, previous: { 1: both as never } }) as never;
  run.answer('a', 10);
  run.answer('b', 20);

  expect(run.output()).toEqual([10, 20]);
});

it('a run fails when its code has lost or changed a step that it has taken', () => {
  const run = start(defineWorkflow({ name: 'w', run: both }));
  run.code = defineWorkflow({ name: 'w', run: ({ all, call }) => all([call(a, 1)]) }) as never;

  expect(run.answer('a', 10)).toContain('step 0.1.0 was "call b", and is now missing');
  run.code = defineWorkflow({ name: 'w', run: ({ all, call }) => all([call(b, 1), call(b, 2)]) }) as never;
  expect(run.answer('a', 10)).toContain('step 0.0.0 was "call a", and is now "call b"');
});

it('a run is destroyed `keepMs` after its end', () => {
  const run = start(defineWorkflow({ name: 'w', keepMs: 9, run: ({ all }) => all([]) }));
  expect(run.record.timers).toMatchObject([{ delayMs: 9 }]);
  run.fire();

  expect(run.record).toMatchObject({ state: null, timers: [] });
});

it('clients cannot send the result of a step', () => {
  const workflow = defineWorkflow({ name: 'w', run: both }) as never;

  for (const message of [{ type: 'Expire' }, { start: 1, step: '0' }, null, 'start'])
    expect(admitMessage(workflow, encode(message))).toContain('takes { start: input } or { signal }');
});

it('says what is wrong with the code', () => {
  function* forgetsStar({ call }: Flow) {
    yield call(a, 1);
  }

  expect(start(defineWorkflow({ name: 'w', run: forgetsStar })).error).toContain('`yield*`');
  expect(() => defineWorkflow({ name: 'w', run: (async () => 1) as never })).toThrow('generator function');
});
