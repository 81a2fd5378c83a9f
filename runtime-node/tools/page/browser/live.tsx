/** The panels for the report of a real node. */

import type { VNode } from 'preact';
import { describeEntityKey, isEntityKey } from '../../../../core/operations/entity-command.js';
import type { LiveReport } from '../../../../sim/page/live-report.js';
import { Panel, Table } from './parts.js';

export function PartitionsPanel({ live: { partitions, node } }: { readonly live: LiveReport }): VNode {
  return (
    <Panel title="Partitions">
      <Table
        title="Partitions"
        head={['group', 'leader', 'term', 'last index', 'commit', 'not applied', 'lag of followers']}
        rows={partitions.map(
          ({ partition, leader, term, lastIndex, commitIndex, appliedIndex, followers }) => [
            partition,
            leader ?? 'none',
            term,
            lastIndex,
            commitIndex,
            commitIndex - appliedIndex,
            followers.map((one) => `node ${one.node}: ${one.lag}`).join(', '),
          ],
        )}
      />
      <p class="faint">Lag counts log entries. Node {node} knows it for the groups that it leads.</p>
    </Panel>
  );
}

export function PlacementPanels({ live: { placement = [] } }: { readonly live: LiveReport }): VNode {
  return (
    <>
      {placement.map(({ title, head, rows, omitted }) => (
        <Panel key={title} title={title} kind="wraps">
          <Table title={title} head={head} rows={rows} />
          {omitted > 0 && <p class="faint">{omitted} more rows are not shown. The command line shows all.</p>}
        </Panel>
      ))}
    </>
  );
}

export function LoadPanels({
  live: { latencies, hotKeys, disk, events },
}: {
  readonly live: LiveReport;
}): VNode {
  const gibibytes = (bytes: number): string => `${(bytes / 2 ** 30).toFixed(1)} GiB`;
  return (
    <>
      <Panel title="Latencies">
        <Table
          title="Latencies"
          head={['operation', 'per second', 'p50 ms', 'p99 ms']}
          rows={latencies.map(({ operation, perSecond, p50Ms, p99Ms }) => [
            operation,
            ...[perSecond, p50Ms, p99Ms].map((figure) => figure.toFixed(1)),
          ])}
        />
      </Panel>
      <Panel title="Hot keys">
        <Table
          title="Hot keys"
          head={['key', 'per second']}
          rows={hotKeys.map(({ key, perSecond }) => [
            isEntityKey(key) ? describeEntityKey(key) : key,
            perSecond.toFixed(1),
          ])}
        />
      </Panel>
      <Panel title="Disk">
        {disk === null ? (
          <p>Unknown.</p>
        ) : (
          <p>
            <meter aria-label="Used space" value={disk.totalBytes - disk.freeBytes} max={disk.totalBytes} />{' '}
            {gibibytes(disk.freeBytes)} free of {gibibytes(disk.totalBytes)}.{' '}
            {disk.isLow && <b>Space is low.</b>}
          </p>
        )}
      </Panel>
      <Panel title="Recent events" kind="wraps">
        <Table
          title="Recent events"
          head={['UTC', 'level', 'event']}
          rows={events
            .toReversed()
            .map(({ atMs, level, text }) => [new Date(atMs).toISOString().slice(11, 19), level, text])}
        />
      </Panel>
    </>
  );
}
