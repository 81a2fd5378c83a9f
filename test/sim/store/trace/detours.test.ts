import { expect, it } from 'vitest';
import { decodeNodeMessage, encodeNodeMessage } from '../../../../core/wire/messages/node-message.js';
import type { NodeMessage } from '../../../../core/messages/node-message.js';
import { hashOfStep } from '../../../../sim/store/threads/hash.js';

const detourOf = (key: string) => ({
  type: 'Detour',
  from: 3,
  to: 1,
  message: {
    type: 'Forward',
    group: 2,
    requestId: 'n:1',
    basis: 0,
    operation: { type: 'Get', key },
    within: undefined,
  },
});
const hashOf = (message: unknown) => hashOfStep([{ type: 'Send', to: 1, messages: [message] }]);

it.each([
  ['alone', detourOf],
  ['in an envelope', (key: string) => ({ type: 'MemberMessage', from: 2, to: 1, message: detourOf(key) })],
])('a replay passes on a decoded detour %s, and gets the hash of the recorded step', (_how, make) => {
  const { value } = decodeNodeMessage(encodeNodeMessage(make('a') as NodeMessage)) as { value: NodeMessage };

  expect(hashOf(value)).toBe(hashOf(make('a')));
  expect(hashOf(value)).not.toBe(hashOf(make('b')));
});
