/** The routes for probes and metrics, and Kahuna's status page with its data. */

import { readdir } from 'node:fs/promises';

import type { FastifyReply } from 'fastify';

import { partitionsOf } from '../../../core/placement/partition-map.js';
import { mapOf } from '../ranges/service.js';
import type { ApiBackend } from '../service/backend.js';
import { describeMembership } from '../service/cluster.js';
import { metricRows } from './metric-rows.js';
import type { RestHandler } from './context.js';
import { sendJson } from '../../service/http/send.js';
import { METRICS_TYPE } from '../../adapter/support/exposition.js';

const REFRESH_SECONDS = 5;
const MAX_ROWS = 2_000;

type Summary = Readonly<Record<string, string | number | boolean>>;

/** A node that fails this probe should be restarted. */
export const liveRoute: RestHandler = () => (_request, reply) => sendText(reply, 'ok');

/** A node that fails this probe should get no requests for now. */
export const readyRoute: RestHandler =
  ({ backend }) =>
  (_request, reply) => {
    const why = backend.whyNotReady();
    return why === undefined
      ? sendText(reply, 'ok')
      : sendText(reply.code(503), `this node is not ready: ${why}`);
  };

export const healthRoute: RestHandler =
  ({ backend }) =>
  (_request, reply) => {
    const health = backend.health();
    // Kahuna's format has these fields. `fatalFault` is always null, because a node exits at a fatal fault. There are no faults
    // per partition, because all partitions share one disk.
    const faults = {
      fatalFault: null,
      storageFault: health.storageFault ?? null,
      partitionStorageFaults: [],
    };
    return sendJson(reply.code(health.ready ? 200 : 503), JSON.stringify({ ...health, ...faults }));
  };

export const metricsRoute: RestHandler =
  ({ metrics }) =>
  (_request, reply) =>
    reply.type(METRICS_TYPE).send(metrics());

export const metricRowsRoute: RestHandler =
  ({ metrics }) =>
  () => {
    const rows = metricRows(metrics());
    return {
      rows: rows.slice(0, MAX_ROWS),
      omitted: Math.max(0, rows.length - MAX_ROWS),
      sampledAtUnixMs: Date.now(),
      monotonicMs: Math.floor(performance.now()),
    };
  };

/**
 * Serves `/`: a status page to browsers, and to other programs the plain text that earlier releases gave. A browser is recognized
 * by asking for XHTML, because some HTTP libraries also accept HTML by default.
 */
export const pageRoute: RestHandler =
  ({ backend }) =>
  async ({ headers: { accept = '' } }, reply) => {
    const isBrowser = accept === 'text/html' || accept.includes('application/xhtml+xml');
    reply.header('vary', 'accept').type(`text/${isBrowser ? 'html' : 'plain'}; charset=utf-8`);
    return isBrowser ? pageOf(await summaryOf(backend)) : 'Kahuna.Server';
  };

function sendText(reply: FastifyReply, text: string): FastifyReply {
  return reply.type('text/plain; charset=utf-8').header('cache-control', 'no-store').send(`${text}\n`);
}

export async function summaryOf(backend: ApiBackend): Promise<Summary> {
  const { node, peerAddress, uptimeMs, dataFolder, version } = backend.status();
  const { members, membershipVersion } = await describeMembership(backend);
  return {
    localEndpoint: peerAddress,
    nodeName: `node-${node}`,
    ...backend.health(),
    clusterMode: members.length > 1,
    backupConfigured: backend.backups !== undefined,
    totalPartitions: partitionsOf(mapOf(backend)).length,
    memberCount: members.length,
    replicationFactor: backend.ranges?.replicationFactor ?? 0,
    // Only Linux lists the threads of a process.
    threadCount: (await readdir('/proc/self/task').catch(() => [])).length,
    refreshSeconds: REFRESH_SECONDS,
    membershipVersion,
    uptimeSeconds: Math.floor(uptimeMs / 1_000),
    heapBytes: process.memoryUsage().heapUsed,
    storage: 'leveldb',
    storagePath: dataFolder,
    walStorage: 'files',
    walPath: dataFolder,
    version,
  };
}

function pageOf(summary: Summary): string {
  const asText = (value: unknown): string =>
    String(value).replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  const rows = Object.entries(summary).map(
    ([name, value]) => `<tr><th scope="row">${name}<td>${asText(value)}`,
  );
  return `<!doctype html><html lang="en"><title>Wavetank</title>
<meta name="viewport" content="width=device-width"><meta http-equiv="refresh" content="${REFRESH_SECONDS}">
<style>:root { color-scheme: light dark; font-family: system-ui } th { text-align: left; padding-right: 2em }</style>
<h1>Wavetank</h1><table>${rows.join('')}</table>
<p><a href="metrics">Metrics</a>. <code>wavetank serve --page</code> also shows leaders, lag and hot keys.`;
}
