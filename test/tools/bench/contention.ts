/**
 * Clients that all want one thing. With `lock`, each acquires one lock and releases it at once. With `counter`, each increments one
 * key in a transaction.
 */

import protobuf from 'protobufjs';

import { createClient } from '../../../runtime-node/client/index.js';
import type { Loop } from './closed-loop.js';
import { openEtcdLeader } from './etcd-wire.js';

export interface ContentionOffer extends Loop {
  readonly work: 'lock' | 'counter';
}

/** The ways in which one system does the work, by name. */
export interface Contenders {
  readonly byWay: Readonly<Record<string, Contender>>;
  close(): Promise<void>;
}

export interface Contender {
  call(client: number): Promise<void>;
  /** @throws Error if two clients have held the lock at once, or the counter lacks an increment. */
  check(): Promise<void>;
}

const LEASE_SECONDS = 600;
const WAIT_MS = 60_000;

const INCREMENT = `
  let n = get @key
  if n == null then
    let n = 0
  end
  set @key to_int(n) + 1
`;

export function openClientContenders(
  ports: readonly number[],
  { work, outstanding }: ContentionOffer,
): Contenders {
  const client = createClient({ endpoints: ports.map((port) => `http://127.0.0.1:${port}`) });
  const close = (): Promise<void> => client.close();
  if (work === 'lock') {
    const lock = lockContender(async () => {
      const held = await client.locks.acquireOrThrow('contended', {
        expiresMs: 1_000 * LEASE_SECONDS,
        waitMs: WAIT_MS,
      });
      return () => held.release();
    });
    return { byWay: { lock }, close };
  }
  const script = client.script(INCREMENT);
  const counter = (key: string, increment: (key: string) => Promise<unknown>): Contender => {
    let committed = 0;
    return {
      async call() {
        await increment(key);
        committed += 1;
      },
      async check() {
        const count = Number(await client.keys.getText(key));
        if (count !== committed) throw new Error(`${key} is ${count} after ${committed} increments`);
      },
    };
  };
  const byWay = {
    script: counter(`by-script-${outstanding}`, (key) => script.run({ key })),
    session: counter(`by-session-${outstanding}`, (key) =>
      client.transaction(async (tx) => tx.set(key, `${Number((await tx.getText(key)) ?? 0) + 1}`)),
    ),
  };
  return { byWay, close };
}

/** The part of etcd's API that is used here (rpc.proto and v3lock.proto of its version 3). */
const { root } = protobuf.parse(`
  syntax = "proto3";
  message LeaseGrant { int64 ttl = 1; int64 id = 2; }
  message Lock { string name = 1; int64 lease = 2; }
  message LockAnswer { bytes key = 2; }
  message Unlock { bytes key = 1; }
`);

/** Each client has a lease of its own, which stands for it in etcd's lock service. */
export async function openEtcdContenders(
  ports: readonly number[],
  { work, outstanding }: ContentionOffer,
): Promise<Contenders> {
  const leader = await openEtcdLeader(ports);
  const close = async (): Promise<void> => leader.close();
  if (work === 'counter') return { byWay: {}, close };
  const call = (path: string, type: string, request: object): Promise<Buffer> =>
    new Promise((resolve, reject) =>
      leader.call(path, root.lookupType(type).encode(request).finish(), (answer) =>
        answer === undefined ? reject(new Error(`etcd has failed ${path}`)) : resolve(answer),
      ),
    );
  const leases = Array.from({ length: outstanding }, (_, client) => 1_000 * outstanding + client);
  for (const id of leases)
    await call('/etcdserverpb.Lease/LeaseGrant', 'LeaseGrant', { ttl: LEASE_SECONDS, id });
  const lock = lockContender(async (client) => {
    const answer = await call('/v3lockpb.Lock/Lock', 'Lock', { name: 'contended', lease: leases[client] });
    return () => call('/v3lockpb.Lock/Unlock', 'Unlock', root.lookupType('LockAnswer').decode(answer));
  });
  return { byWay: { lock }, close };
}

/** @param acquire resolves with a function that releases the lock. */
function lockContender(acquire: (client: number) => Promise<() => Promise<unknown>>): Contender {
  let holders = 0;
  let mostHolders = 0;
  return {
    async call(client) {
      const release = await acquire(client);
      mostHolders = Math.max(mostHolders, (holders += 1));
      await new Promise(setImmediate);
      holders -= 1;
      await release();
    },
    async check() {
      if (mostHolders > 1) throw new Error(`${mostHolders} clients have held the lock at once`);
    },
  };
}
