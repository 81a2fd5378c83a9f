/** The product of each test file. Tests mirror the source tree, so a test has the product of the source folder that it mirrors. */

import { posix } from 'node:path';
import { productOf, type Product } from '../project/folders.js';

/** The tests that mirror no source folder, by the start of their path. The first match decides. Other such tests belong to the tools. */
export const NOT_MIRRORED: readonly (readonly [string, Product])[] = [
  ['test/core/support/', 'framework'],
  ['test/sim/search/', 'framework'],
  ['test/machines/', 'framework'],
  ['test/upgrades/machines.', 'framework'],
  ['test/upgrades/used/own-machine.', 'framework'],
  ['test/upgrades/used/replicated.', 'framework'],
  ['test/upgrades/', 'store'],
  ['test/integration/', 'store'],
];

/** @param file a path from the project's root */
export function productOfTest(file: string): Product {
  const stated = NOT_MIRRORED.find(([start]) => file.startsWith(start));
  return stated?.[1] ?? productOf(posix.relative('test', posix.dirname(file)));
}
