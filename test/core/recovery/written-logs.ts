/** Folders of a three-node cluster, made from logs that a test writes line by line. */

import { EMPTY_PARTITION, groupId, logIndex, type Command } from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { bestLog } from '../../../core/recovery/best-log.js';
import { planRecovery } from '../../../core/recovery/plan.js';
import { replay, type Replayed } from '../../../core/recovery/replay.js';
import { survivorsOf, type Folder } from '../../../core/recovery/survivors.js';
import { encodeCommand } from '../../../core/wire/operations/command.js';
import { perform } from './simulated-disks.js';

/** An operation with its `parameters`, a payload, or a configuration; in term 1 unless it says so. */
export type Line = Record<string, unknown> & { term?: number; config?: unknown };
interface Log {
  lines: Line[];
  commit?: number;
}

export const stamp = (wall: number) => ({ wall, counter: 0, node: 1 });

export function folder(
  node: number,
  logs: Record<number, Log>,
  identity: object = {},
  rest: Partial<Folder> = {},
): Folder {
  const stored: unknown[] = Object.entries(logs).flatMap(([group, { lines, commit = 0 }]) => {
    const entries = lines.map(({ term = 1, config, parameters, ...operation }, i) => {
      if ('payload' in operation) return { term, ...operation };
      if (config !== undefined) return { term, payload: new Uint8Array(), config };
      const command = {
        requestId: `r${term}-${i}`,
        basis: 0,
        stampedAt: stamp(100 + i),
        operation,
        parameters,
      };
      return { term, payload: encodeCommand(command as unknown as Command) };
    });
    const prefix = `group/${group.padStart(8, '0')}`;
    return [
      { key: `${prefix}/commit`, value: { type: 'Commit', index: commit } },
      { key: `${prefix}/hard`, value: { type: 'HardState', term: entries.at(-1)?.term, vote: 0 } },
      { key: `${prefix}/segment/0`, value: { type: 'Segment', firstIndex: 1, entries } },
    ];
  });
  const founders = [1, 2, 3].map((id) => ({ node: id }));
  const value = { type: 'Identity', node, cluster: 'c1', member: node, founders, heard: [], ...identity };
  stored.push({ key: 'identity', value });
  return {
    name: `f${node}`,
    cluster: 'c',
    node,
    partitions: 2,
    voters: [1, 2, 3],
    stored,
    ...rest,
  } as Folder;
}

export const tuning = { retryWindow: 1_000, separateValuesFrom: 512, hotRevisions: 1 };

export function recover(folders: Folder[], isAtomic = false) {
  const { partitions, report } = perform(planRecovery(folders, { tuning, skip: 1_000, isAtomic }));
  const text = (group: number, key: string) => {
    const value = mapGet((partitions[group]?.state ?? EMPTY_PARTITION).keys, key)?.value;
    return value === undefined ? undefined : Buffer.from(value as Uint8Array).toString();
  };
  return { partitions, report, text, fates: report.transactions.map(({ fate }) => fate) };
}

export const set = (key: string, value: string, term = 1): Line => ({
  term,
  type: 'Set',
  key,
  value: utf8Bytes(value),
  flags: 0,
  compareValue: null,
  compareRevision: 0,
});

/**
 * Replays a partition whose first `length` entries are in its snapshot.
 *
 * @param forgotten the index up to which the snapshot claims to have removed records.
 */
export function replayWithSnapshot(from: Folder, group: number, length: number, forgotten = 0): Replayed {
  const log = bestLog(groupId(group), survivorsOf([from]));
  const { state } = perform(replay(log, logIndex(length), tuning));
  const snapshot = { index: length, term: 1, state: { ...state, retries: { ...state.retries, forgotten } } };
  return perform(
    replay({ ...log, raft: { ...log.raft, snapshot: snapshot as never } }, log.raft.log.lastIndex, tuning),
  );
}
