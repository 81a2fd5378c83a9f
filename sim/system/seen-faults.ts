/** The faults of a run as checks see them, in `Cluster.faults`. */

import type { NodeId } from '../../core/machine/units.js';
import { ailmentOf } from '../faults/calm.js';
import type { Fault } from '../scenario/fault.js';
import { kindOf } from '../scenario/fault-kinds.js';
import type { World } from '../world/state.js';
import type { SeenFault } from './property.js';

/** A crash is missing, because the nodes themselves tell when they are down. */
const TYPES: Readonly<Partial<Record<Fault['type'], SeenFault['type']>>> = {
  Isolate: 'isolated',
  Deafen: 'deaf',
  Mute: 'mute',
  Split: 'cut link',
  Partial: 'cut link',
  Bridge: 'cut link',
  Flap: 'flapping',
  CrashLoop: 'flapping',
  Squall: 'bad network',
  MessageFault: 'bad network',
  Lag: 'slow',
  SlowLink: 'slow',
  Throttle: 'slow',
  SlowNode: 'slow',
  Pause: 'paused',
  SlowDisk: 'slow disk',
  StuckDisk: 'stuck disk',
  FullDisk: 'full disk',
  ClockFreeze: 'wrong clock',
  ClockDrift: 'wrong clock',
};

type AnyWorld = Pick<
  World<unknown, unknown, unknown, unknown, unknown>,
  'nowUs' | 'calm' | 'lasting' | 'settings'
> & {
  readonly nodes: readonly { readonly id: NodeId; readonly calm: boolean; readonly idle: boolean }[];
};

export class FaultWatch {
  #timed: readonly { readonly fault: SeenFault; readonly untilUs: number }[] = [];
  readonly #downSinceUs = new Map<NodeId, number>();

  constructor(readonly world: AnyWorld) {}

  injected(fault: Fault, target: number | undefined): void {
    const type = TYPES[fault.type];
    if (type === undefined || !('untilMs' in fault)) return;
    const ids = this.world.nodes.map(({ id }) => id);
    const { cuts } = kindOf(fault);
    const isHit = (id: NodeId): boolean => {
      if (target !== undefined) return id === target;
      if (fault.type === 'SlowLink') return id === fault.from || id === fault.to;
      return cuts === undefined || ids.some((other) => other !== id && cuts(fault, id, other, undefined));
    };
    const seen = faultOf(type, ids.filter(isHit), this.world.nowUs, false);
    this.#timed = [...this.#active(), { fault: seen, untilUs: fault.untilMs * 1_000 }];
  }

  crashed(node: NodeId): void {
    this.#downSinceUs.set(node, this.world.nowUs);
  }

  started(node: NodeId): void {
    this.#downSinceUs.delete(node);
  }

  now(): readonly SeenFault[] {
    const lasting = this.#lasting();
    const isListed = (node: NodeId): boolean =>
      lasting.some(({ type, nodes }) => type === 'down' && nodes.includes(node));
    const down = [...this.#downSinceUs].filter(([node]) => !isListed(node));
    return [
      ...lasting,
      ...down.map(([node, sinceUs]) => faultOf('down', [node], sinceUs, false)),
      ...this.#active().map(({ fault }) => fault),
    ];
  }

  #active(): readonly { readonly fault: SeenFault; readonly untilUs: number }[] {
    const { nowUs, calm } = this.world;
    return calm ? [] : this.#timed.filter(({ untilUs }) => untilUs > nowUs);
  }

  #lasting(): readonly SeenFault[] {
    const { calm, lasting, nodes, settings } = this.world;
    if (!calm) return [];
    if (lasting !== undefined) {
      const { condition, sinceUs, untilUs } = lasting;
      if (untilUs !== undefined || condition.type === 'load') return [];
      return [faultOf(condition.type, lasting.nodes as readonly NodeId[], sinceUs, true)];
    }
    return nodes.flatMap(({ id, calm: isHealed, idle }) => {
      if (isHealed || idle) return [];
      const ailment = ailmentOf(settings, id);
      return ailment === 'as it is' ? [] : faultOf(ailment, [id], (settings.calm?.atMs ?? 0) * 1_000, true);
    });
  }
}

/** Several checks get the same value, so it is frozen. */
function faultOf(
  type: SeenFault['type'],
  nodes: readonly NodeId[],
  sinceUs: number,
  isLasting: boolean,
): SeenFault {
  const sinceMs = Math.floor(sinceUs / 1_000);
  return Object.freeze({ type, nodes: Object.freeze([...nodes]), sinceMs, isLasting });
}

export function slowAmong(faults: readonly SeenFault[]): readonly NodeId[] {
  const slow = faults.filter(({ type }) => type === 'slow' || type === 'slow disk');
  return slow.length === 0 ? [] : [...new Set(slow.flatMap(({ nodes }) => nodes))].sort((a, b) => a - b);
}
