import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { program } from '../../../../runtime-node/processes/index.js';
import { codeAt } from '../../../../runtime-node/tester/programs/loader/code.js';
import { MAX_NAMES_OF_A_FOLDER, Sources } from '../../../../runtime-node/tester/programs/loader/sources.js';
import { Units } from '../../../../runtime-node/tester/programs/loader/unit.js';
import { placeOf, Project } from '../../../../runtime-node/tester/programs/project.js';
import { standard } from '../../../support/tiers.js';
import { failureOf, programIn, said, writeProject, type Files } from './projects.js';
import { ROOT, runWith, valuesOf } from './support.js';

const AS_IN_NODE: Record<string, Files> = {
  'CommonJS keeps names, its mode and its members': {
    'main.js': `#!/usr/bin/env node
      class Conflict extends Error { static of() { return new Conflict(); } }
      loose = function () { return this === globalThis; };
      say(Conflict.of().constructor.name, loose.name, loose(), this === exports, require.main === module, module.id, module.parent);
      say(require(['.', 'a'].join('/')), require('./a'), delete require.cache[require.resolve('./a')], require('./a'), module.children.length);
      say(require('./folder'), require('./data').n, require.resolve('./a', { paths: [__dirname] }) === __dirname + '/a.js');
      for (const name of ['absent', './absent', 'node:absent', 5]) try { require(name); } catch (error) { say(error.code); }
      return; say('not reached');`,
    'a.js': `'use strict'; module.exports = [globalThis.loads = (globalThis.loads ?? 0) + 1, (function () { return !this; })(), !!module.parent];`,
    'folder/package.json': '{ "main": "inner" }',
    'folder/inner.js': 'module.exports = 7 // no line end',
    'data.json': '\ufeff{ "n": 1 }',
  },
  'hooks on require see every step': {
    'main.cjs': `const Module = require('module'); const { _load, _resolveFilename } = Module; const { require: plain, _compile } = Module.prototype;
      Module.prototype.require = function (name) { say('require', name); return plain.call(this, name); };
      Module._load = (name, ...rest) => (name === 'made' ? 'up' : _load(name, ...rest));
      Module._resolveFilename = (name, ...rest) => _resolveFilename(name.replace('@', './'), ...rest);
      Module.prototype._compile = function (text, file) { return _compile.call(this, text.replace('old', 'new'), file); };
      require.extensions['.txt'] = (module) => (module.exports = 'text');
      module.paths.push(__dirname + '/more');
      say(require('@a'), require('made'), require('./note'), require('extra'));`,
    'a.js': `require('os'); module.exports = 'old';`,
    'note.txt': '',
    'more/extra.js': 'module.exports = 3;',
  },
  'bindings are live, also in a cycle': {
    'main.mjs': `import unnamed, { count, add, Thing, tag, 'a b' as spaced } from './a.mjs'
      import * as all from './all.mjs'
      export function hoisted() { return 'hoisted'; }
      export let late = 1
      add()
      say(count, JSON.stringify({ count, add: 1 }), new Thing().n, new all.Thing().n, tag\`x\`, spaced, unnamed.name, all.default.name, Object.keys(all), this, typeof require);
      for (const count of [7]) say(count, ((add) => add)(8), (function () { { var tag; } return tag; })());
      count: try { throw 9; } catch (count) { say(count); break count; }`,
    'a.mjs': `import { hoisted, late } from './main.mjs'; say(hoisted()); try { late; } catch (error) { say(error.name); }
      export let count = 0, { n = 4 } = {}; export const add = () => count++; export class Thing { n = n; }
      export function tag() { return this; } export { n as 'a b' }; export default async function* () {}`,
    'all.mjs': `export * from './a.mjs'; export * from './all.mjs'; export * from './b.cjs'; export * as inner from './a.mjs'; export default (class {})`,
    'b.cjs': 'exports.common = 1;',
  },
  'a top-level await holds back only the modules that import it': {
    'main.mjs': `import './slow.mjs'; import './fast.mjs'; say('main');
      for (const name of ['./bad.mjs', './bad.mjs', './wrong.mjs', 'absent']) await import(name).catch((error) => say(error.name, error.code));
      await import('./fast.mjs?again'); await Function('name', 'return import(name)')('./fast.mjs?third');
      say((await import('data:text/javascript,export default 5')).default, import.meta.resolve('./fast.mjs') === new URL('fast.mjs', import.meta.url).href);`,
    'slow.mjs': `say('slow begins'); await new Promise((done) => setTimeout(done, 5)); say('slow ends');`,
    'fast.mjs': `say('fast', new URL(import.meta.url).search);`,
    'bad.mjs': `say('bad'); throw new RangeError();`,
    'wrong.mjs': `import { nothing } from './fast.mjs';`,
  },
  'both kinds of module load each other': {
    'main.mjs': `import whole, { n, add } from './a.cjs'; import data from './d.json' with { type: 'json' }; import { createRequire } from 'module';
      const require = createRequire(import.meta.url);
      add(); say(whole.default, n, whole.n, data.n, require('./b.mjs').default, require('./b.mjs').__esModule, require('./c.js'));
      try { require('./waits.mjs'); } catch (error) { say(error.code); }`,
    'a.cjs': `exports.__esModule = true; exports.default = 'inner'; exports.n = 1; exports.add = () => exports.n++;`,
    'b.mjs': 'export default 2;',
    'c.js': `const c = 3; export { c as 'module.exports' };`,
    'd.json': '{ "n": 4 }',
    'waits.mjs': 'await 0;',
  },
  'a workspace with the links of pnpm follows exports and imports': {
    'apps/api/main.js': `import dual from 'dual'; import own from '#own'; import self from 'api/own'; import lib from '@team/lib';
      say(dual, own, self, lib); await import('dual/hidden.js').catch((error) => say(error.code));`,
    'apps/api/own.js': `export default 'own';`,
    'apps/api/package.json':
      '{ "name": "api", "type": "module", "imports": { "#own": "./own.js" }, "exports": { "./*": "./*.js" } }',
    'apps/api/node_modules/@team/lib': '-> ../../../../libs/lib',
    'libs/lib/index.js': `module.exports = require('dual');`,
    'node_modules/dual': '-> .pnpm/dual@1/node_modules/dual',
    'node_modules/.pnpm/dual@1/node_modules/dual/package.json':
      '{ "exports": { "import": "./i.mjs", "require": "./r.js" } }',
    'node_modules/.pnpm/dual@1/node_modules/dual/i.mjs': `export default 'imported';`,
    'node_modules/.pnpm/dual@1/node_modules/dual/r.js': `module.exports = require('peer');`,
    'node_modules/.pnpm/dual@1/node_modules/peer/index.js': `module.exports = 'required';`,
  },
  'a stack has the columns of the file': {
    'main.mjs': `import { sep } from 'path'; const o = {}; for (;;) { o.a = sep; say(/main.mjs:\\d+:\\d+/.exec(new Error().stack)); break; }`,
  },
  'a module that the program has written is loaded': {
    'main.cjs': `const fs = require('fs'); fs.writeFileSync('new.js', 'module.exports = 1'); fs.writeFileSync('old.json', '2'); say(require('./new'), require('./old.json'));`,
    'old.json': '0',
  },
};

standard.it.each(Object.entries(AS_IN_NODE))('as in Node, %s', async (_, files) => {
  const args = ['--no-warnings', '-r', './say.cjs', Object.keys(files)[0] ?? ''];
  const real = execFileSync(process.execPath, args, { cwd: writeProject(files), encoding: 'utf8' });

  expect(await said(files)).toEqual(real.trimEnd().split('\n'));
});

describe('TypeScript', () => {
  it('has paths, prefers the source, and imports compiled CommonJS as under tsx', async () => {
    const values = await said({
      'src/main.ts': `import { rule, Kind } from '@/index.js'; import inner from 'compiled'; import old = require('./old');
        say(rule, Kind[0], inner, old, require.main === module, __dirname, Boolean(process.features.typescript));`,
      'src/index.ts': `export { rule, Kind, Shape } from './rule.js';`,
      'src/rule.ts': Buffer.from(
        `\ufeffexport const rule: string = 'new';\r\nexport enum Kind { A }\r\nexport type Shape = 1;`,
        'utf16le',
      ),
      'src/rule.js': `exports.rule = 'stale';`,
      'src/old.ts': `import { sep } from 'path'; export = sep;`,
      'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } } }',
      'node_modules/compiled/index.js': `exports.__esModule = true; exports.default = 'inner';`,
    });

    expect(values).toEqual(['new A inner / true /app/src true']);
  });

  standard.it('gets decorator metadata from the compiler of the project', async () => {
    const files = {
      'main.ts': `import { Store } from './store'; Reflect.metadata = (key, [type]) => () => say(key, type.name);
        const Service = (_: unknown) => {};
        @Service class Shop { constructor(store: Store) {} }`,
      'store.ts': 'export class Store {}',
      'tsconfig.json':
        '{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true } }',
    };

    expect(await said({ ...files, 'node_modules/typescript': `-> ${ROOT}/node_modules/typescript` })).toEqual(
      ['design:paramtypes Store'],
    );
    expect(await failureOf(files)).toContain('needs a TypeScript compiler');
  });
});

describe('a program', () => {
  it('has the same paths, stacks and hash in any folder', async () => {
    const files = {
      'main.ts': `type A = 1;\n\nsay(import.meta.url, process.cwd(), process.argv[1], new Error('x').stack);`,
    };

    const [first, second] = [
      await runWith({ a: await programIn(files) }),
      await runWith({ a: await programIn(files) }),
    ];

    expect(first.values).toEqual([
      'file:///app/main.ts /app /app/main.ts Error: x\n    at /app/main.ts:3:54',
    ]);
    expect(second.hash).toBe(first.hash);
  });

  it('keeps its own files as they were when it was made', async () => {
    const a = await programIn({ 'main.cjs': `say('first');` });
    writeFileSync(a.bundle.file, `say('second');`);

    expect(await valuesOf({ a, b: await program(a.bundle.file, a.options) })).toEqual(['first', 'second']);
  });

  it('can have `using` in JavaScript with every version of Node', async () => {
    expect(await said({ 'main.mjs': `using a = { [Symbol.dispose]: () => say('closed') };` })).toEqual([
      'closed',
    ]);
  });

  it('cannot load an excluded file', async () => {
    const files = { 'main.cjs': `require('./secret/key.json');`, 'secret/key.json': '1' };

    expect(await failureOf(files, () => ({ exclude: ['secret'] }))).toContain(
      "Cannot find module './secret/key.json'",
    );
  });

  it.each([
    [{ stubs: { 'child_process.exek': () => 1 } }, 'which Node lacks'],
    [{ stubs: { 'os.hostname': 'name' } }, 'must be a function'],
    [{ replace: { a: 'absent' } }, 'Install it'],
    [{ preload: ['./absent.js'] }, 'there is no file at'],
    [{ exclude: '.env' }, 'must list globs'],
    [{ cwd: 'absent' }, 'cwd must be a folder'],
  ])('is not made with %j', async (options, message) => {
    await expect(programIn({ 'main.js': '' }, () => options as object)).rejects.toThrow(message);
  });

  it('is not made with wrong syntax', async () => {
    const folder = writeProject({ 'main.js': `import './a.js';`, 'a.js': 'export const a = 1;\nlet b = ;' });

    await expect(program(join(folder, 'main.js'))).rejects.toThrow(/Unexpected token\n.*a\.js:2:9/);
  });
});

describe('a refusal', () => {
  const files = {
    'main.cjs': `say(require('outer')());`,
    'node_modules/outer/index.js': `module.exports = () => require('@in/ner')();`,
    'node_modules/@in/ner/index.js': `module.exports = () => require('v8').writeHeapSnapshot('true');`,
    'stand-in.js': `module.exports = () => 'around a ' + typeof require('outer');`,
  };

  it('names the package, and two remedies that work', async () => {
    expect(await failureOf(files)).toMatch(
      /The package @in\/ner asks for it, below outer.*stubs: \{ 'v8.writeHeapSnapshot'.*replace: \{ 'outer'/,
    );
    expect(
      await said(files, () => ({
        stubs: { 'v8.writeHeapSnapshot': (file: string) => `no ${file}` },
      })),
    ).toEqual(['no true']);
    expect(await said(files, (folder) => ({ replace: { outer: join(folder, 'stand-in.js') } }))).toEqual([
      'around a function',
    ]);
  });

  it('names a native addon, unless its package can do without it', async () => {
    const using = (text: string): Files => ({
      'main.cjs': `try { say(require('fast')()); } catch {}`,
      'node_modules/fast/index.js': text,
      'node_modules/fast/fast.node': '',
    });
    const refusal = /the native addon fast.node of fast is not simulated.*replace: \{ 'fast'/;

    expect(
      await failureOf(using(`try { require('./fast.node'); } catch { throw new Error('no build'); }`)),
    ).toMatch(refusal);
    expect(await failureOf(using(`module.exports = () => require('./fast');`))).toMatch(refusal);
    expect(
      await said(using(`try { require('./fast.node'); } catch { module.exports = () => 'slow'; }`)),
    ).toEqual(['slow']);
  });
});

describe('the loader forgets', () => {
  it('compiled files beyond its limit', () => {
    const units = new Units(100);
    const unitOf = (name: string) => units.of({ name, text: ' '.repeat(40), format: 'commonjs' });
    const first = unitOf('a');

    unitOf('b');
    expect(unitOf('a')).toBe(first);
    unitOf('c');
    expect(unitOf('a')).not.toBe(first);
  });

  it('resolved names beyond its limit', () => {
    const folder = writeProject({});
    const sources = new Sources(codeAt(join(folder, 'say.cjs')), new Project(placeOf(folder, [])));
    const resolved = (n: number) => sources.resolve(`node:${n}`, sources.entry, 'require');
    const first = resolved(0);

    expect(resolved(0)).toBe(first);
    for (let n = 1; n <= MAX_NAMES_OF_A_FOLDER; n += 1) resolved(n);
    expect(resolved(0)).not.toBe(first);
  });
});
