/** Collects the data of the live page. Only a node with a page has a monitor, so the others pay nothing. */

import { randomUUID } from 'node:crypto';
import type { LiveReport, NodeView } from '../../../sim/live/report.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';
import { packageVersion } from '../../adapter/support/version.js';
import { keepEvents } from './events.js';
import { createHistory, type History } from './history.js';
import { createTraffic, type Traffic } from './traffic.js';

export interface Monitor {
  /** The node must log here. */
  readonly log: Log;
  readonly traffic: Traffic;
  readonly history: Pick<History, 'after'>;
  /** Begins to report on the running node. @returns a function that ends it. */
  follow(node: MonitoredNode): () => void;
  /** For a page that is open. Undefined while the node starts or stops. */
  report(): LiveReport | undefined;
}

export interface MonitoredNode {
  /** @param isForPage false for a report that only the history gets. */
  view(isForPage: boolean): NodeView;
  /** By code, how many requests the client port has refused so far before it knew their operation. */
  refusals(): Readonly<Record<string, number>>;
}

const SAMPLE_EVERY_MS = 1_000;

export function createMonitor(log: Log): Monitor {
  const traffic = createTraffic();
  const events = keepEvents(log);
  const history = createHistory();
  const run = randomUUID();
  const startedAt = performance.now();
  let followed: MonitoredNode | undefined;
  let counted: ReturnType<MonitoredNode['refusals']> = {};

  function reportOn(node: MonitoredNode, isForPage: boolean): LiveReport {
    const refusals = node.refusals();
    for (const [code, count] of Object.entries(refusals))
      traffic.addFailures('any', code, count - (counted[code] ?? 0));
    counted = refusals;
    return {
      wavetank: 'live',
      format: 2,
      version: packageVersion(),
      atMs: Date.now(),
      run,
      uptimeMs: Math.round(performance.now() - startedAt),
      ...node.view(isForPage),
      ...traffic.report(),
      events: events.newest(),
    };
  }

  return {
    log: events.log,
    traffic,
    history,
    follow(node) {
      followed = node;
      const stop = onTick(() => history.add(reportOn(node, false)), SAMPLE_EVERY_MS);
      return () => {
        stop();
        followed = undefined;
      };
    },
    report: () => followed && reportOn(followed, true),
  };
}
