/** The commands of Redis in a recorded run. A row has a command with its reply, or a whole `MULTI`. */

import { redisCalls, type RedisCall } from '../protocols/redis-calls.js';
import { isBlocking, isHandshake, keysOf } from '../protocols/redis-commands.js';
import { isError, stringsIn } from '../protocols/resp.js';
import { withRemark, type Action, type Request } from './story/actions.js';
import { originsOf } from './attribution.js';
import type { RecordedConnection } from './connections.js';
import { AT_COMMIT, type HostFaultOf } from './protocol.js';
import { actionAt, fateOf, IN_STEP, remarksOf, type RecordedRun } from './recorded-run.js';
import { commandText, keyAccesses, replyText } from './redis-words.js';
import { describeHit } from './session-words.js';

/** A fault that was injected into a Redis session, with its trace line. */
export interface SessionFault extends HostFaultOf<'SessionFault'> {
  readonly line: number;
}

const MAX_QUEUED = 6;

/** Makes the report rows for the Redis commands of a run. @param connections in the order in which they were opened. */
export function redisActions(
  run: RecordedRun,
  connections: readonly RecordedConnection[],
  faults: ReadonlyMap<number, readonly SessionFault[]>,
): readonly Action[] {
  /**
   * The commands that had no reply when their connection broke, keyed by the client's host and the command's bytes. A client may
   * send them again.
   */
  const unanswered = new Map<string, Action[]>();
  return connections.flatMap((connection) => {
    const { toServer, toClient, withheld } = connection;
    const [host, server] = [run.nameOf(connection.client), run.nameOf(connection.server)];
    const who = `${host}→${server}`;
    const last = withheld.at(-1);
    const lost = last === undefined || toClient.data.includes(last.data, last.offset) ? '' : last.data;
    const { calls, pushes } = redisCalls(toServer.data, toClient.data + lost);
    const origins = originsOf(connection, calls, (origin) => run.requestOf(origin, 0));
    const answeredIn = ({ answer }: RedisCall): number =>
      answer === undefined
        ? Infinity
        : Math.min(
            toClient.sentIn(answer.end - 1),
            answer.end > toClient.data.length ? (last?.line ?? 0) : Infinity,
          );
    const injected = new Map<RedisCall | undefined, readonly SessionFault[]>();
    for (const fault of faults.get(connection.id) ?? []) {
      const { offset = 0, data } =
        withheld.find(({ line }) => line === fault.line && AT_COMMIT.includes(fault.kind)) ?? {};
      const victims =
        data === undefined
          ? [
              calls.find(
                (call) => answeredIn(call) >= fault.line && toServer.arrivedIn(call.start) <= fault.line,
              ),
            ]
          : calls.filter(
              ({ answer }) =>
                answer !== undefined && answer.end > offset && answer.start < offset + data.length,
            );
      for (const call of victims) injected.set(call, [...(injected.get(call) ?? []), fault]);
    }
    const firstOwn = calls.findIndex(({ words }) => !isHandshake(words));
    const again: [string, Action][] = [];
    const watches = new Watches();
    let hasLostHandshake = false;

    const actions = groupsOf(calls).map(({ group, place }): Action => {
      const [first, call] = [group[0] as RedisCall, group.at(-1) as RedisCall];
      const told = [...new Set(group.flatMap((each) => injected.get(each) ?? []))];
      const isHeld = told.some(({ kind }) => kind === 'late statement');
      const arrived = toServer.arrivedIn(call.end - 1);
      const takesEffect = isHeld || isBlocking(call.words) ? answeredIn(call) : arrived;
      const line = [takesEffect, arrived, toServer.sentIn(first.start)].find(Number.isFinite) ?? 0;
      const fate = fateOf(run, connection, call);
      const isOfHandshake = isHandshake(call.words) && (firstOwn < 0 || place < firstOwn);
      const texts = group.map(({ words }) => commandText(words));
      const shown =
        texts.length > MAX_QUEUED + 2 ? [...texts.slice(0, MAX_QUEUED), '…', ...texts.slice(-1)] : texts;
      const reply =
        call.reply === undefined || call.words[0] === 'INFO'
          ? ''
          : ` => ${replyText(call.reply, group.length > 1)}`;
      const kind = isOfHandshake ? 'handshake' : 'command';
      // A blocked command gets its reply after the command that wakes it.
      const inStep = isBlocking(call.words) && call.reply !== undefined ? IN_STEP.output : IN_STEP.notices;
      const title = shown.join('; ');
      const shapes = group.map(({ words }) =>
        [words[0], ...keysOf(words), call.reply === null, isError(call.reply)].join(' '),
      );
      const made = actionAt(run, kind, line + inStep, host, who, title + reply, { shapes });
      const origin = isOfHandshake
        ? undefined
        : (origins[place + Number(group.length > 1)] ?? origins[place]);
      const action: Action = {
        ...made,
        title,
        commands: group,
        values: isOfHandshake ? [] : group.flatMap(valuesOf),
        entry: told.reduce<Action['entry']>(
          (entry, fault) => withRemark(entry, 'fault', describeHit(fault, 'this command')),
          {
            ...made.entry,
            ...(told.length === 0 && remarksOf(fate)),
          },
        ),
        peer: server,
        cause: run.requestOf(origin, line),
        lines: origin?.lines ?? (isOfHandshake ? connection.opener?.lines : undefined) ?? [],
        accesses: group
          .flatMap(({ words, reply: own }) => keyAccesses(words, own))
          .map((access) =>
            arrived === Infinity || (group.length > 1 && call.reply === null)
              ? { ...access, writes: false }
              : access,
          ),
        // Servers refuse the parts of a handshake that they do not know, and clients expect that.
        hasFailed: !fate.isAnswered || (isError(call.reply) && call.words[0] !== 'CLIENT'),
        isAwaited: fate.isAwaited && (!isBlocking(call.words) || call.reply !== undefined || told.length > 0),
        ...(isBlocking(call.words) && { blocks: fate.isAwaited ? 'until the end' : 'for a while' }),
        ...(fate.isAnswered && call.words[0] !== 'WATCH' && { seesUpTo: answeredIn(call) + IN_STEP.output }),
      };
      if (isBlocking(call.words) && call.reply === undefined) {
        action.entry = { ...action.entry, parts: [`${texts.join('; ')} … waits`] };
        action.accesses = action.accesses.map((access) => ({ ...access, writes: false }));
        action.hasFailed = false;
      }
      action.committedBy = action;
      if (isOfHandshake) {
        // An unanswered handshake counts as failed only once, so that it gets one row.
        if (!fate.isAnswered && hasLostHandshake) action.hasFailed = false;
        hasLostHandshake ||= !fate.isAnswered;
        return action;
      }
      const ender = watches.hear(call.words[0] ?? '', action.cause);
      if (ender !== undefined)
        action.entry = withRemark(
          action.entry,
          'mark',
          `its WATCH no longer holds: another request has sent ${ender} on this connection`,
        );
      const key = `${host} ${toServer.data.slice(first.start, call.end)}`;
      const earlier = origin?.way === 'call' ? undefined : unanswered.get(key);
      const original = earlier?.splice(
        origin === undefined ? 0 : earlier.findIndex(({ cause }) => cause === action.cause) >>> 0,
        1,
      )[0];
      if (original !== undefined) {
        [action.cause, action.lines] = [original.cause, original.lines];
        action.entry = { ...action.entry, parts: [`${action.entry.parts.join()} (sent again)`] };
      }
      if (!fate.isAnswered) again.push([key, action]);
      return action;
    });

    const how = connection.ends.client?.how;
    if (how === 'process ends' || how === 'power cut')
      for (const key of unanswered.keys()) void (key.startsWith(`${host} `) && unanswered.delete(key));
    else for (const [key, action] of again) unanswered.set(key, [...(unanswered.get(key) ?? []), action]);
    const messages = pushes.flatMap(({ end, words }): readonly Action[] => {
      const line = toClient.arrivedIn(end - 1);
      if (line === Infinity) return [];
      const channel = words.at(-2);
      const accesses = typeof channel === 'string' ? keyAccesses(['SUBSCRIBE', channel], null) : [];
      const shapes = accesses.map(({ name }) => name);
      return [
        {
          ...actionAt(run, 'command', line, host, who, `gets ${replyText(words)}`, { shapes }),
          accesses,
          commands: [{ words: [], reply: words }],
          values: stringsIn(words),
        },
      ];
    });
    const idle = (injected.get(undefined) ?? []).map((fault): Action => {
      const made = actionAt(run, 'connection', fault.line + IN_STEP.notices, host, who, 'is connected');
      return { ...made, entry: { ...made.entry, fault: describeHit(fault, 'this command') }, peer: server };
    });
    return [...actions, ...messages, ...idle];
  });
}

/**
 * Detects requests that share a Redis connection and end each other's `WATCH`. A `WATCH` belongs to its connection, so any `EXEC`
 * on that connection ends the watches of all requests.
 */
class Watches {
  /** For each request that has sent `WATCH`: the command by which another request has cancelled that watch, if any. */
  readonly #watchers = new Map<Request, string | undefined>();

  /** Records a command. For the `EXEC` of a request whose watch has ended early, returns the command that ended it. */
  hear(command: string, cause: Request | undefined): string | undefined {
    if (cause === undefined) return undefined;
    if (command === 'WATCH') this.#watchers.set(cause, undefined);
    if (!/^(EXEC|UNWATCH|DISCARD)$/.test(command)) return undefined;
    const ender = this.#watchers.get(cause);
    this.#watchers.delete(cause);
    for (const [other, known] of this.#watchers) this.#watchers.set(other, known ?? command);
    return command === 'EXEC' ? ender : undefined;
  }
}

/** Groups the calls of each `MULTI`. Each group has the index of its first call. */
function groupsOf(calls: readonly RedisCall[]): readonly { group: RedisCall[]; place: number }[] {
  const groups: { group: RedisCall[]; place: number }[] = [];
  calls.forEach((call, place) => {
    if (calls[place - 1]?.leavesOpen === true) groups.at(-1)?.group.push(call);
    else groups.push({ group: [call], place });
  });
  return groups;
}

/** The arguments and the reply. A script is code, and not a value. */
function valuesOf({ words, reply }: RedisCall): readonly string[] {
  return [...words.slice(words[0]?.startsWith('EVAL') === true ? 3 : 1), ...stringsIn(reply)];
}
