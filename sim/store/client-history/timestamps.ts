/** Checks the timestamps that clients are told. A commit has one, and a snapshot shows exactly the commits up to its own. */

import { compareTimestamps, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import { describeOperation, type ClientOperation, type Violation } from './history.js';

export function* timestampViolations(history: readonly ClientOperation[]): Iterable<Violation> {
  const writers = new Map<string, Map<string, ClientOperation>>();
  const commitTimes = new Map<ClientOperation, Timestamp>();
  for (const writer of history) {
    for (const { key, element } of writer.writes) {
      writers.set(key, (writers.get(key) ?? new Map<string, ClientOperation>()).set(element, writer));
      if (writer.outcome === 'committed' && writer.at !== undefined) commitTimes.set(writer, writer.at);
    }
  }
  const readers = history.filter(({ outcome }) => outcome === 'committed');

  for (const reader of readers) {
    for (const { key, found, lastModified } of reader.reads) {
      const writer = found === 'exists' ? undefined : writers.get(key)?.get(found.at(-1) ?? '');
      if (writer === undefined || lastModified === undefined) continue;
      const known = commitTimes.get(writer) ?? lastModified;
      commitTimes.set(writer, known);
      if (compareTimestamps(known, lastModified) === 0) continue;
      const detail = `${describeOperation(writer)} committed at ${show(known)}, but ${describeOperation(reader)} dates ${key} ${show(lastModified)}`;
      yield { property: 'a commit has one time', detail };
    }
  }

  for (const reader of readers) {
    const { at, guarantee, reads } = reader;
    if (at === undefined || (guarantee !== 'listing' && guarantee !== 'past')) continue;
    for (const { key, found } of reads) {
      if (found === 'exists') continue;
      const shown = new Set(found);
      for (const [element, writer] of writers.get(key) ?? []) {
        const committedAt = commitTimes.get(writer);
        if (committedAt === undefined || shown.has(element) === compareTimestamps(committedAt, at) <= 0)
          continue;
        const detail = `${describeOperation(reader)} at ${show(at)} ${shown.has(element) ? 'shows' : 'lacks'} ${element} in ${key}, which was committed at ${show(committedAt)}`;
        yield { property: 'a snapshot has the commits up to its time', detail };
      }
    }
  }
}

function show({ wall, counter, node }: Timestamp): string {
  return `${wall}.${counter}.${node}`;
}
