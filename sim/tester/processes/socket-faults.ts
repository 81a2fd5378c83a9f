/**
 * Draws the faults that break connections and name lookups. A `BreakConnection` itself waits until its host writes to a socket,
 * so it needs no `StepRule` to find its moment.
 */

import type { Fault } from '../../scenario/fault.js';
import { drawBelow, drawLogarithmic, drawOne, streamOf, type Stream } from '../../world/chance.js';
import type { HostFaultKind, HostFaultOf } from './protocol.js';

interface Hosts {
  readonly faults: readonly (readonly HostFaultKind[])[];
  readonly background: readonly number[];
  readonly paceMs: number;
}

/**
 * If no host may be killed, the first break of a connection leaves this many bytes intact, about a short HTTP head. A new
 * connection that ends in its first bytes looks like a dead server, which programs need not expect in a system without kills.
 */
const SPARED_BYTES = 256;
const BREAK_PACES = 6;
const LOOKUP_PACES = 3;

export function drawSocketFaults(
  { faults, background, paceMs }: Hosts,
  seed: number,
  calmAtMs: number,
): readonly Fault[] {
  if (faults.length < 2) return [];
  const mayDie = faults.some((kinds) => kinds.includes('kill') || kinds.includes('power cut'));
  return faults.flatMap((kinds, place) => {
    if (!kinds.includes('network')) return [];
    const node = place + 1;
    const counts = streamOf(seed, 'socket faults', node);
    const breaks = drawOne(counts, background.includes(node) ? [0, 1] : [1, 2, 4, 6], 0);
    const lookups = drawOne(counts, background.includes(node) ? [0] : [1, 2], 1);
    return Array.from({ length: breaks + lookups }, (_, i): Fault => {
      const stream = streamOf(seed, `socket fault ${i}`, node);
      // Half of the time, the first break and the first failed lookup begin at time 0, because many programs connect only when
      // they start.
      const isAtStart = (i === 0 || i === breaks) && drawBelow(stream, 2, 0) === 0;
      const atMs = isAtStart ? 0 : drawBelow(stream, calmAtMs, 1);
      const lengthMs =
        i < breaks
          ? BREAK_PACES * paceMs
          : drawLogarithmic(stream, Math.ceil(paceMs / 2), LOOKUP_PACES * paceMs, 2);
      const window = { atMs, untilMs: Math.min(calmAtMs, atMs + lengthMs), target: { node } };
      return i < breaks
        ? { type: 'BreakConnection', ...window, ...drawBreak(stream, isAtStart, mayDie) }
        : { type: 'FailLookups', ...window, how: drawOne(stream, ['stall', 'fail', 'fail'] as const, 3) };
    });
  });
}

function drawBreak(
  stream: Stream,
  isAtStart: boolean,
  mayDie: boolean,
): Omit<HostFaultOf<'BreakConnection'>, 'type'> {
  const how = drawOne(stream, ['reset', 'close'] as const, 4);
  const again = drawOne(stream, [0, 0, 1, 1, 2], 5);
  if (!isAtStart && drawBelow(stream, 5, 6) === 0) return { how, again };
  const anywhere = drawBelow(stream, 1 << 18, 7);
  return {
    how,
    atByte: drawOne(stream, [0, -1, -2 - (anywhere % 8), anywhere, anywhere, anywhere], 8),
    skip: drawLogarithmic(stream, 1, 8, 9) - 1,
    again,
    ...(!mayDie && { sparedBytes: SPARED_BYTES }),
  };
}
