/** Gives a process the mocks of recorded requests. `mocks-preload.ts` runs inside it, and this file puts its stubs into the modules. */

import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type * as Preload from './mocks-preload.js';
import type { Mocks, Registry } from './registry.js';

const HERE = fileURLToPath(import.meta.url);
const PRELOAD = join(HERE, '..', `mocks-preload${extname(HERE)}`);

/** @param files the real file of each stub, by its name. */
export function mocksOf(
  loader: Registry,
  files: Readonly<Record<string, string>> = {},
  hosts: readonly string[] = [],
): Mocks | undefined {
  const stubs = Object.entries(files).map(([name, file]) => ({
    name,
    path: loader.resolve(file, loader.top, 'require'),
    keys: name.replace(/.*#/, '').split('.'),
  }));
  if (stubs.length + hosts.length === 0) return undefined;
  const { markCallsTo, stubbed } = loader.Module._load(PRELOAD, undefined) as typeof Preload;
  markCallsTo(hosts);
  const member = (owner: unknown, key: string): unknown => Reflect.get(Object(owner) as object, key);
  return {
    patch(path, exports) {
      for (const { name, keys } of stubs.filter((each) => each.path === path)) {
        const owner = Object(keys.slice(0, -1).reduce(member, exports())) as object;
        const key = keys.at(-1) ?? '';
        Reflect.set(owner, key, stubbed(name, member(owner, key)));
      }
    },
    binding(path, exported, original) {
      const stub = stubs.find((each) => each.path === path && each.keys.join() === exported);
      return stub === undefined ? original : () => stubbed(stub.name, original());
    },
  };
}
