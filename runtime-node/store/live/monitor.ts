/** Collects the data of the live page. It wraps the node's log and API, so a node without a page pays nothing. */

import { nameIn } from '../../../core/operations/operation-table.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import type { TransactionCall } from '../../../core/transactions/calls.js';
import type { LiveEvent, LiveReport } from '../../../sim/page/live-report.js';
import type { DiskSpace } from '../../adapter/storage/disk-space.js';
import type { DirectBackend } from '../grpc/direct-path.js';
import type { NodeHost } from '../node-host.js';
import type { Log, LogFields } from '../../adapter/support/log.js';
import { packageVersion } from '../../adapter/support/version.js';
import { reportCluster } from './cluster-report.js';
import { createTraffic } from './traffic.js';

export interface Monitor {
  /** A wrapper of the log that also keeps the newest lines of level `info` and above for the page, whatever the configured log level. */
  readonly log: Log;
  measuring(backend: DirectBackend): DirectBackend;
  report(options: NodeOptions, host: NodeHost, disk: DiskSpace | undefined): LiveReport;
}

const KEPT_EVENTS = 100;

export function createMonitor(log: Log): Monitor {
  const traffic = createTraffic();
  const events: LiveEvent[] = [];

  const keeping =
    (level: keyof Log) =>
    (fields: LogFields, text: string): void => {
      events.push({ id: (events.at(-1)?.id ?? 0) + 1, atMs: Date.now(), level, text });
      if (events.length > KEPT_EVENTS) events.shift();
      log[level](fields, text);
    };

  function measured<Answer>(operation: string, key: string, answer: Promise<Answer>): Promise<Answer> {
    const startedAt = performance.now();
    const count = (): void => traffic.add(operation, key, performance.now() - startedAt);
    answer.then(count, count);
    return answer;
  }

  return {
    log: {
      debug: (fields, text) => log.debug(fields, text),
      info: keeping('info'),
      warn: keeping('warn'),
      error: keeping('error'),
      fatal: keeping('fatal'),
    },
    measuring(backend) {
      backend.direct?.observe(traffic.add);
      return {
        ...backend,
        request: (call) => measured(call.operation.type, nameIn(call.operation), backend.request(call)),
        transact: (call) => measured(call.type, keyIn(call), backend.transact(call)),
      };
    },
    report: (options, host, disk) => ({
      wavetank: 'live',
      format: 1,
      node: options.node,
      version: packageVersion(),
      atMs: Date.now(),
      ...reportCluster(options, host.state(), host.now()),
      ...traffic.report(),
      disk:
        disk === undefined
          ? null
          : {
              freeBytes: disk.freeBytes,
              totalBytes: disk.totalBytes,
              isLow: host.state().isDiskLow === true,
            },
      events,
    }),
  };
}

function keyIn(call: TransactionCall): string {
  return call.type === 'OperateInTransaction' && 'key' in call.operation ? call.operation.key : '';
}
