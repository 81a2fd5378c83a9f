import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

import { defineEntity } from '../../../../core/index.js';
import type { ApplicationClient } from '../../../../runtime-node/client/index.js';
import { failureOf } from '../client/support.js';
import { backedUp, startNode, told, type TestNode } from './backed-up.js';

const diary = defineEntity<{ count: number }, string, number, string>({
  name: 'diary',
  initial: { count: 0 },
  receive(state, line, { publish, reply }) {
    publish(line);
    reply((state.count += 1));
  },
});
const OPTIONS = { entities: [diary] };

async function backUp(node: TestNode): Promise<string> {
  return (await node.rest('backups/full', {})).body.backupId;
}

/** The restored node uses the same backup store. */
async function restore(
  node: TestNode,
  leafBackupId: string,
  name: string,
  lockWaitMs?: number,
): Promise<TestNode> {
  const { body } = await node.rest<{ targetDir: string }>('restore', {
    leafBackupId,
    targetDir: name,
    lockWaitMs,
  });
  const backups = { store: join(node.folder, 'store'), restoreRoot: join(node.folder, 'restores') };
  return startNode(node.folder, { dataFolder: body.targetDir, backups, ...OPTIONS });
}

describe('after a restore', () => {
  it('no sequence value and no revision repeats, not even after a second restore of the backup', async () => {
    const old = await backedUp();
    await old.client.sequences.create('ids');
    await old.client.keys.set('known', 'first');
    const id = await backUp(old);
    const use = async ({ client: { sequences, keys } }: TestNode): Promise<number[]> => [
      await sequences.next('ids'),
      (await keys.set('known', 'changed')).revision,
      (await keys.set('later', 'created')).revision,
    ];

    const given = [await use(old)];
    for (const name of ['one', 'two']) given.push(await use(await restore(old, id, name)));

    for (const place of [0, 1, 2]) {
      const [before = 0, first = 0, second = 0] = given.map((each) => each[place]);
      expect([first > before, second > first]).toEqual([true, true]);
    }
  });

  it('a key keeps its revision and history, and transactions and scripts know its next revision', async () => {
    const old = await backedUp();
    for (const key of ['a/1', 'b/1', 'c/1', 'd/1', 'e/1']) await old.client.keys.set(key, 'first');
    await old.client.keys.delete('e/1');
    const { client } = await restore(old, await backUp(old), 'one');
    const { keys } = client;

    const { revision } = await keys.set('a/1', 'second', { ifRevision: 0 });
    const inSession = await client.transaction(async (session) => {
      await session.get('b/1');
      const revisions = [];
      for (const key of ['b/1', 'c/1', 'e/1', 'new/1'])
        revisions.push((await session.set(key, 'x')).revision);
      return revisions;
    });
    const { entries } = await client.script('set `d/1` "x" let d = get `d/1` return rev(d)').run();

    expect(revision).toBeGreaterThan(1e15);
    expect([...inSession, Number(Buffer.from(entries[0]?.value ?? []))]).toEqual(Array(5).fill(revision));
    for (const key of ['b/1', 'c/1', 'd/1', 'e/1', 'new/1'])
      expect((await keys.get(key))?.revision).toBe(revision);
    expect((await keys.set('a/1', 'third')).revision).toBe(revision + 1);
    expect(await keys.getText('a/1', { revision: 0 })).toBe('first');
    expect([await keys.get('a/1', { revision: 1 }), await keys.get('none', { revision: 0 })]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it('an optimistic transaction knows the next revision, and archived versions are found across the jump', async () => {
    const old = await backedUp();
    await old.client.keys.set('a', 'old');
    const { client } = await restore(old, await backUp(old), 'one');

    const { revision } = await client.transaction((session) => session.set('a', '0'), {
      locking: 'optimistic',
    });
    for (let i = 1; i < 80; i += 1) await client.keys.set('a', `${i}`);

    const revisions = [0, 1, revision, revision + 1, revision + 50];
    const texts = await Promise.all(
      revisions.map((wanted) => client.keys.getText('a', { revision: wanted })),
    );
    expect(texts).toEqual(['old', undefined, '0', '1', '50']);
  });

  it('a subscription crosses the jumps of two restores, but not from a revision that was lost', async () => {
    const of = ({ client }: TestNode) => (client as ApplicationClient).entity(diary, 'a');
    const write = async (node: TestNode, ...lines: string[]): Promise<string> => {
      for (const line of lines) await of(node).ask(line);
      return backUp(node);
    };
    const old = await backedUp({}, OPTIONS);
    const first = await restore(old, await write(old, 'a', 'b'), 'one');
    const second = await restore(first, await write(first, 'c', 'd'), 'two');
    await write(second, 'e', 'end');
    const linesAfter = async (after: number): Promise<string> => {
      let lines = '';
      for await (const { event } of of(second).subscribe({ after })) {
        if (event === 'end') break;
        lines += event;
      }
      return lines;
    };

    expect([await linesAfter(-1), await linesAfter(0), await linesAfter(1)]).toEqual([
      'abcde',
      'bcde',
      'cde',
    ]);
    expect((await failureOf(linesAfter(2))).code).toBe('historyUnavailable');
    const { body } = await second.rest<{ revision: number }>('entities/diary/a');
    expect((await second.rest(`entities/diary/a?revision=${body.revision - 1}`)).body).toHaveProperty(
      'follows',
    );
  });

  it.each([false, true])(
    'no lock is granted within a lease that was released before the backup (ephemeral: %s)',
    async (ephemeral) => {
      const old = await backedUp();
      await (await old.client.locks.acquireOrThrow('nightly', { expiresMs: 1_800_000, ephemeral })).release();
      const first = await restore(old, await backUp(old), 'one');
      const second = await restore(first, await backUp(first), 'two');

      for (const { locks } of [first.client, second.client]) {
        for (const options of [{}, { ephemeral: true }]) {
          const { isAcquired, reason } = await locks.acquire('other', { expiresMs: 1_000, ...options });
          expect(isAcquired).toBe(false);
          expect(reason).toMatch(/restore.* for 1\d{6} ms/);
        }
      }
    },
  );

  it('the operator chooses the wait after a lease of a year, which holds its own lock in any case', async () => {
    const old = await backedUp();
    const earlier = await backUp(old);
    await old.client.locks.acquire('yearly', { owner: 'ada', expiresMs: 365 * 86_400_000 });
    const withYear = await backUp(old);
    const { locks } = (await restore(old, withYear, 'one', 0)).client;

    for (const leafBackupId of [withYear, earlier])
      expect(told(await old.rest('restore', { leafBackupId, targetDir: 'two' }))).toMatch(
        /^422 NeedsLockWait: .*31536000000 ms/,
      );
    expect((await locks.acquire('other', { expiresMs: 1_000 })).isAcquired).toBe(true);
    expect((await locks.acquire('yearly', { expiresMs: 1_000 })).reason).toContain('--owner after-restore');
  });

  it('a sequence with a maximum skips what the operator gives, and nothing for a refused attempt', async () => {
    const old = await backedUp();
    await old.client.sequences.create('ids', { maxValue: 999_999 });
    const leafBackupId = await backUp(old);
    const firstValueIn = async (targetDir: string): Promise<number> => {
      const { body } = await old.rest<{ targetDir: string }>('restore', {
        leafBackupId,
        targetDir,
        skip: 500,
      });
      return (await startNode(old.folder, { dataFolder: body.targetDir })).client.sequences.next('ids');
    };

    expect(told(await old.rest('restore', { leafBackupId, targetDir: 'one' }))).toMatch(/^422 NeedsSkip: /);
    expect([await firstValueIn('one'), await firstValueIn('two')]).toEqual([501, 1_001]);
  });

  it('a sequence that was not used since a restore keeps its skip in a backup', async () => {
    const old = await backedUp();
    await old.client.sequences.create('ids');
    const first = await restore(old, await backUp(old), 'one');
    const before = await first.client.sequences.get('ids');
    const second = await restore(first, await backUp(first), 'two');

    expect(before?.currentValue).toBeGreaterThan(1_000_000);
    expect(await second.client.sequences.next('ids')).toBeGreaterThan(
      (before?.currentValue ?? 0) + 2_000_000,
    );
  });

  it('a lease only blocks, also in a backup of the restored cluster, until an operator frees it', async () => {
    const lease = { owner: 'ada', expiresMs: 365 * 86_400_000 };
    const old = await backedUp();
    await old.client.locks.acquire('job', lease);
    const first = await restore(old, await backUp(old), 'one', 0);
    const second = await restore(first, await backUp(first), 'two', 0);

    for (const { locks } of [first.client, second.client]) {
      expect((await failureOf(locks.extend('job', 'ada', 1_000))).code).toBe('invalidOwner');
      expect((await failureOf(locks.extend('job', 'after-restore', 1_000))).code).toBe('invalidOwner');
      expect([await locks.release('job', 'ada'), await locks.info('job')]).toEqual([false, undefined]);
      expect((await locks.acquire('job', lease)).isAcquired).toBe(false);
      expect(await locks.release('job', 'after-restore')).toBe(true);
      expect((await locks.acquire('job', lease)).fencingToken).toBeGreaterThan(1e15);
    }
  });

  it('an idempotency key of a sequence gives its value again', async () => {
    const old = await backedUp();
    await old.client.sequences.create('ids');
    const next = ({ client }: TestNode, idempotencyKey: string) =>
      client.sequences.next('ids', { idempotencyKey });
    await next(old, 'a');
    const parentBackupId = await backUp(old);
    await next(old, 'b');
    const { body } = await old.rest('backups/incremental', { parentBackupId });
    const node = await restore(old, body.backupId, 'one');

    expect([await next(node, 'b'), await next(node, 'a')]).toEqual([2, 1]);
    expect(await next(node, 'c')).toBeGreaterThan(1_000_000);
  });

  it('the wait for locks ends', async () => {
    const old = await backedUp();
    const { fencingToken } = await old.client.locks.acquire('job', { expiresMs: 1_500, autoExtend: true });
    const { locks } = (await restore(old, await backUp(old), 'one')).client;

    for (const name of ['job', 'a/other', 'b/other']) {
      const lock = await locks.acquireOrThrow(name, { expiresMs: 60_000, waitMs: 600_000 });
      expect(lock.fencingToken).toBeGreaterThan(fencingToken);
    }
  });
});

it('a restore is refused if the note of earlier restores is damaged', async () => {
  const old = await backedUp();
  const leafBackupId = await backUp(old);
  await writeFile(join(old.folder, 'store', 'restores.json'), '[{"skipped":"x"}]');

  expect(told(await old.rest('restore', { leafBackupId, targetDir: 'one' }))).toContain('restores.json');
});
