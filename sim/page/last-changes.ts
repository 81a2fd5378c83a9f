/** Finds the steps that last changed the fields which a broken property reads. */

import { nodeId } from '../../core/machine/units.js';
import { isObject } from '../story/changes.js';
import type { WatchedRun } from '../story/watch.js';
import { isSameData } from '../system/log-views.js';
import type { Property } from '../system/property.js';
import { actorsOf } from '../system/timers.js';
import { lastLine, stateAt, stateBefore } from '../trace/timeline.js';

type Path = readonly string[];

/** Only the latest of such steps are marked. */
export const MAX_LAST_CHANGES = 12;

/**
 * By step: the names of the fields. Empty if the failure is not that of a property, such as a wrong answer. It is also empty for
 * a stall, in which the last changes are routine work.
 */
export function lastChangesOf(
  run: WatchedRun,
  properties: readonly Property<unknown, unknown>[],
): ReadonlyMap<number, readonly string[]> {
  const { timeline } = run;
  const paths = pathsRead(run, properties);
  const open = new Map(timeline.nodes.map((node) => [node, new Set(paths)]));
  const steps = new Map<number, readonly string[]>();
  for (const {
    line: { n, node },
    after,
  } of timeline.moments.toReversed()) {
    const [before, left] = [stateBefore(timeline, node, n), open.get(node)];
    if (before === undefined || after === undefined || left === undefined) continue;
    const changed = [...left].filter((path) => !isSameData(fieldAt(before, path), fieldAt(after, path)));
    for (const path of changed) left.delete(path);
    const shown = (actorsOf(after)?.length ?? 1) > 1 ? -2 : -1;
    if (changed.length > 0)
      steps.set(
        n,
        changed.map((path) => path.slice(shown).join('.')),
      );
    if (steps.size === MAX_LAST_CHANGES) break;
  }
  return steps;
}

/** Calls the broken property once more, with copies of the last states whose fields note each read. */
function pathsRead(
  { timeline, facts }: WatchedRun,
  properties: readonly Property<unknown, unknown>[],
): readonly Path[] {
  const {
    nodes,
    trace: {
      header: { failure },
    },
  } = timeline;
  const broken = properties.find(({ name }) => name === failure?.property);
  if (broken === undefined || facts.stall !== undefined) return [];
  const { holds, withHistory = holds } = broken;
  const read = new Map<string, Path>();
  const up = nodes.flatMap((node) => {
    const state = stateAt(timeline, node, lastLine(timeline));
    if (state === undefined) return [];
    const depth = actorsOf(state) === undefined ? 1 : 3;
    return {
      id: nodeId(node),
      state: noting(state, [], depth, (path) => read.set(path.join(), path)),
      stored: () => [],
    };
  });
  const healed = nodes.filter((node) => !facts.unhealed.includes(node)).map(nodeId);
  const nowMs = Math.floor((failure?.atUs ?? 0) / 1_000);
  const cluster = { up, healed, size: nodes.length, nowMs, faults: [], slow: [], sent: () => 0 };
  try {
    withHistory(cluster, (facts.history ?? []) as readonly never[]);
  } catch {
    // The property needs the disks or the costs, which are not known here. Its reads so far still count.
  }
  return [...read.values()];
}

function noting(value: unknown, path: Path, depth: number, note: (path: Path) => void): unknown {
  if (path.length === depth || !isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) {
    if (path.length > 0) note(path);
    return value;
  }
  const fields = Object.entries(value).map(
    ([name, part]) =>
      [name, { enumerable: true, get: () => noting(part, [...path, name], depth, note) }] as const,
  );
  return Object.defineProperties({}, Object.fromEntries(fields));
}

function fieldAt(state: unknown, path: Path): unknown {
  return path.reduce<unknown>((value, name) => Reflect.get(Object(value) as object, name), state);
}
