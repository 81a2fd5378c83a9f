/** Key ranges and placement on one cluster of three nodes: by REST, gRPC, the client and the command line. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { partitionOfKeySpace } from '../../../../core/keys/partition-of-key.js';
import {
  createClient,
  type RangeDescriptor,
  type ReportedPartition,
  type WavetankClient,
} from '../../../../runtime-node/index.js';
import type { Fields } from '../api/services/driver.js';
import { beginSession } from '../api/services/session.js';
import { freshName, until } from '../api/services/start.js';
import {
  ADMIN_KEY,
  grpc,
  POOL,
  rest,
  startCluster,
  wavetank,
  type Ran,
  type TestCluster,
  type TestNode,
  type Wire,
} from './cluster.js';

const MOST_RANGES = 3;

let cluster: TestCluster;
let client: WavetankClient;
let folder: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'wavetank-ranges-'));
  writeFileSync(join(folder, 'admin.key'), ADMIN_KEY);
  cluster = await startCluster(3, {
    // Leaders stay where they are, even on a busy computer.
    placementIntervalMs: 0,
    electionTimeoutMs: 2_000,
    // Only commands split and merge, and a range that was just written counts as idle.
    rangeCollectionIntervalMs: 0,
    rangeSplitLoadThreshold: 1_000_000,
    rangeMaxRangesPerKeySpace: MOST_RANGES,
    rangeRetireAfterMs: 0,
    rangeSplitSettleWindowMs: 0,
    placementRebalancer: 1,
    rebalanceIntervalMs: 100,
  });
  client = cluster.client;
});
afterAll(async () => {
  await cluster.stop();
  rmSync(folder, { recursive: true });
});

const keysOf = (space: string, from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, i) => `${space}/${from + i}`);

async function fill(keys: readonly string[]): Promise<void> {
  await Promise.all(keys.map((key) => client.keys.set(key, key)));
}

/** A registered space with the keys 10 to 39, split at these keys. */
async function spaceSplitAt(...borders: readonly number[]): Promise<string> {
  const space = freshName('space');
  await fill(keysOf(space, 10, 40));
  expect(await client.registerKeyRange(space)).toMatchObject({ status: 'Seeded' });
  for (const border of borders)
    expect(await client.splitRange(space, `${space}/${border}`)).toMatchObject({ status: 'Succeeded' });
  return space;
}

/** Waits until every node has `count` ranges, and returns them. */
async function rangesSeen(space: string, count: number): Promise<readonly RangeDescriptor[]> {
  let ranges: readonly RangeDescriptor[] = [];
  for (const { url } of cluster.nodes) {
    const read = async () =>
      (await client.getRanges(space, { nodeUrl: url })).keySpaces[0]?.descriptors ?? [];
    ranges = await until(read, ({ length }) => length === count);
  }
  return ranges;
}

/** An election may happen between finding the leader and the call. */
function askLeader(wire: Wire, path: Parameters<Wire>[1], fields?: Fields): Promise<Fields> {
  return until(
    async () => wire((await cluster.roles()).leader, path, fields),
    ({ status, reason }) => status !== 'NotLeader' && !String(reason).includes('does not lead'),
  );
}

/** The command knows one node only, and that one does not lead partition 0. */
async function command(...args: readonly string[]): Promise<Ran> {
  const { other } = await cluster.roles();
  return wavetank(
    ...args,
    '--endpoints',
    other.url,
    '--timeout',
    '60000',
    '--admin-api-key-file',
    join(folder, 'admin.key'),
  );
}

describe.each([
  ['REST', rest],
  ['gRPC', grpc],
] as const)('by %s', (protocol, wire) => {
  const http = (status: number): Fields => (protocol === 'REST' ? { http: status } : {});

  it('a space is registered, split, merged and unregistered, and keeps its keys', async () => {
    const keySpace = freshName('life');
    const keys = ['1', '20', '3', '4'].map((id) => `${keySpace}/${id}`);
    const splitKey = `${keySpace}/3`;
    const home = partitionOfKeySpace(keySpace, POOL);
    const { other } = await cluster.roles();
    const driver = await other.driver(protocol);
    const bucket = async () => (await client.keys.getByBucket(keySpace)).map(({ key }) => key);
    const routeOf = async (key: string) =>
      (
        await until(
          () => driver.call('kv/try-get', { key }),
          ({ route }) => Boolean(route),
        )
      ).route;
    await fill(keys);

    const registered = { ...http(200), success: true, routingMode: 'KeyRange', descriptorCount: 1 };
    expect(await wire(other, 'ranges/register', { keySpace })).toMatchObject({
      ...registered,
      status: 'Seeded',
      seeded: true,
    });
    expect(await wire(other, 'ranges/register', { keySpace })).toMatchObject({
      ...registered,
      status: 'AlreadySeeded',
      seeded: false,
    });
    expect(await rangesSeen(keySpace, 1)).toEqual([
      { startKey: null, endKey: null, partitionId: home, generation: 1 },
    ]);
    const { snapshotVersion } = await wire(other, 'cluster/routing');

    const split = await askLeader(wire, 'ranges/split', { keySpace, splitKey });
    expect(split).toMatchObject({
      ...http(200),
      success: true,
      status: 'Succeeded',
      determinate: true,
      newGeneration: 2,
    });
    const upper = split.newPartitionId as number;
    const ranges = [
      { startKey: null, endKey: splitKey, partitionId: home, generation: 2 },
      { startKey: splitKey, endKey: null, partitionId: upper, generation: 2 },
    ];
    expect(upper).toBeGreaterThan(POOL);
    expect(await rangesSeen(keySpace, 2)).toEqual(ranges);
    expect(await wire(other, 'ranges', { keySpace })).toMatchObject({
      initialized: true,
      localEndpoint: other.endpoint,
      keySpaces: [{ keySpace, routingMode: 'KeyRange', descriptors: ranges }],
    });
    const routing = await wire(other, 'cluster/routing', { keySpace });
    expect(routing).toMatchObject({
      hashPoolSize: POOL,
      keySpaces: [{ keySpace, routingMode: 'KeyRange', ranges }],
    });
    expect(routing.leaders).toContainEqual(expect.objectContaining({ partitionId: upper }));
    expect(routing.snapshotVersion).toBeGreaterThan(snapshotVersion as number);
    expect(await routeOf(`${keySpace}/20`)).toMatchObject({ partitionId: home, generation: 2 });
    expect(await routeOf(splitKey)).toMatchObject({ partitionId: upper, generation: 2 });
    expect(await bucket()).toEqual(keys);

    expect(await askLeader(wire, 'ranges/merge')).toMatchObject({
      ...http(200),
      status: 'Completed',
      determinate: true,
      merges: 1,
    });
    expect(await rangesSeen(keySpace, 1)).toMatchObject([{ partitionId: home, generation: 3 }]);
    expect((await askLeader(wire, 'ranges/split', { keySpace, splitKey })).newPartitionId).toBeGreaterThan(
      upper,
    );

    await rangesSeen(keySpace, 2);
    expect(await wire(other, 'ranges/unregister', { keySpace })).toMatchObject({
      ...http(200),
      status: 'Removed',
      routingMode: 'Hash',
      descriptorCount: 0,
    });
    expect(await bucket()).toEqual(keys);
    expect(await wire(other, 'ranges/register', { keySpace })).toMatchObject({ status: 'Seeded' });
    expect(await bucket()).toEqual(keys);
  });

  describe('a space of three ranges', () => {
    let space: string;
    let ranges: readonly RangeDescriptor[];
    beforeAll(async () => {
      space = await spaceSplitAt(20, 30);
      ranges = await rangesSeen(space, MOST_RANGES);
    });

    it('is read in order: in pages, as a bucket, and by prefix', async () => {
      const driver = await (await cluster.roles()).other.driver(protocol);
      const read = (path: 'get-by-range' | 'get-by-bucket' | 'scan-all-by-prefix', body: Fields) =>
        until(
          () => driver.call(`kv/${path}`, body),
          ({ type }) => type !== 101,
        );
      const keysIn = ({ items }: Fields) => (items as readonly Fields[]).map(({ key }) => key);
      // A request of gRPC has no cursor.
      const after = (page: Fields) =>
        protocol === 'REST' ? { cursor: page.nextCursor } : { startKey: keysIn(page).at(-1) };
      const all = keysOf(space, 10, 40);

      // Pages of 10 end exactly at the borders, and pages of 7 cross them.
      for (const limit of [7, 10]) {
        const pages = [await read('get-by-range', { prefix: space, limit })];
        while (pages.at(-1)?.hasMore === true)
          pages.push(await read('get-by-range', { prefix: space, limit, ...after(pages.at(-1) as Fields) }));
        expect(pages.flatMap(keysIn)).toEqual(all);
      }
      const fromBorder = {
        prefix: space,
        startKey: `${space}/195`,
        endKey: `${space}/30`,
        endInclusive: true,
      };
      expect(keysIn(await read('get-by-range', fromBorder))).toEqual(keysOf(space, 20, 31));
      expect(keysIn(await read('get-by-bucket', { prefixKey: space }))).toEqual(all);
      expect(keysIn(await read('scan-all-by-prefix', { prefixKey: `${space}/` }))).toEqual(all);
    });

    it('has range locks, and no prefix locks', async () => {
      const session = await beginSession(await (await cluster.roles()).other.driver(protocol));

      expect(await session.call('kv/try-acquire-prefix-lock', { key: space })).toMatchObject({ type: 105 });
      expect(await session.call('kv/try-acquire-range-lock', { prefix: space })).toMatchObject({ type: 5 });
      expect(await session.rollback()).toMatchObject({ type: 9 });
    });

    it('is not changed by a split that is refused', async () => {
      const split = (keySpace: string, splitKey: string) =>
        askLeader(wire, 'ranges/split', { keySpace, splitKey });
      const refused = (status: string, code = 409): Fields => ({
        ...http(code),
        success: false,
        status,
        determinate: true,
        newPartitionId: 0,
      });
      const whole = await spaceSplitAt();

      expect(await split('unknown', 'unknown/5')).toMatchObject(refused('NoRange'));
      expect(await split(space, `${space}/20`)).toMatchObject(refused('InvalidSplitKey'));
      expect(await split(whole, 'elsewhere/5')).toMatchObject(refused('InvalidSplitKey'));
      expect(await split(whole, `${whole}/9`)).toMatchObject(refused('BelowMinRangeSize'));
      expect(await split(space, `${space}/35`)).toMatchObject({
        ...refused('PartitionLimitReached'),
        reason: expect.stringContaining('rangeMaxRangesPerKeySpace') as string,
      });
      expect(await split(space, '')).toMatchObject(refused('InvalidInput', 400));
      expect(await split(space, `${space}/${'x'.repeat(5_000)}`)).toMatchObject(refused('InvalidInput', 400));
      expect(await rangesSeen(space, MOST_RANGES)).toEqual(ranges);
    });
  });

  it('a node that does not lead partition 0 names the one that does', async () => {
    const [answer, leader] = await until(
      async () => {
        const roles = await cluster.roles();
        return [
          await wire(roles.other, 'ranges/split', { keySpace: 'none', splitKey: 'none/1' }),
          roles.leader,
        ] as const;
      },
      ([{ reason }, { id }]) => String(reason).endsWith(`ask node ${id}`),
    );

    expect(answer).toMatchObject({
      ...http(409),
      success: false,
      status: 'NotLeader',
      determinate: true,
      leaderHint: leader.endpoint,
    });
  });
});

describe('the client', () => {
  it('loses and doubles no write while a range splits, and sees all keys meanwhile', async () => {
    const space = await spaceSplitAt();
    const all = keysOf(space, 10, 40);
    let isOver = false;
    const write = async (key: string): Promise<void> => {
      let revision = 0;
      do expect(await client.keys.set(key, 'next')).toMatchObject({ revision: (revision += 1) });
      while (!isOver);
      expect(await client.keys.stat(key)).toMatchObject({ revision });
    };
    const read = async (): Promise<void> => {
      do expect((await client.keys.scan(`${space}/`)).map(({ key }) => key)).toEqual(all);
      while (!isOver);
    };
    const split = async (): Promise<void> => {
      const { status } = await client.splitRange(space, `${space}/25`).finally(() => (isOver = true));
      expect(status).toBe('Succeeded');
    };

    await Promise.all([write(`${space}/24`), write(`${space}/25`), read(), split()]);
  });

  it('commits a transaction once when a split comes between its keys', async () => {
    const space = await spaceSplitAt();
    const keys = [`${space}/10`, `${space}/39`];
    let split: Promise<unknown> | undefined;

    await client.transaction(async (session) => {
      for (const key of keys) await session.set(key, `${await session.getText(key)}+`);
      // The split and the first commit race.
      split ??= client.splitRange(space, `${space}/25`);
    });

    expect(await split).toMatchObject({ status: 'Succeeded' });
    for (const key of keys) expect(await client.keys.getText(key)).toBe(`${key}+`);
    const rows = await client.transaction((session) => session.getByBucket(space), {
      locking: 'pessimistic',
    });
    expect(rows).toHaveLength(30);
    await expect(client.transaction((session) => session.lockBucket(space))).rejects.toMatchObject({
      code: 'invalidInput',
    });
  });

  it('needs the admin key for changes only', async () => {
    await using plain = createClient({ endpoints: cluster.nodes.map(({ url }) => url) });
    const refusal = { code: 'unauthenticated', message: expect.stringContaining('adminApiKey') as string };

    await expect(plain.registerKeyRange('users')).rejects.toMatchObject(refusal);
    await expect(plain.moveReplica({ partitionId: 1, fromNodeId: 1, toNodeId: 2 })).rejects.toMatchObject(
      refusal,
    );
    expect(await plain.getRanges('users')).toMatchObject({ keySpaces: [] });
  });
});

describe('the command line', () => {
  it('changes and shows ranges, and keys stay text', async () => {
    const space = 'logs\u001b[2J\u009b';
    const shown = '"logs\\u001b[2J\\u009b';
    const { leader } = await cluster.roles();
    await fill([`${space}/a`, `${space}/b`]);

    expect(await command('ranges', 'register', space)).toEqual({ code: 0, output: `registered ${shown}"\n` });
    expect(await command('ranges', 'split', space, `${space}/z`)).toMatchObject({
      code: 1,
      output: expect.stringContaining('BelowMinRangeSize') as string,
    });
    expect(await command('ranges', 'split', space, `${space}/b`)).toMatchObject({ code: 0 });
    await rangesSeen(space, 2);

    expect((await command('ranges', '--key-space', space)).output).toContain(`${shown}/b"`);
    const { output: status } = await wavetank('status', '--timeout', '60000', '--endpoints', leader.url);
    expect(status).toContain(`the keys from ${shown}/b" on of ${shown}"`);
    expect(leader.log.lines.map(({ fields }) => fields.event)).toContain('range-split');
    const metrics = await Promise.all(
      cluster.nodes.map(async ({ url }) => (await fetch(`${url}/metrics`)).text()),
    );
    expect(metrics.join('')).toMatch(/^wavetank_range_splits_total [1-9]/m);
    expect(await command('ranges', 'merge', '--dry-run')).toMatchObject({ code: 2 });
    expect((await command('ranges', '--dry-run')).output).toMatch(/^merge .*logs.*rangeMergeMinSize/m);
    expect(await command('ranges', 'merge')).toEqual({ code: 0, output: 'merged 1 pair of ranges\n' });
    expect(JSON.parse((await command('ranges', 'unregister', space, '--json')).output)).toMatchObject({
      status: 'Removed',
      exitCode: 0,
    });
    expect(await command('ranges', 'register', 'users/meta')).toMatchObject({ code: 2 });
  });
});

describe('replicas', () => {
  const settled = async (id: number, replicas: number): Promise<ReportedPartition> =>
    (await until(
      async () =>
        (await client.getPlacementReport()).partitions.find(({ partitionId }) => partitionId === id),
      (one) => one?.state === 'Active' && one.replicas.length === replicas,
    )) as ReportedPartition;
  const outside = ({ replicas }: ReportedPartition): TestNode =>
    cluster.nodes.find(({ id }) => replicas.every(({ nodeId }) => nodeId !== id)) as TestNode;
  let space: string;
  let partitionId: number;

  beforeAll(async () => {
    space = await spaceSplitAt(25);
    partitionId = (await rangesSeen(space, 2))[1]?.partitionId as number;
  });

  it('follow the replication factor, and a node without one serves the partition too', async () => {
    const set = (wire: Wire, fields: Fields) =>
      askLeader(wire, 'cluster/replication-factor', { partitionId, ...fields });
    expect(await set(rest, { partitionId: 999 })).toMatchObject({
      http: 409,
      status: 'Refused',
      generation: 0,
    });
    const first = await set(grpc, { replicationFactor: 5 });
    const second = await set(rest, { replicationFactor: 2 });
    expect([first, second]).toMatchObject([{ success: true }, { http: 200, status: 'Success' }]);
    expect(second.generation).toBeGreaterThan(first.generation as number);

    const node = outside(await settled(partitionId, 2));
    const rowOf = async (wire: Wire) =>
      ((await wire(node, 'cluster/placement')).partitions as readonly Fields[]).find(
        (one) => one.partitionId === partitionId,
      );
    const others = cluster.nodes.filter((one) => one !== node);
    expect(
      await until(
        () => rowOf(rest),
        (row) => row?.hostedLocally === false,
      ),
    ).toMatchObject({
      effectiveReplicationFactor: 2,
      replicas: others.map(({ endpoint }) => ({ endpoint, role: 'Voter' })),
    });
    expect(await rowOf(grpc)).toMatchObject({ hostedLocally: false, replicas: [{ role: 0 }, { role: 0 }] });
    await using near = createClient({ endpoints: [node.url], timeoutMs: 60_000 });
    expect(await near.keys.scan(`${space}/`)).toHaveLength(30);
    const hinted = await until(
      () => rest(node, 'kv/try-get', { key: `${space}/30`, revision: -1, durability: 1 }),
      ({ route }) => Boolean(route),
    );
    expect(hinted.route).toMatchObject({ partitionId, provenance: 2 });
  });

  it('move on command, and before their node leaves', async () => {
    expect(await command('placement', 'replication-factor', `${partitionId}`, '2')).toMatchObject({
      code: 0,
    });
    const before = await settled(partitionId, 2);
    const [from, to] = [before.replicas[0]?.nodeId as number, outside(before)];
    const move = ['placement', 'move', `${partitionId}`, '--from', `${from}`, '--to'];

    expect(await command(...move, '9')).toMatchObject({
      code: 1,
      output: expect.stringContaining('node 9') as string,
    });
    expect(await command(...move, `${to.id}`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('moved a replica') as string,
    });
    expect((await command('placement')).output).toMatch(
      new RegExp(`zone-3[^]*partition ${partitionId}: node ${from} to node ${to.id}`),
    );
    expect(await command('placement', '--dry-run')).toMatchObject({
      code: 0,
      output: expect.stringContaining('planned') as string,
    });

    expect(await rest(to, 'cluster/leave')).toMatchObject({
      http: 200,
      left: true,
      drained: true,
      outcome: 'Committed',
    });
    expect(outside(await settled(partitionId, 2))).toBe(to);
    expect(await client.keys.getByBucket(space)).toHaveLength(30);
  });
});
