/** The page of metrics, generated from what real nodes answer at `/metrics`. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { monotonicMs, wallMs } from '../../../core/machine/units.js';
import { createReplicatedMachine } from '../../../core/replicated/machine.js';
import { CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import { startServer, type SecurityFiles, type ServerOptions } from '../../../runtime-node/index.js';
import { SILENT_LOG } from '../../../runtime-node/adapter/support/log.js';
import { replicatedMetrics } from '../../../runtime-node/service/machines/replicated-health.js';
import { issueAuthority, issueForNode, validFor } from '../../../runtime-node/adapter/tls/issue.js';
import { defineEntity } from '../../../runtime-node/wavetank.js';
import { codeOf } from '../../../sim/replicated/definition.js';
import { code, escaped, page, table } from './markdown.js';

interface Metric {
  readonly type: string;
  readonly help: string;
  readonly labels: readonly string[];
}

const ANY_PORT = { host: '127.0.0.1', port: 0 };
const ENTITY = defineEntity({ name: 'idle', initial: {}, receive: () => undefined });

export async function metricsPage(): Promise<string> {
  const metrics = await exposedMetrics();
  return page('Metrics', [
    "`GET /metrics` answers in Prometheus' text format. [Monitoring](../monitoring.md) has the alerts. The metrics of backups, certificates, " +
      'entities and threads appear only on nodes that use these features. The label `group` is the number of a partition, and 0 is the meta partition.',
    table(
      ['Name', 'Type', 'Labels', 'Meaning'],
      [...metrics]
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([name, { type, labels, help }]) => [
          code(name),
          type,
          labels.map(code).join(', '),
          escaped(help),
        ]),
    ),
    'A node that runs [a machine of your own](../../../sim/docs/own-machine.md) has only the metrics of readiness, requests, upgrades, a stalled disk, the heap and the process. ' +
      'There, `code` is the HTTP status, and there is no `kind`. A [replicated state machine](../replicated.md) also has those of free disk space, and these gauges:',
    table(['Name', 'Meaning'], replicatedRows()),
  ]);
}

function replicatedRows(): string[][] {
  const own = codeOf({ name: 'idle', initial: {}, apply: () => undefined });
  const boot = {
    now: { monotonic: monotonicMs(0), wall: wallMs(0) },
    entropy: 0,
    incarnation: '',
    stored: [],
  };
  const host = { clusterVersion: CLUSTER_VERSION, heap: { limitBytes: 1 << 30 }, leastLimitMs: 0 } as const;
  const { state } = createReplicatedMachine({ code: own, node: 1, founders: [], host }).start(boot);
  return replicatedMetrics(own, state).map(({ name, help }) => [code(name), escaped(help)]);
}

/** A node with entities has only one thread, so two nodes are needed for all features. */
async function exposedMetrics(): Promise<ReadonlyMap<string, Metric>> {
  const texts = [await scrape({ entities: [ENTITY] }), await scrape({ threads: { count: 2 } })];
  const metrics = new Map<string, Metric>();
  const text = texts.join('');
  for (const [, name = '', help = '', type = ''] of text.matchAll(/^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)/gm)) {
    const samples = text.match(new RegExp(`^${name}(_count)?[{ ].*`, 'gm'));
    if (samples === null)
      throw new Error(`${name} has no sample, so its labels are unknown: let scrape() use its feature`);
    const labels = samples.flatMap((sample) => sample.match(/\w+(?==")/g) ?? []);
    metrics.set(name, { type, help, labels: [...new Set(labels)] });
  }
  return metrics;
}

/** Starts a node with certificates and a backup store, sends its entity a message, and returns its metrics. */
async function scrape(features: Partial<ServerOptions>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'wavetank-metrics-'));
  try {
    const server = await startServer({
      cluster: 'reference',
      node: 1,
      peers: new Map([[1, ANY_PORT]]),
      clientAddress: ANY_PORT,
      peerAddress: ANY_PORT,
      dataFolder: join(folder, 'data'),
      partitions: 1,
      log: SILENT_LOG,
      onFatal: (reason) => {
        throw new Error(reason);
      },
      tuning: { electionTimeoutMs: 20, heartbeatIntervalMs: 5 },
      security: await writeCertificates(folder),
      backups: { store: join(folder, 'backups') },
      ...features,
    });
    try {
      while (server.status().notReady !== undefined) await delay(10);
      const url = `http://127.0.0.1:${server.clientAddress.port}`;
      const message = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' };
      if (features.entities) await (await fetch(`${url}/v1/entities/idle/a`, message)).text();
      return await (await fetch(`${url}/metrics`)).text();
    } finally {
      await server.stop();
    }
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function writeCertificates(folder: string): Promise<SecurityFiles> {
  const authority = await issueAuthority(validFor(1));
  const issued = await issueForNode(authority, 1, [ANY_PORT.host], validFor(1));
  const [nodeCa, cert, key] = [join(folder, 'ca.crt'), join(folder, 'node.crt'), join(folder, 'node.key')];
  await Promise.all([
    writeFile(nodeCa, authority.cert),
    writeFile(cert, issued.cert),
    writeFile(key, issued.key),
  ]);
  return { nodeCa, nodeTls: { type: 'Pem', cert, key } };
}
