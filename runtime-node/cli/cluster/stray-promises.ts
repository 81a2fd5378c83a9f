/**
 * Logs the rejections of promises that an entity handler has started by mistake. Handlers are synchronous, so nobody awaits such
 * a promise, and its rejection must not end the node.
 */

import type { Log } from '../../adapter/support/log.js';

const OURS = new URL('../../../', import.meta.url).href;

/** Logs only the rejections that come from the user's code. A rejection from Wavetank or from a library still ends the process. */
export function logStrayRejections(log: Log): void {
  process.on('unhandledRejection', (error) => {
    const stack = error instanceof Error ? (error.stack ?? '') : undefined;
    const files = stack?.match(/file:\/\/\S+/g) ?? [];
    const isOfUser =
      stack === undefined || files.some((file) => !file.startsWith(OURS) && !file.includes('/node_modules/'));
    if (!isOfUser) throw error;
    log.error(
      { event: 'stray-promise', stack },
      'a promise of the service has failed, and what it did is not stored. A handler cannot wait: remove `async` from it and its callbacks',
    );
  });
}
