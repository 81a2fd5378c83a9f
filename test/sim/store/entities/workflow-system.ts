/** Workflows that are long and wide enough for rows, with races, children, queues, cancellations and results that are kept. */

import fc from 'fast-check';
import {
  defineEffect,
  defineEntity,
  defineWorkflow,
  type Flow,
  type Result,
} from '../../../../core/index.js';
import { entitySystem } from '../../../../sim/arbitraries/index.js';

/** Its fake knows the keys under which each step was asked for. */
const stamp = defineEffect({
  name: 'stamp',
  timeoutMs: 300,
  idempotencyKey: 'perCall',
  concurrency: 8,
  run: (step: string) => Promise.resolve(step),
  fake: {
    initial: new Map<string, Set<string>>(),
    receive(keys, step, key) {
      keys.set(step, new Set(keys.get(step)).add(key));
      return step.endsWith('large') ? step.padEnd(600) : step;
    },
  },
});

const tally = defineEntity<{ count: number }, number, number>({
  name: 'tally',
  initial: { count: 0 },
  receive(state, number, { reply }) {
    state.count += 1;
    reply(number);
  },
});

const part = defineWorkflow({
  name: 'part',
  *run({ id, call }: Flow, _input: null) {
    return (yield* call(stamp, `${id} part`)).ok;
  },
});

const batch = defineWorkflow({
  name: 'batch',
  keepMs: 20_000,
  *run(flow: Flow<number>, width: number) {
    // An id runs again after `keepMs`.
    const name = `${flow.id} ${flow.now}`;
    const numbers = Array.from({ length: width }, (_, i) => i);
    try {
      const counted = yield* flow.all(numbers.map((i) => flow.call(tally.of(`id-${i % 5}`), i)));
      yield* flow.call(stamp, `${name} large`);
      yield* flow.race([flow.receive(500), flow.call(tally.of('id-0'), 0), flow.call(stamp, `${name} race`)]);
      const child = yield* flow.child(part.of(name), null);
      return child.ok && counted.every((result, i) => result.ok && result.value === i);
    } finally {
      yield* flow.uncancellable(flow.call(stamp, `${name} end`));
    }
  },
  messages: fc.oneof(fc.record({ start: fc.constantFrom(1, 12) }), fc.record({ signal: fc.nat(3) })),
});

type Picky = { type: 'Call' | 'Mend' } | { type: 'Called'; result: Result<unknown> };

/** It cannot handle results for a while after each call. */
const picky = defineEntity<{ open: number; isBroken: boolean; calls: number }, Picky>({
  name: 'picky',
  initial: { open: 0, isBroken: false, calls: 0 },
  receive(state, message, { id, now, call, after }) {
    if (message.type === 'Called' && state.isBroken) throw new Error('as asked');
    if (message.type === 'Called') state.open -= 1;
    if (message.type === 'Mend') state.isBroken = false;
    if (message.type !== 'Call') return;
    Object.assign(state, { open: state.open + 2, isBroken: true, calls: state.calls + 1 });
    // After a restore this is another step, because a key of `perCall` need not come again.
    call(stamp, `picky ${id} ${now} ${state.calls}`, { type: 'Called' });
    call(tally.of(id), 0, { type: 'Called' });
    after(1_000, { type: 'Mend' }, 'mend');
  },
  messages: fc.constant({ type: 'Call' } as const),
  invariants: { 'no call gets two results': ({ open }) => open >= 0 },
});

export const system = entitySystem([batch, part, tally, picky, stamp], {
  always: {
    'each step has one key': ({ fake }) => [...fake(stamp).values()].every((keys) => keys.size === 1),
    'a run that is done has all its results': ({ states }) =>
      [...states(batch).values()].every((run) => !run.isDone || run.output === true),
    'no run fails': ({ states }) => [...states(batch).values()].every((run) => run.status !== 'failed'),
  },
  operations: 40,
  mayFail: true,
});
