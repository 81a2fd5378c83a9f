/** `EffectError` and the contexts of handlers drop no option, and take no value of a wrong type. */

import { expect, it } from 'vitest';

import { contextOf } from '../../../core/entities/context.js';
import { EffectError } from '../../../core/index.js';
import { openContext } from '../../../core/replicated/context.js';

it.each<[unknown, string]>([
  [{ final: true }, 'there is no option "final". Did you mean "isFinal"?'],
  [{ isFinal: 'yes' }, 'isFinal must be true or false'],
  [{ retryAfterMs: '5' }, 'retryAfterMs must be a number'],
  [true, 'the options must be an object'],
])('EffectError refuses %j', (options, problem) => {
  expect(() => new EffectError('declined', options as never)).toThrow(`EffectError: ${problem}`);
});

it('EffectError takes any cause, and the NaN of a missing header', () => {
  const options = { isFinal: true, retryAfterMs: Number.NaN, cause: 7 };

  expect(new EffectError('declined', options)).toMatchObject(options);
});

const CONTEXTS = {
  'an entity': contextOf({} as never, { isOver: false } as never, { id: 'a', now: 0 } as never),
  'a replicated service': openContext({ version: 1, effects: [] }, { now: 0 }).context,
};

it.each(Object.entries(CONTEXTS))(
  'the context of %s refuses options, and delays of other types',
  (_name, given) => {
    const context = given as unknown as Record<'send' | 'call' | 'after', (...all: unknown[]) => void>;

    expect(() => context.send({}, 1, { delayMs: 5 })).toThrow('send takes no options');
    expect(() => context.call({}, 1, { type: 'Paid' }, { timeoutMs: 5 })).toThrow('call takes no options');
    for (const ms of [null, true, '5']) expect(() => context.after(ms, {})).toThrow('after takes a number');
  },
);
