/**
 * The profile `bursts`: a few requests under faults, and then silence. In a long run, later writes repair most damage before a read
 * sees it.
 */

import type { Fault } from '../scenario/fault.js';
import type { Scenario, WorkloadSettings } from '../scenario/scenario.js';
import { asFault } from '../scenario/timed-rules.js';
import { drawBetween, drawOne, streamOf } from '../world/chance.js';
import { drawChain, drawPaces, inOrder, lateSquall, type OrderStorm } from './order-storms.js';
import { asStorm } from './storm-kinds.js';

export const BURSTS: OrderStorm = {
  about: 'A few requests, messages that are held with their repeats, a few restarts, and then silence.',
  length: [3, 8],
  think: [1 / 32, 1],
  prefersFewNodes: true,
  draw: drawBurst,
};

/** A quarter are short chains. The others hold messages together with their repeats, and restart nodes at drawn times or at rare steps. */
function drawBurst<Settings>(base: Scenario<Settings>, paceMs: number): Scenario<Settings> {
  const stream = streamOf(base.seed, 'storm', 'burst');
  const kind = drawOne(stream, ['timed', 'timed', 'at steps', 'chain'] as const, 0, 11);
  if (kind === 'chain' && base.nodes > 1) return drawChain(base, paceMs);
  const quiet = asStorm('rounds', base, paceMs);
  const [atMs, untilMs] = [base.workload.beginMs ?? 0, base.calm.atMs];
  const maxMs = drawPaces(stream, [1, 6], paceMs, 1);
  const held = lateSquall(
    { atMs, untilMs, stream },
    {
      together: drawOne(stream, ['content', 'content', 'type'] as const, 0, 2),
      byLink: true,
      typeChance: drawOne(stream, [300_000, 500_000, 1_000_000], 0, 7),
      lateChance: drawOne(stream, [400_000, 600_000, 750_000], 0, 3),
      minMs: Math.ceil(maxMs / 4),
      maxMs,
    },
  );
  const timed = Array.from({ length: drawOne(stream, [0, 1, 2, 4, 8], 0, 4) }, (_, i): Fault => {
    const downMs = drawBetween(stream, atMs, untilMs - 1, i, 5);
    const target = { node: drawBetween(stream, 1, base.nodes, i, 6) };
    return { type: 'Crash', atMs: downMs, untilMs: downMs + 1, target };
  });
  const atSteps = asFault({
    atMs,
    untilMs,
    paceMs,
    disruptions: ['crash'],
    aim: 'rare steps',
    kindChance: drawOne(stream, [150_000, 400_000], 0, 8),
    strikeChance: drawOne(stream, [150_000, 500_000], 0, 9),
    maxLaterSteps: drawOne(stream, [0, 4], 0, 10),
    minMs: 1,
    maxMs: Math.ceil(paceMs / 16),
  });
  return {
    ...quiet,
    network: { ...quiet.network, duplicateChance: 0 },
    faults: inOrder([held, ...(kind === 'at steps' ? [atSteps] : timed)]),
  };
}

/** The clients of a burst begin after a quiet start. In half of the runs they write nothing after the faults. */
export function burstClients(seed: number, paceMs: number, hasLeader: boolean): Partial<WorkloadSettings> {
  const stream = streamOf(seed, 'storm', 'burst clients');
  return {
    clients: drawOne(stream, [2, 3, 4], 0, 2),
    operationsPerClient: drawOne(stream, [1, 2, 4, 8], 0, 3),
    beginMs: Math.ceil(drawOne(stream, hasLeader ? [0, 2, 2] : [0, 0, 1], 0, 1) * paceMs),
    untilCalm: false,
    mayGoUnanswered: true,
    finalRequests: drawOne(stream, ['reads', 'answers and reads'] as const, 0, 4),
  };
}
