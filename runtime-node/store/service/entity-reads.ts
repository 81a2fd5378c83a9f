/** The reads of one entity for one request. The newest revision is read once, so that a page and its authorization see the same one. */

import type { EntityRecord } from '../../../core/entities/record.js';
import { revision as asRevision } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import {
  KeyValueCode,
  type GetOperation,
  type KeyValueOutcome,
} from '../../../core/operations/key-value-command.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { BadRequest } from '../../adapter/support/problem.js';

export type Request = (call: ClientCall, isWanted?: () => boolean) => Promise<ClientAnswer>;

/** Each function throws `BadRequest`, with status 503 when the client should ask again. The records lack their events. */
export interface EntityReads {
  readonly key: string;
  get(operation: GetOperation): Promise<KeyValueOutcome>;
  newest(): Promise<{ readonly revision: number; readonly record: EntityRecord | undefined }>;
  /** The entity's record at a revision; undefined if that revision never existed or was removed. */
  at(revision: number): Promise<EntityRecord | undefined>;
}

/** @param known the outcome of a linearizable read of the newest revision. */
export function createEntityReads(request: Request, key: string, known?: KeyValueOutcome): EntityReads {
  let newest = known;

  async function get(operation: GetOperation): Promise<KeyValueOutcome> {
    const { revision } = operation;
    if (newest !== undefined && revision === undefined) return newest;
    const answer = await request({ operation });
    refuseUnanswered(answer);
    if (revision === undefined) newest = answer as KeyValueOutcome;
    return answer as KeyValueOutcome;
  }

  return {
    key,
    get,
    async newest() {
      const outcome = await get({ type: 'Get', key, tombstone: true });
      return { revision: outcome.revision, record: withoutEvents(outcome) };
    },
    async at(revision) {
      if (revision === newest?.revision) return withoutEvents(newest);
      return revision < 0
        ? undefined
        : withoutEvents(await get({ type: 'Get', key, revision: asRevision(revision) }));
    },
  };
}

/** Many callers may keep a record while they wait for the next, and one record may have thousands of events. */
function withoutEvents(outcome: KeyValueOutcome): EntityRecord | undefined {
  const record = recordIn(outcome);
  return record?.events === undefined ? record : { ...record, events: [] };
}

/** @throws Error for a value that is not an entity's record. */
export function recordIn({ value }: Pick<KeyValueOutcome, 'value'>): EntityRecord | undefined {
  if (value === null) return undefined;
  const record = decodeEntityRecord(value);
  if (!record.ok) throw new Error(record.reason);
  return record.value;
}

/** @throws BadRequest */
export function refuseUnanswered({ code, reason = 'try again' }: ClientAnswer): void {
  if (code === KeyValueCode.invalidInput) throw new BadRequest(reason);
  if (code === KeyValueCode.mustRetry) throw new BadRequest(reason, 503);
}
