/**
 * A committed entry that cannot be applied, because of a fault in this program. Every replica stops there, so no node has answered it
 * or any later entry. A recovery drops them all, and lists their writes.
 */

import { logIndex, type LogIndex } from '../machine/units.js';
import { operationsIn } from '../operations/joined-writes.js';
import { namedIn } from '../operations/log-entry.js';
import { isRead } from '../operations/operation-table.js';
import { describeOperation } from '../operations/operation.js';
import { entryAt } from '../raft/log.js';
import { decodeEntry } from '../wire/operations/command.js';
import type { Replayed } from './replay.js';
import { RecoveryRefused, type Survivor } from './survivors.js';

export interface BrokenEntry {
  readonly index: LogIndex;
  /** The error that it causes. */
  readonly cause: string;
  /** The writes of this entry and of all later ones. */
  readonly dropped: readonly { readonly index: LogIndex; readonly write: string }[];
}

/** @throws RecoveryRefused if another replica has a snapshot that includes the entry. Later writes may then be acknowledged. */
export function brokenEntryOf(
  { broken, group, log }: Replayed,
  survivors: readonly Survivor[],
): BrokenEntry | undefined {
  if (broken === undefined) return undefined;
  const beyond = survivors.find(
    ({ groups }) => (groups.get(group)?.image.snapshot?.index ?? 0) >= broken.index,
  );
  if (beyond !== undefined) {
    throw new RecoveryRefused(
      `entry ${broken.index} of partition ${group} cannot be applied to the state in ${log.survivor.folder.name} (${broken.cause}), ` +
        `but ${beyond.folder.name} has applied it. Give the --set flags of the old nodes, or leave out ${log.survivor.folder.name}`,
    );
  }
  const dropped: BrokenEntry['dropped'][number][] = [];
  for (let { index } = broken; index <= log.raft.log.lastIndex; index = logIndex(index + 1))
    for (const write of writesIn(entryAt(log.raft.log, index).payload)) dropped.push({ index, write });
  return { ...broken, dropped };
}

function writesIn(payload: Uint8Array): readonly string[] {
  if (payload.length === 0) return [];
  const entry = decodeEntry(payload);
  if (!entry.ok) return ['unreadable'];
  return operationsIn(namedIn(entry.value))
    .filter((operation) => !isRead(operation))
    .flatMap((operation) =>
      'writes' in operation && operation.writes.length > 0
        ? operation.writes.map(({ type, key }) => `${type.toLowerCase()} ${key}`)
        : [describeOperation(operation)],
    );
}
