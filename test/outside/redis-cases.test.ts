/** The model of Redis against redis-server. `test/outside/redis.test.ts` compares random commands. */

import { delimiter, dirname } from 'node:path';
import { beforeAll, vi } from 'vitest';
import { compareWithNode } from '../runtime-node/tester/programs/comparisons/compare.js';
import { needProgram } from './programs.js';

beforeAll(() => {
  vi.stubEnv('PATH', `${dirname(needProgram('redis-server'))}${delimiter}${process.env['PATH']}`);
  return () => void vi.unstubAllEnvs();
});

compareWithNode({
  'client name': `await (await redisClient()).each('client setname a; client getname');`,
  'delayed jobs': `await (await redisClient()).each('zadd a 1 x 2 y; zrangebyscore a 0 5 limit 0 1; zrange a 0 0 withscores; zpopmin a');`,
  expiry: `const r = await redisClient(); await r.each('set a 1 px 30; set b 1 ex 1000; set b 2; ttl b; expire b -1; exists b; set c 1 ex 1000; incr c; persist c'); await sleep(150); await r.each('get a; pttl a');`,
  'hashes several fields': `await (await redisClient()).each('hset a b 1; hmget a b c; hmset a c 2; hsetnx a c 3; hlen a');`,
  lists: `await (await redisClient()).each('rpush a 1 2 3; lpush a 4 5; lrange a 0 -1; lrange a -100 -2; lrange a 3 1; lrange a 0 -9; rpop a; llen a');`,
  'other database': `await (await redisClient()).each('set a 1; select 1; get a');`,
  publish: `const [r, other] = [await redisClient(), await redisClient()]; await r('subscribe a'); await other('publish a x'); say(await r.reply()); await r.each('get a; ping; unsubscribe; get a');`,
  'reliable queue': `await (await redisClient()).each('rpush a 1 2; lmove a b left right; rpoplpush a b; lrem b 1 1; ltrim b 0 9');`,
  'script formats a time': `await (await redisClient())('eval', 'return string.format("%d", tonumber(ARGV[1]))', 0, 1700000000123);`,
  'script functions of lua 5 1': `const r = await redisClient(); for (const code of ['return table.getn({1,2})', 'return math.pow(2,3)', 'return unpack({4})']) await r('eval', code, 0);`,
  'script json': `await (await redisClient())('eval', 'return cjson.decode(ARGV[1]).a', 0, '{"a":1}');`,
  'script keeps writes before an error': `const r = await redisClient(); await r('eval', 'redis.call("set","a","x") redis.call("incr","a")', 0); await r('get a');`,
  'script tonumber of a large number': `const r = await redisClient(); for (const n of [2147483648, 4294967297, 1700000000]) await r('eval', 'return {tonumber(ARGV[1]), ARGV[1]*ARGV[2]}', 0, n, 1000);`,
  'script values': `const r = await redisClient();
    for (const code of ['return 3.9', 'return {1,"a",false,2,nil,3}', 'return redis.call("get","a")==false', 'return redis.call("set","a",7/2)', 'return redis.call("get","a")', 'return "n"..(4/2)', 'return redis.error_reply("MINE x")', 'x=1']) await r('eval', code, 0);
    await r('evalsha', '0'.repeat(40), 0);`,
  'sorted sets': `await (await redisClient()).each('zadd a 2 x 1 y 1 b 1.5 c; zrange a 0 -1; zrangebyscore a (1 +inf; zscore a c; zcount a -inf 1; zremrangebyscore a 0 1; zcard a; zadd a 1700000000123 t; zscore a t');`,
  streams: `await (await redisClient()).each('xadd a 1-1 b c; xgroup create a g 0; xreadgroup group g me streams a >; xack a g 1-1');`,
  transactions: `await (await redisClient()).each('multi; set a x; incr a; get a; exec; multi; set a; exec; exec; multi; set b 1; discard; get b');`,
  'version 3': `const r = await redisClient(); await r.quiet('hello 3'); await r.each('get a; hset h a 1; hgetall h; zadd z 1.5 a; zscore z a');`,
  'wrong types': `await (await redisClient()).each('rpush a 1; get a; hget a b; sadd a 1; zadd a 1 b; type a; lpop a; type a; get');`,
  'numbers in scripts': `const r = await redisClient();
    for (const code of [
      'return {ARGV[1] + 1, ARGV[1] * 1000 .. "", tostring(1e15), tostring(0.1 + 0.2), 1e-5 .. "", 1 / 3 .. "", 100.5 .. "", 1e20 .. "", 1 / 0 .. ""}',
      'return {0xffffffffff, 2 ^ 53, -3.9, 1e30, -7 % 3, ARGV[1] % 1000, math.floor(ARGV[1] / 7), math.ceil(-2.5), math.abs(ARGV[1]), math.fmod(7, 3)}',
      'return {math.max(ARGV[2], ARGV[3]), math.min(ARGV[2], 3), math.log10(1000), math.modf(ARGV[1] / 10), math.sqrt(16), math.huge > 1}',
      'return {tonumber("ffffffffff", 16), tonumber(" 5 "), tonumber("1e3"), tonumber("") == nil, tonumber("5x") == nil, tonumber(false) == nil, tonumber(nil) == nil}',
      'return string.format("%5d|%-5d|%05d|%+d|%x|%X|%.0f|%.0f|%.2f|%e|%g|%g|%.17g|%s|%5.2s|%q|%c|%%", 1.9, 2, -3, 4, ARGV[1], 255, 2.5, ARGV[1], 0.125, 1234.5, 1e6, 0.0001, 0.1, 1.5, "abc", "a\\\\nb", 65)',
      'return string.format("%d", "x")',
      'return {string.sub("abcdef", 5 / 2), string.rep("a", 2.5), table.concat({1, 2.5, 1e15}, ","), #tostring(2 ^ 31)}',
      'local list = {} for i = ARGV[1], ARGV[1] + 2 do list[#list + 1] = i end return list',
      'return {bit.band(12, 10), bit.bor(1, 2, 4), bit.lshift(1, 31), bit.rshift(-1, 28), bit.tohex(255, -4), bit.bnot(0), bit.rol(-2, 1)}',
      'return ARGV[2] < 11',
    ]) await r('eval', code, 1, 'k', 1700000000123, '10', '9');`,
  'errors and libraries in scripts': `const r = await redisClient();
    for (const code of [
      'error("mine")',
      'error({err = "MINE x"})',
      'return redis.error_reply("single")',
      'return redis.status_reply("FINE")',
      'return redis.call()',
      'return redis.call("get")',
      'return redis.call("multi")',
      'return redis.call("set", "k", nil)',
      'redis.call("set", "k", "x") return redis.call("lpop", "k")',
      'return {pcall(redis.call, "incr", "k")}',
      'return redis.pcall("incr", "k").err',
      'return {redis.sha1hex(""), _VERSION, table.maxn({[5] = 1}), loadstring("return 1")(), select("#", 1, 2), redis.LOG_WARNING}',
      'return table.unpack({1})',
      'return 7 // 2',
      'goto a ::a::',
      'return io',
      'print(1)',
      'local list = {3, 1} table.insert(list, 1, 2) table.insert(list, 9) table.remove(list, 7) table.sort(list) return list',
      'return {string.gsub("a.b", "%.", "%-%0"), string.match("a:12", "(%a):(%d+)")}',
      'return {{double = 1.5}, {map = {a = 1}}, {set = {a = true}}, {a = 1}}',
      'redis.call("select", 1) return redis.call("get", "k")',
      'return redis.call("get", "k")',
      'return cjson.encode({1, "a/b\\\\n", {a = {}}, true, cjson.null, 1.5, tonumber(ARGV[1]), 2 ^ 53, {[3] = 1}, {[0] = 1}})',
      'local got = cjson.decode([[{"a":[1,null,"\\\\u00e9\\\\\\\\u00e9"],"b":null}]]) return {got.a, got.b == cjson.null, type(got.b), #got.a}',
      'return cjson.decode("{")',
      'return (pcall(cjson.decode, false))',
      'return cjson.encode({[100] = 1})',
    ]) await r('eval', code, 1, 'k', 1700000000123, '10', '9');`,
  'blocking commands': `const [a, b, c] = [await redisClient(), await redisClient(), await redisClient()];
    await a.each('blpop q 0.02; brpoplpush q r 0.02; xread block 20 streams s $; blpop q -1; multi; blpop q 0; blmove q r left left 0; exec; xgroup create s g $ mkstream');
    for (const [first, second, wake] of [
      ['blpop p q 0', 'brpop q 0', 'rpush q 1 2 3; del q'],
      ['blpop r 0', 'blmove q r left left 0', 'multi; rpush q 1; del q; exec; set q x; del q; rpush q 2'],
      ['bzpopmin z 0', 'bzmpop 0 1 z max count 2', 'zadd z 1 a 2 b 3 c'],
      ['xread block 0 streams s $', 'xreadgroup group g me block 0 streams s >', 'xadd s 1-1 a b; xpending s g'],
    ]) {
      const replies = [a.quiet(first), await sleep(100), b.quiet(second), await sleep(100)];
      await c.each(wake); say(await Promise.all(replies));
    }`,
  'a client that leaves while it waits takes nothing': `const socket = net.connect(Number(process.env.REDIS_PORT), process.env.REDIS_HOST);
    socket.write('PING\\r\\nBLPOP q 0\\r\\nPING\\r\\n'); setTimeout(() => socket.end(), 200); say(await all(socket));
    await (await redisClient()).each('rpush q 1; llen q');`,
  'patterns and scans': `const [r, other] = [await redisClient(), await redisClient()];
    await r('psubscribe n?ws.[a-c]*'); await other.each('publish news.d x; publish news.b/c y; pubsub numpat; pubsub numsub a'); say(await r.reply()); await r('punsubscribe');
    for (let i = 0; i < 40; i += 1) await r.quiet('set', 'k' + i, i);
    let cursor = '0';
    do { const page = await r.quiet('scan', cursor, 'match', 'k[^1]*', 'count', 7); cursor = page[0]; for (const key of page[1]) await r.quiet('del', key); } while (cursor !== '0');
    say((await r.quiet('keys *')).sort());`,
  'fractions and drawn members': `await (await redisClient()).each('incrbyfloat a 0.1; incrbyfloat a 0.2; incrbyfloat b 5e3; sadd s x; srandmember s -2; spop s; spop s; sadd n 3 1 2; smembers n');`,
});
