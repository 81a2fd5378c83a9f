/** A busy partition keeps only the outline of its checkpoint, and sends a follower its present state. */

import { expect, it } from 'vitest';
import { radixGet } from '../../../core/collections/radix-array.js';
import { SetFlag } from '../../../core/operations/command.js';
import { set, startReadyCluster, type InFlight } from './support.js';

it('a follower gets the present state, with a value that is dropped while it is sent', () => {
  const cluster = startReadyCluster(3, {
    snapshotEveryEntries: 5_000,
    snapshotChunkBytes: 4_000,
    keepEntries: 0,
    maxKeepEntries: 0,
    separateValuesFrom: 20,
  });
  const leader = cluster.leader();
  const id = cluster.ids.find((one) => one !== leader.id) as number;
  const withoutIt = ({ from, to }: InFlight): boolean => from !== id && to !== id;
  const withoutChunks = ({ message }: InFlight): boolean => message.type !== 'SnapshotChunk';
  const snapshot = () => radixGet(leader.state.groups, 1)?.raft.snapshot;
  let token = 0;
  const write = (key: string, value: string, flags: number = SetFlag.set): void =>
    void cluster.ask(leader.id, (token += 1), set(key, value, undefined, flags));
  while (token < 5_200) {
    for (let i = 0; i < 200; i += 1) write(`k${i}`, `${token}`);
    // Whichever state is sent, it refers to a value that only memory has.
    write('last', `a value that is separated: ${token}`, SetFlag.set | SetFlag.noRevision);
    cluster.settle(withoutIt);
  }
  cluster.pass(2_000, withoutIt);
  cluster.network = [];
  expect(snapshot()?.state).toMatchObject({ isOutline: true, keys: { size: 0 } });

  cluster.pass(1_000, withoutChunks);
  const sent = leader.state.sending[0]?.snapshot;
  write('last', 'short', SetFlag.set | SetFlag.noRevision);
  cluster.settle(withoutChunks);
  cluster.pass(4_000);

  expect(sent?.state.keys.size).toBe(201);
  expect(sent?.index).toBeGreaterThan(snapshot()?.index ?? Infinity);
  expect(cluster.node(id).group()).toMatchObject({
    digest: leader.group().digest,
    keys: 201,
    snapshotIndex: sent?.index,
  });
});
