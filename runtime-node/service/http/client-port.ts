/** Creates the enforcers of the client port's limits, with their metrics and log messages. */

import { counter, gauge, renderMetrics } from '../../adapter/support/exposition.js';
import type { Log } from '../../adapter/support/log.js';
import { memoryLimit, wholeHeap } from '../../adapter/support/memory-limit.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import { createConnections, type Connections } from './connections.js';
import { DelayGate, type Load } from './delay-gate.js';
import { awaitingCallers, type WhenCallersAreKnown } from './left-callers.js';
import { connectionsWithin, descriptorLimit } from './descriptors.js';
import { limitsWithin, withinHeap } from './heap.js';
import type { ClientLimits } from './limits.js';
import { createParsing, type Parsing } from './parsing.js';
import { createTransfers, type Transfers } from './transfers.js';
import { createTurns, type Turns } from './turns.js';

export interface PortLimits {
  readonly settings: ClientLimits;
  readonly connections: Connections;
  readonly receiving: Transfers;
  readonly parsing: Parsing;
  readonly sending: Transfers;
  readonly turns: Turns;
  readonly gate: DelayGate;
  readonly whenCallersAreKnown: WhenCallersAreKnown;
  /** The metrics of the limits, in Prometheus's text format. */
  metrics(): string;
  close(): void;
}

const COMPLAINT_INTERVAL_MS = 30_000;

/** @param memoryBytes the node's memory. The default limits follow the least of this, the container's and the heap's limit. */
export function openLimits(
  asked: Partial<ClientLimits>,
  log: Log,
  memoryBytes?: number,
  freeHeap?: () => number,
  load?: Load,
): PortLimits {
  const heapBytes = wholeHeap();
  const { limits, lowered } = withinHeap(limitsWithin(memoryLimit(memoryBytes), asked), heapBytes);
  if (lowered.length > 0) {
    const told = lowered.map((name) => `${name} is ${limits[name]}`).join(', ');
    log.warn(
      { lowered },
      `a heap of ${heapBytes} bytes lowers limits: ${told}; start Node with a larger --max-old-space-size for more`,
    );
  }
  const { maxReceivingBytes, maxSendingBytes, transferTimeoutMs: timeoutMs } = limits;
  const descriptors = descriptorLimit();
  const max = connectionsWithin(limits.maxConnections, descriptors);
  const seldom = saySeldom(COMPLAINT_INTERVAL_MS);
  const why =
    max < limits.maxConnections ? `of ${descriptors} file descriptors (ulimit -n)` : 'maxConnections';
  const connections = createConnections({
    max,
    keepAliveMs: limits.keepAliveMs,
    onFull: () =>
      seldom.about('connections', (repeats) =>
        log.warn(
          { event: 'connections-full', repeats, max },
          `there are ${max} connections of clients, and no more may be (${why}): idle ones are closed for new ones`,
        ),
      ),
  });
  const receiving = createTransfers({ maxBytes: maxReceivingBytes, timeoutMs });
  const parsing = createParsing(
    limits.maxParsedBytes,
    asked.maxParsedBytes === undefined ? freeHeap : undefined,
  );
  const sending = createTransfers({
    maxBytes: maxSendingBytes,
    timeoutMs,
    onAbort: (reason) =>
      seldom.about(`reader ${reason}`, (repeats) =>
        log.warn(
          { event: 'reader-cut-off', repeats },
          reason === 'full'
            ? `more than ${maxSendingBytes} bytes of answers and changes are unread, so the slowest reader was cut off: let clients read faster, or raise maxSendingBytes`
            : `a client has hardly read its answer for ${timeoutMs} ms, and was cut off: look at that client, or raise transferTimeoutMs`,
        ),
      ),
  });
  const turns = createTurns({ maxRows: limits.maxBatchRowsUnderWay, maxWaiting: limits.maxBatchRowsWaiting });
  const gate = new DelayGate({
    ...limits,
    ...load,
    onOverload: ({ reason }) =>
      seldom.about('overload', (repeats) =>
        log.warn({ event: 'overloaded', repeats }, `this node refuses requests (${reason})`),
      ),
  });
  const stopKeepingTime = gate.keepTime();

  return {
    settings: limits,
    gate,
    whenCallersAreKnown: awaitingCallers(gate),
    connections,
    receiving,
    parsing,
    sending,
    turns,
    metrics: () =>
      renderMetrics([
        gauge('wavetank_client_connections', 'Open connections of clients.', connections.open()),
        gauge('wavetank_client_connections_max', 'Connections that clients may have open.', max),
        counter(
          'wavetank_client_connections_evicted_total',
          'Idle connections closed for new ones.',
          connections.evicted(),
        ),
        counter(
          'wavetank_client_connections_refused_total',
          'Connections refused, as none was idle.',
          connections.refused(),
        ),
        gauge(
          'wavetank_client_receiving_bytes',
          'Bytes of REST requests that are not answered.',
          receiving.held(),
        ),
        gauge('wavetank_client_parsed_bytes', 'Estimated memory of large parsed requests.', parsing.held()),
        gauge(
          'wavetank_client_sending_bytes',
          'Bytes of large REST answers that are not read yet.',
          sending.held(),
        ),
        counter(
          'wavetank_client_transfers_aborted_total',
          'Requests and answers given up because the client was slow, or the memory limit was reached.',
          receiving.aborted() + sending.aborted(),
        ),
        gauge('wavetank_batch_rows_under_way', 'Rows of batches that are worked on.', turns.underWay()),
        gauge('wavetank_batch_rows_waiting', 'Rows of batches that wait for their turn.', turns.waiting()),
        gauge('wavetank_lock_waiters', 'Requests of clients that wait for a lock.', gate.lockWaiters),
        ...gate.metrics(),
      ]),
    close() {
      receiving.close();
      sending.close();
      stopKeepingTime();
    },
  };
}
