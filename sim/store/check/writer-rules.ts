/** The writes of a session are published under the id and the origin that its client knows. `watch-rules.ts` checks that watches show those. */

import { compareTimestamps } from '../../../core/clock/hybrid-clock.js';
import { PropertyBroken } from '../../world/state.js';
import { describeOperation, type ClientOperation } from '../client-history/history.js';
import type { Reference } from './reference.js';
import { textOf } from './reference/members.js';
import { writerAt } from './reference/writers.js';

/** @throws PropertyBroken */
export function checkWriters(
  history: readonly ClientOperation[],
  references: readonly (Reference | undefined)[],
): void {
  for (const operation of history) {
    const { session, at, writes } = operation;
    if (session === undefined || at === undefined) continue;
    for (const { key } of writes) {
      for (const reference of references) {
        const version = reference?.keys
          .get(key)
          ?.find(({ state }) => compareTimestamps(state.lastModified, at) === 0);
        const writer = reference && version && writerAt(reference, key, version.index);
        if (writer === undefined) continue;
        if (compareTimestamps(writer.id, session.id) === 0 && writer.origin === session.origin) continue;
        throw new PropertyBroken(
          'writes name their transaction',
          `${describeOperation(operation)} wrote ${key}, but the log names ${textOf(writer.id)} of ${writer.origin ?? 'no origin'}`,
        );
      }
    }
  }
}
