/** The cases that a healthy cluster does not produce on demand: lost answers, wrong leaders, and ranges that move during a read. */

import { describe, expect, it } from 'vitest';

import { groupId, KeyValueCode, ZERO_TIMESTAMP, type ScanOperation } from '../../../../core/index.js';
import type { KeyEntry } from '../../../../core/operations/entries.js';
import {
  changeOf,
  mapIn,
  type MapChange,
  type PartitionMap,
} from '../../../../core/placement/partition-map.js';
import { mapSet } from '../../../../core/collections/ordered-map.js';
import { readAllRows, type AskPage } from '../../../../runtime-node/store/service/calls/range.js';
import { leave } from '../../../../runtime-node/store/service/leave.js';
import type { RangeService } from '../../../../runtime-node/store/ranges/service.js';
import { fakeBackend } from '../api/fake-backend.js';
import { clientOf, failureOf } from '../client/support.js';
import { deadEndpoint, fakeNode } from '../../adapter/support/fake-node.js';

const SPLIT = { success: true, status: 'Succeeded' };
const notLeader = (leaderUrl: string | null) => ({ success: false, status: 'NotLeader', leaderUrl });

describe('a split', () => {
  it('passes a dead node and an election, and follows the hint to the leader', async () => {
    const leader = await fakeNode(SPLIT);
    const other = await fakeNode(notLeader(null), notLeader(leader.endpoint));

    expect(await clientOf([await deadEndpoint(), other.endpoint]).splitRange('k', 'k/5')).toEqual(SPLIT);
    expect(leader.asked).toEqual([{ path: '/v1/ranges/split', body: { keySpace: 'k', splitKey: 'k/5' } }]);
  });

  it('asks only the node of nodeUrl', async () => {
    const leader = await fakeNode(SPLIT);
    const other = await fakeNode(notLeader(leader.endpoint));

    const answer = await clientOf([leader.endpoint]).splitRange('k', 'k/5', { nodeUrl: other.endpoint });

    expect([answer.status, leader.asked]).toEqual(['NotLeader', []]);
  });

  it('is not sent again when its answer is lost, but a registration is', async () => {
    const [first, second] = [await fakeNode('hang up'), await fakeNode({ success: true, status: 'Seeded' })];
    const client = clientOf([first.endpoint, second.endpoint]);

    expect(await failureOf(client.splitRange('k', 'k/5'))).toMatchObject({ isOutcomeUnknown: true });
    expect(second.asked).toEqual([]);
    expect(await client.registerKeyRange('k')).toMatchObject({ status: 'Seeded' });
  });
});

it('a read by prefix begins again with the new map when keys have moved', async () => {
  function changed(map: PartitionMap, change: MapChange): PartitionMap {
    const { records, version } = changeOf(map, change);
    const keys = records.reduce(
      (all, { key, value }) => mapSet(all, key, { value, revision: version + 1 } as KeyEntry),
      map.keys,
    );
    return { ...map, keys };
  }
  let map = mapIn(1);
  const made = {
    id: groupId(2),
    generation: 1,
    founders: [],
    replicas: [],
    replicationFactor: 0,
    leader: 0,
    reason: '',
  };
  const asked: Pick<ScanOperation, 'group' | 'afterMove'>[] = [];
  const ask: AskPage = ({ group, afterMove }) => {
    asked.push({ group, afterMove } as never);
    if (asked.length === 1) map = changed(map, { head: { lastMove: 1 }, partitions: [made as never] });
    const code = afterMove === 1 ? KeyValueCode.got : KeyValueCode.mustRetry;
    return Promise.resolve({
      family: 'page',
      code,
      items: [],
      hasMore: false,
      lastKey: '',
      at: ZERO_TIMESTAMP,
    });
  };

  const { code } = await readAllRows(ask, { prefix: 'k', limit: Infinity }, () => map);

  expect(code).toBe(KeyValueCode.got);
  expect(asked).toEqual([{ group: 1 }, { group: 1, afterMove: 1 }, { group: 2, afterMove: 1 }]);
});

it('a leave asks until the drain has ended, through an election', async () => {
  const answers = [
    { outcome: 'Refused', refusal: 'Draining' },
    { outcome: 'Unavailable' },
    { outcome: 'Refused', refusal: 'ChangeInProgress' },
    { outcome: 'Done' },
  ];
  const backend = fakeBackend(() => Promise.reject(new Error('no key is asked for')), {
    admin: () => Promise.resolve({ reason: '', version: 2, ...answers.shift() } as never),
    ranges: { drainTimeoutMs: Infinity } as RangeService,
  });

  expect(await leave(backend)).toMatchObject({ outcome: 'Committed', drained: true });
  expect(answers).toEqual([]);
});
