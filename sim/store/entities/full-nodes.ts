/**
 * Makes the disks of all nodes, or the heap of one, full while entities work. They stay full into the calm, until the work that was
 * admitted has ended, and an operator has terminated a run. So a run of the simulator stalls if a full node blocks either.
 */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { SHARES } from '../../../core/actors/entities/reserve.js';
import { nodeId } from '../../../core/machine/units.js';
import { DEFAULT_TUNING } from '../../../core/settings/tuning.js';
import { statusOf, type Run } from '../../../core/workflows/run-state.js';
import { count } from '../../scenario/fault-shapes.js';
import type { Shape } from '../../scenario/shape.js';
import type { RunContext } from '../../system/system.js';
import { ask } from '../../world/client-link.js';
import { callAt } from '../../world/state.js';
import { createHeapRules } from '../check/heap-rules.js';
import type { NodeObserver } from '../check/node-observer.js';
import { createSpaceRules } from '../check/space-rules.js';
import { heapReport, spaceReport } from '../members.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueSettings } from '../settings.js';
import type { Commit } from './commits.js';
import type { EntityRules } from './rules.js';

/** The hosts report full disks, or the first one a full heap, from the first commit after `atMs` that leaves work to do. @opaque */
export interface Fullness {
  readonly what: 'disk' | 'heap';
  readonly atMs: number;
}

export const FULLNESS: Shape = {
  type: 'record',
  about:
    'The disks of all nodes, or the heap of node 1, are full until the admitted work of entities has ended.',
  fields: {
    what: { type: 'choice', about: 'What is full.', of: ['disk', 'heap'] },
    atMs: count('It begins with the first commit after this time that leaves work to do.'),
  },
};

export interface FullNodes {
  /** Adds the rule that a node which knows that it is full proposes no new work of a client. */
  watch(observer: NodeObserver): NodeObserver;
  committed(world: NodeWorld, commit: Commit): void;
  /** Says what is still full; undefined if nothing is. */
  unfinished(): string | undefined;
}

const REPORT_EVERY_US = 1_000_000;
/** After so many commits in the calm, the work counts as endless. */
const MAX_COMMITS = 100;

export function createFullNodes(
  { what, atMs }: Fullness,
  settings: KeyValueSettings & { readonly operator?: unknown },
  rules: EntityRules,
  context: RunContext,
): FullNodes {
  const { minFreeDiskBytes, entityReserveBytes } = { ...DEFAULT_TUNING, ...settings.node };
  let phase: 'before' | 'full' | 'over' = 'before';
  let commits = 0;
  let calmAtUs: number | undefined;
  let victim: string | undefined;

  function report(world: NodeWorld, isFull: boolean): void {
    const request = what === 'disk' ? spaceReport(isFull) : heapReport(isFull);
    const nodes = what === 'disk' ? world.nodes.length : 1;
    for (let node = 1; node <= nodes; node += 1) ask(world, nodeId(node), request, () => undefined);
  }

  function isOpenRun(key: string): boolean {
    const state = rules.histories.of(key).at(-1)?.record.state ?? null;
    if (state === null || rules.histories.codesOf(key)[0]?.isWorkflow !== true) return false;
    const status = statusOf(decodeOrThrow(dataCodec<Run>(), state, 'its state'));
    return status === 'running' || status === 'failed';
  }

  /** Why the nodes may have room again; undefined while they must first end some work. */
  function whyOver({ nodes, nowUs }: NodeWorld): string | undefined {
    calmAtUs ??= nowUs;
    if (settings.operator !== undefined) victim ??= [...rules.histories.all.keys()].find(isOpenRun) ?? '';
    if (victim !== undefined && isOpenRun(victim)) return void rules.operator.terminate(victim);
    if (victim) context.reach(`full ${what}: a run is terminated`);
    if ((rules.unfinished() ?? rules.awaitedTimer(calmAtUs)) === undefined) return 'admitted work ends';
    const usedBytes = Math.max(...nodes.map(({ state }) => state?.entities?.reserve?.usedBytes ?? -1));
    if (usedBytes >= entityReserveBytes / SHARES || entityReserveBytes === 0) return 'the reserve runs out';
    return commits > MAX_COMMITS ? 'admitted work goes on' : undefined;
  }

  function tick(world: NodeWorld): void {
    const why = world.calm ? whyOver(world) : undefined;
    if (why !== undefined) phase = 'over';
    report(world, why === undefined);
    if (why === undefined) callAt(world, world.nowUs + REPORT_EVERY_US, () => tick(world));
    else context.reach(`full ${what}: ${why}`);
  }

  return {
    committed(world, { record: { outbox, timers } }) {
      if (world.calm) commits += 1;
      const hasWork = outbox !== undefined || timers.length > 0;
      if (phase !== 'before' || world.calm || world.nowUs < atMs * 1_000 || !hasWork) return;
      phase = 'full';
      callAt(world, world.nowUs, () => tick(world));
    },
    unfinished: () =>
      phase === 'full' ? `the ${what} stays full until the admitted work has ended` : undefined,
    watch: (observer) => createSpaceRules(minFreeDiskBytes).watch(createHeapRules(false).watch(observer)),
  };
}
