/** The faults that are active at a moment, and the links that they cut. */

import { isInGroup } from '../faults/node-groups.js';
import type { Fault, Target } from '../scenario/scenario.js';
import { kindOf } from '../scenario/fault-kinds.js';
import { describeLasting, isOfLink, type LastingRecord } from '../scenario/lasting.js';
import type { Wording } from '../scenario/wording.js';
import { formatFault } from '../story/fault-words.js';
import { wordingOf } from '../system/form-of.js';
import { lastOfNode, stateAt, type Timeline } from '../trace/timeline.js';
import type { ActiveFault, ClusterPicture } from './protocol.js';
import { countWhile, type RunRecord } from './run.js';

export function activeFaults(
  timeline: Timeline,
  atUs: number,
  say: Wording = wordingOf(timeline.subject),
): readonly ActiveFault[] {
  return faultsOf(timeline).flatMap((fault, place) => {
    if (!('untilMs' in fault) || atUs < fault.atMs * 1_000 || atUs >= fault.untilMs * 1_000) return [];
    const node = 'target' in fault ? targetNode(timeline, fault.target, fault.atMs) : undefined;
    if ('target' in fault && node === undefined) return [];
    if (fault.type === 'Crash' && hasRestarted(timeline, node ?? 0, fault.atMs * 1_000, atUs)) return [];
    return [{ fault: place, type: fault.type, node, text: describe(fault, node, say) }];
  });
}

/** Of two crashes that overlap, the one that ends first restarts the node. */
function hasRestarted(timeline: Timeline, node: number, sinceUs: number, atUs: number): boolean {
  const n = countWhile(timeline.trace.lines, ({ at }) => at <= atUs);
  const last = n > timeline.moments.length ? undefined : lastOfNode(timeline, node, n)?.line;
  return last !== undefined && !('crash' in last) && last.at > sinceUs;
}

export function cutsAt(timeline: Timeline, atUs: number): ClusterPicture['cuts'] {
  const { nodes } = timeline;
  const faults = faultsOf(timeline);
  return activeFaults(timeline, atUs).flatMap(({ fault, node }) =>
    nodes.flatMap((from) =>
      nodes
        .filter((to) => to > from && cuts(faults[fault] as Fault, node, [from, to], atUs))
        .map((to) => ({ from, to, fault, isOfLink: isOfOneLink(faults[fault] as Fault) })),
    ),
  );
}

function isOfOneLink(fault: Fault): boolean {
  return fault.type === 'Partial' && fault.pairs.length === 1;
}

/** The lasting condition has no index among the faults, and cannot be ended by hand. */
const NO_INDEX = -1;

export function lastingFaults(record: RunRecord, atUs: number, say: Wording): readonly ActiveFault[] {
  const lasting = lastingAt(record, atUs);
  if (lasting === undefined) return [];
  return [{ fault: NO_INDEX, type: 'lasting', node: lasting.nodes[0], text: describeLasting(lasting, say) }];
}

export function lastingCuts(record: RunRecord, atUs: number): ClusterPicture['cuts'] {
  const lasting = lastingAt(record, atUs);
  if (lasting === undefined || !isCutting(lasting, atUs)) return [];
  const [node = 0, ...ends] = lasting.nodes;
  return (isOfLink(lasting.condition) ? ends : record.timeline.nodes)
    .filter((other) => other !== node)
    .map((other) => ({ from: Math.min(node, other), to: Math.max(node, other), fault: NO_INDEX }));
}

function lastingAt(record: RunRecord, atUs: number): LastingRecord | undefined {
  const lasting = record.lasting ?? record.failure?.lasting;
  return lasting && atUs >= lasting.sinceUs && atUs < (lasting.untilUs ?? Infinity) ? lasting : undefined;
}

function isCutting({ condition, sinceUs }: LastingRecord, atUs: number): boolean {
  if (condition.type !== 'flapping') return ['deaf', 'mute', 'cut link'].includes(condition.type);
  const { by, downMs, upMs } = condition;
  return by === 'cut' && ((atUs - sinceUs) / 1_000) % (downMs + upMs) < downMs;
}

function faultsOf({ trace }: Timeline): readonly Fault[] {
  return trace.header.scenario.faults;
}

function targetNode(timeline: Timeline, target: Target, atMs: number): number | undefined {
  if ('node' in target) return target.node;
  const n = countWhile(timeline.trace.lines, ({ at }) => at < atMs * 1_000);
  const groups = timeline.subject.nodesOfGroups?.(timeline.trace.header.scenario.nodes);
  return timeline.nodes.find((node) => {
    const state = stateAt(timeline, node, n);
    return (
      isInGroup(groups, target.leaderOf, node) &&
      state !== undefined &&
      timeline.subject.leads(state, target.leaderOf, node)
    );
  });
}

function cuts(
  fault: Fault,
  target: number | undefined,
  [a, b]: readonly [number, number],
  atUs: number,
): boolean {
  const { cuts: isCut } = kindOf(fault);
  if (fault.type === 'Flap' && Math.floor((atUs / 1_000 - fault.atMs) / fault.periodMs) % 2 !== 0)
    return false;
  return isCut !== undefined && (isCut(fault, a, b, target) || isCut(fault, b, a, target));
}

function describe(fault: Fault, node: number | undefined, say: Wording): string {
  const member = say.member(node ?? 0);
  switch (fault.type) {
    case 'Crash':
    case 'Signal':
    case 'Failover':
      return `${member} is down`;
    case 'Isolate':
      return `${member} is isolated`;
    case 'Partial':
      return `cut: link ${fault.pairs.map((pair) => pair.map((end) => say.label(end)).join('–')).join(', ')}`;
    case 'SlowDisk':
      return `each sync of ${member} takes ${say.ms(fault.syncMs)} longer`;
    case 'ClockDrift':
      return `the clock of ${member} runs at ${(1_000_000 + fault.driftPpm) / 10_000} % speed`;
    default:
      return formatFault(fault, say, node);
  }
}
