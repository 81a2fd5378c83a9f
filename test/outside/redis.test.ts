/** One program sends the same random commands to a real redis-server and to the model. */

import { execFile, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { check, defineProcesses, redis } from '../../runtime-node/processes/index.js';
import { DATA_COMMANDS } from '../../runtime-node/tester/redis-model/data-commands.js';
import { freePorts } from '../support/free-ports.js';
import { REDIS_CLIENT } from '../runtime-node/tester/redis-model/redis-client.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { needProgram } from './programs.js';

const COMMANDS = 12_000;

/** Expiries are in the past or days ahead, so that the speed of the run decides nothing. */
const RANDOM_COMMANDS = String.raw`
let seed = Number(process.env.SEED);
const below = (n) => (seed = (seed * 48271) % 2147483647) % n;
const one = (...items) => items[below(items.length)];
let time = 9;
const draw = {
  K: () => one('a', 'b', 'c', 'd', 'e', '\xff\r\n'),
  V: () => one('x', 'y', '', '1', '-7', '01', '\xff\r\n', '9223372036854775807'),
  N: () => one(0, 1, 2, -1, -2, 5, -9, 'x'),
  S: () => one(0, 1, 2.5, -3, 1700000000123, '+inf', '-inf', 'x'),
  B: () => one('', '', '(') + draw.S(),
  T: () => one(1e9, 2e9, 3e9, 0, -1, 'x'),
  A: () => one(1, 4e12),
  O: () => one('NX', 'xx', 'GET', 'KEEPTTL', 'PX'),
  C: () => one('news', 'sport'),
  F: () => one(1, 0.5, -2.25),
  G: () => one('nx', 'xx', 'gt', 'lt'),
  P: () => one('*', '?', '[a-c]', '[^x]*', '*1', '\\a'),
  D: () => one('left', 'RIGHT'),
  E: () => one('-', '+', '[x', '(x', '[1', 'x'),
  W: () => 0.002,
  Q: () => one('list', 'list', draw.K()),
  Z: () => one('zset', 'zset', draw.K()),
  X: () => one('stream', 'stream', 'stream', draw.K()),
  I: () => time - below(5) + one('', '-0', '-1'),
  J: () => (time += below(2)) + '-*',
  L: () => one(
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end",
    "return redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', 1e9)",
    "return {redis.pcall('hget', KEYS[1], ARGV[1]), redis.call('type', KEYS[1]).ok, true, false, 2.9, {#ARGV}, nil, 1}",
    "redis.call('zadd', KEYS[1], 1700000000 * 1000 + 1 / 2, ARGV[1]) return redis.call('zscore', KEYS[1], ARGV[1])",
    "local n = tonumber(ARGV[1]) -- 1\n return n and (math.min(n, 99) % 5 .. '/' .. math.floor(7 / 2) .. [[ 1]] .. 1e3 .. .5)",
    "return redis.call('lrange', unpack({KEYS[1], 0, -1}))",
    "return redis.call('get', {})", "return redis.error_reply('MINE no')", 'x = 1', 'return y', 'return (',
  ),
};
const forms = ('get K,set K V,set K V O,set K V O O,set K V NX PX T,set K V EX T GET,set K V PXAT A,setnx K V,setex K T V,psetex K T V,' +
  'getset K V,getex K EX T,getex K PERSIST,msetnx K V K V,incrbyfloat f F,strlen K,append K x,getrange K N N,setrange K N x,' +
  'getbit K N,setbit bits N N,bitcount K,touch K,pexpireat K A G,expiretime none,pexpiretime none,keys P,scan 0 MATCH P COUNT 999,' +
  'rename K K,renamenx K K,copy K K,copy K K REPLACE,move K N,hmset K V V,hsetnx K V V,hincrbyfloat K f F,hmget K V V,hstrlen K V,' +
  'hlen K,hkeys K,hvals K,hscan K 0 MATCH P,smismember K V V,sscan K 0 COUNT 999,srandmember K 99,spop K 99,smove K K V,sunion K K,' +
  'sinter K K,sdiff K K,sunionstore K K K,sinterstore K K K,sdiffstore K K K,rpush Q V V V,rpush Q V V V,lpushx Q V,rpushx Q V,' +
  'lpop Q N,rpop Q N,blpop Q Q W,brpop Q W,lmpop 2 Q Q D COUNT N,blmpop W 1 Q D,lmove Q Q D D,blmove Q Q D D W,rpoplpush Q Q,' +
  'brpoplpush Q Q W,lindex Q N,ltrim Q N N,lpos Q V,lpos Q V RANK N COUNT N MAXLEN N,lset Q N V,linsert Q after V V,lrem Q N V,' +
  'zadd Z F V F V F V,zadd Z G ch S V S V,zadd Z G G incr S V,zincrby Z S V,zmscore Z V V,zrank Z V,zrevrank Z V,' +
  'zrevrange Z N N withscores,zrange Z B B byscore rev limit N N withscores,zrevrangebyscore Z B B,zrangestore K Z N N,zscan Z 0,' +
  'zremrangebyrank Z N N,zpopmin Z,zpopmax Z N,bzpopmin Z W,bzpopmax Z W,zmpop 1 Z min COUNT N,bzmpop W 1 Z max,' +
  'zunion 2 Z K weights 2 1 withscores,zinter 2 Z K aggregate max withscores,zdiff 2 Z K,zunionstore K 2 Z K,zinterstore K 2 Z Z,' +
  'zdiffstore K 2 Z K,zadd lex 0 V 0 V,zlexcount lex E E,zrangebylex lex E E,zrevrangebylex lex E E,zremrangebylex lex E E,' +
  'xadd X J V V,xadd X J V V,xadd X J V V,xadd X I V V,xadd X nomkstream maxlen 6 J V V,xlen X,xrange X I + COUNT N,xrevrange X I -,' +
  'xread COUNT N streams X X I I,xdel X I,xtrim X minid I,xtrim X maxlen ~ 2,xgroup create X g I mkstream,xgroup setid X g I,' +
  'xgroup destroy K g,xgroup delconsumer X g C,xreadgroup group g C COUNT N streams X >,xreadgroup group g C streams X I,' +
  'xack X g I I,xpending X g,xclaim X g C 0 I I,xautoclaim X g C 0 I COUNT N justid,' +
  'getdel K,mget K K,mset K V K V,mset K V K,incr K,decr K,incrby K V,decrby K N,del K K,del K,unlink K,exists K K,type K,expire K T,' +
  'pexpire K T,expireat K A,pexpireat K A,ttl K,pttl K,persist K,hset K V V,hset K V V V V,hincrby K V N,hget K V,hexists K V,hgetall K,' +
  'hdel K V V,lpush K V V,rpush K V,lpop K,rpop K,llen K,lrange K N N,sadd K V V,sismember K V,smembers K,scard K,srem K V,zadd K S V,' +
  'zadd K S V S V,zscore K V,zcard K,zcount K B B,zrange K N N,zrangebyscore K B B,zremrangebyscore K B B,zrem K V,eval L 1 K V,' +
  'eval L 1 K V,eval L 1 K V,script load L,evalsha ' + 'f'.repeat(40) + ' 0,get,echo V,ping,multi,exec,exec,exec,discard,watch K,watch K,unwatch,publish C V').split(',');
const UNORDERED = /^(smembers|sunion|sinter|sdiff|spop|srandmember|s?scan|keys)\b/;
/** Error texts differ between versions of Redis, and the order of a set is free. */
function comparable(name, reply) {
  if (/ttl$/.test(name)) return reply.replace(/\d{4,}/, (digits) => (digits > 1.5e9 * (name === 'ttl' ? 1 : 1e3) ? 'far' : Number(digits).toPrecision(3)));
  return UNORDERED.test(name) && reply[0] !== '-' ? reply.split('\r\n').sort().join() : reply.replace(/^(-[A-Z]+) .*/gm, '$1');
}
const clients = [connect(), connect(), connect()];
const log = [];
async function send(client, form) {
  const words = form.split(' ').map((word) => draw[word]?.() ?? word);
  const reply = await clients[client](...words);
  log.push([client, words, comparable(words[0], reply)]);
}
await clients[0]('flushall');
for (const client of [1, 2]) await clients[client]('hello', client === 1 || seed % 2 === 0 ? 3 : 2);
const isQueuing = [false, false];
while (log.length < ${COMMANDS}) {
  const client = below(2);
  const form = below(300) === 0 ? one('flushall', 'flushdb', 'select 0', 'select 0', 'select 1') : one(...forms);
  if (isQueuing[client] && (/^p?ttl/.test(form) || UNORDERED.test(form))) continue;
  if (/^(multi|exec|discard)/.test(form)) isQueuing[client] = form === 'multi';
  await send(client, form);
  if (below(30) === 0) await send(2, one('subscribe C', 'unsubscribe C', 'ping', 'get K'));
}
for (const client of [0, 1]) await send(client, 'discard');
for (const form of ['flushdb', 'flushall', 'set a 1 PX 20', 'set b 1', 'watch a']) await send(0, form);
await new Promise((resolve) => setTimeout(resolve, 100));
for (const form of ['exists a b', 'dbsize']) await send(0, form);
`;

type Log = readonly (readonly [client: number, words: readonly unknown[], reply: string])[];

const folder = useFolder();
let port = 0;
let stop = (): unknown => undefined;

beforeAll(async () => {
  [port = 0] = await freePorts(1);
  const flags = ['--bind', '127.0.0.1', '--port', String(port), '--save', '', '--hz', '500'];
  const server = spawn(needProgram('redis-server'), flags, { cwd: folder.path });
  stop = () => server.kill();
  for await (const line of createInterface(server.stdout)) if (line.includes('Ready to accept')) return;
  throw new Error('redis-server did not start, so nothing was compared');
});
afterAll(() => void stop());

it.each([1, 2, 3, 4])('the model of Redis answers as redis-server does, with seed %i', async (seed) => {
  const file = join(folder.path, 'real.mjs');
  writeFileSync(file, `${REDIS_CLIENT} ${RANDOM_COMMANDS} console.log(JSON.stringify(log));`);
  const env = { SEED: String(seed), HOST: '127.0.0.1', PORT: String(port) };
  const { stdout } = await promisify(execFile)(process.execPath, [file], { env, maxBuffer: 1 << 26 });
  const real = JSON.parse(stdout) as Log;
  const client = await folder.program(`${REDIS_CLIENT} ${RANDOM_COMMANDS} note({ value: log });`, {
    env: { SEED: env.SEED },
  });

  let model: Log = [];
  const system = defineProcesses<{ value: Log }>({
    name: 'redis',
    processes: { redis: await redis(), client },
    watch() {
      model = [];
      return {
        note: ({ value }) => void (model = value),
        unfinished: () => (model.length > 0 ? undefined : 'the client has not finished'),
      };
    },
  });
  await check(system, { seeds: 1, profile: 'calm', shrinkRuns: 1 });

  for (const [i, step] of real.entries()) expect(model[i], `command ${i}`).toEqual(step);
  const succeeded = new Set(real.flatMap(([, [name], reply]) => (/^(-|\+QUEUED)/.test(reply) ? [] : [name])));
  const unchecked = Object.keys(DATA_COMMANDS).filter((name) => !succeeded.has(name));
  expect(unchecked, 'commands that were not compared').toEqual([]);
});
