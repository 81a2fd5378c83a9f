/** The connections of the model of Redis, and the commands that depend on one: handshake, transactions and pub/sub. */

import type { Socket } from 'node:net';
import { atLeast, optionsOf, withActions, type Commands } from './arguments.js';
import { matcher } from './keys.js';
import { context, find, inDatabase, watches, type Watch } from './keyspace.js';
import { encodeReply, mapReply, NULL_ARRAY, OK, Refusal, replyOf, type Reply } from './protocol.js';

export const VERSION = '8.0.0';
const INFO = `redis_version:${VERSION} redis_mode:standalone loading:0 role:master maxmemory_policy:noeviction `;
export const sessions = new Set<Session>();
let lastId = 0;

export class Session {
  readonly id = (lastId += 1);
  readonly channels = new Set<string>();
  readonly patterns = new Set<string>();
  readonly watch: Watch = { keys: new Map(), isBroken: false };
  version: 2 | 3 = 2;
  database = 0;
  name = '';
  /** The commands since MULTI. One that was refused is undefined. */
  queue: ((() => Reply) | undefined)[] | undefined;

  constructor(readonly socket: Socket) {}

  get subscriptions(): number {
    return this.channels.size + this.patterns.size;
  }

  /** Whether the session is in subscriber mode, in which it may use only the pub/sub commands. */
  get isListening(): boolean {
    return this.version === 2 && this.subscriptions > 0;
  }

  send(reply: Reply): void {
    if (this.socket.writable) this.socket.write(encodeReply(reply, this.version), 'latin1');
  }

  unwatch(): Reply {
    watches.delete(this.watch);
    this.watch.keys.clear();
    this.watch.isBroken = false;
    return OK;
  }
}

function publish(channel: string, message: string): number {
  let count = 0;
  for (const session of sessions) {
    const heads = [...session.patterns]
      .filter((each) => matcher(each)(channel))
      .map((each) => ['pmessage', each]);
    if (session.channels.has(channel)) heads.unshift(['message']);
    for (const head of heads) session.send({ type: 'Push', items: [...head, channel, message] });
    count += heads.length;
  }
  return count;
}

const subscribed = (kind: 'channels' | 'patterns'): string[] =>
  [...sessions].flatMap((session) => [...session[kind]]);
const ping = (text?: string): Reply => text ?? { type: 'Status', text: 'PONG' };

/** The server commands that scripts may use too. */
export const SERVER_COMMANDS: Commands = {
  publish: [2, publish],
  pubsub: withActions('pubsub', {
    channels: [atLeast(0), (pattern) => [...new Set(subscribed('channels'))].filter(matcher(pattern))],
    numsub: [
      atLeast(0),
      (...names) =>
        names.flatMap((name) => [name, subscribed('channels').filter((each) => each === name).length]),
    ],
    numpat: [0, () => new Set(subscribed('patterns')).size],
  }),
  ping: [atLeast(0), ping],
  echo: [1, (text) => text],
  time: [0, () => [String(Math.floor(context.nowMs / 1_000)), String((context.nowMs % 1_000) * 1_000)]],
  info: [atLeast(0), () => INFO.replaceAll(' ', '\r\n')],
};

function endTransaction(session: Session, name: 'EXEC' | 'DISCARD'): Reply {
  const { queue, watch } = session;
  if (queue === undefined) throw new Refusal(`ERR ${name} without MULTI`);
  // A watched key that has expired counts as changed.
  for (const [database, keys] of watch.keys) inDatabase(database, () => keys.forEach(find));
  const { isBroken } = watch;
  session.queue = undefined;
  session.unwatch();
  if (name === 'DISCARD') return OK;
  if (!queue.every((run) => run !== undefined))
    throw new Refusal('EXECABORT Transaction discarded because of previous errors.');
  return isBroken ? NULL_ARRAY : queue.map(replyOf);
}

function watchKeys({ queue, watch }: Session, keys: readonly string[]): Reply {
  if (queue !== undefined) throw new Refusal('ERR WATCH inside MULTI is not allowed');
  keys.forEach(find);
  watch.keys.set(context.database, new Set([...(watch.keys.get(context.database) ?? []), ...keys]));
  watches.add(watch);
  return OK;
}

function subscriptionCommands(session: Session, prefix: string, present: Set<string>): Commands {
  /** Subscribes to channels, or unsubscribes. As in Redis, each channel gets its own reply. */
  function change(name: string, how: 'add' | 'delete', channels: readonly string[]): Reply {
    const replyFor = (channel: string | null): Reply => ({
      type: 'Push',
      items: [prefix + name, channel, session.subscriptions],
    });
    const replies = channels.map((channel) => (present[how](channel), replyFor(channel)));
    for (const reply of replies.slice(0, -1)) session.send(reply);
    return replies.at(-1) ?? replyFor(null);
  }
  return {
    [`${prefix}subscribe`]: [atLeast(1), (...channels) => change('subscribe', 'add', channels)],
    [`${prefix}unsubscribe`]: [
      atLeast(0),
      (...channels) => change('unsubscribe', 'delete', channels.length > 0 ? channels : [...present]),
    ],
  };
}

function hello(session: Session, [version = String(session.version), ...words]: readonly string[]): Reply {
  if (version !== '2' && version !== '3') throw new Refusal('NOPROTO unsupported protocol version');
  session.name = optionsOf(words, { AUTH: 2, SETNAME: 1 }).SETNAME?.[0] ?? session.name;
  session.version = version === '2' ? 2 : 3;
  return mapReply({
    server: 'redis',
    version: VERSION,
    proto: session.version,
    id: session.id,
    mode: 'standalone',
    role: 'master',
    modules: [],
  });
}

export function sessionCommands(session: Session): Commands {
  return {
    hello: [atLeast(0), (...words) => hello(session, words)],
    auth: [atLeast(1), () => OK],
    quit: [atLeast(0), () => OK],
    ping: [atLeast(0), (text?: string) => (session.isListening ? ['pong', text ?? ''] : ping(text))],
    client: withActions('client', {
      id: [0, () => session.id],
      getname: [0, () => session.name || null],
      setname: [
        1,
        (name) => {
          if (/[^!-~]/.test(name))
            throw new Refusal('ERR Client names cannot contain spaces, newlines or special characters.');
          session.name = name;
          return OK;
        },
      ],
      setinfo: [2, () => OK],
      // Clients try this subcommand when they connect. Only hosted servers have it.
      maint_notifications: [
        atLeast(0),
        () => ({ type: 'Error', text: "ERR unknown subcommand 'MAINT_NOTIFICATIONS'" }),
      ],
    }),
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
    watch: [atLeast(1), (...keys) => watchKeys(session, keys)],
    unwatch: [0, () => session.unwatch()],
    ...subscriptionCommands(session, '', session.channels),
    ...subscriptionCommands(session, 'p', session.patterns),
  };
}
