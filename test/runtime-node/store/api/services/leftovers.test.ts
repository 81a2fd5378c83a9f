/** How clients see transactions whose coordinator died between the steps of a commit, and keys that have left the memory. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { groupId, nodeId, TransactionCode, transactionIdOf, wallMs } from '../../../../../core/index.js';
import { commitAt, staged, timeIn } from '../../../../core/node/transacting.js';
import type { Driver, Fields } from './driver.js';
import { driverOf, PROTOCOLS, startService, until, type Service } from './start.js';
import { UNHURRIED } from '../../../adapter/support/lone-server.js';

const group = groupId(1);
const TUNING = {
  electionTimeoutMs: 20,
  heartbeatIntervalMs: 5,
  leaseMs: 10,
  maxKeyBytesInMemory: 1,
  ...UNHURRIED,
};
const [UNDECIDED, COMMITTED] = [1, 2];

/** Leaves two prepared transactions in the folder, one of them with the decision to commit. */
async function leaveTransactions(dataFolder: string): Promise<void> {
  const tuning = { ...TUNING, intentGraceMs: 600_000 };
  const { server, driver, stop } = await startService({ dataFolder, partitions: 1, tuning });
  const rest = await driver('REST');
  for (const number of [UNDECIDED, COMMITTED]) {
    const key = `key-${number}`;
    await rest.call('kv/try-set', { key, value: 'old' });
    const transaction = transactionIdOf({ node: nodeId(1), wall: wallMs(number), counter: 0 }, 'gone');
    const part = { group, transaction, anchor: group, participants: [{ group }] };
    const prepared = await server.request({
      operation: { type: 'Prepare', ...part, writes: [staged(key, 'new')], reads: [] },
    });
    expect(prepared.code).toBe(TransactionCode.prepared);
    const decision = commitAt(timeIn(prepared));
    if (number === COMMITTED)
      await server.request({ operation: { type: 'Decide', group, transaction, decision } });
  }
  await stop();
}

describe.each(PROTOCOLS)('by %s', (protocol) => {
  let folder: string;
  let service: Service | undefined;
  let driver: Driver;
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'wavetank-leftovers-'));
    await leaveTransactions(folder);
    const same = { cluster: 'test', partitions: 1, tuning: { ...TUNING, intentGraceMs: 100 } };
    if (protocol !== 'a call in this process') service = await startService({ ...same, dataFolder: folder });
    driver = await driverOf(protocol, service?.url ?? '', { ...same, folder });
  });
  afterAll(async () => {
    await driver.close();
    await service?.stop();
    rmSync(folder, { recursive: true });
  });

  const answered = (path: Parameters<Driver['call']>[0], body: Fields): Promise<Fields> =>
    until(
      () => driver.call(path, body),
      ({ type }) => type !== 101,
    );
  const handle = (l: number): Fields => ({
    coordinatorKey: 'gone',
    transactionId: { n: 1, l, c: 0 },
    recordAnchorKey: `key-${l}`,
  });

  it('a reader gets the value of a transaction that is committed and not settled', async () => {
    expect(await answered('kv/try-get', { key: `key-${COMMITTED}` })).toMatchObject({ value: 'new' });
    expect(await answered('kv/rollback-tx-session', handle(COMMITTED))).toMatchObject({ type: 8 });
  });

  it('an undecided transaction is aborted after its deadline, and cannot be committed then', async () => {
    const key = `key-${UNDECIDED}`;

    expect(await answered('kv/try-get', { key })).toMatchObject({ value: 'old' });
    expect(await answered('kv/commit-tx-session', handle(UNDECIDED))).toMatchObject({
      type: 102,
      refusal: 8,
    });
    expect(await answered('kv/try-set', { key, value: 'free' })).toMatchObject({ type: 0, revision: 1 });
  });

  it('no key is lost when none fits into the memory', async () => {
    const keys = Array.from({ length: 300 }, (_, i) => `cold/${1_000 + i}`);
    for (const round of ['first', 'second'])
      await driver.call('kv/try-set-many', { items: keys.map((key) => ({ key, value: round + key })) });

    expect(await driver.call('kv/get-by-bucket', { prefixKey: 'cold' })).toMatchObject({
      items: keys.map((key) => ({ key, value: `second${key}`, revision: 1 })),
    });
  });
});
