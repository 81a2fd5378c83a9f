/** One run of a workflow without a node: the test gives it its messages. */

import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { handleMessage, isRepeatedLater } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import { idPrefix } from '../../../core/entities/message-ids.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../../core/entities/record.js';
import { dataCodec, defineEffect, defineWorkflow, type Entity, type Flow } from '../../../core/index.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';
import type { Run } from '../../../core/workflows/run-state.js';
import { stepsOfRun } from '../../../core/workflows/run-view.js';

const fake = { initial: {}, receive: (): unknown => 0 };
const effectOf = (name: string) =>
  defineEffect({ name, timeoutMs: 1, idempotencyKey: 'perCall', run: async (n: unknown) => n, fake });
export const [a, b, undo] = [effectOf('a'), effectOf('b'), effectOf('undo')];
const { encode } = dataCodec();
export const decode = (bytes: Uint8Array | null | undefined): unknown =>
  bytes ? decodeOrThrow(dataCodec(), bytes, 'it') : undefined;

export const workflow = <In>(run: (flow: Flow<unknown, unknown>, input: In) => Generator, more = {}) =>
  defineWorkflow({ name: 'w', run, ...more });

export function runOf(code: unknown, given: Partial<EntityInput> = {}) {
  let runs = 0;
  const run = {
    code: code as Entity,
    record: NO_ENTITY_RECORD as EntityRecord,
    /** Each message gets a copy of the state, and so replays the run. */
    isCold: false,
    handle(message: Uint8Array, more: Partial<EntityInput> = {}): string {
      runs += 1;
      const input = { id: 'w', message, wallMs: runs, ids: idPrefix(ZERO_TIMESTAMP, runs) };
      const before = run.isCold ? { ...run.record, state: run.record.state?.slice() ?? null } : run.record;
      const record = handleMessage(run.code, before, { ...input, ...given, ...more });
      if (!isRepeatedLater(record)) run.record = record;
      return record.failure ?? record.error;
    },
    ask: (message: unknown, more?: Partial<EntityInput>): string => run.handle(encode(message), more),
    open: (): readonly Outgoing[] => run.record.outbox?.filter(({ kind }) => kind === 'effect') ?? [],
    answer(effect: string | Outgoing, value: unknown): string {
      const open = typeof effect === 'string' ? run.open().find(({ to }) => to === effect) : effect;
      if (open === undefined) throw new Error('no such call is open');
      return run.handle(encode(value), { envelope: plainEnvelope('result', open.id) });
    },
    /** The leader gives the call up, as it does with one that is stopped. */
    giveUp: ({ id }: Outgoing): string =>
      run.handle(utf8Bytes('no result'), { envelope: plainEnvelope('unknown', id) }),
    /** The effect and the input of each open call. */
    calls: (): string[] => run.open().map(({ to, message }) => `${to} ${JSON.stringify(decode(message))}`),
    fire(place: number = 0): string {
      const timer = run.record.timers[place];
      return run.handle(timer?.message as Uint8Array, { timer });
    },
    state: (): Run => decode(run.record.state) as Run,
    steps: () => stepsOfRun(run.record),
  };
  return run;
}

export function started(code: unknown, input: unknown = 0, given?: Partial<EntityInput>) {
  const run = runOf(code, given);
  return Object.assign(run, { error: run.ask({ start: input }) });
}

export type TestRun = ReturnType<typeof runOf>;

/** A run with the state that release 0.3.0 stores at a start: it names no rules, and its first steps have no inputs. */
export function startedByFirstRules(code: unknown, input: unknown = 0): TestRun {
  const run = runOf(code);
  const store = (state: object): void => void (run.record = { ...run.record, state: encode(state) });
  run.record = { ...run.record, version: 1 };
  store({ input, version: 1, startedAt: 1, steps: {}, status: 'running' });
  run.ask({ type: 'GoOn' });
  const steps = Object.entries(run.state().steps ?? {}).map(([place, { input: _, ...step }]) => [
    place,
    step,
  ]);
  store({ ...run.state(), steps: Object.fromEntries(steps) });
  return run;
}
