/** A command or a read that is far beyond a limit is refused before all of it is encoded. */

import { expect, it } from 'vitest';
import { defineEffect } from '../../../core/machine/effect.js';
import type { CommandContext } from '../../../core/replicated/context.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { counted, MANY } from '../../support/huge-values.js';
import { done, handCluster, hostAt } from './cluster.js';

const TEXT = 'x'.repeat(100_000);
const mail = defineEffect({
  name: 'mail',
  timeoutMs: 1_000,
  idempotencyKey: 'perCall',
  run: (_: object) => Promise.resolve(),
  fake: { initial: {}, receive: () => undefined },
});

type State = { field: unknown; rows: Map<number, unknown> };
type Apply = (state: State, items: readonly object[], context: CommandContext) => unknown;

function open(apply: Apply, { maxBytes = 8 << 20, heapBytes = 1 << 30 } = {}) {
  const { items, visits } = counted(TEXT);
  const system = defineReplicated({
    name: 'large',
    maxBytes,
    initial: { field: null, rows: new Map() } as State,
    effects: [mail],
    apply: (state, _: unknown, context) => apply(state as State, items, context),
    reads: { items: () => items, size: ({ rows }) => rows.size },
  });
  const host = { ...hostAt(), heap: { limitBytes: heapBytes } };
  return { cluster: handCluster(system, {}, 1, { host }), visits };
}

const fill: Apply = ({ rows }, items) => items.forEach((item, i) => rows.set(i, item));
const limitReached = (text: string) => ({ code: 'limitReached', reason: expect.stringContaining(text) });

it.each<[string, Apply]>([
  ['the reply has more than', (_, items) => items],
  ['state has more than', (state, items) => void (state.field = items)],
  ['state.rows.get(1) has more than', ({ rows }, items) => void rows.set(1, items)],
  ['the state would have more than', fill],
  ['the command of a timer has more than', (_, items, { after }) => after(1, items)],
  ['the timers and calls of the command', (_, items, { after }) => items.forEach((item) => after(1, item))],
  ['the timers and calls of the command', (_, items, { send }) => items.forEach((item) => send(mail, item))],
])('%s … (%#)', (reason, apply) => {
  const { cluster, visits } = open(apply);

  expect(cluster.ask({ command: null })).toMatchObject(limitReached(reason));
  expect(visits()).toBeLessThan(MANY / 10);
});

it('so is the answer of a read', () => {
  const { cluster, visits } = open(fill);

  expect(cluster.ask({ read: 'items' })).toMatchObject(limitReached('the reply has more than'));
  expect(visits()).toBeLessThan(MANY / 10);
});

it('a command that catches the error of its timers does not commit a part of them', () => {
  const { cluster } = open((_, items, { after }) => {
    try {
      for (const item of items) after(1, item);
    } catch {
      return;
    }
  });

  expect(cluster.ask({ command: null })).toMatchObject(limitReached('set fewer at once'));
});

it('a command writes at most a quarter of the heap', () => {
  const { cluster, visits } = open(fill, { maxBytes: 256 << 20, heapBytes: 4 << 20 });

  expect(cluster.ask({ command: null })).toMatchObject(limitReached('too much for the heap of a node'));
  expect(visits()).toBeLessThan(20);
});

it('a state beyond that quarter can still be rewritten by one command', () => {
  const { cluster } = open(
    (state) => {
      if (state.rows.size < 20) return void state.rows.set(state.rows.size, TEXT);
      state.rows = new Map([...state.rows].slice(1));
    },
    { heapBytes: 4 << 20 },
  );

  for (let i = 0; i <= 20; i += 1) cluster.ask({ command: null });

  expect(cluster.ask({ read: 'size' })).toEqual(done(19));
});
