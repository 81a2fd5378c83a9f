import { expect, it } from 'vitest';
import { standard } from '../../../support/tiers.js';
import { failureOf, programIn } from './projects.js';
import { valuesOf } from './support.js';

it.each([
  ['Array.prototype.mine = 1', '[].mine'],
  ['Object.prototype.mine = 1', '({}).mine'],
  [`require('net').Socket.prototype['mi' + 'ne'] ??= 1`, `require('net').Socket.prototype.mine`],
  [
    `Object.defineProperty(require('http').Server.prototype, 'mine', { value: 1 })`,
    `require('http').createServer().mine`,
  ],
  [`Object.defineProperties(Reflect, { mine: { get: () => 1 } })`, 'Reflect.mine'],
  [`Object.assign(require('stream').Readable, { mine: 1 })`, `require('stream').Readable.mine`],
  [`Reflect.set(Date, 'now', () => 1)`, 'Date.now() === 1'],
  [`String.prototype.__defineGetter__('mine', () => 1)`, `''.mine`],
  ['Object.setPrototypeOf(JSON, { mine: 1 })', 'JSON.mine'],
  ['Object.getPrototypeOf([].keys()).mine = 1', '[].keys().mine'],
  ['Object.getPrototypeOf(setTimeout(() => {})).mine = 1', 'setTimeout(() => {}).mine'],
  ['(function () { const patch = function () { this.mine = 1; }; patch.call(Map); })()', 'Map.mine'],
  ['delete String.prototype.blink', `!''.blink`],
  ['[Math.mine] = [1]', 'Math.mine'],
  ['Math.mine = await new Promise((done) => setTimeout(done, 5, 1))', 'Math.mine'],
  [`Math.mine = require('./one.js')`, 'Math.mine'],
  ['Error.stackTraceLimit = 77', 'Error.stackTraceLimit === 77'],
  [`require('events').defaultMaxListeners++`, 'process.getMaxListeners() === 11'],
  [`require('events').setMaxListeners(11)`, 'process.getMaxListeners() === 11'],
  [`require('util').inspect.defaultOptions.depth = 9`, `require('util').inspect.defaultOptions.depth === 9`],
  [`require('fs').promises.readFile.mine = 1`, `require('fs').promises.readFile.mine`],
  [`process.getBuiltinModule('querystring').mine = 1`, `process.getBuiltinModule('querystring').mine`],
  ['process.versions.mine = 1', 'process.versions.mine'],
  ['mine = 1', `typeof mine === 'number'`],
  ['for (mine in [1]);', `typeof mine === 'string'`],
  ['(function () { this.mine = 1; })()', 'global.mine'],
  [`Object.defineProperty(globalThis, 'fetch', { value: 1 })`, 'fetch === 1'],
  ['setImmediate = 1', 'setImmediate === 1'],
  [
    `globalThis[Symbol.for('undici.globalDispatcher.1')] = 1`,
    `globalThis[Symbol.for('undici.globalDispatcher.1')] === 1`,
  ],
])('only its own process sees %s', async (patch, look) => {
  const looks = `setTimeout(() => say(process.env.HOSTNAME, Boolean(${look})), 50);`;
  const patcher = await programIn({
    'main.cjs': `${looks} setTimeout(async () => { ${patch} }, 10);`,
    'one.js': 'module.exports = 1;',
  });
  const other = await programIn({ 'main.cjs': looks });

  expect((await valuesOf({ patcher, other })).map(String).toSorted()).toEqual([
    'other false',
    'patcher true',
  ]);
  expect(await valuesOf({ other })).toEqual(['other false']);
});

it('a program cannot freeze a shared object, and does not see the globals of the test', async ({
  onTestFinished,
}) => {
  Object.assign(globalThis, { ofTheTest: 1 });
  onTestFinished(() => void Reflect.deleteProperty(globalThis, 'ofTheTest'));
  const a = await programIn({ 'main.cjs': 'Object.freeze(escape); say(typeof ofTheTest);' });

  expect(await valuesOf({ a })).toEqual(['undefined']);
  expect(Object.isFrozen(escape)).toBe(false);
  expect(globalThis).toHaveProperty('ofTheTest', 1);
});

it('a program does not see what the test has added to the objects of the language', async ({
  onTestFinished,
}) => {
  await import('reflect-metadata');
  Object.defineProperty(BigInt.prototype, 'toJSON', { value: () => 'of the test', configurable: true });
  onTestFinished(() => void Reflect.deleteProperty(BigInt.prototype, 'toJSON'));
  const a = await programIn({
    'main.cjs': `say(typeof 1n.toJSON, typeof Reflect.getMetadata, Symbol.for('@reflect-metadata:registry') in Reflect);
      BigInt.prototype.toJSON = () => 'mine';
      setTimeout(() => say(JSON.stringify(1n)), 5);`,
  });

  expect(await valuesOf({ a })).toEqual(['undefined undefined false', '"mine"']);
  expect(JSON.stringify(1n)).toBe('"of the test"');
});

standard.it('no object that a module or global leads to carries a mark to another process', async () => {
  const a = await programIn({
    'main.cjs': `const MARK = Symbol.for('mark');
      const paths = new Map([[globalThis, 'globalThis'], ...require('module').builtinModules.map((name) => [require(name), name])]);
      const marked = [];
      for (const [object, path] of paths) {
        if (Object.hasOwn(object, MARK)) marked.push(path);
        else for (const key of ['__proto__', ...Object.getOwnPropertyNames(object)]) {
          const isData = key === '__proto__' || 'value' in Object.getOwnPropertyDescriptor(object, key);
          const parts = path.split('.').length;
          const value = !/^__(wavetank|vitest_.*)$/.test(key) && parts < (isData ? 6 : 2) && object[key];
          if (Object(value) === value && !paths.has(value)) paths.set(value, path + '.' + key);
        }
      }
      for (const object of paths.keys()) try { object[MARK] = true; } catch {}
      say(paths.size > 3000, marked);`,
  });

  expect(await valuesOf({ a, b: a })).toEqual(['true ', 'true ']);
});

it('a polyfill that the simulator calls too does not hide how the process ends', async () => {
  const polyfill = `Array.prototype.push = function (...items) { for (let i = 0; i < items.length; i++) this[this.length] = items[i]; return this.length; };`;
  const ending = (text: string) => failureOf({ 'main.cjs': polyfill + text }, () => ({ maxSteps: 10_000 }));

  expect(await ending('(async () => process.exit(0))();')).toBeUndefined();
  expect(await ending('for (;;);')).toContain('an endless loop');
});
