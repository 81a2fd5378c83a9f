/** Certificates and an access file in a folder, a node that uses them, and requests with credentials over REST and gRPC. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import { Agent, request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { Client, credentials, Metadata, status, type ClientDuplexStream } from '@grpc/grpc-js';

import {
  createClient,
  startServer,
  type SecurityFiles,
  type ServerOptions,
} from '../../../../runtime-node/index.js';
import {
  issueAuthority,
  issueForClient,
  issueForNode,
  validFor,
  type Issued,
} from '../../../../runtime-node/adapter/tls/issue.js';
import { hashOfToken } from '../../../../runtime-node/service/security/tokens.js';
import { defineEntity, defineWorkflow } from '../../../../runtime-node/wavetank.js';
import type { Fields } from '../../store/api/services/driver.js';
import { codecs } from '../../store/grpc/grpc-fake.js';
import { ANY_PORT, loneOptions, until } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';

export const YEAR = validFor(365);
export const PAST = { from: new Date('2020-01-01'), to: new Date('2020-02-01') };
export const HOSTS = ['localhost', '127.0.0.1'];
export const AUTHORITY = await issueAuthority(YEAR);
export const OTHER_AUTHORITY = await issueAuthority(YEAR);

export const counter = defineEntity<{ count: number }, unknown, number>({
  name: 'counter',
  initial: { count: 0 },
  receive: (state, _message, { reply }) => reply((state.count += 1)),
});

const order = defineWorkflow({ name: 'order', run: (flow) => flow.sleep(0) });

/** Each user has one role with these permissions, and the token `tokenOf(name)`. */
export type Users = Readonly<Record<string, readonly string[]>>;

export function tokenOf(user: string): string {
  return `token-of-${user}`;
}

/** @param tokens more fields of some users' tokens. */
export function accessJson(
  users: Users,
  tokens: Readonly<Record<string, Fields>> = {},
  more: Fields = {},
): string {
  const entries = Object.keys(users).map((name) => [
    name,
    { roles: [name], tokens: [{ id: name, sha256: hashOfToken(tokenOf(name)), ...tokens[name] }] },
  ]);
  return JSON.stringify({ version: 1, roles: users, users: Object.fromEntries(entries), ...more });
}

export function writeIssued(folder: string, name: string, { cert, key }: Issued) {
  const files = { type: 'Pem', cert: join(folder, `${name}.crt`), key: join(folder, `${name}.key`) } as const;
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key);
  return files;
}

export async function writeFiles(folder: string, users: Users, node = 1) {
  const ca = join(folder, 'ca.crt');
  const accessFile = join(folder, 'access.json');
  writeFileSync(ca, AUTHORITY.cert);
  writeFileSync(accessFile, accessJson(users));
  const tls = writeIssued(folder, 'node', await issueForNode(AUTHORITY, node, HOSTS, YEAR));
  return {
    tls,
    clientCa: ca,
    nodeCa: ca,
    accessFile,
    auditLog: join(folder, 'audit.log'),
  } satisfies SecurityFiles;
}

/** A caller: a user's token, a client certificate, or no credentials. */
export type Who = string | Issued | undefined;

export interface Answer {
  readonly status: number;
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
}

export function certificateOf(user: string): Promise<Issued> {
  return issueForClient(AUTHORITY, user, YEAR);
}

const KEPT = new Agent({ keepAlive: true });

/** A certificate is shown on a new connection. A watch is closed as soon as it is open. */
export function fetchAs(
  who: Who,
  method: string,
  url: string,
  body?: unknown,
  headers: Fields = {},
): Promise<Answer> {
  const all = {
    ...(typeof who === 'string' && { authorization: `Bearer ${tokenOf(who)}` }),
    ...(body !== undefined && { 'content-type': 'application/json' }),
    ...headers,
  };
  const options = {
    method,
    headers: all,
    agent: typeof who !== 'object' && KEPT,
    ca: AUTHORITY.cert,
    ...(typeof who === 'object' && who),
  };
  return new Promise((resolve, reject) => {
    const sent = request(url, options, (response) => {
      const head = { status: response.statusCode ?? 0, headers: response.headers };
      if (response.headers['content-type'] !== 'text/event-stream')
        return void text(response).then((body) => resolve({ ...head, body }), reject);
      response.on('data', (first) => {
        if (String(first) === ':\n\n') return;
        resolve({ ...head, body: String(first) });
        sent.destroy();
      });
    });
    sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body));
  });
}

export interface GrpcAnswer {
  readonly code: status;
  readonly details: string;
  readonly message: Fields | undefined;
}

export interface GrpcStream {
  readonly call: ClientDuplexStream<Fields, Fields>;
  /** Undefined when the stream has ended. */
  next(): Promise<Fields | undefined>;
  readonly ended: Promise<{ readonly code: status; readonly details: string }>;
}

export type SecureNode = Awaited<ReturnType<typeof startSecureNode>>;

/** The user `admin` may do everything. */
export async function startSecureNode(users: Users, options: Partial<ServerOptions> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-security-'));
  const files = await writeFiles(folder, { admin: ['*'], ...users });
  const file = join(folder, 'page.html');
  writeFileSync(file, '<meta name="wavetank-source" content="">');
  const log = recordingLog();
  const server = await startServer({
    ...loneOptions(folder),
    security: files,
    page: { address: ANY_PORT, file },
    entities: [counter, order],
    log,
    ...options,
  });
  await until(() => server.status().notReady === undefined);
  const url = `https://127.0.0.1:${server.clientAddress.port}`;
  const channels = new Map<Issued | undefined, Client>();

  function stream(who: Who, method: string): GrpcStream {
    const own = typeof who === 'object' ? who : undefined;
    const pem = (part: string | undefined) => (part === undefined ? null : Buffer.from(part));
    const client =
      channels.get(own) ??
      new Client(
        new URL(url).host,
        credentials.createSsl(pem(AUTHORITY.cert), pem(own?.key), pem(own?.cert)),
        {
          'grpc.ssl_target_name_override': 'localhost',
        },
      );
    channels.set(own, client);
    const metadata = new Metadata();
    if (typeof who === 'string') metadata.set('authorization', `Bearer ${tokenOf(who)}`);
    const { path, encode, decode } = method.startsWith('/')
      ? { path: method, encode: () => Buffer.alloc(0), decode: () => ({}) }
      : codecs(method);
    const call = client.makeBidiStreamRequest<Fields, Fields>(path, encode, decode, metadata);
    const came: (Fields | undefined)[] = [];
    let wake = (): void => undefined;
    const add = (message: Fields | undefined): void => {
      came.push(message);
      wake();
    };
    call.on('data', add).on('error', () => undefined);
    const ended = new Promise<{ code: status; details: string }>((resolve) => call.on('status', resolve));
    // The status can overtake messages that were not read yet.
    void ended.then(() => setImmediate(add, undefined));
    return {
      call,
      ended,
      async next() {
        if (came.length === 0) await new Promise<void>((resolve) => (wake = resolve));
        return came.shift();
      },
    };
  }

  const rest = (who: Who, method: string, path: string, body?: unknown, headers?: Fields) =>
    fetchAs(who, method, url + path, body, headers);

  return {
    server,
    folder,
    files,
    log,
    url,
    rest,
    stream,
    /** On the wire, every kind of call is a stream. This one sends one message, and returns the first answer. */
    async grpc(who: Who, method: string, request: Fields): Promise<GrpcAnswer> {
      const { call, next, ended } = stream(who, method);
      call.end(request);
      const message = await next();
      if (message === undefined) return { ...(await ended), message };
      call.cancel();
      return { code: status.OK, details: '', message };
    },
    client(who: Who) {
      const tls = { ca: AUTHORITY.cert, ...(typeof who === 'object' && who) };
      return createClient({
        endpoints: [url],
        tls,
        token: typeof who === 'string' ? tokenOf(who) : undefined,
      });
    },
    /** Writes the access file, and waits until the node has applied it. */
    async setAccess(changed: Users, tokens?: Readonly<Record<string, Fields>>, more?: Fields): Promise<void> {
      writeFileSync(files.accessFile, accessJson({ admin: ['*'], ...users, ...changed }, tokens, more));
      const { status, body } = await rest('admin', 'POST', '/v1/access/reload');
      if (status !== 200) throw new Error(body);
    },
    async stop(): Promise<void> {
      for (const client of channels.values()) client.close();
      await server.stop();
      rmSync(folder, { recursive: true });
    },
  };
}
