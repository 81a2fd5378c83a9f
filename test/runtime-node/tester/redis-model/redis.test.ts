import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { redis, type Program } from '../../../../runtime-node/processes/index.js';
import { matcher } from '../../../../runtime-node/tester/redis-model/keys.js';
import { format, parseNumber } from '../../../../runtime-node/tester/redis-model/lua/numbers.js';
import {
  encodeReply,
  parseRequest,
  Refusal,
  replyOf,
} from '../../../../runtime-node/tester/redis-model/protocol.js';
import type { Segment } from '../../../../sim/tester/processes/protocol.js';
import { describeSegment } from '../../../../sim/tester/processes/words.js';
import { runs } from '../../../support/tiers.js';
import { REDIS_CLIENT } from './redis-client.js';
import { runWith, useFolder, valuesOf } from '../programs/support.js';

const folder = useFolder();

/** The text has the connections `a` and `b`, and `tell` for a reply. */
async function hosts(text: string): Promise<{ redis: Program; client: Program }> {
  const client = await folder.program(`${REDIS_CLIENT}
    const [a, b] = [connect(), connect()];
    const tell = async (reply) => note({ value: (await reply).trim().replaceAll('\\r\\n', ' ') });
    ${text}`);
  return { redis: await redis(), client };
}

describe('the model of Redis', () => {
  it('lets a lock expire in virtual time', async () => {
    const text = `for (const ms of [0, 4000, 2000]) { await sleep(ms); await tell(a('SET', 'lock', ms, 'NX', 'PX', 5000)); }`;

    expect(await valuesOf(await hosts(text))).toEqual(['+OK', '$-1', '+OK']);
  });

  it('runs scripts with the numbers of Lua 5.1', async () => {
    const script = `redis.call('set', KEYS[1], tonumber(ARGV[1]) * 1000 + 60000 * 60000) return {redis.call('get', KEYS[1]), 4 / 2 .. ' 1', 2.7}`;

    expect(await valuesOf(await hosts(`await tell(a('EVAL', "${script}", 1, 'k', 1700000000));`))).toEqual([
      '*3 $13 1703600000000 $3 2 1 :2',
    ]);
  });

  it('aborts a transaction whose watched key has changed, and passes messages on', async () => {
    const text = `await a('WATCH', 'k'); await b('INCR', 'k'); await a('MULTI'); await a('INCR', 'k'); await tell(a('EXEC'));
      await a('HELLO', 3); await a('SUBSCRIBE', 'news'); await b('PUBLISH', 'news', 'hi'); await tell(a('GET', 'k'));`;

    expect(await valuesOf(await hosts(text))).toEqual(['*-1', '>3 $7 message $4 news $2 hi $1 1']);
  });

  it('has its commands told as words', () => {
    const data = encodeReply(['SET', 'k', 'v'], 2) + encodeReply(['GET', 'k'], 2);

    expect(describeSegment({ type: 'Data', data } as Segment)).toBe('SET k v, GET k');
  });

  it.each([
    [`'GEOPOS', 's'`, /lacks the command "GEOPOS" \(it has append .* zunionstore\)\. Use valkey/],
    [`'EVAL', 'pcall(redis.call, "sort")', 0`, /lacks the command "sort"/],
    [`'EVAL', 'return cmsgpack.pack(1)', 0`, /lacks cmsgpack.pack in scripts/],
    [`'EVAL', 'while true do pcall(function() while true do end end) end', 0`, /an endless loop/],
  ])('fails the run for %s', async (words, detail) => {
    const { client, redis: server } = await hosts(`await a(${words});`);

    const { failure } = await runWith({ client, redis: server.with({ maxSteps: 200_000 }) });

    expect(failure?.detail).toMatch(detail);
  });
});

describe('the parser of the model of Redis', () => {
  const text = fc.string({ unit: fc.constantFrom(...'*$-019a\r\n\xff') });
  const options = { numRuns: runs(2_000) };

  it('reads a request exactly when all of it has arrived', () => {
    fc.assert(
      fc.property(fc.array(text), text, (words, rest) => {
        const sent = encodeReply(words, 2);
        for (let end = 0; end < sent.length; end += 1)
          expect(parseRequest(sent.slice(0, end))).toBeUndefined();
        expect(parseRequest(sent + rest)).toEqual({ words, end: sent.length });
      }),
      options,
    );
  });

  it('refuses a damaged request, waits, or stays within it', () => {
    fc.assert(
      fc.property(fc.array(text), text, fc.nat(), fc.nat(3), (words, damage, place, cut) => {
        const sent = encodeReply(words, 2);
        const input = sent.slice(0, place % sent.length) + damage + sent.slice((place % sent.length) + cut);
        let end = 1;
        try {
          end = parseRequest(input)?.end ?? end;
        } catch (error) {
          expect(error).toBeInstanceOf(Refusal);
        }
        expect(end).toBeGreaterThan(0);
        expect(end).toBeLessThanOrEqual(Math.max(1, input.length));
      }),
      options,
    );
  });

  it('bounds a line of words', () => {
    expect(() => parseRequest('a'.repeat(70_000))).toThrow(/too big/);
  });

  it('takes any pattern, and matches a text with its escaped form', () => {
    fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(...'*?[]^-\\az(\n') }), (pattern) => {
        expect(() => matcher(pattern)('az')).not.toThrow();
        expect([pattern, `${pattern}a`].map(matcher(pattern.replace(/./gs, '\\$&')))).toEqual([true, false]);
      }),
      options,
    );
  });

  it('prints numbers so that they read back, and refuses a bad format', () => {
    fc.assert(
      fc.property(fc.double(), fc.string({ unit: fc.constantFrom(...'%%.-09dgfesx') }), (number, pattern) => {
        expect(parseNumber(format('%.17g', number))).toBe(number);
        expect(() => replyOf(() => format(pattern, number))).not.toThrow();
      }),
      options,
    );
  });

  it.each(['*1\r\nPING\r\n', '*-1\r\n', '*1\r\n$99999999999\r\n', `*${'1'.repeat(20)}`])(
    'refuses %j',
    (input) => {
      expect(() => parseRequest(input)).toThrow(/Protocol error/);
    },
  );
});
