/** Fetches the reports of the node that serves the page: the newest each second, and its history for the time that the page has missed. */

import type { LiveReport } from '../../../../sim/live/report.js';
import { player, send, update } from './player.js';

const EVERY_MS = 1_000;
const TIMEOUT_MS = 5_000;
const HISTORY_TIMEOUT_MS = 20_000;
/** After a longer time without a report, such as in a hidden tab, the page asks what it has missed. */
const LONGEST_GAP_MS = 5_000;

let current: AbortController | undefined;
/** The last error that a poll has shown. The next report clears no other. */
let shown: string | undefined;

export function pollReports(isOn: boolean): void {
  current?.abort();
  current = isOn ? new AbortController() : undefined;
  if (current !== undefined) void poll(current.signal);
}

async function poll(stop: AbortSignal): Promise<void> {
  let last: LiveReport | undefined;
  while (!stop.aborted) {
    try {
      const report = await fetchJson<LiveReport>('live.json', stop);
      const afterMs = last?.run === report.run ? last.uptimeMs : undefined;
      const isAfterGap = afterMs === undefined || report.uptimeMs - afterMs > LONGEST_GAP_MS;
      // The history is large. If it does not arrive, the page must still show the present.
      const history = isAfterGap
        ? await fetchJson<readonly LiveReport[]>(
            `history.json?afterMs=${afterMs ?? 0}`,
            stop,
            HISTORY_TIMEOUT_MS,
          ).catch(() => [])
        : [];
      if (stop.aborted) return;
      const missed = history.filter(({ run, uptimeMs }) => run === report.run && uptimeMs < report.uptimeMs);
      last = report;
      if (shown !== undefined && player.error === shown) update({ error: undefined });
      await send({ type: 'Report', reports: [...missed, report] });
    } catch (error) {
      if (stop.aborted) return;
      shown = `The node sends no report (${(error as Error).message}). The page shows the last one, and tries again.`;
      update({ error: shown });
    }
    await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
  }
}

async function fetchJson<Body>(
  path: string,
  stop: AbortSignal,
  timeoutMs: number = TIMEOUT_MS,
): Promise<Body> {
  const response = await fetch(path, { signal: AbortSignal.any([stop, AbortSignal.timeout(timeoutMs)]) });
  if (!response.ok) throw new Error(`status ${response.status}`);
  return (await response.json()) as Body;
}
