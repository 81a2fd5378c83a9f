/** The reports of a real node, as a timeline with one event for each report. */

import { OF_NODES } from '../scenario/wording.js';
import { describeMs } from '../story/rows.js';
import type { LiveReport } from './live-report.js';
import type { Mark, NodePicture } from './protocol.js';
import { thinned } from './run-frame.js';
import { locate } from './run.js';
import type { Session } from './session.js';
import { wordsOf } from './words.js';

/** The maximum number of reports that are kept, which covers half an hour. Of older reports only the times are kept. */
const MAX_REPORTS = 1_800;

export function liveSession(): Session {
  const events: { readonly at: number }[] = [];
  const reports: LiveReport[] = [];
  const marks: Mark[] = [];
  return {
    start: {},
    handle(command) {
      if (command.type !== 'Report') return undefined;
      const report = command.report as LiveReport | null;
      if (report?.wavetank !== 'live' || report.format !== 1) {
        throw new Error('The node sends a report that this page cannot read. Load the page again.');
      }
      const last = reports.at(-1);
      // Advance by at least 1 ms, because the node's wall clock may have been set back.
      const atUs =
        last === undefined ? 0 : (events.at(-1)?.at ?? 0) + Math.max(1, report.atMs - last.atMs) * 1_000;
      const n = events.push({ at: atUs });
      if (reports.push(report) > MAX_REPORTS) reports.shift();
      if (last !== undefined)
        marks.push(...changesOf(last, report).map((change) => ({ ...change, n, atUs })));
      return undefined;
    },
    approach: () => false,
    work: () => undefined,
    scenario: () => undefined,
    picture({ position, group: chosen }) {
      const endUs = events.at(-1)?.at ?? 0;
      const dropped = events.length - reports.length;
      const wanted = locate(events, endUs, position);
      const at = wanted.n > dropped ? wanted : locate(events, endUs, { n: dropped + 1 });
      const live = reports[at.n - 1 - dropped];
      const groups = live?.partitions.map(({ partition }) => partition) ?? [];
      // Fall back to the first partition if the node has no replica of the chosen one.
      const group = groups.includes(chosen) ? chosen : (groups[0] ?? chosen);
      return {
        title: live === undefined ? 'Live cluster' : `Live cluster, as node ${live.node} sees it`,
        notes: [],
        ...at,
        place: `Report ${at.n} of ${events.length}, ${describeMs(at.atUs / 1_000)}`,
        words: wordsOf(OF_NODES, live?.members.map(({ node }) => node) ?? []),
        count: events.length,
        endUs,
        isOver: false,
        marks: thinned(marks, endUs),
        groups,
        group,
        cluster: { nodes: live === undefined ? [] : nodesOf(live, group), flights: [], cuts: [] },
        ...(live && { live }),
      };
    },
  };
}

function changesOf(before: LiveReport, after: LiveReport): readonly Pick<Mark, 'type' | 'text'>[] {
  const lost = after.members.filter(
    ({ isReachable }, i) => isReachable === false && before.members[i]?.isReachable !== false,
  );
  const leaders = new Map(before.partitions.map(({ partition, leader }) => [partition, leader]));
  const led = after.partitions.filter(
    ({ partition, leader }) => leader !== null && leader !== leaders.get(partition),
  );
  return [
    ...lost.map(({ node }) => ({ type: 'crash', text: `node ${node} cannot be reached` }) as const),
    ...led.map(
      ({ partition, leader }) =>
        ({ type: 'leader', text: `node ${leader} leads group ${partition}` }) as const,
    ),
  ];
}

function nodesOf({ node: reporter, members, partitions }: LiveReport, group: number): readonly NodePicture[] {
  const shown = partitions.find(({ partition }) => partition === group);
  return members.map(({ node, address, status, isReachable, leads }) => {
    // Followers do not talk to each other, so one cannot tell whether another is up.
    const other = isReachable === null ? 'unknown' : 'follower';
    const seen = isReachable === false ? 'unreachable' : shown?.leader === node ? 'leader' : other;
    return {
      node,
      role: node === reporter ? (shown?.role ?? 'up') : seen,
      facts: { leads, status, address },
      log: [],
    };
  });
}
