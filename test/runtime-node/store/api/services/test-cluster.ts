/** A test cluster that can lose its leader, and can be restarted: three nodes over REST or gRPC, or one embedded node. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePorts } from '../../../../support/free-ports.js';
import type { Driver, Fields, ServicePath } from './driver.js';
import { driverOf, startService, until, type Protocol, type Service } from './start.js';

export interface TestCluster {
  /** Calls any running node, and retries while it answers "try again" or does not answer. */
  call(path: ServicePath, body: Fields): Promise<Fields>;
  /** Calls any running node once. */
  once(path: ServicePath, body: Fields): Promise<Fields>;
  /** Sends further calls to a follower, if there is one. */
  askFollower(): Promise<void>;
  /** Stops the leader for good. An embedded node, which is alone, restarts at once. */
  loseLeader(): Promise<void>;
  /** Stops all nodes, and restarts them from their disks. */
  restart(): Promise<void>;
  stop(): Promise<void>;
}

const HOST = '127.0.0.1';
/** With one partition there is only one leader to lose. */
const PARTITIONS = 1;
const GROUP = 1;

export function startTestCluster(protocol: Protocol): Promise<TestCluster> {
  return protocol === 'a call in this process' ? startAlone(protocol) : startThree(protocol);
}

async function startAlone(protocol: Protocol): Promise<TestCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-cluster-'));
  const start = (): Promise<Driver> => driverOf(protocol, '', { folder, partitions: PARTITIONS });
  let driver = await start();
  const restart = async (): Promise<void> => {
    await driver.close();
    driver = await start();
  };
  return {
    call: (path, body) => askAgain(() => driver, path, body),
    once: (path, body) => driver.call(path, body),
    askFollower: () => Promise.resolve(),
    loseLeader: restart,
    restart,
    async stop() {
      await driver.close();
      rmSync(folder, { recursive: true });
    },
  };
}

interface Member extends Service {
  readonly asked: Driver;
}

async function startThree(protocol: Protocol): Promise<TestCluster> {
  const ports = await freePorts(3);
  const folders = ports.map(() => mkdtempSync(join(tmpdir(), 'wavetank-cluster-')));
  const peers = new Map(ports.map((port, index) => [index + 1, { host: HOST, port }]));
  let members: readonly Member[] = [];

  const start = (): Promise<readonly Member[]> =>
    Promise.all(
      ports.map(async (port, index): Promise<Member> => {
        const service = await startService({
          node: index + 1,
          peers,
          peerAddress: { host: HOST, port },
          partitions: PARTITIONS,
          dataFolder: folders[index] as string,
          tuning: {},
        });
        return { ...service, asked: await driverOf(protocol, service.url) };
      }),
    );

  const findLeader = (): Promise<Member | undefined> =>
    until(
      () => Promise.resolve(members.find(leads)),
      (found) => found !== undefined,
    );

  members = await start();
  return {
    call: (path, body) => askAgain(() => (members[0] as Member).asked, path, body),
    once: (path, body) => (members[0] as Member).asked.call(path, body),
    async askFollower() {
      const leader = await findLeader();
      members = [...members.filter((member) => member !== leader), leader as Member];
    },
    async loseLeader() {
      const leader = await findLeader();
      members = members.filter((member) => member !== leader);
      await stopAll([leader as Member]);
    },
    async restart() {
      await stopAll(members);
      members = await start();
    },
    async stop() {
      await stopAll(members);
      for (const folder of folders) rmSync(folder, { recursive: true });
    },
  };
}

function leads({ server }: Member): boolean {
  return server.status().groups.some(({ group, role }) => group === GROUP && role === 'leader');
}

async function stopAll(members: readonly Member[]): Promise<void> {
  for (const { asked } of members) await asked.close();
  await Promise.all(members.map((member) => member.stop()));
}

/** The "try again" code of each family. */
const MUST_RETRY: Readonly<Record<string, number>> = { kv: 101, locks: 101, sequences: 5 };

async function askAgain(driver: () => Driver, path: ServicePath, body: Fields): Promise<Fields> {
  const mustRetry = MUST_RETRY[path.replace(/\/.*/, '')];
  return until(
    () =>
      driver()
        .call(path, body)
        .catch(() => ({ type: mustRetry })),
    ({ type }) => type !== mustRetry,
  );
}
