/** Reads and restores the keys of one Valkey server, or of the Redis model, during a run. It uses ordinary commands for both. */

import { EXPIRING, type Changes, type Row } from '../../../sim/tester/comparison/outcome.js';
import { byCodes } from '../../../sim/tester/comparison/rows.js';
import { fromBytes } from '../../../sim/tester/protocols/postgres-wire.js';
import type { RespValue } from '../../../sim/tester/protocols/resp.js';
import { structureOf } from './json.js';
import { LimitError, type Questions } from './questions.js';
import type { Script } from './script.js';

export const VALKEY_PORT = 6379;

type Command = readonly string[];

interface Entry {
  readonly database: string;
  readonly key: string;
  readonly type: string;
  readonly value: RespValue;
  /** The time until the key expires, or -1 if it has no expiry. */
  readonly leftMs: number;
}

/** The entries, by the number of the database and the key. */
export type KeysState = ReadonlyMap<string, Entry>;

const READS: Readonly<Record<string, (key: string) => Command>> = {
  string: (key) => ['GET', key],
  hash: (key) => ['HGETALL', key],
  list: (key) => ['LRANGE', key, '0', '-1'],
  set: (key) => ['SMEMBERS', key],
  zset: (key) => ['ZRANGE', key, '0', '-1', 'WITHSCORES'],
  stream: (key) => ['XRANGE', key, '-', '+'],
};
const WRITES: Readonly<Record<string, string>> = {
  string: 'SET',
  hash: 'HSET',
  list: 'RPUSH',
  set: 'SADD',
  zset: 'ZADD',
};

/**
 * The name of the table under which a key is compared. Keys with the same prefix, such as `user:`, form one table; the others get
 * the host's name.
 */
export function tableOfKey(host: string, key: string): string {
  const prefix = /^[a-z_-]+[:./]/i.exec(key)?.[0];
  return prefix === undefined ? host : `${fromBytes(prefix)}*`;
}

export class Keys {
  state: KeysState = new Map();
  /** The databases and the login that the service has used in its own commands. */
  readonly databases = new Set(['0']);
  login: Command = [];

  /** @param clients the number of the simulated clients' host, which sends the commands to Valkey. */
  constructor(
    readonly questions: Questions,
    readonly clients: number,
    readonly host: string,
    readonly maxKeys: number,
  ) {}

  /** Reads all keys of the server into `state`. @throws LimitError if there are more than `maxKeys`. */
  *look(): Script {
    const state = new Map<string, Entry>();
    for (const database of this.databases) {
      const [names] = yield* this.#send(database, [['KEYS', '*']]);
      const keys = ((names ?? []) as string[]).toSorted();
      if (state.size + keys.length > this.maxKeys)
        throw new LimitError(`${this.host} has more than ${this.maxKeys} keys`);
      const types = (yield* this.#send(
        database,
        keys.map((key) => ['TYPE', key]),
      )).map(String);
      const reads = keys.flatMap((key, place) => [
        READS[types[place] ?? '']?.(key) ?? ['TYPE', key],
        ['PTTL', key],
      ]);
      const replies = yield* this.#send(database, reads);
      for (const [place, key] of keys.entries()) {
        const entry = {
          database,
          key,
          type: types[place] ?? '',
          value: replies[2 * place] ?? null,
          leftMs: Number(replies[2 * place + 1]),
        };
        if (entry.leftMs >= -1) state.set(`${database} ${key}`, entry);
      }
    }
    this.state = state;
  }

  *restore(target: KeysState): Script {
    for (const database of this.databases) {
      const commands = [...new Set([...this.state.keys(), ...target.keys()])].flatMap((id) => {
        const [now, wanted] = [this.state.get(id), target.get(id)];
        if ((now ?? wanted)?.database !== database) return [];
        const expiry =
          wanted !== undefined && wanted.leftMs >= 0
            ? [['PEXPIRE', wanted.key, String(wanted.leftMs + 1)]]
            : [];
        return [...(isSame(now, wanted) ? [] : writeCommands(now, wanted)), ...expiry];
      });
      yield* this.#send(database, commands);
    }
    this.state = target;
  }

  changesSince(since: KeysState, elapsedMs: number, isIgnored: (key: string) => boolean): Changes {
    const changes = new Map<
      string,
      { kind: 'keys' | 'expiring keys'; key: string[]; removed: Row[]; added: Row[] }
    >();
    for (const [side, own, other] of [
      ['removed', since, this.state],
      ['added', this.state, since],
    ] as const)
      for (const [id, entry] of own) {
        // A key that has expired was not removed by a request.
        const mayHaveExpired =
          side === 'removed' && entry.leftMs >= 0 && entry.leftMs <= elapsedMs && !other.has(id);
        if (isSame(entry, other.get(id)) || mayHaveExpired || isIgnored(fromBytes(entry.key))) continue;
        const table = tableOfKey(this.host, entry.key) + (entry.leftMs < 0 ? '' : EXPIRING);
        const change = changes.get(table) ?? {
          kind: entry.leftMs < 0 ? 'keys' : 'expiring keys',
          key: ['key'],
          removed: [],
          added: [],
        };
        changes.set(table, change);
        change[side].push({ key: fromBytes(entry.key), value: dataOf(entry) });
      }
    return Object.fromEntries(changes);
  }

  *#send(database: string, commands: readonly Command[]): Script<readonly RespValue[]> {
    if (commands.length === 0) return [];
    const first = [...(this.login.length === 0 ? [] : [['AUTH', ...this.login]]), ['SELECT', database]];
    const inspection = { host: this.host, port: VALKEY_PORT, commands: [...first, ...commands] };
    return ((yield* this.questions.ask(this.clients, inspection)) as RespValue[]).slice(first.length);
  }
}

function isSame(a: Entry | undefined, b: Entry | undefined): boolean {
  const text = (entry?: Entry): string =>
    JSON.stringify(entry && [entry.type, entry.leftMs < 0, dataOf(entry)]);
  return text(a) === text(b);
}

const itemsOf = (value: RespValue | undefined): readonly string[] => [value ?? []].flat() as string[];
const pairsOf = (value: RespValue | undefined): readonly (readonly [string, string])[] =>
  itemsOf(value).flatMap((item, place, all) =>
    place % 2 === 0 ? [[item, all[place + 1] ?? ''] as const] : [],
  );
const entriesOf = (entry: Entry | undefined): readonly (readonly RespValue[])[] =>
  entry?.type === 'stream' ? (entry.value as RespValue[][]) : [];

function dataOf(entry: Entry): unknown {
  const { type, value } = entry;
  const item = (bytes: string): unknown => structureOf(fromBytes(bytes));
  const fields = (of: RespValue | undefined): unknown =>
    Object.fromEntries(
      pairsOf(of)
        .toSorted(([a], [b]) => byCodes(a, b))
        .map(([field, each]) => [fromBytes(field), item(each)]),
    );
  if (type === 'hash') return fields(value);
  if (type === 'stream') return entriesOf(entry).map(([, each]) => fields(each));
  if (type === 'zset') return pairsOf(value).map(([member, score]) => ({ member: item(member), score }));
  if (type === 'set') return itemsOf(value).toSorted().map(item);
  return type === 'list' ? itemsOf(value).map(item) : item(String(value));
}

function writeCommands(now: Entry | undefined, wanted: Entry | undefined): readonly Command[] {
  const { key = '', type = '' } = wanted ?? now ?? {};
  // A stream is edited entry by entry, because `DEL` would also remove its consumer groups.
  if (type === 'stream') {
    const [present, kept] = [now, wanted].map((entry) => entriesOf(entry).map(([id]) => String(id)));
    return [
      ...(present ?? []).filter((id) => kept?.includes(id) !== true).map((id) => ['XDEL', key, id]),
      ...entriesOf(wanted)
        .filter(([id]) => present?.includes(String(id)) !== true)
        .map(([, fields]) => ['XADD', key, '*', ...itemsOf(fields)]),
    ];
  }
  const write = WRITES[type];
  if (wanted === undefined || write === undefined) return [['DEL', key]];
  const items =
    type === 'zset'
      ? pairsOf(wanted.value).flatMap(([member, score]) => [score, member])
      : itemsOf(wanted.value);
  return [
    ['DEL', key],
    [write, key, ...items],
  ];
}
