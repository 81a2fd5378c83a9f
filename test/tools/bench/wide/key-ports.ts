/** The same five calls through the client, REST and gRPC. */

import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { Client, credentials } from '@grpc/grpc-js';

import { KeyValueCode } from '../../../../core/index.js';
import type { WavetankClient } from '../../../../runtime-node/client/index.js';
import { encode, methodOf, type Message } from '../grpc-wire.js';
import { countOf } from './orders.js';

export interface KeyPort {
  put(key: string, value: string): Promise<boolean>;
  get(key: string): Promise<string | null | undefined>;
  delete(key: string): Promise<boolean>;
  /** Reads a bucket page by page, and counts its keys. */
  readBucket(bucket: string): Promise<number>;
  /** Scans all partitions, and counts the keys. */
  scan(prefix: string): Promise<number>;
}

const PAGE = 1_000;

export function clientPort({ keys }: WavetankClient): KeyPort {
  return {
    put: async (key, value) => (await keys.set(key, value)).written,
    get: (key) => keys.getText(key),
    delete: async (key) => (await keys.delete(key)).deleted,
    readBucket: (bucket) => countOf(keys.iterate(bucket)),
    scan: async (prefix) => (await keys.scan(prefix)).length,
  };
}

export function restPort(endpoint: string, defer: (close: () => unknown) => void): KeyPort {
  // `fetch` would cost more than the node.
  const agent = new Agent({ keepAlive: true });
  defer(() => agent.destroy());
  async function post(path: string, fields: Message): Promise<Message> {
    const headers = { 'content-type': 'application/json' };
    const sent = request(`${endpoint}/v1/kv/${path}`, { method: 'POST', headers, agent });
    sent.end(JSON.stringify({ ...fields, durability: 1 }));
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    return (await json(answer)) as Message;
  }
  return {
    put: async (key, value) =>
      (await post('try-set', { key, value: btoa(value), flags: 1 })).type === KeyValueCode.set,
    get: async (key) => atob((await post('try-get', { key })).value as string),
    delete: async (key) => (await post('try-delete', { key })).type === KeyValueCode.deleted,
    async readBucket(prefix) {
      let count = 0;
      for (let page: Message = { hasMore: true }; page.hasMore === true; count += lengthOf(page.items))
        page = await post('get-by-range', { prefix, limit: PAGE, cursor: page.nextCursor });
      return count;
    },
    scan: async (prefixKey) => lengthOf((await post('scan-all-by-prefix', { prefixKey })).items),
  };
}

export function grpcPort(endpoint: string, defer: (close: () => unknown) => void): KeyPort {
  const node = new Client(new URL(endpoint).host, credentials.createInsecure());
  defer(() => node.close());
  function wireOf(name: string) {
    const { path, request: asked, answer } = methodOf('keyvalues.proto', name);
    const write = (fields: Message): Buffer => encode(asked, { ...fields, Durability: 1 });
    return [path, write, (bytes: Buffer) => answer.decode(bytes) as unknown as Message] as const;
  }
  function unary(name: string): (fields: Message) => Promise<Message> {
    const wire = wireOf(name);
    return (fields) =>
      new Promise((resolve, reject) => {
        node.makeUnaryRequest(...wire, fields, (error, answer) =>
          answer ? resolve(answer) : reject(error as Error),
        );
      });
  }
  const [set, get] = [unary('TrySetKeyValue'), unary('TryGetKeyValue')];
  const [remove, scan] = [unary('TryDeleteKeyValue'), unary('ScanAllByPrefix')];
  return {
    put: async (Key, value) =>
      (await set({ Key, Value: Buffer.from(value), Flags: 1 })).Type === KeyValueCode.set,
    get: async (Key) => ((await get({ Key, Revision: -1 })).Value as Buffer).toString(),
    delete: async (Key) => (await remove({ Key })).Type === KeyValueCode.deleted,
    async readBucket(Prefix) {
      let count = 0;
      for await (const page of node.makeServerStreamRequest(...wireOf('GetByRangeStream'), {
        Prefix,
        Limit: PAGE,
      }))
        count += lengthOf((page as Message).Items);
      return count;
    },
    scan: async (PrefixKey) => lengthOf((await scan({ PrefixKey })).Items),
  };
}

const lengthOf = (items: unknown): number => (items as readonly unknown[]).length;
