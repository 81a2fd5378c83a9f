/**
 * The faults that a nemesis injects into a cluster of real processes. They are drawn from a seed, so the same seed gives the same
 * faults in the same order. Their effects differ, because real processes have their own timing.
 */

import { drawBelow, drawBetween, drawOne, type Stream } from '../../../sim/index.js';
import { streamOf } from '../../../sim/world/chance.js';
import type { Link } from '../../integration/links.js';

export type NemesisFault =
  /** `kill -9`; started again after a while. All nodes at once are a power cut. */
  | { readonly type: 'Kill'; readonly nodes: readonly number[]; readonly downMs: number }
  /** SIGSTOP, and SIGCONT after a while. The other nodes see the node as dead, and it does not notice the pause. */
  | { readonly type: 'Pause'; readonly node: number; readonly forMs: number }
  /** One node is paused while another is killed, so there is no quorum until they come back. */
  | {
      readonly type: 'KillBesidePause';
      readonly killed: number;
      readonly paused: number;
      readonly forMs: number;
    }
  /** SIGTERM, as for an upgrade; started again when it is gone. */
  | { readonly type: 'Restart'; readonly node: number }
  /** Nothing passes on these links for a while; one of the nodes may be killed in the middle of it. */
  | {
      readonly type: 'Cut';
      readonly links: readonly Link[];
      readonly forMs: number;
      readonly killed?: number;
    }
  /** The wall clock of a node is wrong for a while. */
  | { readonly type: 'Clock'; readonly node: number; readonly aheadMs: number; readonly forMs: number }
  /** The node is killed, and something happens to its data folder before it starts again. */
  | { readonly type: 'Disk'; readonly node: number; readonly how: DiskFault; readonly downMs: number };

export type DiskFault =
  /** The folder is gone. */
  | 'emptied'
  /** The folder is as it was at an earlier kill. */
  | 'restored'
  /** One bit of it has changed. */
  | 'damaged';

export interface InjectedFault {
  /** How long all nodes run before it. */
  readonly restMs: number;
  readonly fault: NemesisFault;
}

const LONGEST_REST_MS = 1_000;
const LONGEST_DOWN_MS = 1_200;
/** Long enough for an election beside it, and for leases to end. */
const LONGEST_PAUSE_MS = 3_000;
const LONGEST_CUT_MS = 8_000;
const LONGEST_WRONG_CLOCK_MS = 2_000;
const WRONG_BY_MS = [86_400_000, 3_600_000, 5_000, -5_000, -3_600_000, -86_400_000 * 365] as const;

/** The faults in their order, without end. */
export function* faultsOf(seed: number, nodes: readonly number[]): Generator<InjectedFault, never> {
  const stream = streamOf(seed, 'nemesis');
  for (let number = 0; ; number += 1) {
    const fault = drawFault(stream, number, nodes);
    yield { restMs: drawBelow(stream, LONGEST_REST_MS, number, 1), fault };
  }
}

export function killsIn(fault: NemesisFault): number {
  switch (fault.type) {
    case 'Kill':
      return fault.nodes.length;
    case 'KillBesidePause':
    case 'Disk':
      return 1;
    case 'Cut':
      return fault.killed === undefined ? 0 : 1;
    case 'Pause':
    case 'Restart':
    case 'Clock':
      return 0;
  }
}

function drawFault(stream: Stream, number: number, nodes: readonly number[]): NemesisFault {
  const node = drawOne(stream, nodes, number, 2);
  const others = nodes.filter((other) => other !== node);
  const other = drawOne(stream, others, number, 3);
  const downMs = drawBelow(stream, LONGEST_DOWN_MS, number, 4);
  const forMs = drawBetween(stream, 100, LONGEST_PAUSE_MS, number, 5);
  const chance = drawBelow(stream, 100, number, 6);
  if (chance < 10) return { type: 'Pause', node, forMs };
  if (chance < 18) return { type: 'Restart', node };
  if (chance < 25) return { type: 'KillBesidePause', killed: other, paused: node, forMs };
  if (chance < 50) return drawCut(stream, number, nodes, node);
  if (chance < 60) {
    const aheadMs = drawOne(stream, WRONG_BY_MS, number, 7);
    return {
      type: 'Clock',
      node,
      aheadMs,
      forMs: drawBetween(stream, 100, LONGEST_WRONG_CLOCK_MS, number, 8),
    };
  }
  if (chance < 75) {
    const how = drawOne(stream, ['emptied', 'restored', 'damaged'] as const, number, 9);
    return { type: 'Disk', node, how, downMs };
  }
  if (chance < 81) return { type: 'Kill', nodes: [node, other], downMs };
  if (chance < 85) return { type: 'Kill', nodes, downMs };
  return { type: 'Kill', nodes: [node], downMs };
}

/** One node from all others, in both directions or in one; one pair; or everybody from everybody. */
function drawCut(stream: Stream, number: number, nodes: readonly number[], node: number): NemesisFault {
  const others = nodes.filter((other) => other !== node);
  const sent = others.map((other): Link => ({ from: node, to: other }));
  const heard = others.map((other): Link => ({ from: other, to: node }));
  const shape = drawOne(stream, ['alone', 'mute', 'deaf', 'pair', 'all'] as const, number, 10);
  const links = {
    alone: [...sent, ...heard],
    mute: sent,
    deaf: heard,
    pair: [...sent.slice(0, 1), ...heard.slice(0, 1)],
    all: nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to }))),
  }[shape];
  const forMs = drawBetween(stream, 200, LONGEST_CUT_MS, number, 11);
  const isKilled = drawBelow(stream, 3, number, 12) === 0;
  return { type: 'Cut', links, forMs, ...(isKilled ? { killed: drawOne(stream, nodes, number, 13) } : {}) };
}

export function describeFault(fault: NemesisFault): string {
  switch (fault.type) {
    case 'Kill':
      return `kill -9 of ${fault.nodes.join(', ')}, down for ${fault.downMs} ms`;
    case 'Pause':
      return `pause of ${fault.node} for ${fault.forMs} ms`;
    case 'KillBesidePause':
      return `kill -9 of ${fault.killed} while ${fault.paused} is paused for ${fault.forMs} ms`;
    case 'Restart':
      return `restart of ${fault.node}`;
    case 'Cut': {
      const links = fault.links.map(({ from, to }) => `${from}>${to}`).join(' ');
      const killed = fault.killed === undefined ? '' : `, with a kill -9 of ${fault.killed}`;
      return `links ${links} cut for ${fault.forMs} ms${killed}`;
    }
    case 'Clock':
      return `clock of ${fault.node} wrong by ${fault.aheadMs} ms for ${fault.forMs} ms`;
    case 'Disk':
      return `kill -9 of ${fault.node}, its disk ${fault.how}`;
  }
}
