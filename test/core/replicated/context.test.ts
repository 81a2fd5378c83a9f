/** The last argument of `apply`. The entries of release 0.5.0 run again, and there it was the plain object `{ now }`. */

import { isDeepStrictEqual } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import fc from 'fast-check';
import { produce } from 'immer';
import { expect, it } from 'vitest';
import { codeIn } from '../../../core/replicated/carried.js';
import { openContents } from '../../../core/replicated/contents.js';
import type { CommandContext } from '../../../core/replicated/context.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import type { TestedCode } from '../../../sim/replicated/definition.js';
import { followCall } from '../../../sim/replicated/model.js';
import { applyAlone } from '../../../sim/replicated/script.js';

/** Applies two commands that store what `use` gives, as a node does and on the model of the simulator. */
function stored(use: (context: CommandContext) => unknown) {
  const code = codeIn(
    defineReplicated({
      name: 'audit',
      initial: { log: new Map<number, unknown>() },
      apply: ({ log }, key: number, context) => void log.set(key, use(context)),
      commands: fc.nat(),
    }),
  ) as TestedCode;
  const given = { clientVersion: 1, now: 5, caller: '{"user":"ada"}' };
  const first = applyAlone(code, code.initial, { ...given, command: '1' });
  const second = applyAlone(code, first.after, { ...given, command: '2' });
  followCall(code, followCall(code, code.definition.initial, first).state, second);
  const value = (openContents(second.after)['log'] as Map<number, unknown>).get(2);
  return { value, readsCaller: second.readsCaller, asks: second.asks?.map(({ type }) => type) };
}

it.each<[string, (context: CommandContext) => unknown, unknown?]>([
  ['store', (context) => context],
  ['spread', (context) => ({ ...context })],
  ['clone', (context) => structuredClone({ context }).context],
  ['serialize', (context) => deserialize(serialize(context))],
  ['write as JSON', (context) => JSON.parse(JSON.stringify(context))],
  ['freeze', (context) => Object.freeze(context)],
  ['copy with immer', (context) => produce(context, (draft) => void (draft.now = 6)), { now: 6 }],
  ['compare', (context) => isDeepStrictEqual(context, { now: 5 }), true],
  ['list', (context) => Object.keys(context), ['now']],
  ['add to', (context) => Object.assign(context, { at: 1, caller: 'me' }), { now: 5, at: 1, caller: 'me' }],
])('`apply` can %s it', (_, use, value = { now: 5 }) => {
  expect(stored(use)).toEqual({ value, readsCaller: false, asks: [] });
});

it('`apply` can take it apart, and pass it on', () => {
  const use = (context: CommandContext) => {
    const { after, caller, ...rest } = context;
    after?.(1, 0);
    Object.create(context).cancel('a');
    return { caller, rest };
  };

  expect(stored(use)).toEqual({
    value: { caller: { user: 'ada' }, rest: { now: 5 } },
    readsCaller: true,
    asks: ['Timer', 'Cancel'],
  });
});
