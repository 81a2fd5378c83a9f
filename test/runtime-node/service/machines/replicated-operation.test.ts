import { describe, expect, it, vi } from 'vitest';
import { nodeId, type NodeId } from '../../../../core/machine/units.js';
import { createAddressBook } from '../../../../runtime-node/service/machines/addresses.js';
import { mayStop } from '../../../../runtime-node/service/machines/operator-routes.js';
import {
  problemWithHostSettings,
  replicatedTuningOf,
} from '../../../../runtime-node/service/machines/settings.js';
import { currentReplica } from '../../../../runtime-node/store/replicated/backups.js';
import type { Address } from '../../../../runtime-node/adapter/support/address.js';
import { createLog } from '../../../../runtime-node/adapter/support/log.js';
import type { Hello } from '../../../../runtime-node/adapter/transport/hello.js';
import { handCluster } from '../../../core/replicated/cluster.js';
import { defined } from '../../../support/defined.js';

describe('a setting', () => {
  const problemWith = (settings: object, isReplicated: boolean) =>
    problemWithHostSettings(settings, { isReplicated, isRecorded: false });

  it('of Raft takes effect on a replicated service', () => {
    const settings = { electionTimeoutMs: 5_000, maxConnections: 9 };

    expect(problemWith(settings, true)).toBeUndefined();
    expect(replicatedTuningOf(settings)).toEqual({ electionTimeoutMs: 5_000 });
  });

  it.each([
    [{ electionTimeoutMs: 5_000 }, false, 'no effect on a machine of your own'],
    [{ maxScripts: 1 }, true, 'no effect on a replicated service'],
    [{ heartbeatIntervalMs: 400 }, true, 'at least twice'],
    [{ keepEntries: 'many' }, true, 'must be a whole number'],
  ])('%j is refused', (settings, isReplicated, problem) => {
    expect(problemWith(settings, isReplicated)).toContain(problem);
  });
});

describe('a member that does not answer at its address in --peers', () => {
  /** The hosts at which node 1 looks for node 2. */
  function tried({ own = 'one', advertised = '', answering = '' }): readonly string[] {
    const hosts: string[] = [];
    const peers = new Map([own, 'flag'].map((host, i) => [i + 1, { host, port: 1 }]));
    const hello = { node: 2, address: advertised } as Hello;
    const book = createAddressBook(
      { node: 1, peers, log: createLog('silent', {}) },
      {
        setPeers: (all: ReadonlyMap<NodeId, Address>) => void hosts.push(defined(all.get(nodeId(2))).host),
        helloOf: () => (hosts.at(-1) === answering ? hello : undefined),
        followHellos: (listener) => listener(hello),
      },
    );
    const roster = ['one:1', 'roster:1'].map((address, i) => ({
      node: i + 1,
      address,
      role: 'voter' as const,
    }));
    book.watch({ replica: { ...defined(handCluster().state(1).replica), roster } });
    for (let i = 0; i < 12; i += 1) book.look();
    return hosts;
  }

  it('is looked for at its other addresses in turn, until it answers', () => {
    expect(tried({ advertised: 'hello:1' })).toEqual(['flag', 'roster', 'hello', 'flag']);
    expect(tried({ answering: 'roster' })).toEqual(['flag', 'roster']);
  });

  it('is not looked for at its old address if the whole cluster has moved', () => {
    expect(tried({ own: 'elsewhere' })).not.toContain('roster');
  });
});

it('a node may not stop right after another, which the leader still takes for alive', async () => {
  const cluster = handCluster();
  const clock = vi.spyOn(performance, 'now').mockImplementation(cluster.time);
  const node = {
    state: () => cluster.state(2),
    ask() {
      const answer = cluster.ask({ members: true }, 2);
      cluster.run(100);
      return Promise.resolve(answer);
    },
  };

  const before = await mayStop(node);
  cluster.stop(3);
  const after = await mayStop(node);
  clock.mockRestore();

  expect(before.mayStop).toBe(true);
  expect(after).toEqual({ mayStop: false, reason: expect.stringContaining('wait for node 3') });
});

it('a follower that lacks an acknowledged command takes no backup', async () => {
  const cluster = handCluster();
  cluster.delays = (_from, to, { body }) => (to === 2 && body.type === 'Append' ? [] : [0]);
  cluster.ask({ command: ['a', 1] });
  const host = {
    state: () => cluster.state(2),
    request: () => Promise.resolve(cluster.ask({ position: true }, 2)),
  };

  await expect(currentReplica(host, new AbortController().signal, 0)).rejects.toThrow('lags behind');
});
