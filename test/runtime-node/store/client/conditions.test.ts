/** The conditions of `delete` and `extend`, as a program sees them. */

import { afterAll, describe, expect, it } from 'vitest';

import { createClient } from '../../../../runtime-node/client/index.js';
import { freshName, startService } from '../api/services/start.js';

const service = await startService();
const client = createClient({ endpoints: [service.url], timeoutMs: 300_000 });
const { keys } = client;
afterAll(async () => {
  await client.close();
  await service.stop();
});

async function keyOfBen(): Promise<string> {
  const key = freshName('owners/job');
  await keys.set(key, 'ann');
  await keys.set(key, 'ben');
  return key;
}

describe('a condition of delete or extend', () => {
  it('that does not hold differs from a missing key', async () => {
    const key = await keyOfBen();

    expect(await keys.delete(key, { ifRevision: 0 })).toMatchObject({
      deleted: false,
      conditionFailed: true,
      revision: 1,
    });
    expect(await keys.extend(key, 1, { ifValue: 'ann' })).toMatchObject({
      extended: false,
      conditionFailed: true,
    });
    expect(await keys.deleteMany([{ key, ifValue: 'ann' }])).toMatchObject([{ outcome: 'notSet' }]);
    expect(await keys.delete(key, { ifValue: 'ben' })).toMatchObject({ deleted: true, revision: 2 });
    expect(await keys.delete(key, { ifValue: 'ben' })).not.toHaveProperty('conditionFailed');
  });

  it('in a session sees the committed value, and then the own one', async () => {
    const key = await keyOfBen();

    await client.transaction(async (session) => {
      expect(await session.delete(key, { ifValue: 'ann' })).toMatchObject({ conditionFailed: true });
      expect(await session.extend(key, 3_600_000, { ifValue: 'ben' })).toMatchObject({ extended: true });
      await session.set(key, 'cy');
      expect(await session.deleteMany([{ key, ifValue: 'ben' }])).toMatchObject([{ outcome: 'notSet' }]);
      expect(await session.delete(key, { ifValue: 'cy' })).toMatchObject({ deleted: true });
    });

    expect(await keys.exists(key)).toBe(false);
  });

  it('that has failed in a session is validated by the commit', async () => {
    const key = await keyOfBen();
    const session = await client.begin({ locking: 'optimistic', lifetimeMs: 300_000 });
    await session.delete(key, { ifValue: 'ann' });
    await session.set(freshName('notes/job'), 'ben has it');

    await keys.set(key, 'ann');

    await expect(session.commit()).rejects.toMatchObject({ code: 'aborted' });
  });

  it.each(['try-set', 'try-delete', 'try-extend'])('without its flag is refused by %s', async (route) => {
    const key = await keyOfBen();
    const lifetime = route === 'try-delete' ? {} : { expiresMs: 1 };

    const response = await fetch(`${service.url}/v1/kv/${route}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ key, compareRevision: 7, ...lifetime }),
    });

    expect(await response.json()).toMatchObject({
      type: 100,
      reason: expect.stringContaining('add 32 to flags'),
    });
  });
});
