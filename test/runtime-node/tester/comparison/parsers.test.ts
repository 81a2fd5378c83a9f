import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  outsideDialect,
  postgresDialect,
  valkeyDialect,
} from '../../../../runtime-node/tester/comparison/dialects.js';
import { withoutValues } from '../../../../sim/tester/protocols/sql-text.js';
import { parseExactly } from '../../../../runtime-node/tester/comparison/json.js';
import { routeOf } from '../../../../runtime-node/tester/comparison/routes.js';
import type { ComparisonOptions } from '../../../../runtime-node/tester/comparison/settings.js';
import { chooseSteps, MOST } from '../../../../runtime-node/tester/comparison/steps.js';
import { visitsOf } from '../../../../runtime-node/tester/comparison/tour.js';
import { message } from '../../../../sim/tester/protocols/postgres-wire.js';
import { commandText, readResp } from '../../../../sim/tester/protocols/resp.js';

const FUZZ = { seed: 1, numRuns: 200 };

describe('statements', () => {
  it('have one shape for all values, comments and lengths of lists', () => {
    expect(
      withoutValues(
        `SELECT "a1" /* id 7 */ from t2\n where a in (1, 'it''s', $3) and b = func_0123456789abcdef;`,
      ),
    ).toBe('SELECT "a1" from t2 where a in (?) and b = func_?');
  });

  it('of Postgres are found in pipelined, prepared and split messages', () => {
    const dialect = postgresDialect();
    const bind = message('B', '\0s\0\0\0\0\0\0\0') + message('S', '');
    const input =
      message('', '\0\x03\0\0\0') +
      message('Q', 'begin\0') +
      message('P', 's\0update t set n = $1\0\0\0') +
      bind +
      bind +
      message('Q', 'commit\0');
    const output =
      message('Z', 'I') +
      [
        ['BEGIN', 'T'],
        ['UPDATE 0', 'T'],
        ['UPDATE 1', 'T'],
        ['COMMIT', 'I'],
      ]
        .map(([tag, status = '']) => message('C', `${tag}\0`) + message('Z', status))
        .join('');

    for (const byte of input) dialect.fromClient(byte);
    const answered = Array.from(output).flatMap((byte) => dialect.fromServer(byte));

    expect(
      answered.filter(({ isIdle }) => !isIdle).map(({ shape, writes, commits }) => [shape, writes, commits]),
    ).toEqual([
      ['update t set n = ?', false, false],
      ['update t set n = ?', true, false],
      ['commit', false, true],
    ]);
  });

  it('of Postgres keep the number and the first bytes of their rows', () => {
    const dialect = postgresDialect();
    const bound =
      message('P', '\0select $1\0\0\0') + message('B', '\0\0\0\0\0\x01\0\0\0\x017') + message('S', '');
    const [row, ready] = ['\0\x01\0\0\0\x017', message('Z', 'I')];

    const sent = dialect.fromClient(message('', '\0\x03\0\0\0') + bound + message('Q', 'delete from t\0'));
    dialect.fromServer(ready + message('D', row).repeat(900) + message('C', 'SELECT 900\0') + ready);
    dialect.fromServer(message('C', 'DELETE 3\0') + ready);

    expect(sent).toMatchObject([
      { rows: 900, answer: row.repeat(900).slice(0, 4_096) },
      { rows: 3, answer: '' },
    ]);
  });

  it.each([
    ['$-1', 0],
    ['*0', 0],
    [':0', 0],
    ['-ERR', 0],
    [':2', 1],
    ['$1\r\n0', 1],
  ])('of Valkey with the reply %j have %i rows', (reply, rows) => {
    const dialect = valkeyDialect('cache');

    dialect.fromClient(commandText(['sinter', 'a']));

    expect(dialect.fromServer(`${reply}\r\n`)).toMatchObject([
      { rows, answer: `${reply}\r\n`, writes: false },
    ]);
  });

  it('of Valkey commit at EXEC', () => {
    const sent = valkeyDialect('cache').fromClient(
      [['GET', 'a:1'], ['MULTI'], ['INCR', 'a:1'], ['EXEC']].map(commandText).join(''),
    );

    expect(sent.filter(({ commits }) => commits).map(({ shape }) => shape)).toEqual(['exec']);
  });

  it('are never more answered than sent, whatever the bytes', () => {
    const piece = fc.oneof(
      fc.string({ unit: 'binary-ascii' }),
      fc.constantFrom(
        '*2\r\n',
        '$1\r\na\r\n',
        '%9\r\n',
        'POST /a HTTP/1.1\r\n',
        '\r\n.\r\n',
        message('Z', 'I'),
        message('S', ''),
      ),
    );
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.boolean(), piece)), (pieces) => {
        for (const dialect of [postgresDialect(), valkeyDialect('a'), outsideDialect('a')]) {
          // The login to Postgres is open from the start.
          const open = pieces.reduce(
            (sum, [isClient, data]) =>
              sum + (isClient ? dialect.fromClient(data).length : -dialect.fromServer(data).length),
            1,
          );
          expect(open).toBeGreaterThanOrEqual(0);
        }
      }),
      FUZZ,
    );
  });
});

it('reads a command of Redis only when it is whole', () => {
  fc.assert(
    fc.property(fc.array(fc.string({ unit: 'binary-ascii' })), fc.nat(), (words, cut) => {
      const text = commandText(words);
      expect([readResp(text)?.value, readResp(text.slice(0, cut % text.length))]).toEqual([words, undefined]);
    }),
    FUZZ,
  );
});

it('keeps all digits of a long number in JSON, and all texts as they are', () => {
  expect(parseExactly('[9007199254740993, 1.5]')).toEqual(['9007199254740993', 1.5]);
  fc.assert(
    fc.property(
      fc.array(fc.string()),
      (texts) => void expect(parseExactly(JSON.stringify(texts))).toEqual(texts),
    ),
    FUZZ,
  );
});

describe('recorded requests', () => {
  const request = (path: string, more = {}) => ({ line: 1, method: 'POST', path, headers: {}, ...more });

  it.each([
    [request('/v1/users/{{a.body.id|"x/y"}}/posts/7?q=1'), 'POST /v1/users/:id/posts/:id'],
    [request('/send-verification-email-again'), 'POST /send-verification-email-again'],
    [request('/users/ann', { route: '/users/:name' }), 'POST /users/:name'],
    [
      request('/graphql', { body: { query: 'mutation Add($a: Int) { x: addItem(a: $a) { id } }' } }),
      'POST /graphql addItem',
    ],
  ])('have a route', (given, route) => {
    expect(routeOf(given)).toBe(route);
  });

  it('lose only the large tables that no step uses', () => {
    const table = (name: string, count: number) => ({
      schema: 'public',
      name,
      rows: Array<object>(count).fill({}),
    });
    const step = { number: 1, tables: [table('used', 101), table('small', 100), table('large', 101)] };
    const tour = { visits: [{ step }], unused: ['public.small', 'public.large'] };

    const [visit] = visitsOf([tour] as never, [step] as never);

    expect(visit?.step.tables?.map(({ name }) => name)).toEqual(['used', 'small']);
  });

  it('are toured up to a bound, and the other routes are named', () => {
    const sequences = Array.from({ length: 2 * MOST.steps + 20 }, (_, place) => ({
      name: '',
      requests: [request('/', { route: `/${place >> 1}` })],
    }));
    const options = { recording: { sequences }, sources: ['recorded'], setup: [], requests: [] };

    const { sequences: chosen, leftOut } = chooseSteps(options as unknown as ComparisonOptions);

    expect([chosen.flat().length, leftOut.length]).toEqual([MOST.steps, 10]);
  });
});
