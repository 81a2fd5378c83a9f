/** Publishes the writes of a committed transaction in the model, and notes which transaction made them. */

import { nextTimestamp, ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { nodeId, wallMs } from '../../../../core/machine/units.js';
import type { StagedWrite } from '../../../../core/operations/transaction-command.js';
import type { Floors } from './floors.js';
import { publishKey, unlessRemoved } from './keys.js';
import { latest, put } from './timeline.js';
import type { Course, HasFacts, MemberFact, PreparedFact, Writer } from './transaction-facts.js';

/** Stands for the revision of a refused write, about which a vote may say anything. */
export const UNPROMISED = -1;

/** Returns the keys. */
export function publishWrites(
  facts: HasFacts,
  course: Course,
  { writes, floors = course.floors, leasesFrom }: Pick<PreparedFact, 'writes' | 'floors' | 'leasesFrom'>,
  at: Timestamp,
  writer: Writer,
): readonly string[] {
  const moment = { ...course, floors };
  course.comeTo(at);
  return writes.map((write) => {
    put(facts.transactions.writers, write.key, course.index, writer);
    return publishKey(facts.keys, moment, write, at, leasesFrom);
  });
}

/** The revision that a key will have after a write that is prepared now. */
export function promisedRevision({ keys }: HasFacts, { firstRevision }: Floors, write: StagedWrite): number {
  const known = unlessRemoved(latest(keys, write.key))?.revision ?? firstRevision - 1;
  return write.type === 'Extend' ? known : known + write.revisions;
}

/** Watches know a transaction by the timestamp with which its name begins. */
export function writerOf(transaction: string, origin: string | undefined): Writer {
  const [node = 0, wall = 0, counter = NaN] = transaction.split('.').map(Number);
  const isStamped = node > 0 && Number.isInteger(wall) && Number.isInteger(counter);
  return { id: isStamped ? { node: nodeId(node), wall: wallMs(wall), counter } : ZERO_TIMESTAMP, origin };
}

/** A session keeps its own id. The script that is member `n` has the `n`th timestamp after that of the commit. */
export function writerOfMember(
  commit: string,
  { number, session, origin }: Pick<MemberFact, 'number' | 'session' | 'origin'>,
): Writer {
  if (session !== undefined) return writerOf(session, origin);
  let { id } = writerOf(commit, origin);
  for (let step = 0; step < number; step += 1) id = nextTimestamp(id, id.node, id.wall);
  return { id, origin };
}

/** The transaction that has written a key with the entry at this index; undefined if none has. */
export function writerAt({ transactions }: HasFacts, key: string, index: number): Writer | undefined {
  return transactions.writers.get(key)?.find((moment) => moment.index === index)?.state;
}
