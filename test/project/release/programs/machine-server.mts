/** Uses a replicated service in the simulator and on a real node, and Raft from the parts. */

import { mkdtempSync } from 'node:fs';
import fc from 'fast-check';
import {
  createReplicatedClient,
  defineReplicated,
  type CommandContext,
  type CommandStep,
  type ReadsOf,
  type Replicated,
  type ReplicatedClient,
  type ReplicatedDefinition,
} from 'wavetank';
import { DEFAULT_RAFT_OPTIONS } from 'wavetank/core';
import { createLog, startMachineServer, type MachineServer } from 'wavetank/runtime-node';
import { check } from 'wavetank/test';

interface Sum {
  total: number;
}

const reads = { total: ({ total }: Sum) => total } satisfies ReadsOf<Sum>;
const definition: ReplicatedDefinition<Sum, number, number, typeof reads> = {
  name: 'sum',
  initial: { total: 0 },
  maxBytes: 1_000,
  apply: (state, amount, { now }: CommandContext) => (state.total += now >= 0 ? amount : 0),
  reads,
  commands: fc.nat(9),
  invariants: {
    'the total grows': ({ total }: Sum, { before }: CommandStep<Sum, number, number>) =>
      total >= before.total,
  },
};
const system: Replicated<Sum, number, number, typeof reads> = defineReplicated(definition);
await check(system, { seeds: 1 });

const anyPort = { host: '127.0.0.1', port: 0 };
const node: MachineServer = await startMachineServer(system, {
  cluster: 'released',
  node: 1,
  peers: new Map([[1, anyPort]]),
  clientAddress: anyPort,
  peerAddress: anyPort,
  dataFolder: mkdtempSync('data-'),
  log: createLog('silent', {}),
  onFatal: () => process.exit(1),
});
const real = createReplicatedClient(system, {
  endpoints: [`http://127.0.0.1:${node.clientAddress.port}`],
  timeoutMs: 120_000,
});
const double: Pick<ReplicatedClient<number, number, typeof reads>, 'send'> = { send: async () => 0 };
for (const client of [real, real, double]) await client.send(7, { idempotencyKey: 'once' });
console.log(await real.read('total'), DEFAULT_RAFT_OPTIONS.electionTimeoutMs > 0);
await real.close();
await node.stop();
