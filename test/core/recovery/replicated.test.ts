import { expect, it } from 'vitest';
import { defineEffect } from '../../../core/machine/effect.js';
import { recoverReplica } from '../../../core/recovery/replicated.js';
import { codeIn } from '../../../core/replicated/carried.js';
import type { Stored } from '../../../core/replicated/records.js';
import { firstTermRecord, ownRecord, sharedRecords } from '../../../core/replicated/refounding.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { defined } from '../../support/defined.js';
import { handCluster, map, recordsOf } from '../replicated/cluster.js';

function folderOf(disks: ReadonlyMap<number, ReadonlyMap<string, Stored>>, node: number) {
  const stored = recordsOf(defined(disks.get(node)));
  return { name: `node-${node}`, cluster: 'old', node, partitions: 1, voters: [], stored };
}

const recover = (folders: readonly ReturnType<typeof folderOf>[], system: unknown = map) =>
  recoverReplica(folders, { code: defined(codeIn(system)), acceptsOtherState: false });

const NOW_MS = 1_800_000_000_000;

function refound(
  cluster: ReturnType<typeof handCluster>,
  state: ReturnType<typeof recover>,
  nodes: readonly number[],
  voters = [1, 2, 3],
  nowMs = NOW_MS,
) {
  const plan = { seed: 'new', voters };
  for (const node of nodes) {
    const changes = [
      ...sharedRecords(state, plan),
      firstTermRecord(nowMs + node, state),
      ownRecord(plan, node),
    ].filter((each) => each.type === 'Put');
    cluster.disks.set(node, new Map(changes.map(({ key, value }) => [key, value])));
    cluster.start(node);
  }
  cluster.run(5_000);
}

it('keeps an acknowledged command that no folder knows to be committed, and does not mix with a running old leader', () => {
  const cluster = handCluster();
  cluster.stop(3);
  cluster.ask({ command: ['a', 1] });

  const recovered = recover([3, 2].map((node) => folderOf(cluster.disks, node)));
  cluster.ask({ command: ['only old', 1] });
  const { log } = cluster.state(1).raft;
  refound(cluster, recovered, [2, 3]);
  cluster.ask({ command: ['b', 1] }, 2);

  expect(recovered.report.partitions).toMatchObject([
    { isComplete: true, source: 2, committed: recovered.index - 1 },
  ]);
  expect(cluster.ask({ read: 'keys' }, 3)).toEqual({ type: 'Done', value: ['a', 'b'] });
  expect(cluster.ask({ read: 'keys' }, 1)).toMatchObject({ type: 'Retry' });
  expect(cluster.state(1).raft.log).toEqual(log);
  expect(cluster.state(2).raft.term).toBeGreaterThan(NOW_MS + 3);
  expect(() => recover([1, 2].map((node) => folderOf(cluster.disks, node)))).toThrow('different clusters');
});

it('keeps the key of an open call, and gives new calls other keys than any cluster before', () => {
  const mail = defineEffect({
    name: 'mail',
    timeoutMs: 60_000,
    idempotencyKey: 'perCall',
    run: (_: null) => Promise.resolve(0),
    fake: { initial: {}, receive: () => 0 },
  });
  const system = defineReplicated({
    name: 'mails',
    initial: {},
    effects: [mail],
    apply: (_, __, { send }) => send(mail, null),
  });
  const cluster = handCluster(system, {}, 1);
  const keysAfterCommand = () => {
    cluster.ask({ command: 1 });
    return defined(cluster.state(1).lead).calls.map(({ call }) => call.key);
  };
  const [open] = keysAfterCommand();
  const recovered = recover([folderOf(cluster.disks, 1)], system);

  const keys = [keysAfterCommand()];
  while (keys.length < 3) {
    refound(cluster, recovered, [1], [1]);
    keys.push(keysAfterCommand());
  }

  expect(keys.map(([first]) => first)).toEqual([open, open, open]);
  expect(new Set(keys.flat()).size).toBe(4);
});

it('gives higher terms after a second recovery of a folder, and after one on a computer whose clock is behind', () => {
  const cluster = handCluster(map, {}, 1);
  const termAfter = (state: ReturnType<typeof recover>, nowMs: number): number => {
    refound(cluster, state, [1], [1], nowMs);
    return cluster.state(1).raft.term;
  };
  const original = recover([folderOf(cluster.disks, 1)]);

  const first = termAfter(original, NOW_MS);
  const second = termAfter(original, NOW_MS + 5_000);
  const third = termAfter(recover([folderOf(cluster.disks, 1)]), NOW_MS - 60_000);

  expect(second).toBeGreaterThan(first);
  expect(third).toBeGreaterThan(second);
});

it('does not count an older copy for a majority', () => {
  const cluster = handCluster();
  const copy = folderOf(cluster.disks, 2);
  cluster.ask({ command: ['a', 1] });
  cluster.run(3_000);

  const { report } = recover([copy, folderOf(cluster.disks, 3)]);

  expect(report).toMatchObject({
    isComplete: false,
    folders: [{ isOlderCopy: true }, { isOlderCopy: false }],
  });
});

it('refuses code that is older than the data', () => {
  const cluster = handCluster(defineReplicated({ ...map.definition, version: 2 }), {}, 1);

  expect(() => recover([folderOf(cluster.disks, 1)], map)).toThrow('needs version 2');
});
