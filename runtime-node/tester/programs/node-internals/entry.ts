/** How Node starts an entry file. */

import { sourceText } from './imitation.js';

/** From Node 26.15 on, an ES module without a top-level await runs at once, as CommonJS does. So its ticks come before its promise jobs. */
export function runsModuleAtOnce(): boolean {
  return sourceText('internal/modules/run_main').includes('importForEntryPoint');
}
