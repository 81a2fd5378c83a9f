/**
 * A model of one node's log files. After a restart they must have every acknowledged write, and a prefix of the later writes,
 * each of them whole.
 */

import { isStateKey } from '../../../core/actors/background-writer/journal.js';
import type { Persist, StoredRecord } from '../../../core/machine/machine.js';
import type { Stored } from '../../../core/messages/disk.js';
import { encodeStored } from '../../../core/wire/records/stored.js';
import { deferBackground, type BackgroundLane } from '../../world/background-lane.js';
import { PropertyBroken } from '../../world/state.js';

export interface LogModel {
  write(persist: Persist<Stored>): void;
  /**
   * Records that this write and all earlier ones are durable. Returns the writes, or the parts of them, that have newly become
   * so.
   *
   * @param background the newest write whose background Puts, which go through a separate disk queue, are durable too.
   */
  sync(write: number, background?: number): readonly Persist<Stored>[];
  /**
   * Compares the records that a node has read at its start with the model, and returns the unacknowledged writes that survived.
   * Their background Puts count as lost: the log does not show them, and nothing may refer to them yet.
   *
   * @throws PropertyBroken
   */
  recover(found: readonly StoredRecord<Stored>[]): readonly Persist<Stored>[];
}

export function createLogModel(node: number): LogModel {
  const records = new Map<string, Stored>();
  const pending: Persist<Stored>[] = [];
  const lane: BackgroundLane<Stored> = { writes: [], syncing: 0, syncs: 0 };

  function apply({ changes }: Persist<Stored>): void {
    for (const change of changes) {
      if (change.type === 'Put') {
        if (!isStateKey(change.key)) records.set(change.key, change.value);
      } else if (change.type === 'Drop') records.delete(change.key);
      else
        for (const key of records.keys()) if (change.from <= key && key < change.before) records.delete(key);
    }
  }

  function differenceTo(found: ReadonlyMap<string, Stored>): string | undefined {
    for (const key of found.keys()) if (!records.has(key)) return `the record ${key} should not be there`;
    for (const [key, value] of records) {
      const read = found.get(key);
      if (read === undefined) return `the record ${key} is missing`;
      if (!isSame(read, value)) return `the record ${key} is not the one that was written last`;
    }
    return undefined;
  }

  return {
    write: (persist) => void pending.push(persist),
    sync(write, background = write) {
      const durable = pending.splice(0, pending.findLastIndex((each) => each.write <= write) + 1);
      durable.forEach(apply);
      const caughtUp = lane.writes.filter((each) => each.write <= background);
      lane.writes = lane.writes.slice(caughtUp.length);
      return [
        ...caughtUp,
        ...durable.map((each) => (each.write <= background ? each : deferBackground(lane, each))),
      ];
    },
    recover(stored) {
      const found = new Map(stored.map(({ key, value }) => [key, value]));
      const open = pending.splice(0).map((each) => deferBackground(lane, each));
      lane.writes = [];
      const difference = differenceTo(found);
      if (difference === undefined) return [];
      for (const [place, persist] of open.entries()) {
        apply(persist);
        if (differenceTo(found) === undefined) return open.slice(0, place + 1);
      }
      throw new PropertyBroken(
        'the log keeps what it has acknowledged',
        `node ${node} has started again, and ${difference}. Its ${open.length} unacknowledged writes do not explain that`,
      );
    },
  };
}

function isSame(a: Stored, b: Stored): boolean {
  const [first, second] = [encodeStored(a), encodeStored(b)];
  return first.length === second.length && first.every((byte, place) => byte === second[place]);
}
