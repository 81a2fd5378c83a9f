/** The entry file of the model of Redis: connections, transactions and pub/sub. It runs as a simulated process. */

import { createServer, type Socket } from 'node:net';
import { atLeast, prepare, type Commands } from './arguments.js';
import { COLLECTION_COMMANDS } from './collections.js';
import { find, watches, type Watch } from './keyspace.js';
import { encodeReply, NotModelled, OK, parseRequest, Refusal, replyOf, type Reply } from './protocol.js';
import { scriptCommands } from './scripts.js';
import { STRING_COMMANDS } from './strings.js';

interface Session {
  readonly socket: Socket;
  readonly id: number;
  readonly channels: Set<string>;
  readonly watch: Watch;
  version: 2 | 3;
  /** The commands since MULTI. One that was refused is undefined. */
  queue: ((() => Reply) | undefined)[] | undefined;
}

const VERSION = '8.0.0';
const NOT_QUEUED = ['multi', 'exec', 'discard', 'watch', 'quit'];
const WHILE_SUBSCRIBED = ['subscribe', 'unsubscribe', 'ping', 'quit'];
const sessions = new Set<Session>();
let lastId = 0;

function send({ socket, version }: Session, reply: Reply): void {
  if (socket.writable) socket.write(encodeReply(reply, version), 'latin1');
}

function publish(channel: string, message: string): number {
  const readers = [...sessions].filter(({ channels }) => channels.has(channel));
  for (const reader of readers) send(reader, { type: 'Push', items: ['message', channel, message] });
  return readers.length;
}

const IN_SCRIPTS: Commands = {
  ...STRING_COMMANDS,
  ...COLLECTION_COMMANDS,
  publish: [2, publish],
  echo: [1, (text) => text],
  time: [0, () => [String(Math.floor(Date.now() / 1_000)), String((Date.now() % 1_000) * 1_000)]],
};
const SCRIPT_COMMANDS = scriptCommands((words) => prepare(IN_SCRIPTS, words)());

function unwatch({ watch }: Session): Reply {
  watches.delete(watch);
  watch.keys.clear();
  watch.isBroken = false;
  return OK;
}

function endTransaction(session: Session, name: 'EXEC' | 'DISCARD'): Reply {
  const { queue, watch } = session;
  if (queue === undefined) throw new Refusal(`ERR ${name} without MULTI`);
  // A watched key that has expired counts as changed.
  watch.keys.forEach(find);
  const { isBroken } = watch;
  session.queue = undefined;
  unwatch(session);
  if (name === 'DISCARD') return OK;
  if (!queue.every((run) => run !== undefined))
    throw new Refusal('EXECABORT Transaction discarded because of previous errors.');
  return isBroken ? { type: 'NullArray' } : queue.map(replyOf);
}

/** Each channel gets a reply of its own. */
function subscriptions(session: Session, name: string, channels: readonly string[]): Reply {
  const replies = channels.map((channel): Reply => {
    session.channels[name === 'subscribe' ? 'add' : 'delete'](channel);
    return { type: 'Push', items: [name, channel, session.channels.size] };
  });
  for (const reply of replies.slice(0, -1)) send(session, reply);
  return replies.at(-1) ?? { type: 'Push', items: [name, null, 0] };
}

const isSubscribed = ({ version, channels }: Session): boolean => version === 2 && channels.size > 0;

function commandsOf(session: Session): Commands {
  const hello = (version = String(session.version)): Reply => {
    if (version !== '2' && version !== '3') throw new Refusal('NOPROTO unsupported protocol version');
    const { id } = Object.assign(session, { version: Number(version) });
    const about = {
      server: 'redis',
      version: VERSION,
      proto: session.version,
      id,
      mode: 'standalone',
      role: 'master',
      modules: [],
    };
    return { type: 'Map', items: Object.entries(about).flat() };
  };
  return {
    ...IN_SCRIPTS,
    ...SCRIPT_COMMANDS,
    hello: [atLeast(0), hello],
    auth: [atLeast(1), () => OK],
    info: [atLeast(0), () => `redis_version:${VERSION}\r\nloading:0\r\nrole:master\r\n`],
    quit: [atLeast(0), () => OK],
    ping: [
      atLeast(0),
      (...[text]: (string | undefined)[]) =>
        isSubscribed(session) ? ['pong', text ?? ''] : (text ?? { type: 'Status', text: 'PONG' }),
    ],
    select: [
      1,
      (index) => {
        if (index !== '0') throw new NotModelled(`the database ${index}`);
        return OK;
      },
    ],
    client: [
      atLeast(1),
      (action) => {
        // Clients try newer subcommands when they connect, and go on after an error.
        if (!/^(id|setname|setinfo)$/i.test(action)) throw new Refusal(`ERR unknown subcommand '${action}'`);
        return /^id$/i.test(action) ? session.id : OK;
      },
    ],
    multi: [
      0,
      () => {
        if (session.queue !== undefined) throw new Refusal('ERR MULTI calls can not be nested');
        session.queue = [];
        return OK;
      },
    ],
    exec: [0, () => endTransaction(session, 'EXEC')],
    discard: [0, () => endTransaction(session, 'DISCARD')],
    watch: [
      atLeast(1),
      (...keys) => {
        if (session.queue !== undefined) throw new Refusal('ERR WATCH inside MULTI is not allowed');
        keys.forEach(find);
        for (const key of keys) session.watch.keys.add(key);
        watches.add(session.watch);
        return OK;
      },
    ],
    unwatch: [0, () => unwatch(session)],
    subscribe: [atLeast(1), (...channels) => subscriptions(session, 'subscribe', channels)],
    unsubscribe: [
      atLeast(0),
      (...channels) =>
        subscriptions(session, 'unsubscribe', channels.length > 0 ? channels : [...session.channels]),
    ],
  };
}

function answer(session: Session, commands: Commands, name: string, words: readonly string[]): Reply {
  const queue = NOT_QUEUED.includes(name) ? undefined : session.queue;
  queue?.push(undefined);
  const run = prepare(commands, words);
  if (isSubscribed(session) && !WHILE_SUBSCRIBED.includes(name))
    throw new Refusal(
      `ERR Can't execute '${name}': only (UN)SUBSCRIBE, PING and QUIT are allowed in this context`,
    );
  if (queue === undefined) return run();
  queue[queue.length - 1] = run;
  return { type: 'Status', text: 'QUEUED' };
}

createServer((socket) => {
  const watch = { keys: new Set<string>(), isBroken: false };
  const session: Session = {
    socket,
    id: (lastId += 1),
    channels: new Set(),
    watch,
    version: 2,
    queue: undefined,
  };
  const commands = commandsOf(session);
  let input = '';
  sessions.add(session);
  socket.on('error', () => undefined);
  socket.on('close', () => {
    sessions.delete(session);
    unwatch(session);
  });
  socket.on('data', (bytes) => {
    input += bytes.toString('latin1');
    const refusal = replyOf(() => {
      for (let request; socket.writable && (request = parseRequest(input)) !== undefined;) {
        const { words, end } = request;
        input = input.slice(end);
        const name = words[0]?.toLowerCase();
        if (name !== undefined)
          send(
            session,
            replyOf(() => answer(session, commands, name, words)),
          );
        if (name === 'quit') socket.end();
      }
      return null;
    });
    if (refusal === null) return;
    send(session, refusal);
    socket.end();
  });
}).listen(6379);
