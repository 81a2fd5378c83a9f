/** Draws the faults that hit single file operations of a program: a kill at a file change, a full disk and a slow disk. */

import type { Fault } from '../../scenario/fault.js';
import type { Scenario } from '../../scenario/scenario.js';
import { drawBelow, drawLogarithmic, streamOf } from '../../world/chance.js';
import type { HostFaultKind } from './protocol.js';

interface FileStorm {
  readonly seed: number;
  readonly paceMs: number;
  readonly calmAtMs: number;
}

/** The fault phase is divided into this many equal parts. In each part, a host gets at most one kill and one disk fault. */
const PARTS = 4;
const MAX_CHANGES = 16;
const EARLY_CHANGES = 4;
const FREE_BYTES = { least: 16, most: 16_384 };

/** Draws the file faults of one host. They do nothing to a program that uses no files. */
export function drawFileFaults(
  { seed, paceMs, calmAtMs }: FileStorm,
  kind: HostFaultKind,
  node: number,
): readonly Fault[] {
  if (kind !== 'kill' && kind !== 'disk') return [];
  const stream = streamOf(seed, `file fault ${kind}`, node);
  const partMs = Math.floor(calmAtMs / PARTS);
  return Array.from({ length: PARTS }, (_, part): Fault => {
    // The first fault begins at time 0, because many programs write most just after their start.
    const atMs = part === 0 ? 0 : part * partMs + drawBelow(stream, partMs >>> 1, part, 0);
    const window = { atMs, untilMs: (part + 1) * partMs, target: { node } };
    const amount = (least: number, most: number): number => drawLogarithmic(stream, least, most, part, 1);
    if (kind === 'kill') return { type: 'KillAtFileChange', ...window, nth: amount(1, MAX_CHANGES) };
    return drawBelow(stream, 3, part, 5) === 0
      ? { type: 'SlowDisk', ...window, syncMs: amount(Math.ceil(paceMs / 100), Math.ceil(paceMs / 2)) }
      : { type: 'FullDisk', ...window, freeBytes: amount(FREE_BYTES.least, FREE_BYTES.most) };
  }).filter((_, part) => drawBelow(stream, 4, part, 6) > 0);
}

/**
 * Candidates for shrinking: the scenario with a `KillAtFileChange` moved to one of the first file changes, so that less must
 * happen before it.
 */
export function* earlierKills<Settings>(scenario: Scenario<Settings>): Iterable<Scenario<Settings>> {
  for (const [place, fault] of scenario.faults.entries()) {
    if (fault.type !== 'KillAtFileChange') continue;
    for (let nth = 1; nth < Math.min(fault.nth, EARLY_CHANGES + 1); nth += 1)
      yield { ...scenario, faults: scenario.faults.with(place, { ...fault, nth }) };
  }
}
