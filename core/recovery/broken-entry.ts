/**
 * A committed entry that cannot be applied, because of a fault in this program. Every replica stops there, so no node has answered it
 * or any later entry. A recovery drops them all, and lists their writes.
 */

import { logIndex, type LogIndex } from '../machine/units.js';
import { operationsIn } from '../operations/joined-writes.js';
import { namedIn } from '../operations/log-entry.js';
import { isRead } from '../operations/operation-table.js';
import { describeOperation } from '../operations/operation.js';
import { entryAt, termAt } from '../raft/log.js';
import { decodeEntry } from '../wire/operations/command.js';
import { replay, type Reading, type Replayed } from './replay.js';
import { damaged, RecoveryRefused } from './survivors.js';

export interface BrokenEntry {
  readonly index: LogIndex;
  /** The error that it causes. */
  readonly cause: string;
  /** The writes of this entry and of all later ones. */
  readonly dropped: readonly { readonly index: LogIndex; readonly write: string }[];
}

/** @throws RecoveryRefused if the cause may be in the chosen folder alone. Later writes may then be acknowledged. */
export function* brokenEntryOf({ broken, group, log, tuning }: Replayed): Reading<BrokenEntry | undefined> {
  if (broken === undefined) return undefined;
  const { name } = log.survivor.folder;
  const { term, payload } = entryAt(log.raft.log, broken.index);
  const entry = `entry ${broken.index} of partition ${group}`;
  let hasCopy = false;
  for (const other of log.others) {
    if ((other.raft.snapshot?.index ?? 0) < broken.index) {
      if (termAt(other.raft.log, broken.index) !== term) continue;
      hasCopy = true;
      const replayed = yield* replay({ ...log, ...other }, broken.index, tuning);
      if (replayed.broken !== undefined) continue;
    }
    throw new RecoveryRefused(
      `${entry} cannot be applied to the state in ${name} (${broken.cause}), ` +
        `but ${other.survivor.folder.name} gets past it. Give the --set flags of the old nodes, or leave out ${name}`,
    );
  }
  // `bestLog` has checked that a copy has the same bytes.
  if (!hasCopy && payload.length > 0 && !decodeEntry(payload).ok)
    throw damaged(name, `${entry}: ${broken.cause}`);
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
