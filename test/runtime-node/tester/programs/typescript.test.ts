import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { compileTypes } from '../../../../runtime-node/service/modules/compile-types.js';
import { standard } from '../../../support/tiers.js';
import { failureOf, said, writeProject, type Files } from './projects.js';
import { ROOT } from './support.js';

const tsconfig = (compilerOptions: object): Files => ({
  'tsconfig.json': JSON.stringify({ compilerOptions }),
});
const MODULE: Files = { 'package.json': '{ "type": "module" }' };
const METADATA = tsconfig({ experimentalDecorators: true, emitDecoratorMetadata: true });
const DECORATED: Files = {
  ...METADATA,
  'node_modules/typescript': `-> ${ROOT}/node_modules/typescript`,
  'mark.ts': `Reflect.metadata = (_, type) => (_, key) => void say(key, type.name); export const mark = () => {};`,
};

describe('`import * as` of CommonJS', () => {
  const packages: Files = {
    'node_modules/parse/index.js': `module.exports = () => 'parsed';`,
    'node_modules/app/index.js': `module.exports = class { port = 80; static make() { return new this(); } };`,
    'node_modules/config/index.js': `module.exports = new (class { #n = 3; get() { return this.#n; } })();`,
  };

  it('gives the function without esModuleInterop, and what tsx gives still works', async () => {
    const values = await said({
      'main.ts': `import * as parse from 'parse'; import same from 'parse'; import * as App from 'app';
        class Shop extends App {}
        say(parse(), parse.default === same, same(), new App().port, Shop.make() instanceof Shop, new Shop() instanceof App);`,
      ...packages,
      ...tsconfig({ module: 'CommonJS' }),
    });

    expect(values).toEqual(['parsed true parsed 80 true true']);
  });

  it.each([{ module: 'commonjs', esModuleInterop: true }, { module: 'nodenext' }])(
    'gives no function with %j, but the methods of an instance',
    async (options) => {
      const main = `import * as parse from 'parse'; import * as config from 'config'; say(typeof parse, config.get(), config.default.get());`;

      expect(await said({ 'main.ts': main, ...packages, ...tsconfig(options) })).toEqual(['object 3 3']);
    },
  );

  it('adds no default to a compiled module', async () => {
    const values = await said({
      'main.ts': `import * as entities from './entities.cjs'; say(Object.keys(entities));`,
      'entities.cts': 'export class User {}',
    });

    expect(values).toEqual(['User']);
  });
});

it('a package loads the sources of the project, but not those of a package', async () => {
  const values = await said({
    'main.ts': `import { boot } from 'frame'; import { name } from '#app/settings'; import { lib } from 'lib'; say(name, lib); await boot(import.meta.url);`,
    'package.json': '{ "type": "module", "imports": { "#app/*": "./*.js" } }',
    'node_modules/frame/index.js': `exports.boot = async (root) => {
      say(require(process.cwd() + '/settings').name, require('../../built.js').name);
      for (const name of ['settings.js', 'node_modules/frame/inner.js']) say(await import(new URL(name, root)).then((m) => m.name, (e) => e.code));
    };`,
    'node_modules/frame/inner.ts': '',
    'node_modules/lib': '-> ../lib',
    'lib/package.json': '{ "type": "module", "exports": "./index.js" }',
    'lib/index.ts': `export const lib: string = 'linked';`,
    'settings.ts': `export const name: string = 'shop';`,
    'built.js': `export const name = 'built';`,
    'built.ts': `export const name = 'source';`,
  });

  expect(values).toEqual(['shop linked', 'shop built', 'shop', 'ERR_MODULE_NOT_FOUND']);
});

it('an index file passes on the exports of CommonJS, also in a cycle', async () => {
  const values = await said({
    'main.cts': `import { Admin, User } from './index'; say(new Admin() instanceof User);`,
    'index.ts': `export * from './user.cjs'; export * from './admin.cjs';`,
    'user.cts': 'export class User {}',
    'admin.cts': `import { User } from './index'; export class Admin extends User {}`,
  });

  expect(values).toEqual(['true']);
});

it('an ES module can export an imported type, but cannot use a missing value', async () => {
  const files = { ...MODULE, 'a.ts': 'export type Shape = 1; export const enum Kind { A = 4 }' };
  const start = `import { Shape, Kind } from './a.js'; export { Shape };`;

  expect(await said({ 'main.ts': `${start} say('Shape', Kind.A);`, ...files })).toEqual(['Shape 4']);
  expect(await failureOf({ 'main.ts': `${start} say(Shape);`, ...files })).toContain("export named 'Shape'");
});

standard.describe('decorator metadata', () => {
  it.each([{}, MODULE])('has the types of imported enums and interfaces, with %j', async (manifest) => {
    const values = await said({
      'main.ts': `import { mark } from './mark.js'; import { Role, Level, Shape } from './types.js';
        class User { @mark role: Role; @mark level: Level; @mark shape: Shape; }`,
      'types.ts': `export enum Role { A = 'a' } export enum Level { Low } export interface Shape {}`,
      ...DECORATED,
      ...manifest,
    });

    expect(values).toEqual(['role String', 'level Number', 'shape Object']);
  });

  it('can name a class that a cycle has not defined yet', async () => {
    const values = await said({
      'main.ts': `import './team';`,
      'team.ts': `import './user'; export class Team {}`,
      'user.ts': `import { mark } from './mark'; import { Team } from './team'; class User { @mark team: Team; }`,
      ...DECORATED,
    });

    expect(values).toEqual(['team Object']);
  });
});

it('a missing compiler is reported without stack frames', () => {
  const file = join(writeProject(METADATA), 'main.ts');

  expect(() => compileTypes('@mark class A {}', file, 'either')).toThrow(
    expect.objectContaining({ stack: expect.stringMatching(/^.*needs a TypeScript compiler.*$/) as unknown }),
  );
});
