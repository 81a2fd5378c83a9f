import { pbkdf2Sync, webcrypto } from 'node:crypto';
import { expect, it, vi } from 'vitest';
import {
  MAX_REMEMBERED,
  MAX_RESULT_BYTES,
  remembering,
} from '../../../../runtime-node/tester/programs/node/crypto/remembered.js';

/** How many hashes are computed for these arguments. */
function computed(values: readonly unknown[], bytes = 1): number {
  const hash = vi.fn((_: unknown) => new ArrayBuffer(bytes));
  const remembered = remembering(hash);
  for (const value of values) remembered(value);
  return hash.mock.calls.length;
}

it('a program may overwrite its password and its hash', () => {
  const password = Buffer.from('secret');
  const args = [password, 'salt', 1, 8, 'sha256'] as const;
  const hash = remembering(pbkdf2Sync);

  (hash(...args) as Buffer).fill(0);

  expect(hash(...args)).toEqual(pbkdf2Sync(...args));
  password.fill(0);
  expect(hash(...args)).toEqual(pbkdf2Sync(...args));
});

it('only equal arguments share a hash', async () => {
  const keyOf = (text: string, usage: webcrypto.KeyUsage) =>
    webcrypto.subtle.importKey('raw', Buffer.from(text), 'PBKDF2', false, [usage]);
  const values = async () => [
    1,
    '1',
    null,
    NaN,
    { N: 2 },
    { N: 4 },
    { p: 2 },
    Uint8Array.of(1),
    Uint16Array.of(1),
    await keyOf('a', 'deriveBits'),
    await keyOf('b', 'deriveBits'),
  ];

  expect(computed([...(await values()), ...(await values())])).toBe(11);
  expect(computed([await keyOf('a', 'deriveBits'), await keyOf('a', 'deriveKey')])).toBe(2);
});

it('options that are not plain data are read each time', () => {
  const values: unknown[] = [
    {
      get N() {
        return 2;
      },
    },
    new Proxy({}, {}),
    Object.create({ N: 2 }),
  ];

  expect(computed([...values, ...values])).toBe(6);
});

it('the hashes are bounded in number and size, and one in use stays', () => {
  const all = Array.from({ length: MAX_REMEMBERED }, (_, index) => index);

  expect(computed([...all, 0, 'new', 0, 1])).toBe(MAX_REMEMBERED + 2);
  expect(computed([1, 1], MAX_RESULT_BYTES + 1)).toBe(2);
});
