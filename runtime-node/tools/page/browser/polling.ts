/** Fetches the report of the node that serves the page. */

import { player, send, update } from './player.js';

const EVERY_MS = 1_000;
const TIMEOUT_MS = 5_000;

let current: AbortController | undefined;
/** The last error that a poll has shown. The next report clears no other. */
let shown: string | undefined;

export function pollReports(isOn: boolean): void {
  current?.abort();
  current = isOn ? new AbortController() : undefined;
  if (current !== undefined) void poll(current.signal);
}

async function poll(stop: AbortSignal): Promise<void> {
  while (!stop.aborted) {
    try {
      const response = await fetch('live.json', {
        signal: AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)]),
      });
      if (!response.ok) throw new Error(`status ${response.status}`);
      if (shown !== undefined && player.error === shown) update({ error: undefined });
      await send({ type: 'Report', report: await response.json() });
    } catch (error) {
      if (stop.aborted) return;
      shown = `The node sends no report (${(error as Error).message}). The page shows the last one, and tries again.`;
      update({ error: shown });
    }
    await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
  }
}
