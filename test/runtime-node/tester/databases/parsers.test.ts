import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { PostgresConversation } from '../../../../runtime-node/tester/databases/postgres/conversation.js';
import { statementsOf } from '../../../../runtime-node/tester/databases/postgres/sql-script.js';
import {
  decode,
  encode,
  RECORD,
  type ServerRecord,
} from '../../../../runtime-node/tester/databases/records.js';
import { withoutMachine } from '../../../../runtime-node/tester/databases/valkey/info.js';
import { postgresWords } from '../../../../sim/tester/processes/postgres-words.js';
import { message } from '../../../../sim/tester/protocols/postgres-wire.js';
import { TRACE_FORMAT } from '../../../../sim/trace/record.js';

const OFTEN = { numRuns: 1_000 };
const bytes = fc.uint8Array({ maxLength: 30 }).map((each) => Buffer.from(each).toString('latin1'));

describe('a script of SQL', () => {
  const WHOLE = [
    "select ';', 'it''s;', \"a;\"\"b\"",
    "select E'\\';', e'a'';\\\\'",
    "select '\\'",
    'do $$ begin null; end $$',
    'select $a$ $$; $a$, $1, a$b$c',
    'select 1 /* ; /* ; */ ; */ + 1 -- ;\n + 1',
    'create rule r as on insert to t do (select 1; select 2)',
    'CREATE OR REPLACE FUNCTION f() RETURNS int BEGIN ATOMIC select case when true then 1 end; select 2; END',
    'begin',
    'end',
  ];

  it('is cut only at the semicolons between its statements', () => {
    const gap = fc.constantFrom(';', ';\r\n', ';; -- x;\n', '; /* ; */', ';\n\\restrict abc\n');
    const property = fc.property(fc.array(fc.tuple(fc.constantFrom(...WHOLE), gap)), (parts) => {
      expect(statementsOf(parts.flat().join('')).map(({ sql }) => sql)).toEqual(parts.map(([sql]) => sql));
    });
    fc.assert(property, OFTEN);
  });

  it('keeps the rows of COPY, and knows its lines', () => {
    expect(statementsOf("\nCOPY t FROM stdin;\n1\t';\n\\N\n\\.\ncopy u from stdin;\n\\.\nselect 1")).toEqual([
      { sql: 'COPY t FROM stdin', line: 2, rows: "1\t';\n\\N\n" },
      { sql: 'copy u from stdin', line: 6, rows: '' },
      { sql: 'select 1', line: 8 },
    ]);
  });

  it('gives parts of its text or an error with a line, whatever it holds', () => {
    const piece = fc.oneof(
      fc.constantFrom(...`' " $$ $a$ E' \\ /* */ -- ; ( ) \n \\. copy\tt\tfrom\tstdin;`.split(' ')),
      fc.string(),
    );
    const property = fc.property(fc.array(piece), (pieces) => {
      const text = pieces.join('');
      let statements;
      try {
        statements = statementsOf(text);
      } catch (error) {
        return void expect((error as Error).message).toMatch(/^\d+: /);
      }
      for (const { sql } of statements) expect(text).toContain(sql);
    });
    fc.assert(property, OFTEN);
  });
});

describe('a conversation with Postgres', () => {
  const ready = (status: string) => message('Z', status);
  const done = (tag: string) => message('C', `${tag}\0`);
  const EXCHANGES = [
    [message('', '\x04\xd2\x16\x2f'), 'N'],
    [message('', '\0\x03\0\0user\0a\0\0'), message('R', '\0\0\0\0') + ready('I')],
    [message('Q', 'begin\0'), done('BEGIN') + ready('T')],
    [
      message('P', 'n\0update t\n set a = $1, b = $2, c = $3 returning a\0\0\0') +
        message('B', "\0n\0\0\0\0\x03\0\0\0\x015\0\0\0\x03\xc3\xa9'\xff\xff\xff\xff\0\0") +
        message('E', '\0\0\0\0\0') +
        message('S', ''),
      message('D', '\0\x01\0\0\0\x015') + done('UPDATE 1') + ready('T'),
    ],
    [message('Q', 'begin\0'), done('BEGIN') + ready('T')],
    [message('Q', 'commit\0'), done('COMMIT') + ready('I')],
    [message('Q', 'x\0'), message('E', 'SERROR\0C42601\0Msyntax\0\0') + ready('I')],
  ] as const;

  function follow(
    exchanges: readonly (readonly [string, string])[],
    size: number,
    traceFormat = TRACE_FORMAT,
  ) {
    const told: string[] = [];
    const [nothing, link] = [() => undefined, { process: undefined, write() {}, end() {} }];
    const conversation = new PostgresConversation(
      { name: 'a#1', connection: 1, link },
      {
        notify: (notice) => told.push('text' in notice ? notice.text : ''),
        explain: nothing,
        offersTls: true,
        traceFormat,
        nextTransaction: () => 1,
        beginsTwice: () => told.push('(twice)'),
        mayHaveCommitted: () => told.push('(committed)'),
        mayHaveWritten: () => undefined,
        precedes: nothing,
        kill: nothing,
        ended: nothing,
      },
    );
    const pieces = (text: string) => text.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? [];
    for (const [asked, answer] of exchanges) {
      for (const piece of pieces(asked)) conversation.fromClient(piece);
      for (const piece of pieces(answer)) conversation.fromServer(piece);
    }
    conversation.ended();
    return told;
  }

  it.each([1, 3, 1_000])('has a row for each statement, in pieces of %i bytes', (size) => {
    expect(follow(EXCHANGES, size)).toEqual([
      'begin',
      "| update t set a = 5, b = 'é''', c = NULL returning a => UPDATE 1 (5)",
      '| begin',
      '(twice)',
      '| commit',
      '(committed)',
      'x => ERROR 42601 syntax',
    ]);
  });

  it('takes a write inside WITH for a commit without a sync, unless it replays a trace of format 7', () => {
    const write = [
      message('Q', 'with a as (delete from t) select\0'),
      done('SELECT 1') + ready('I'),
    ] as const;
    const exchanges = [...EXCHANGES.slice(0, 2), write];

    expect(follow(exchanges, 9)).toContain('(committed)');
    expect(follow(exchanges, 9, 7)).not.toContain('(committed)');
  });

  it('tells repeated notifications once', () => {
    const notified = ['', message('A', '\0\0\0\x01jobs\0\0')] as const;

    expect(follow([...EXCHANGES.slice(0, 2), notified, notified], 9)).toEqual(['is notified on jobs']);
  });

  it('has words for the messages of a segment', () => {
    const words = EXCHANGES.slice(3).map(
      ([asked, answer]) => `${postgresWords(asked, false)} -> ${postgresWords(answer, true)}`,
    );

    expect([words[0], words[3]]).toEqual([
      'Parse update t set a = $1, b = $2, c = $3 returning a, Bind, Execute, Sync -> Row, UPDATE 1, Ready',
      'Query x -> Error syntax, Ready',
    ]);
    fc.assert(
      fc.property(
        bytes,
        (more) => void expect(postgresWords(`${ready('I')}\0${more}`, true)).toBeUndefined(),
      ),
      OFTEN,
    );
  });

  it('gives short rows for any bytes', () => {
    const framed = fc
      .tuple(fc.constantFrom(...'QPBCSEZDNA'), bytes)
      .map(([type, body]) => message(type, body));
    const stream = fc.array(fc.oneof(framed, framed, framed, bytes)).map((parts) => parts.join(''));
    const property = fc.property(fc.array(fc.tuple(stream, stream)), (exchanges) => {
      for (const text of follow([...EXCHANGES.slice(0, 2), ...exchanges], 7))
        expect(text.length).toBeLessThan(2_000);
    });
    fc.assert(property, { ...OFTEN, numRuns: 300 });
  });
});

it('the records of the library are the same wherever the pipe cuts them', () => {
  const record = fc.oneof(
    fc.tuple(fc.constantFrom(RECORD.data, RECORD.refused), fc.nat(2), bytes),
    fc.tuple(fc.constantFrom(RECORD.wait, RECORD.fork), fc.nat(), fc.integer()),
  );
  const property = fc.property(fc.array(record), fc.nat(), (records, place) => {
    const all = encode(records);
    const [whole, pieces]: [ServerRecord[], ServerRecord[]] = [[], []];

    const used = decode(all.subarray(0, place % (all.length + 1)), pieces);
    decode(all.subarray(used), pieces);

    expect(decode(all, whole)).toBe(all.length);
    expect(pieces).toEqual(whole);
    const textOf = (each: readonly ServerRecord[]) => each.map(([, , value]) => value).join('');
    expect(textOf(whole)).toBe(textOf(records));
  });
  fc.assert(property, OFTEN);
});

describe('the filter of INFO', () => {
  const bulk = (text: string) => `$${text.length}\r\n${text}\r\n`;

  it('keeps only what is the same on every computer', () => {
    const info = '# Server\r\nredis_version:7.2.4\r\nos:Linux 6\r\n\r\n# Memory\r\nused_memory:5\r\n';

    expect(withoutMachine(`+OK\r\n${bulk(info)}:1\r\n`)).toBe(
      `+OK\r\n${bulk('# Server\r\nredis_version:7.2.4\r\n\r\n# Memory\r\n')}:1\r\n`,
    );
  });

  it('leaves other values as they are', () => {
    const value = fc.tuple(fc.constantFrom('', '# Server\r\nour notes', '# Notes\r\n'), bytes);
    const property = fc.property(fc.array(value), (values) => {
      const data = values.map((parts) => bulk(parts.join(''))).join('');
      expect(withoutMachine(data)).toBe(data);
    });
    fc.assert(property, OFTEN);
  });
});
