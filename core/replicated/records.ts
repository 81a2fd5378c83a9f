/**
 * The records of a node on its disk.
 *
 *     self          the format, the member id and the cluster's id
 *     vote          the term and the vote
 *     applied       a recent applied index with the digest of the state, which a start must compute again
 *     marks         how much the other members have written (`marks.ts`)
 *     log/N         entries, which replace those of earlier records from their first index on
 *     part/G/N      the parts of the snapshot of generation G
 *     snapshot      the generation that is complete, and the first record of the log that still counts
 *
 * No key of the log or of a part is used twice, so it does no harm if a crash undoes a removal.
 */

import { assert } from '../machine/assert.js';
import type { StorageChange, StoredRecord } from '../machine/machine.js';
import { logIndex, NO_NODE, term, type LogIndex, type NodeId, type Term } from '../machine/units.js';
import { simpleConfiguration } from '../raft/configuration.js';
import type { Entry, Snapshot } from '../raft/messages.js';
import type { DurableImage } from '../raft/state.js';
import { MissingCode } from './code.js';
import type { Mark } from './marks.js';
import { joinPart, type Part } from './parts.js';
import type { Replica } from './replica.js';

/** Of the records, and of the entries in them. */
const FORMAT = 1;

export type SnapshotPlace = Omit<Snapshot<never>, 'state'>;

export type Stored =
  | {
      readonly type: 'Self';
      readonly format: number;
      readonly member: NodeId;
      readonly cluster: number;
      /** The vote, the log and the snapshot are those of an older copy, and not this member's. */
      readonly hasOlderCopy?: true;
    }
  | { readonly type: 'Marks'; readonly marks: readonly Mark[] }
  | { readonly type: 'Applied'; readonly index: number; readonly digest: number }
  | { readonly type: 'Vote'; readonly term: Term; readonly vote: NodeId }
  | {
      readonly type: 'Log';
      readonly number: number;
      readonly firstIndex: LogIndex;
      readonly entries: readonly Entry[];
    }
  | { readonly type: 'Part'; readonly generation: number; readonly number: number; readonly part: Part }
  | {
      readonly type: 'Snapshot';
      readonly place: SnapshotPlace;
      readonly generation: number;
      readonly parts: number;
      readonly firstRecord: number;
    };

export type Change = StorageChange<Stored>;

const padded = (number: number): string => String(number).padStart(15, '0');
const logKey = (number: number): string => `log/${padded(number)}`;
const partKey = (generation: number, number: number = 0): string =>
  `part/${padded(generation)}/${padded(number)}`;

/** Parts belong in the state store, and all other records in the log files. */
export function isPartKey(key: string): boolean {
  return key.startsWith('part/');
}

export function put(value: Stored): Change {
  const key =
    value.type === 'Log'
      ? logKey(value.number)
      : value.type === 'Part'
        ? partKey(value.generation, value.number)
        : value.type.toLowerCase();
  return { type: 'Put', key, value };
}

export function putSelf(member: NodeId, cluster: number, hasOlderCopy: boolean = false): Change {
  return put({ type: 'Self', format: FORMAT, member, cluster, ...(hasOlderCopy && { hasOlderCopy }) });
}

export function dropGenerations(from: number, before: number): Change {
  return { type: 'DropRange', from: partKey(from), before: partKey(before) };
}

export function dropLogBefore(record: number): Change {
  return { type: 'DropRange', from: logKey(0), before: logKey(record) };
}

export const NO_IMAGE: DurableImage<Replica> = {
  term: term(0),
  vote: NO_NODE,
  snapshot: undefined,
  entries: [],
};

/** Drops the vote, the log and the snapshot. A crash may undo a removal, so a snapshot without parts ends them. */
export function dropAll(next: Pick<Restored, 'nextRecord' | 'nextGeneration'>): readonly Change[] {
  const place = { index: logIndex(0), term: term(0), config: simpleConfiguration([]) };
  return [
    put({ type: 'Vote', term: term(0), vote: NO_NODE }),
    put({ type: 'Applied', index: 0, digest: 0 }),
    put({ type: 'Snapshot', place, generation: 0, parts: 0, firstRecord: next.nextRecord }),
    dropGenerations(0, next.nextGeneration),
    dropLogBefore(next.nextRecord),
  ];
}

export interface Restored {
  readonly marks: readonly Mark[];
  readonly hasOlderCopy: boolean;
  readonly self: Extract<Stored, { type: 'Self' }> | undefined;
  readonly applied: Extract<Stored, { type: 'Applied' }> | undefined;
  readonly image: DurableImage<Replica>;
  readonly nextRecord: number;
  readonly nextGeneration: number;
  /** Removes the parts of snapshots that were not finished. */
  readonly cleanUp: readonly Change[];
}

/** The records of the folder's present member. @throws MissingCode */
export function restoreOwnRecords(stored: readonly StoredRecord<Stored>[]): Restored {
  const all = restoreRecords(stored);
  return all.hasOlderCopy ? { ...all, applied: undefined, image: NO_IMAGE } : all;
}

/** @throws MissingCode for a later format. */
export function restoreRecords(stored: readonly StoredRecord<Stored>[]): Restored {
  const all = <Type extends Stored['type']>(type: Type): readonly Extract<Stored, { type: Type }>[] =>
    stored
      .map(({ value }) => value)
      .filter((value): value is Extract<Stored, { type: Type }> => value.type === type);
  const [[self], [vote], [head], [applied]] = [all('Self'), all('Vote'), all('Snapshot'), all('Applied')];
  if (self !== undefined && self.format !== FORMAT)
    throw new MissingCode(
      `the records have format ${self.format}, and this Wavetank reads format ${FORMAT}: start the version that wrote them`,
    );
  const { generation = 0, firstRecord = 0, parts: count = 0 } = head ?? {};
  const parts = all('Part').filter((each) => each.generation === generation);
  const state = joinParts(parts, count);
  const records = all('Log').filter(({ number }) => number >= firstRecord);
  const baseIndex = head?.place.index ?? 0;
  const entries = joinLog(records, { firstRecord, baseIndex });
  const lastIndex = baseIndex + entries.length;
  assert(
    self !== undefined || (vote === undefined && lastIndex === 0),
    () => 'a vote or a log is stored, but not the member to which it belongs',
  );
  assert(
    (applied?.index ?? 0) <= lastIndex,
    () => `index ${applied?.index} was applied, but the stored log ends at ${lastIndex}`,
  );
  const nextGeneration = (all('Part').at(-1)?.generation ?? 0) + 1;
  return {
    marks: all('Marks')[0]?.marks ?? [],
    hasOlderCopy: self?.hasOlderCopy === true,
    self,
    applied: applied?.index === 0 ? undefined : applied,
    image: {
      term: vote?.term ?? term(0),
      vote: vote?.vote ?? NO_NODE,
      snapshot: head && state && { ...head.place, state },
      entries,
      commit: logIndex(applied?.index ?? 0),
    },
    nextRecord: firstRecord + records.length,
    nextGeneration,
    cleanUp: nextGeneration > generation + 1 ? [dropGenerations(generation + 1, nextGeneration)] : [],
  };
}

function joinParts(parts: readonly Extract<Stored, { type: 'Part' }>[], count: number): Replica | undefined {
  assert(parts.length === count, () => `the snapshot has ${count} parts, but ${parts.length} are stored`);
  return parts.reduce<Replica | undefined>((soFar, { number, part }, place) => {
    assert(number === place, () => `part ${number} of the snapshot is stored in place of part ${place}`);
    return joinPart(soFar, part);
  }, undefined);
}

/** The entries after the snapshot, which ends at `baseIndex`. */
function joinLog(
  records: readonly Extract<Stored, { type: 'Log' }>[],
  { firstRecord, baseIndex }: { readonly firstRecord: number; readonly baseIndex: number },
): readonly Entry[] {
  const entries: Entry[] = [];
  for (const [place, record] of records.entries()) {
    // A lost record leaves no gap in the indexes if it only replaced entries.
    assert(
      record.number === firstRecord + place,
      () => `record ${firstRecord + place} of the log is missing: the next stored one is ${record.number}`,
    );
    const kept = record.firstIndex - 1 - baseIndex;
    assert(kept <= entries.length, () => `the log has a gap before index ${record.firstIndex}`);
    entries.length = Math.max(0, kept);
    for (const entry of record.entries.slice(Math.max(0, -kept))) entries.push(entry);
  }
  return entries;
}
