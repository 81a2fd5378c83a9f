/** Nodes in this process with real sockets and disks, and the four ways to ask them about ranges and placement. */

import { format, stripVTControlCharacters } from 'node:util';

import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { CommanderError } from 'commander';
import { vi } from 'vitest';

import { createProgram } from '../../../../runtime-node/cli/program.js';
import { exitCodeOf } from '../../../../runtime-node/cli/shared/refuse.js';
import { createClient, type ServerOptions, type WavetankClient } from '../../../../runtime-node/index.js';
import { freePorts } from '../../../support/free-ports.js';
import type { Fields } from '../api/services/driver.js';
import { decodeWhole, methodNamed, toFields, toMessage } from '../api/services/grpc-driver.js';
import { startService, until, type Service } from '../api/services/start.js';
import { recordingLog, type RecordingLog } from '../../adapter/support/recording-log.js';

export const ADMIN_KEY = 'an admin key that is only used in tests';
export const POOL = 2;

export interface TestNode extends Service {
  readonly id: number;
  readonly endpoint: string;
  readonly log: RecordingLog;
}

export interface TestCluster {
  readonly nodes: readonly TestNode[];
  readonly client: WavetankClient;
  /** The node that leads partition 0, and one that does not. */
  roles(): Promise<{ readonly leader: TestNode; readonly other: TestNode }>;
  stop(): Promise<void>;
}

const HOST = '127.0.0.1';

export async function startCluster(size: number, tuning: ServerOptions['tuning']): Promise<TestCluster> {
  const ports = await freePorts(size);
  const peers = new Map(ports.map((port, index) => [index + 1, { host: HOST, port }]));
  const nodes = await Promise.all(
    ports.map(async (port, index): Promise<TestNode> => {
      const [id, log] = [index + 1, recordingLog()];
      const own = { node: id, peerAddress: { host: HOST, port }, zone: `zone-${id}`, log };
      const service = await startService({
        ...own,
        peers,
        partitions: POOL,
        adminApiKeys: [ADMIN_KEY],
        tuning: { ...tuning },
      });
      return { ...service, id, log, endpoint: `${HOST}:${port}` };
    }),
  );
  for (const { server } of nodes)
    await until(
      () => Promise.resolve(server.status()),
      ({ notReady }) => !notReady,
    );
  const client = createClient({
    endpoints: nodes.map(({ url }) => url),
    adminApiKey: ADMIN_KEY,
    timeoutMs: 60_000,
  });
  const leads = ({ server }: TestNode): boolean => server.status().groups[0]?.role === 'leader';
  return {
    nodes,
    client,
    async roles() {
      const leader = (await until(() => Promise.resolve(nodes.find(leads)), Boolean)) as TestNode;
      return { leader, other: nodes.find((node) => node !== leader) as TestNode };
    },
    async stop() {
      await client.close();
      await Promise.all(nodes.map((node) => node.stop()));
    },
  };
}

const METHODS = {
  ranges: 'Cluster.GetRanges',
  'ranges/register': 'KeyValuer.RegisterKeyRange',
  'ranges/unregister': 'KeyValuer.RemoveKeyRange',
  'ranges/split': 'Cluster.SplitRange',
  'ranges/merge': 'Cluster.MergeRanges',
  'cluster/routing': 'Cluster.GetRoutingMetadata',
  'cluster/placement': 'Cluster.GetPlacement',
  'cluster/replication-factor': 'Cluster.SetReplicationFactor',
} as const;

/** Asks one node. The answer has the names of REST; that of REST also has its HTTP status, as `http`. */
export type Wire = (node: TestNode, path: keyof typeof METHODS, fields?: Fields) => Promise<Fields>;

export async function rest({ url }: TestNode, path: string, fields: Fields = {}): Promise<Fields> {
  const isRead = /^(ranges|cluster\/(routing|health|placement))$/.test(path);
  const response = isRead
    ? await fetch(`${url}/v1/${path}?${new URLSearchParams(fields as Record<string, string>).toString()}`)
    : await fetch(`${url}/v1/${path}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'x-kahuna-admin-key': ADMIN_KEY },
        body: JSON.stringify(fields),
      });
  return { ...((await response.json()) as Fields), http: response.status };
}

export const grpc: Wire = (node, path, fields = {}) => {
  const client = new Client(new URL(node.url).host, credentials.createInsecure());
  const method = methodNamed(METHODS[path]);
  const metadata = new Metadata();
  metadata.set('x-kahuna-admin-key', ADMIN_KEY);
  return new Promise<Fields>((resolve, reject) => {
    client.makeUnaryRequest(
      method.path,
      (request: Fields) => Buffer.from(method.request.encode(request).finish()),
      (bytes: Buffer) => decodeWhole(method.answer, bytes),
      toMessage(fields),
      metadata,
      (error, answer) => (error === null ? resolve(toFields(answer ?? {})) : reject(error)),
    );
  }).finally(() => client.close());
};

export interface Ran {
  readonly code: number;
  readonly output: string;
}

/** Runs the command in this process. */
export async function wavetank(...args: readonly string[]): Promise<Ran> {
  let output = '';
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((text) => Boolean((output += format('%s', text)))),
  );
  try {
    await (await createProgram(args)).parseAsync(args, { from: 'user' });
    return { code: Number(process.exitCode ?? 0), output: stripVTControlCharacters(output) };
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    return { code: exitCodeOf(error), output };
  } finally {
    process.exitCode = undefined;
    for (const spy of spies) spy.mockRestore();
  }
}
