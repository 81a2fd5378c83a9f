/** The width of a text in a terminal. The build bundles the library into this file. */

import { createRequire } from 'node:module';
import type * as StringWidth from 'string-width';

const require = createRequire(import.meta.url);
let library: typeof StringWidth | undefined;

/** Loads the library on first use. That takes 30 ms, and most commands print no table. */
export function stringWidth(text: string): number {
  library ??= require('string-width') as typeof StringWidth;
  return library.default(text);
}
