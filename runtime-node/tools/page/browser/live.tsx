/** The panels for the report of a real node. */

import type { VNode } from 'preact';
import { atMost } from '../../../../sim/story/rows.js';
import { nodesInWords } from '../../../../core/machine/listed.js';
import { describeEntityKey, isEntityKey } from '../../../../core/operations/entity-command.js';
import { allPartitions, isReady } from '../../../../sim/live/changes.js';
import type { LiveReport, LiveTable } from '../../../../sim/live/report.js';
import { timeOfDay } from '../../../../sim/live/time-of-day.js';
import { EntityPanel } from './entities.js';
import { Panel, Table } from './parts.js';
import { goToEnd, player } from './player.js';
import { ReadPanel } from './reads.js';
import { RunPanel } from './runs.js';

interface LiveProps {
  readonly live: LiveReport;
}

const MAX_NAMED = 8;

/** For the link to the live page. If that is open, it keeps its reports. */
export function showNewest(click: Event): void {
  if (player.frame?.live === undefined) return;
  click.preventDefault();
  goToEnd();
}

export function StatusPanel({ live }: LiveProps): VNode {
  const { node, notices, members } = live;
  const silent = members.flatMap((member) => (member.isReachable ? [] : member.node));
  const leaderless = allPartitions(live).flatMap(({ partition, leader }) =>
    leader === null ? `${partition}` : [],
  );
  return (
    <Panel title="Status">
      {isReady(live) && <p>Node {node} is ready.</p>}
      <ul class="notices">
        {notices.map(({ type, text }) => (
          <li class={type === 'not ready' ? 'grave' : undefined}>{text}</li>
        ))}
        {silent.length > 0 && (
          <li class="grave">
            node {node} cannot reach {nodesInWords(silent)}
          </li>
        )}
        {leaderless.length > 0 && live.system.type === 'store' && (
          <li class="grave">
            node {node} knows no leader of {leaderless.length === 1 ? 'partition' : 'partitions'}{' '}
            {atMost(leaderless, MAX_NAMED, 'partitions').join(', ')}
          </li>
        )}
      </ul>
    </Panel>
  );
}

export function SystemPanels({ live }: LiveProps): VNode | null {
  const { system } = live;
  switch (system.type) {
    case 'store':
      return (
        <>
          {system.workflowTypes.length > 0 && <RunPanel types={system.workflowTypes} />}
          {system.entityTypes.length > 0 && <EntityPanel live={live} types={system.entityTypes} />}
          <PartitionsPanel live={live} title="Partitions" />
          <PlacementPanels placement={system.placement} />
        </>
      );
    case 'replicated':
      return (
        <>
          <ReadPanel reads={system.reads} />
          <PartitionsPanel live={live} title="Replication" />
        </>
      );
    case 'machine':
      return null;
  }
}

function PartitionsPanel({ live, title }: LiveProps & { readonly title: string }): VNode {
  const own = new Map(live.partitions.map((replica) => [replica.partition, replica]));
  const rows = allPartitions(live).map(({ partition, leader = 'not known' }) => {
    const first = [partition, leader ?? <b class="grave">none</b>];
    const replica = own.get(partition);
    if (replica === undefined)
      return [...first, '', '', '', '', '', <span class="faint">no replica here</span>];
    const { term, lastIndex, commitIndex, appliedIndex, keys, followers } = replica;
    const lags = followers.map((one) => `node ${one.node}: ${one.lag ?? 'not known'}`).join(', ');
    return [...first, term, lastIndex, commitIndex, commitIndex - appliedIndex, keys, lags];
  });
  return (
    <Panel title={title}>
      <Table
        title={title}
        head={['group', 'leader', 'term', 'last index', 'commit', 'not applied', 'keys', 'lag of followers']}
        rows={rows}
      />
      <p class="faint">
        Lag counts log entries. Node {live.node} knows it for the groups that it leads.
        {live.system.type === 'store' &&
          ' Group 0 holds the members and the placement, and does not count under "leads".'}
      </p>
    </Panel>
  );
}

function PlacementPanels({ placement }: { readonly placement: readonly LiveTable[] | string }): VNode {
  if (typeof placement === 'string')
    return (
      <Panel title="Replicas and nodes">
        <p>Sizes, load and moves are not known: {placement}.</p>
      </Panel>
    );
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
  live: { system, latencies, failures, hotKeys, disk, events },
}: LiveProps): VNode {
  const gibibytes = (bytes: number): string => `${(bytes / 2 ** 30).toFixed(1)} GiB`;
  return (
    <>
      <Panel title="Served requests" kind="keys">
        <Table
          title="Served requests"
          head={['operation', 'per second', 'p50 ms', 'p99 ms']}
          rows={latencies.map(({ operation, perSecond, p50Ms, p99Ms }) => [
            operation,
            ...[perSecond, p50Ms, p99Ms].map((figure) => figure.toFixed(1)),
          ])}
        />
      </Panel>
      <Panel title="Refused or failed requests" kind="keys">
        <Table
          title="Refused or failed requests"
          head={['operation', 'code', 'per second']}
          rows={failures.map(({ operation, code, perSecond }) => [
            operation,
            <b class="grave">{code}</b>,
            perSecond.toFixed(1),
          ])}
        />
      </Panel>
      {system.type === 'store' && (
        <Panel title="Hot keys" kind="keys">
          <Table
            title="Hot keys"
            head={['key', 'requests a second']}
            rows={hotKeys.map(({ key, perSecond }) => [
              isEntityKey(key) ? describeEntityKey(key) : key,
              perSecond.toFixed(1),
            ])}
          />
        </Panel>
      )}
      {system.type !== 'machine' && (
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
      )}
      <Panel title="Recent events" kind="wraps">
        <Table
          title="Recent events"
          head={['UTC', 'level', 'event']}
          rows={events.toReversed().map(({ atMs, level, text }) => [timeOfDay(atMs), level, text])}
        />
      </Panel>
    </>
  );
}
