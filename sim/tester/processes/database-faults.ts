/** Draws the faults that only a database gets: those of its sessions, failovers, and restarts at drawn times. */

import type { Fault, SessionFaultKind } from '../../scenario/fault.js';
import { drawBelow, drawLogarithmic, drawOne, streamOf } from '../../world/chance.js';
import type { HostFaultKind } from './protocol.js';

export interface DatabaseFaults {
  readonly sessionFaults: readonly SessionFaultKind[];
  /** The replication lag: a failover loses the commits of at most this many last milliseconds. 0 for no failovers. */
  readonly lagMs: number;
}

interface Storm {
  readonly seed: number;
  readonly node: number;
  readonly paceMs: number;
  readonly calmAtMs: number;
}

/** How long a session fault waits for a statement that it can hit, in multiples of `paceMs`. */
const WAIT_PACES = 4;
const PACES_PER_FAULT = 2;
const MAX_SPARED = 4;
const MAX_DELAY_PACES = 3;
/** The number of restarts in a run is small, because each costs a start of the real server. */
const RESTARTS = 2;
const POWER_CUT = { type: 'Crash' } as const;
const SIGNALS = [
  { type: 'Signal', signal: 'SIGKILL' },
  { type: 'Signal', signal: 'SIGTERM' },
] as const;

export function drawSessionFaults(
  { sessionFaults }: DatabaseFaults,
  { seed, node, paceMs, calmAtMs }: Storm,
): readonly Fault[] {
  const count = sessionFaults.length === 0 ? 0 : Math.ceil(calmAtMs / paceMs / PACES_PER_FAULT);
  return Array.from({ length: count }, (_, i): Fault => {
    const stream = streamOf(seed, `session fault ${i}`, node);
    const atMs = drawBelow(stream, calmAtMs, 0);
    const kind = drawOne(stream, sessionFaults, 1);
    return {
      type: 'SessionFault',
      atMs,
      untilMs: Math.min(calmAtMs, atMs + WAIT_PACES * paceMs),
      target: { node },
      kind,
      skip: drawBelow(stream, MAX_SPARED, 2),
      ...(kind.startsWith('late') && {
        lateMs: drawLogarithmic(stream, Math.ceil(paceMs / 2), MAX_DELAY_PACES * paceMs, 3),
      }),
    };
  });
}

/**
 * Draws the restarts of a database server: power cuts, signals or a failover.
 *
 * @param allowed the kinds of fault that both the host and the profile have.
 */
export function drawRestarts(
  { lagMs }: DatabaseFaults,
  allowed: readonly HostFaultKind[],
  { seed, node, paceMs, calmAtMs }: Storm,
): readonly Fault[] {
  const ways = [
    ...(allowed.includes('power cut') ? [POWER_CUT, POWER_CUT] : []),
    ...(allowed.includes('kill') ? SIGNALS : []),
  ];
  return Array.from({ length: RESTARTS }, (_, i): readonly Fault[] => {
    const stream = streamOf(seed, `restart ${i}`, node);
    const atMs = drawBelow(stream, calmAtMs, 0);
    const untilMs = Math.min(calmAtMs, atMs + drawLogarithmic(stream, 1, paceMs, 1));
    const window = { atMs, untilMs, target: { node } };
    if (lagMs > 0 && i === 0) return [{ type: 'Failover', ...window, lostMs: lagMs }];
    return ways.length === 0 ? [] : [{ ...drawOne(stream, ways, 2), ...window }];
  }).flat();
}
