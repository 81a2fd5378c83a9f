/** What the service connects to: a proxy before Postgres, and stand-ins for outside hosts. Both can hold or break an exchange. */

import http from 'node:http';
import net from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import type { Gate, OutsideAnswer } from './data.js';
import { connect } from './database.js';

const TLS_REQUEST = 80_877_103;

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}0000${body}`);
  bytes.writeInt32BE(bytes.length - 1, 1);
  return bytes;
}

/** Whatever login the service gives, it gets a session of this database's own role. */
export function createProxy(database: string, gate: Gate): net.Server {
  return net.createServer((client) => void relay(client, database, gate).catch(() => client.destroy()));
}

async function relay(client: net.Socket, database: string, gate: Gate): Promise<void> {
  const prepared = new Map<string, string>();
  let server: NodeJS.ReadWriteStream | undefined;
  let hit: ReturnType<Gate> = {};
  let held = Buffer.alloc(0);
  async function answer(data: Buffer): Promise<void> {
    held = Buffer.concat([held, data]);
    const { action, meanwhile } = hit;
    if (action !== undefined) {
      // The answer is whole when Postgres is ready for the next statement.
      if (held.subarray(-6, -1).toString() !== 'Z\0\0\0\x05') return;
      hit = { action };
      if (meanwhile === undefined) return;
      await meanwhile();
      hit = {};
      if (action === 'lost answer') return void client.destroy();
    }
    client.write(held);
    held = Buffer.alloc(0);
  }
  let rest = Buffer.alloc(0);
  for await (const data of client) {
    rest = Buffer.concat([rest, data as Buffer]);
    // Before the login, a message has no byte for its type.
    for (
      let at;
      rest.length >= (at = Number(server !== undefined)) + 4 && rest.length >= at + rest.readInt32BE(at);
    ) {
      const bytes = rest.subarray(0, at + rest.readInt32BE(at));
      rest = rest.subarray(bytes.length);
      if (server === undefined) {
        if (bytes.readInt32BE(4) === TLS_REQUEST) client.write('S');
        else server = (await logIn(client, database, bytes)).on('data', (each: Buffer) => void answer(each));
        continue;
      }
      const type = bytes.toString('latin1', 0, 1);
      const [first = '', second = ''] = bytes.subarray(5).toString().split('\0', 2);
      if (type === 'P') prepared.set(first, second);
      const sql = type === 'Q' ? first : type === 'B' ? prepared.get(second) : undefined;
      const now = sql === undefined ? {} : gate(withoutValues(sql));
      if (now.action === 'lost statement') return;
      if (now.action !== undefined && now.action !== 'error') hit = now;
      server.write(bytes);
    }
  }
}

/** `pg` logs in, and its socket is then taken over. */
async function logIn(client: net.Socket, database: string, startup: Buffer): Promise<NodeJS.ReadWriteStream> {
  const options = [
    ...startup
      .subarray(8)
      .toString()
      .matchAll(/([^\0]+)\0([^\0]*)\0/g),
  ]
    .filter(([, name]) => name !== 'user' && name !== 'database')
    .map(([, name, value = '']) =>
      name === 'options' ? value : `-c ${name}=${value.replace(/[ \\]/g, '\\$&')}`,
    );
  const db = await connect(database, options.join(' '));
  const { rows } = await db.query<Record<'name' | 'setting', string>>(
    "select name, setting from pg_settings where name in ('server_version', 'client_encoding', 'standard_conforming_strings', 'TimeZone')",
  );
  const server = db.connection.stream.removeAllListeners('data').on('close', () => client.destroy());
  client.on('close', () => server.destroy());
  const settings = rows.map(({ name, setting }) => message('S', `${name}\0${setting}\0`));
  client.write(Buffer.concat([message('R', '\0\0\0\0'), ...settings, message('Z', 'I')]));
  return server;
}

function withoutValues(text: string): string {
  return text
    .replace(/'(?:[^']|'')*'|[\da-f-]{16,}|\$?\b\d+\b/g, '?')
    .replace(/\s+/g, ' ')
    .trim();
}

/** @param calls gets the calls that count as state. */
export function createStandIn(
  host: string,
  answers: readonly OutsideAnswer[],
  gate: Gate,
  calls: object[],
): net.Server {
  const identities = new Set<string>();
  async function serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<unknown> {
    const route = `${request.method} ${request.url?.replace(/\?.*/, '')}`;
    const sent = await textOf(request);
    const {
      status = 200,
      headers = {},
      body = '',
      counts,
    } = answers.find((each) => new RegExp(each.route).test(route)) ?? { status: 404, counts: 'no' };
    const { action, meanwhile } = gate(`${host} ${withoutValues(route)}`);
    if (action === 'lost statement') return response.destroy();
    if (action === 'error') return response.writeHead(503).end();
    const key = Object.entries(request.headers).find(([name]) => name.includes('idempotency'))?.[1];
    const identity = `${route} ${String(key ?? (counts === 'once' ? sent : calls.length))}`;
    if (counts !== 'no' && !identities.has(identity)) calls.push({ route, sent });
    identities.add(identity);
    await meanwhile?.();
    if (action === 'lost answer') return response.destroy();
    response.setHeader('content-type', typeof body === 'string' ? 'text/plain' : 'application/json');
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    return response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body));
  }
  return http.createServer(
    (request, response) => void serve(request, response).catch(() => response.destroy()),
  );
}
