/**
 * Applies an entity's `authorize` function to one caller. Every route that reaches entities goes through this, after the
 * permission check.
 *
 * A life of an entity lasts from its creation to `destroy`. The newest state decides access to all revisions of the present life.
 * For a life that has ended, its last state decides, so that nobody can read its history by creating an entity with the same id.
 */

import { decodeCaller, encodeCaller, isForbidden } from '../../../core/entities/authorize.js';
import { stateInRecord } from '../../../core/entities/handle.js';
import { isDestroyed, NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import {
  entityKey,
  isEntityKey,
  parseEntityKey,
  pathOfEntity,
} from '../../../core/operations/entity-command.js';
import {
  KeyValueCode,
  type GetOperation,
  type KeyValueOutcome,
} from '../../../core/operations/key-value-command.js';
import { refusal, refusalOf } from '../../../core/operations/operation.js';
import { encodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { Asker } from './asker.js';
import type { Authorizer } from './authorizer.js';
import { createEntityReads, recordIn, type EntityReads, type Request } from './entity-reads.js';

/** Each function throws `AccessRefused`, or `BadRequest` with status 503. */
export interface EntityAccess {
  /** Adds the caller to messages, and authorizes reads of entities. Other operations pass through. */
  readonly request: Request;
  requireList(name: string, prefix: string): void;
  /** Throws unless the caller may read, or subscribe to, this revision. @param revision undefined for the entity's present state. */
  requireRevision(
    type: 'read' | 'subscribe',
    reads: EntityReads,
    revision: number | undefined,
  ): Promise<void>;
}

/** The maximum number of later revisions that are read to find out whether the entity was destroyed after an old revision. */
export const MAX_SEARCHED: number = 1_024;
const READS_AT_ONCE = 16;

/** @param request the raw request function, which checks nothing. */
export function entityAccess(authorizer: Authorizer, asker: Asker, request: Request): EntityAccess {
  /** The entity type whose `authorize` decides about the key; undefined if there is none. */
  function judgeOf(key: string): Entity | undefined {
    const { name } = parseEntityKey(key);
    const caller = asker.callerFor(pathOfEntity(key));
    if (caller?.isOperator === true) return undefined;
    const entity = entityNamed(authorizer.entities, name);
    if (entity === undefined && caller !== undefined)
      throw new BadRequest(`this node hosts no entity "${name}", so it cannot tell who may read it`, 503);
    return entity?.authorize === undefined ? undefined : entity;
  }

  function whyRefused(
    type: 'read' | 'subscribe',
    entity: Entity,
    key: string,
    record: EntityRecord,
  ): string | undefined {
    if (record.version > entity.version)
      throw new BadRequest(
        `this node has older code of "${entity.name}" than its state: ask another node`,
        503,
      );
    const caller = asker.callerFor(pathOfEntity(key));
    const { id } = parseEntityKey(key);
    return authorizer.whyRefused(entity, key, caller, () => ({
      type,
      id,
      state: stateInRecord(entity, record),
    }));
  }

  async function requireRevision(
    type: 'read' | 'subscribe',
    reads: EntityReads,
    revision: number | undefined,
  ): Promise<void> {
    const { key } = reads;
    const entity = judgeOf(key);
    if (entity === undefined) return;
    const require = (record: EntityRecord | undefined): void => {
      const reason = whyRefused(type, entity, key, record ?? NO_ENTITY_RECORD);
      if (reason !== undefined) throw asker.deny(reason);
    };
    const newest = await reads.newest();
    if (revision === undefined) return require(newest.record);
    const wanted = await reads.at(revision);
    if (wanted === undefined) return require(newest.record);
    // The revision that destroys an entity has the last message and its events, but no state. So the state of the previous
    // revision decides.
    const own = isDestroyed(wanted) ? await reads.at(wanted.follows ?? revision - 1) : wanted;
    if (isDestroyed(wanted) || revision === newest.revision) return require(own);
    const [byOwn, byNewest] = [wanted, newest.record].map((record) =>
      whyRefused(type, entity, key, record ?? NO_ENTITY_RECORD),
    );
    const haveStates = wanted.state !== null && (newest.record?.state ?? null) !== null;
    // If the wanted and the newest state give the same decision, there is no need to find out whether the entity was destroyed
    // between them.
    if (haveStates && byOwn === undefined && byNewest === undefined) return;
    if (haveStates && byOwn !== undefined && byNewest !== undefined) throw asker.deny(byNewest);
    const last = await lastOfLife(reads, wanted, revision, newest.revision);
    if (last !== undefined) return require(last);
    throw asker.deny(
      byNewest ??
        `\`authorize\` of "${entity.name}" cannot judge revision ${revision}, which is too old for this caller: read the state, and go on from its revision`,
    );
  }

  async function read(call: ClientCall, operation: GetOperation): Promise<ClientAnswer> {
    const answer = (await request(call)) as ClientAnswer & KeyValueOutcome;
    if (answer.code === KeyValueCode.invalidInput || answer.code === KeyValueCode.mustRetry) return answer;
    const { key, revision, at, mode, ephemeral } = operation;
    const isNewest = [revision, at, mode, ephemeral].every((field) => field === undefined);
    const reads = createEntityReads(request, key, isNewest ? answer : undefined);
    const record = recordIn(answer);
    try {
      await requireRevision('read', reads, record === undefined ? undefined : answer.revision);
    } catch (error) {
      if (error instanceof BadRequest && error.status === 503)
        return { ...refusalOf(operation, 'mustRetry'), reason: error.message };
      // The caller may not read the destroyed entity's last record. It gets the same answer as for an id that was never used.
      if (!isNewest || record === undefined || !isDestroyed(record)) throw error;
      await requireRevision('read', reads, undefined);
      return refusal(KeyValueCode.doesNotExist);
    }
    const sender = decodeCaller(record?.caller);
    if (record === undefined || sender?.claims === undefined) return answer;
    // A reader must not see the claims of the sender.
    return {
      ...answer,
      value: encodeEntityRecord({ ...record, caller: encodeCaller({ user: sender.user }) }),
    };
  }

  async function send(call: ClientCall, key: string): Promise<ClientAnswer> {
    const caller = asker.callerFor(pathOfEntity(key));
    const operation = { ...call.operation, ...(caller && { caller: encodeCaller(caller) }) };
    const answer = await request({ ...call, operation });
    if (answer.code === KeyValueCode.invalidInput && isForbidden(answer.reason))
      throw asker.deny(String(answer.reason));
    return answer;
  }

  return {
    requireRevision,
    request(call, isWanted) {
      const { operation } = call;
      if (operation.type === 'AskEntity') return send(call, operation.key);
      return operation.type === 'Get' && isEntityKey(operation.key)
        ? read(call, operation)
        : request(call, isWanted);
    },
    requireList(name, prefix) {
      const key = entityKey(name, prefix);
      const entity = judgeOf(key);
      const caller = asker.callerFor(pathOfEntity(key));
      const reason = entity && authorizer.whyRefused(entity, key, caller, () => ({ type: 'list', prefix }));
      if (reason !== undefined) throw asker.deny(reason);
    },
  };
}

/**
 * The last record before the entity was next destroyed after this revision, or the newest record if it was not. Undefined if the
 * search exceeds `MAX_SEARCHED`, or meets a revision that retention has removed.
 */
async function lastOfLife(
  reads: EntityReads,
  first: EntityRecord,
  revision: number,
  newest: number,
): Promise<EntityRecord | undefined> {
  let last = first;
  for (let next = revision + 1; next <= newest; next += READS_AT_ONCE) {
    if (next - revision > MAX_SEARCHED) return undefined;
    const count = Math.min(READS_AT_ONCE, newest + 1 - next);
    for (const record of await Promise.all(Array.from({ length: count }, (_, i) => reads.at(next + i)))) {
      if (record === undefined) return undefined;
      if (isDestroyed(record)) return last;
      last = record;
    }
  }
  return last;
}
