/**
 * A simulated host reports `x64` on every computer, so that a seed gives the same run everywhere. But packages choose their
 * native addon by the architecture. So on arm64, the files of packages that look for an addon get the real one.
 */

import { arch, platform } from 'node:process';
import { outside } from '../node/process.js';
import { callSites } from './fallbacks.js';
import { beforeWrite } from './hooks.js';
import type { Loader } from './loader.js';
import { pathOf } from './names.js';
import type { Source } from './sources.js';

const CHOOSES_ADDON = /\.node['"`]|\bprebuilds?\b|\blibc\b|\bmusl\b/;
const choosers = new WeakMap<Source, boolean>();

function callerChoosesAddon(loader: Loader): boolean {
  const paths = outside(callSites).map((site) => pathOf(site.getFileName() ?? ''));
  const path = paths.find((each) => loader.loaded.has(each)) ?? '';
  const source = loader.loaded.get(path);
  if (source === undefined || !path.includes('/node_modules/')) return false;
  if (!choosers.has(source)) choosers.set(source, CHOOSES_ADDON.test(loader.textOf(path)));
  return choosers.get(source) === true;
}

export function showRealArchitecture(loader: Loader): void {
  if (platform !== 'linux' || arch !== 'arm64') return;
  const get = (): string => (callerChoosesAddon(loader) ? arch : 'x64');
  Object.defineProperty(loader.builtin('process'), 'arch', { get, enumerable: true, configurable: true });
  Object.assign(beforeWrite(loader.builtin('os') as object), {
    arch: Object.assign(get, { [Symbol.toPrimitive]: get }),
  });
}
