/**
 * A shard moves in three commits. The old group stops serving it, the new group installs it, and the old group drops its copy.
 * Each move raises the version of the shard, so a late message of an earlier move changes nothing.
 */

import type { ReplicatedService, Server, ServerContext } from '../given/server.js';
import type { Answer, Holdings, Layout, Request } from './exercise.js';

const REPEAT_MS = 100;

/** The sessions move with the values, because a copy of a request may reach the next group. */
export interface Contents {
  values: Record<string, number>;
  sessions: Record<number, { number: number; answer: Answer }>;
}

/** What a group knows of a shard. If it has the contents but is not the owner, it is handing the shard over. */
export interface Shard {
  version: number;
  owner: number;
  contents: Contents | null;
}

export type Data = Record<number, Shard>;

type Transfer = { type: 'Transfer'; shard: number; version: number; contents: Contents };
type Installed = { type: 'Installed'; shard: number; version: number };
export type Message = Transfer | Installed;
/** A leader proposes each message that is news to its group. */
export type Command = Request | Message;

export function service({ group, owners }: Layout): ReplicatedService<Data, Command, Answer> {
  const shards = Object.entries(owners).map(([shard, owner]): readonly [string, Shard] => [
    shard,
    { version: 0, owner, contents: owner === group ? { values: {}, sessions: {} } : null },
  ]);
  return {
    initial: Object.fromEntries(shards),
    apply(data, command) {
      const shard = data[command.shard] as Shard;
      if (command.type === 'Transfer' || command.type === 'Installed') {
        if (isNews(shard, command)) take(shard, command, group);
        return { type: 'Done' };
      }
      if (shard.owner !== group) return { type: 'WrongGroup', group: shard.owner };
      return serve(shard, command);
    },
  };
}

function isNews({ version, contents }: Shard, message: Message): boolean {
  if (message.type === 'Transfer') return message.version > version;
  return message.version === version && contents !== null;
}

function take(shard: Shard, message: Message, group: number): void {
  if (message.type === 'Installed') {
    shard.contents = null;
    return;
  }
  shard.version = message.version;
  shard.owner = group;
  shard.contents = message.contents;
}

function serve(shard: Shard, request: Request): Answer {
  const { values, sessions } = shard.contents as Contents;
  if (request.type === 'read') return { type: 'Done', value: values[request.key] ?? null };
  const { client, number } = request;
  const last = sessions[client] ?? { number: 0, answer: { type: 'Outdated' } };
  if (number < last.number) return { type: 'Outdated' };
  if (number === last.number) return last.answer;
  const answer = update(shard, values, request);
  sessions[client] = { number, answer };
  return answer;
}

function update(
  shard: Shard,
  values: Contents['values'],
  request: Exclude<Request, { type: 'read' }>,
): Answer {
  if (request.type === 'move') {
    shard.owner = request.group;
    shard.version += 1;
    return { type: 'Done' };
  }
  const isSet = request.type === 'write' || request.from === (values[request.key] ?? null);
  if (isSet) values[request.key] = request.value;
  return { type: 'Done', isSet };
}

export function holdings(data: Data, group: number): Holdings {
  const keeps = Object.keys(data)
    .map(Number)
    .filter((shard) => data[shard]?.contents !== null);
  return { serves: keeps.filter((shard) => data[shard]?.owner === group), keeps };
}

export type Context = ServerContext<Data, Command, Answer, Message>;

/** The server keeps nothing. So a new leader goes on with each move from the data alone. */
export const server: Server<object, Request, Message, Context> = {
  initial: {},
  start: (_state, { setTimer }) => setTimer('repeat', REPEAT_MS),
  request: (_state, request, token, { propose }) => propose(request, token),
  timeout(_state, timer, context) {
    context.setTimer(timer, REPEAT_MS);
    const { isLeader, data } = context.raft();
    if (!isLeader) return;
    for (const [shard, { version, owner, contents }] of Object.entries(data)) {
      if (contents === null || owner === context.group) continue;
      for (const node of context.nodesOf(owner))
        context.sendToNode(node, { type: 'Transfer', shard: Number(shard), version, contents });
    }
  },
  receive(_state, message, context) {
    const { shard, version } = message;
    if (isNews(context.raft().data[shard] as Shard, message)) context.propose(message);
    // The data has only committed commands, so the shard is safe in this group.
    else if (message.type === 'Transfer')
      context.sendToNode(context.from, { type: 'Installed', shard, version });
  },
};
