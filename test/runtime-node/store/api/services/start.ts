/** A separate node for each test file, and the drivers that talk to it. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { startServer, type Server, type ServerOptions } from '../../../../../runtime-node/index.js';
import { counterOfFile } from '../../../../support/counter.js';
import { loneOptions } from '../../../adapter/support/lone-server.js';
import type { EmbeddedOptions } from '../../../../../runtime-node/store/embedded/start-node.js';
import type { Driver, Fields, ServicePath } from './driver.js';
import { grpcDriver } from './grpc-driver.js';
import { clientDriver, embeddedDriver } from './port-driver.js';
import { restDriver } from './rest-driver.js';

/** The protocols of a cluster's nodes. */
export const TRANSPORTS = ['REST', 'gRPC'] as const;
/** All ways to call a node: the two protocols, our own client, and an embedded node. */
export const PROTOCOLS = [...TRANSPORTS, 'our client', 'a call in this process'] as const;
export type Protocol = (typeof PROTOCOLS)[number];

/** Whether only raw REST or gRPC can express the request, and our own client cannot. */
export function isWireOnly({ durability, transactionId, coordinatorKey }: Fields): boolean {
  const isHalf = (transactionId === undefined) !== (coordinatorKey === undefined);
  return isHalf || (durability !== undefined && durability !== 0 && durability !== 1);
}

export function isWire(protocol: Protocol): boolean {
  return protocol === 'REST' || protocol === 'gRPC';
}

/** The requests that the given protocol can express. */
export function sayable<Row extends readonly [ServicePath, Fields]>(
  protocol: Protocol,
  rows: readonly Row[],
): readonly Row[] {
  return isWire(protocol) ? rows : rows.filter(([, body]) => !isWireOnly(body));
}

export interface Service {
  readonly server: Server;
  readonly url: string;
  /** A driver for this node, or for an embedded one. */
  driver(protocol: Protocol): Promise<Driver>;
  stop(): Promise<void>;
}

export const PARTITIONS = 4;

/** A cluster of one node, so that no port must be known before it starts. It leads all partitions. */
export async function startService(options: Partial<ServerOptions> = {}): Promise<Service> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-services-'));
  const server = await startServer({
    ...loneOptions(folder),
    dataFolder: folder,
    partitions: PARTITIONS,
    ...options,
  });
  const url = `http://127.0.0.1:${server.clientAddress.port}`;
  const drivers: Driver[] = [];
  return {
    server,
    url,
    async driver(protocol) {
      const { tuning } = options;
      const made = await driverOf(protocol, url, tuning === undefined ? {} : { tuning });
      drivers.push(made);
      return made;
    },
    async stop() {
      for (const driver of drivers) await driver.close();
      await server.stop();
      rmSync(folder, { recursive: true });
    },
  };
}

/** @param url the URL of the node, unless it is embedded. */
export async function driverOf(
  protocol: Protocol,
  url: string,
  embedded: EmbeddedOptions = {},
): Promise<Driver> {
  switch (protocol) {
    case 'REST':
      return restDriver(url);
    case 'gRPC':
      return grpcDriver(url);
    case 'our client':
      return clientDriver(url);
    case 'a call in this process':
      return embeddedDriver(embedded);
  }
}

const nextName = counterOfFile();

/** A name that no other test of the file uses. */
export function freshName(what: string): string {
  return `${what}-${nextName()}`;
}

/** Repeats the request until the answer fits. Use it for the effects of an expiring lease, whose time is not exact. */
export async function until<Answer>(
  ask: () => Promise<Answer>,
  isSo: (answer: Answer) => boolean,
): Promise<Answer> {
  for (;;) {
    const answer = await ask();
    if (isSo(answer)) return answer;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}
