import { execFileSync } from 'node:child_process';
import { verify } from 'node:crypto';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  integer,
  numberAt,
  partOf,
  sequence,
} from '../../../../runtime-node/tester/programs/node/crypto/der.js';
import { ROOT, runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();

/** The values and the failure of a run in a new real process. Its top level is a promise job, so the program runs in the worker thread unless `isDirect`. */
function elsewhere(file: string, { env = {}, before = '', isDirect = true }): unknown[] {
  const load = (path: string): string => `await import(${JSON.stringify(join(ROOT, 'dist', path))})`;
  const input = `${before}
    const { defineProcesses, program } = ${load('runtime-node/processes/index.js')};
    const { runSystem } = ${load('sim/system/run.js')};
    const values = [];
    const system = defineProcesses({ name: 'test', processes: { a: await program(${JSON.stringify(file)}) }, watch: () => ({ note: ({ value }) => void values.push(value) }) });
    const run = () => {
      const { failure } = runSystem(system, system.profiles.find(({ name }) => name === 'calm').storm(1));
      console.log(JSON.stringify(values.concat(failure?.detail ?? [])));
    };
    ${isDirect ? 'setImmediate(run)' : 'run()'};`;
  return JSON.parse(
    execFileSync(process.execPath, ['--input-type=module'], { input, env, encoding: 'utf8' }),
  ) as unknown[];
}

const RANDOM = `import c from 'node:crypto';
  const tell = (bytes) => note({ value: Buffer.from(bytes).toString('hex') });
  const { subtle } = crypto, data = Buffer.from('text'), pem = { type: 'pkcs8', format: 'pem' };
  const [ec, rsa, dsa, ...others] = [['ec', { namedCurve: 'P-256' }], ['rsa', { modulusLength: 768 }], ['dsa', { modulusLength: 1024 }], ['ed25519'], ['dh', { group: 'modp14' }]]
    .map((kind) => c.generateKeyPairSync(...kind).privateKey);
  for (const key of [ec, rsa, dsa]) { tell(key.export(pem)); tell(c.sign('sha256', data, { key, padding: 6 })); }
  for (const key of others) tell(key.export(pem));
  for (const type of ['pkcs8', 'sec1']) tell(ec.export({ ...pem, type, cipher: 'aes-128-cbc', passphrase: 'x' }));
  for (const padding of [1, 4]) tell(c.publicEncrypt({ key: rsa, padding }, data));
  for (const exchange of [new c.ECDH('secp256k1'), c.getDiffieHellman('modp14')]) tell(exchange.generateKeys());
  [new c.Sign('sha1').update(data).sign(ec), c.generatePrimeSync(64), c.generateKeySync('hmac', { length: 64 }).export(), URL.createObjectURL(new Blob([]))].forEach(tell);
  const secret = await subtle.generateKey({ name: 'AES-CTR', length: 128 }, true, ['encrypt']);
  const web = (name) => ({ name, namedCurve: 'P-256', hash: 'SHA-1', saltLength: 8, modulusLength: 768, publicExponent: Uint8Array.of(1, 0, 1) });
  for (const kind of ['ECDSA', 'RSA-PSS'].map(web)) tell(await subtle.sign(kind, (await subtle.generateKey(kind, false, ['sign'])).privateKey, data));
  const { publicKey } = await subtle.generateKey(web('RSA-OAEP'), false, ['encrypt', 'decrypt', 'wrapKey']);
  tell(await subtle.encrypt('RSA-OAEP', publicKey, data));
  tell(await subtle.wrapKey('raw', secret, publicKey, 'RSA-OAEP'));`;

describe('crypto', () => {
  it('takes keys, signatures and paddings from the seed, in both engines', async () => {
    const a = await folder.program(RANDOM);

    const [first, other] = [await valuesOf({ a }), await valuesOf({ a }, [], 2)];

    expect(elsewhere(folder.write(RANDOM), { isDirect: false })).toEqual(first);
    expect(other.filter((value) => first.includes(value))).toEqual([]);
    const bytes = (place: number): Buffer => Buffer.from(String(first[place]), 'hex');
    for (const place of [0, 2, 4])
      expect(verify('sha256', Buffer.from('text'), { key: bytes(place), padding: 6 }, bytes(place + 1))).toBe(
        true,
      );
  });

  it('reads the DER that it writes, and refuses any that is cut off', () => {
    const numbers = fc.array(fc.bigInt({ min: 0n, max: 1n << 2_100n }), { minLength: 1 });

    fc.assert(
      fc.property(numbers, fc.nat(), (values, cut) => {
        const der = sequence(...values.map(integer));
        expect(values.map((_, place) => numberAt(der, place))).toEqual(values);
        expect(() => partOf(der.subarray(0, cut % der.length), 0)).toThrow(RangeError);
      }),
      { seed: 1 },
    );
  });
});

describe('a program', () => {
  it('sees nothing of the real time zone, locale, memory or async ids', async () => {
    const text = `import { executionAsyncId } from 'node:async_hooks';
      executionAsyncId();
      await sleep(5);
      for (const value of [Date(), +new Date(2020, 1), Date.parse('1 May 2020'), new Date().toLocaleString(), Intl.DateTimeFormat().format(), (1234.5).toLocaleString(),
        'ä'.localeCompare('z'), new Event('x').timeStamp, Buffer.allocUnsafe(50_000).some(Boolean), executionAsyncId()]) note({ value });`;

    const here = await valuesOf({ a: await folder.program(text) });

    expect(
      elsewhere(folder.write(text), {
        env: { TZ: 'Asia/Kathmandu', LC_ALL: 'sv_SE.UTF-8' },
        isDirect: false,
      }),
    ).toEqual(here);
  });

  it.each(['os', 'stream'])('is refused an export of %s that a newer Node adds', (name) => {
    const file = folder.write(`import module from 'node:${name}'; module.novelty();`);

    const outcome = elsewhere(file, { before: `process.getBuiltinModule('${name}').novelty = () => {};` });

    expect(outcome).toEqual([expect.stringContaining(`${name}.novelty is not simulated`)]);
  });

  it('hears nothing of other processes through channels and hooks', async () => {
    const a =
      await folder.program(`import { subscribe } from 'node:diagnostics_channel'; import { createHook } from 'node:async_hooks';
      for (const name of ['news', 'http.server.request.start']) subscribe(name, () => note({ value: name }));
      setTimeout(() => {}, 5000);
      createHook({ init: (_, type) => type === 'Timeout' && note({ value: type }) }).enable();`);
    const b =
      await folder.program(`import { channel } from 'node:diagnostics_channel'; import http from 'node:http'; import { AsyncResource } from 'node:async_hooks';
      await sleep(100);
      channel('news').publish(new AsyncResource('Timeout'));
      http.createServer(() => note({ value: 'served' })).listen(80, () => http.get('http://b'));`);

    expect(await valuesOf({ a, b })).toEqual(['served']);
  });
});

describe('the event loop', () => {
  const FIRST = `await new Promise((done) => { setTimeout(done, 0, true); setImmediate(done, false); })`;

  it.each([
    [
      'a timer is early by performance.now',
      `const at = performance.now(); await sleep(5); return performance.now() < at + 5;`,
    ],
    ['a timer is early by Date.now', `const at = Date.now(); await sleep(5); return Date.now() < at + 5;`],
    ['a timer is late', `const at = performance.now(); await sleep(5); return performance.now() > at + 6;`],
    ['a timer overtakes an immediate', `await sleep(2); await new Promise(setImmediate); return ${FIRST};`],
    [
      'the millisecond ends between two readings',
      `return new Set(Array.from({ length: 30 }, Date.now)).size > 1;`,
    ],
  ])('has rounds where %s, but few', async (_, round) => {
    const a = await folder.program(
      `let value = 0; for (let i = 0; i < 1000; i += 1) value += await (async () => { ${round} })(); note({ value });`,
    );

    const [count] = await valuesOf({ a });

    expect(count).toBeGreaterThan(0);
    expect(count).toBeLessThan(200);
  });

  it('shows nobody what follows a spin before its time', async () => {
    const a = await folder.program(`await sleep(100);
      note({});
      for (const end = Date.now() + 2000; Date.now() < end; );
      note({});
      process.getBuiltinModule('net').connect(80, '10.0.0.2');`);
    const b = await folder.program(
      `process.getBuiltinModule('net').createServer(() => note({})).listen(80);`,
    );

    const { facts } = await runWith({ a, b });

    expect(facts.map(({ atMs }) => Math.floor(atMs / 1_000))).toEqual([0, 2, 2]);
  });

  it('runs a timer before the input that came during a spin, and an immediate after it', async () => {
    const a = await folder.program(`const tell = (value) => () => note({ value });
      await sleep(100);
      process.getBuiltinModule('net').connect(80, 'b', () => {
        setTimeout(() => { tell('timer')(); setImmediate(tell('immediate')); }, 1000);
        setTimeout(() => setImmediate(() => { for (const end = Date.now() + 2000; Date.now() < end; ); }), 100);
      }).once('data', tell('data'));`);
    const b = await folder.program(
      `process.getBuiltinModule('net').createServer((socket) => setTimeout(() => socket.write('x'), 300)).listen(80);`,
    );

    expect(await valuesOf({ a, b })).toEqual(['timer', 'data', 'immediate']);
  });
});
