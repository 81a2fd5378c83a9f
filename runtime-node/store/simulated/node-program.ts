/**
 * The program that each simulated host of `cluster` runs. It is the real server, and also passes each input of its state machine
 * to the simulator's monitor, which checks the invariants.
 */

import type { NodeProbe } from '../../../sim/store/processes/node-monitor.js';
import { WALLET } from '../../../sim/store/processes/wallet.js';
import { probe } from '../../tester/facts.js';
import type { Log } from '../../adapter/support/log.js';
import { reasonOf } from '../../adapter/support/reason.js';
import type { Platform, ServerOptions } from '../server-options.js';
import { startServer } from '../server.js';
import { JOURNAL_DATABASE } from './journal-database.js';
import type { OwnOptions } from './runtime-settings.js';

const CLIENT_PORT = 2070;
const PEER_PORT = 2075;
const [node, size] = process.argv.slice(2).map(Number) as [number, number];
const show: (what: NodeProbe) => void = probe;

let hasWriteFailed = false;

const platform: Platform = {
  database: JOURNAL_DATABASE,
  hasGrpc: false,
  watchMachine: (machine, options) => ({
    ...machine,
    start(boot) {
      // A probe may go to another thread, so it has no code.
      const { entities, ...data } = options;
      show({
        type: 'Started',
        node: options.node,
        options: data,
        hostsWallets: entities !== undefined,
        boot,
      });
      return machine.start(boot);
    },
    step(state, turn) {
      show({ type: 'Stepped', node: options.node, turn });
      return machine.step(state, turn);
    },
  }),
  watchStorage: (storage) => ({
    start: (listener) =>
      storage.start({
        completed(write) {
          show({ type: 'Synced', node, write });
          listener.completed(write);
        },
        ...(listener.partlyCompleted && {
          partlyCompleted(write, background) {
            show({ type: 'Synced', node, write, background });
            listener.partlyCompleted?.(write, background);
          },
        }),
        failed(write, reason) {
          hasWriteFailed = true;
          listener.failed(write, reason);
        },
      }),
    write: (persist) => storage.write(persist),
    read: (key) => storage.read(key),
  }),
};

const print: Log['info'] = (_fields, message) => console.log(message);

/** After a failed disk write, the process exits and is restarted. Any other fatal error is thrown, which fails the simulated run. */
function onFatal(reason: string): void {
  if (hasWriteFailed) process.exit(1);
  process.nextTick(() => {
    throw new Error(reason);
  });
}

const { limits = {}, internalLimits = {} } = JSON.parse(
  process.env['WAVETANK_OWN_OPTIONS'] ?? '{}',
) as OwnOptions;
const hostOf = (id: number): string => `node${id}`;
const ids = Array.from({ length: size }, (_, place) => place + 1);
const server = await startServer({
  cluster: 'simulated',
  node,
  peers: new Map(ids.map((id) => [id, { host: hostOf(id), port: PEER_PORT }])),
  peerAddress: { host: hostOf(node), port: PEER_PORT },
  clientAddress: { host: hostOf(node), port: CLIENT_PORT },
  allowUnauthenticated: true,
  dataFolder: '/data',
  partitions: Number(process.env['WAVETANK_PARTITIONS'] ?? 2),
  tuning: {
    // Simulated clocks drift by up to 1 %, and lose a little more by rounding.
    maxClockDriftPercent: 2,
    // A reserve beyond the disk's size has no effect, so a full disk ends the node. Clients then use the other nodes, and do not get refusals.
    minFreeDiskBytes: Number.MAX_SAFE_INTEGER,
    ...(JSON.parse(process.env['WAVETANK_TUNING'] ?? '{}') as ServerOptions['tuning']),
  },
  limits,
  internalLimits,
  entities: process.env['WAVETANK_HOSTS_WALLETS'] === 'true' ? [WALLET] : [],
  log: { debug: () => undefined, info: print, warn: print, error: print, fatal: print },
  onFatal,
  platform,
}).catch((error: unknown) => {
  if (!/\b(EIO|ENOSPC)\b/.test(reasonOf(error))) throw error;
  console.log(reasonOf(error));
  return process.exit(1);
});

process.once('SIGTERM', () => {
  void server
    .handOver()
    .then(() => server.stop())
    .then(() => process.exit(0));
});
