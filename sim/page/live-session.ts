/** The reports of a real node, as a timeline with one event for each report. */

import { allPartitions, changesOf, isReady } from '../live/changes.js';
import type { LiveMember, LiveReport } from '../live/report.js';
import { timeOfDay } from '../live/time-of-day.js';
import { OF_NODES } from '../scenario/wording.js';
import type { Mark, NodePicture } from './protocol.js';
import { thinned } from './run-frame.js';
import { locate } from './run.js';
import type { Session } from './session.js';
import { wordsOf } from './words.js';

/** The maximum number of reports that are kept, which covers half an hour. Of older reports only the times are kept. */
const MAX_REPORTS = 1_800;
const MARKS = { trouble: 'crash', recovery: 'start', leader: 'leader' } as const;

export function liveSession(): Session {
  const events: { readonly at: number }[] = [];
  const reports: LiveReport[] = [];
  let marks: readonly Mark[] = [];

  function add(report: LiveReport): void {
    const last = reports.at(-1);
    const atUs = last === undefined ? 0 : (events.at(-1)?.at ?? 0) + msBetween(last, report) * 1_000;
    const n = events.push({ at: atUs });
    if (reports.push(report) > MAX_REPORTS) reports.shift();
    const changes = last === undefined ? [] : changesOf(last, report);
    marks = [
      ...marks.filter((mark) => mark.n > n - MAX_REPORTS),
      ...changes.map(({ type, text }) => ({ type: MARKS[type], text, n, atUs })),
    ];
  }

  return {
    start: {},
    handle(command) {
      if (command.type !== 'Report') return undefined;
      if (!command.reports.every(isReport))
        throw new Error('The node sends a report that this page cannot read. Load the page again.');
      for (const report of command.reports) add(report);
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
      const groups = live === undefined ? [] : allPartitions(live).map(({ partition }) => partition);
      const group = groups.includes(chosen) ? chosen : (groups[0] ?? chosen);
      return {
        title: live === undefined ? 'Live cluster' : titleOf(live),
        notes: [],
        ...at,
        place: `Report ${at.n} of ${events.length}${live === undefined ? '' : `, ${timeOfDay(live.atMs)} UTC`}`,
        words: wordsOf(OF_NODES, live?.members.map(({ node }) => node) ?? []),
        count: events.length,
        endUs,
        isOver: false,
        marks: thinned(marks, endUs),
        groups,
        group,
        cluster: {
          nodes: live?.members.map((member) => pictureOf(member, live, group)) ?? [],
          flights: [],
          cuts: [],
        },
        ...(live && { live }),
      };
    },
  };
}

function isReport(given: unknown): given is LiveReport {
  const report = given as LiveReport | null;
  return report?.wavetank === 'live' && report.format === 2;
}

/** At least 1 ms, because the wall clock of a restarted node may have been set back. */
function msBetween(last: LiveReport, next: LiveReport): number {
  return Math.max(1, last.run === next.run ? next.uptimeMs - last.uptimeMs : next.atMs - last.atMs);
}

function titleOf({ system, node }: LiveReport): string {
  return `Live cluster${system.type === 'store' ? '' : ` of "${system.name}"`}, as node ${node} sees it`;
}

function pictureOf(member: LiveMember, live: LiveReport, group: number): NodePicture {
  const { node, address, status, kind, leads, isAvoided } = member;
  const warnings = [
    ...(node === live.node && !isReady(live) ? ['not ready'] : []),
    ...(isAvoided ? ['avoided'] : []),
  ];
  return {
    node,
    role: roleOf(member, live, group),
    caption: warnings[0] ?? kind,
    hasWarning: warnings.length > 0,
    facts: {
      ...(leads !== undefined && { leads: leads ?? '?' }),
      ...(kind !== undefined && { kind }),
      status: [status ?? [], warnings].flat().join(', '),
      address,
    },
    log: [],
  };
}

/** `up` stands for a node that answers, and whose role the reporting node does not know. */
function roleOf({ node, isReachable }: LiveMember, live: LiveReport, group: number): string {
  if (!isReachable) return 'unreachable';
  const { system, partitions } = live;
  if (system.type === 'machine') return node === live.node && system.isLeader ? 'leader' : 'up';
  const own = partitions.find(({ partition }) => partition === group);
  if (node === live.node && own !== undefined) return own.role;
  const { leader, replicas = [] } = allPartitions(live).find(({ partition }) => partition === group) ?? {};
  if (leader === node) return 'leader';
  if (!replicas.includes(node)) return replicas.length === 0 ? 'up' : 'no replica';
  return typeof leader === 'number' ? 'follower' : 'up';
}
