import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Call } from '../../../../sim/tester/processes/connections.js';
import { commandText, keyAccesses, replyText } from '../../../../sim/tester/processes/redis-words.js';
import { tableAccesses } from '../../../../sim/tester/processes/sql-accesses.js';
import { httpCalls, isPlainHttp } from '../../../../sim/tester/protocols/http.js';
import { postgresCalls, PostgresReader } from '../../../../sim/tester/protocols/postgres-statements.js';
import { fromBytes, toBytes } from '../../../../sim/tester/protocols/postgres-wire.js';
import { redisCalls, RedisReader } from '../../../../sim/tester/protocols/redis-calls.js';
import { withoutValues, withValues } from '../../../../sim/tester/protocols/sql-text.js';

const command = (text: string): string => {
  const words = text.split(' ');
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
};
const int32 = (value: number): string => String.fromCharCode(0, 0, value >> 8, value & 0xff);
const message = (type: string, body: string): string => type + int32(body.length + 4) + body;
const done = (tag: string, rows: number, ...firstRows: string[][]) =>
  ({ type: 'Done', tag, rows, firstRows, mayHaveCommitted: false }) as const;

const FUZZ = { numRuns: 500, seed: 1 };
const HTTP = [
  'POST /a HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}HEAD /b HTTP/1.1\r\n\r\nGET /c HTTP/1.1\r\n\r\n',
  'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 409 Conflict\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nno\r\n1\r\n!\r\n0\r\n\r\n' +
    'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut',
] as const;
const REDIS = [
  ['hgetall h', 'subscribe a b', 'get k', 'incr h'].map(command).join(''),
  '|1\r\n+ttl\r\n:3\r\n%1\r\n$1\r\nf\r\n,1.5\r\n>3\r\n+subscribe\r\n+a\r\n:1\r\n>3\r\n+subscribe\r\n+b\r\n:2\r\n' +
    '>3\r\n+message\r\n+b\r\n+hi\r\n_\r\n-WRONGTYPE no\r\n',
] as const;
const POSTGRES = [
  `${int32(9)}\0\x03\0\0\0${message('P', 's\0select $1, $2\0\0\0')}` +
    `${message('B', `\0s\0\0\0\0\x02${int32(2)}a'\xff\xff\xff\xff`)}${message('S', '')}${message('Q', 'commit\0')}`,
  message('Z', 'I') + message('C', 'SELECT 1\0') + message('Z', 'I'),
] as const;

describe('the readers of stories', () => {
  it('pair HTTP requests with their answers', () => {
    expect(
      httpCalls(...HTTP).map(({ method, body, answer }) => [
        method,
        body,
        answer?.status,
        answer?.body,
        answer?.isCut,
      ]),
    ).toEqual([
      ['POST', '{}', 409, 'no!', false],
      ['HEAD', '', 200, '', false],
      ['GET', '', 200, 'cut', true],
    ]);
    expect(isPlainHttp(...HTTP)).toBe(true);
    expect(isPlainHttp(HTTP[0], 'HTTP/1.1 101 Switching Protocols\r\n\r\n')).toBe(false);
    expect(isPlainHttp(HTTP[0], 'HTTP/1.1 200 OK\r\n\r\nHTTP/1.1 101\ncontent-type: text/event-stream')).toBe(
      true,
    );
    expect(isPlainHttp('GET key\n', '')).toBe(false);
  });

  it('tell the replies of RESP3 from the messages of a subscription', () => {
    const { calls, pushes } = redisCalls(...REDIS);

    expect(calls.map(({ words, reply = '?' }) => `${commandText(words)} => ${replyText(reply)}`)).toEqual([
      'HGETALL h => f, 1.5',
      'SUBSCRIBE a b => subscribe, a, 1',
      'GET k => nil',
      'INCR h => WRONGTYPE no',
    ]);
    expect(pushes.map(({ words }) => words)).toEqual([['message', 'b', 'hi']]);
  });

  it.each([
    ['EVAL script 2 a b c', '1', 'a! b!'],
    ['BRPOP a b 0', null, 'a b'],
    ['XREAD BLOCK 0 STREAMS a b 0 0', null, 'a b'],
    ['SET a 1 NX', null, 'a'],
    ['MSET a 1 b 2', 'OK', 'a! b!'],
  ])('find the keys of %s, and which it writes', (text, reply, keys) => {
    const accesses = keyAccesses(text.split(' '), reply);

    expect(accesses.map(({ name, writes }) => `${name}${writes ? '!' : ''}`).join(' ')).toBe(keys);
  });

  it('put the parameters into a statement of Postgres', () => {
    expect(
      postgresCalls(...POSTGRES).map(({ parts, answer }) => [
        parts.map(({ sql = '', values }) => withValues(sql, values)).join(),
        answer !== undefined,
      ]),
    ).toEqual([
      ['', true],
      ["select 'a''', NULL", true],
      ['commit', false],
    ]);
  });

  it.each([
    [
      `SELECT "a"."n" FROM "public"."a" WHERE "a"."id" = 'from x'`,
      done('SELECT', 0),
      { name: 'a', writes: false, where: { id: 'from x' } },
    ],
    ['update a set n = 1 where id = 2 or id = 3', done('UPDATE', 2), { name: 'a', writes: true, where: {} }],
    ['update a set n = 1 where id = 2', done('UPDATE', 0), { name: 'a', writes: false, where: { id: '2' } }],
    [
      'insert into a(n) values (5) returning id',
      done('INSERT', 1, ['7']),
      { name: 'a', row: { n: '5', id: '7' } },
    ],
  ])('find the rows of %s', (sql, result, access) => {
    expect(tableAccesses(sql, result)).toMatchObject([access]);
  });

  it.each<[string, readonly [string, string], (asked: string, answered: string) => readonly Call[]]>([
    ['HTTP', HTTP, httpCalls],
    ['Redis', REDIS, (asked, answered) => redisCalls(asked, answered).calls],
    ['Postgres', POSTGRES, postgresCalls],
  ])('give calls in their order for any damaged bytes of %s', (_, [asked, answered], read) => {
    const damaged = (text: string): fc.Arbitrary<string> =>
      fc
        .tuple(
          fc.nat(text.length),
          fc.nat(6),
          fc.constantFrom('', '-1', '99999999999', '\r\n', '\xff', '\0', '*9\r\n'),
        )
        .map(([at, length, piece]) => text.slice(0, at) + piece + text.slice(at + length));

    const property = fc.property(damaged(asked), damaged(answered), (toServer, toClient) => {
      const offsets = read(toServer, toClient).flatMap(({ start, end }) => [start, end]);

      expect([...offsets, toServer.length]).toEqual([...offsets, toServer.length].sort((a, b) => a - b));
      expect(tableAccesses(toServer).length).toBeLessThan(2);
    });
    fc.assert(property, FUZZ);
  });
});

it.each([
  ['Postgres', POSTGRES, PostgresReader],
  ['Redis', REDIS, RedisReader],
])('the reader of %s gives the same calls wherever the bytes are split', (_, [asked, answered], Reader) => {
  const read = (size: number): readonly Call[] => {
    const reader = new Reader();
    const pieces = (text: string): readonly string[] => text.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? [];
    const calls = pieces(asked).flatMap<Call>((piece) => reader.fromClient(piece));
    for (const piece of pieces(answered)) reader.fromServer(piece);
    return calls;
  };

  for (let size = 1; size < 40; size += 1) expect(read(size)).toEqual(read(1_000));
});

it('bytes and texts convert as in Node, also where they are invalid', () => {
  const edge = fc.constantFrom(
    0x80,
    0x8f,
    0x90,
    0x9f,
    0xa0,
    0xbf,
    0xc1,
    0xc2,
    0xe0,
    0xed,
    0xef,
    0xf0,
    0xf4,
    0xf5,
  );
  const property = fc.property(
    fc.array(fc.oneof(edge, edge, fc.nat(255))),
    fc.string({ unit: 'binary' }),
    (bytes, text) => {
      expect(fromBytes(String.fromCharCode(...bytes))).toBe(Buffer.from(bytes).toString());
      expect(toBytes(text.slice(1))).toBe(Buffer.from(text.slice(1)).toString('latin1'));
      expect(fromBytes(toBytes(text))).toBe(text);
    },
  );
  fc.assert(property, FUZZ);
});

it('a string in SQL changes neither its shape nor its tables', () => {
  const piece = fc.constantFrom("'", '\\', '"', '--', '/*', '$1', '\n', ' from b ', ' where id = 2');
  const sqlWith = (literal: string): string => `update a set note = ${literal} where id = '1'`;
  const property = fc.property(fc.array(piece), (pieces) => {
    const text = pieces.join('');
    for (const literal of [withValues('$1', [text]), `E'${text.replace(/['\\]/g, '\\$&')}'`]) {
      expect(withoutValues(sqlWith(literal))).toBe(withoutValues(sqlWith("''")));
      expect(tableAccesses(sqlWith(literal))).toEqual(tableAccesses(sqlWith("''")));
    }
  });
  fc.assert(property, FUZZ);
});
