/** Erases a key or an entity by the steps of `core/partition/dead/erase.ts`. */

import { setTimeout as sleep } from 'node:timers/promises';

import { entityNamed } from '../../../core/machine/entity.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import {
  entityKey,
  isEntityKey,
  parseEntityKey,
  pathOfEntity,
  plainEnvelope,
} from '../../../core/operations/entity-command.js';
import { HoldCode, type HoldOutcome } from '../../../core/operations/hold-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { refusal } from '../../../core/operations/operation.js';
import { NO_ENTRY } from '../../../core/partition/dead/erase.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { addressIn } from '../protocol/entity-views.js';
import { answerOf, refusedAnswer, type EraseAnswer } from '../protocol/retention-answers.js';
import { otherCopies } from './copies.js';
import { ask, type RetentionNode } from './node.js';
import { failure } from './policies.js';

const TIMEOUT_MS = 8_000;
const PAUSE_MS = 50;
const READ: readonly number[] = [KeyValueCode.exists, KeyValueCode.got, KeyValueCode.doesNotExist];
const PARTNERS = 'the entities and outside services with which it has exchanged messages';

export async function eraseKey(node: RetentionNode, key: string): Promise<EraseAnswer> {
  const deadline = performance.now() + TIMEOUT_MS;
  const isEntity = isEntityKey(key);
  const name = isEntity ? `the entity ${JSON.stringify(pathOfEntity(key))}` : JSON.stringify(key);
  for (let hasDeleted = false; ;) {
    // Read first, so that the revision cannot belong to a value written after the erasure.
    const last = await ask(node, { type: isEntity ? 'Get' : 'Exists', key, tombstone: true });
    const isRead = READ.includes(last.code);
    const seen = !isRead
      ? last
      : last.code === KeyValueCode.got
        ? await destroy(node, key, last)
        : revisionIn(last);
    // A message that reaches the entity after this revision has been acknowledged. The next round tells its sender.
    const answer =
      typeof seen === 'number'
        ? await ask(node, {
            type: 'Delete',
            key,
            erases: true,
            ...(isEntity && { belowRevision: seen + 1 }),
          })
        : seen;
    const { code } = answer;
    hasDeleted ||= code === KeyValueCode.deleted;
    if (code === KeyValueCode.doesNotExist) {
      const { revision } = last as KeyValueOutcome;
      const missing = isEntity
        ? `there is no such entity: ${whyMissing(node, key)}`
        : `there is no such key: ${name} was never written, or retention has removed it`;
      const result =
        answer.reason === NO_ENTRY && !hasDeleted
          ? answerOf('Unchanged', missing)
          : answerOf('Done', `${name} and its history are erased`);
      const others = await otherCopies(node);
      // The answer for an entity has no revision. The revision only serves to erase values from the history of watches, which
      // never has the values of an entity.
      if (isEntity) return { ...result, copies: result.outcome === 'Done' ? [PARTNERS, ...others] : others };
      const namesakes = [...(await ephemeralCopy(node, key)), ...(await entityCopy(node, key))];
      return { ...result, revision, copies: [...namesakes, ...others] };
    }
    if (isRead && code === KeyValueCode.errored) {
      const remedy =
        'release it (`wavetank hold floor` shows the earliest held time), or erase it when it has ended';
      return refusedAnswer('Held', `a snapshot hold protects the history of ${name}: ${remedy}`);
    }
    if (code === KeyValueCode.invalidInput) return failure(answer, 'Unknown');
    if (performance.now() > deadline)
      return answerOf(
        'Unknown',
        `${name} is not erased yet: ${answer.reason ?? 'it is locked, or is written again and again'}`,
      );
    if (code !== KeyValueCode.deleted) await sleep(PAUSE_MS);
  }
}

/** -1 for a key that is not live. */
function revisionIn(answer: ClientAnswer): number {
  return answer.code === KeyValueCode.got ? (answer as KeyValueOutcome).revision : -1;
}

function whyMissing(node: RetentionNode, key: string): string {
  const { name } = parseEntityKey(key);
  const types = node.options.entities?.types ?? [];
  if (entityNamed(types, name) !== undefined)
    return `${JSON.stringify(pathOfEntity(key))} has never had a message, or is removed`;
  const known = types.map((type) => type.name).join(', ') || 'none';
  return `this node hosts no type ${JSON.stringify(name)}, so check the name. Its types: ${known}`;
}

/** Ends the timers and the calls of an entity. @returns the revision that may be deleted, or the refusal. */
async function destroy(node: RetentionNode, key: string, last: ClientAnswer): Promise<ClientAnswer | number> {
  // If this node has no code for the entity's type, none of its timers or calls run, so there is nothing to end.
  if (entityNamed(node.options.entities?.types, parseEntityKey(key).name) === undefined)
    return revisionIn(last);
  // Checks for snapshot holds first. A hold would refuse the erasure later, and the entity must then not have been destroyed.
  const floor = node.options.meta ? await ask(node, { type: 'GetFloor' }) : undefined;
  if (floor !== undefined && floor.code !== HoldCode.got) return refusal(KeyValueCode.mustRetry);
  if (((floor as HoldOutcome | undefined)?.live ?? 0) > 0) return refusal(KeyValueCode.errored);
  const envelope = plainEnvelope('erase', '');
  const answer = await ask(node, { type: 'AskEntity', key, message: new Uint8Array(0), envelope });
  if (answer.code === KeyValueCode.set) return undelivered(node, key);
  return answer.code === KeyValueCode.invalidInput
    ? answer
    : { ...refusal(KeyValueCode.mustRetry), reason: answer.reason ?? 'its leader has not loaded it' };
}

/**
 * Returns a refusal while the entity has undelivered messages to its callers, parent or children, because deleting its key would
 * lose them.
 */
async function undelivered(node: RetentionNode, key: string): Promise<ClientAnswer | number> {
  const answer = await ask(node, { type: 'Get', key });
  if (answer.code === KeyValueCode.doesNotExist) return revisionIn(answer);
  if (answer.code !== KeyValueCode.got) return refusal(KeyValueCode.mustRetry);
  const record = decodeEntityRecord((answer as KeyValueOutcome).value ?? new Uint8Array(0));
  if (!record.ok) return revisionIn(answer);
  const { state, outbox, rows } = record.value;
  if (state !== null) return refusal(KeyValueCode.mustRetry);
  if (outbox === undefined && (rows?.outbox ?? 0) === 0) return revisionIn(answer);
  const reason =
    'its state is gone, but a caller, a parent or a child has not been told yet. Try again, or look for the message with `wavetank entity stuck`';
  return { ...refusal(KeyValueCode.mustRetry), reason };
}

/** Adds a hint if an entity has the same name as the key, because the operator may have meant the entity with `erase user/ada`. */
async function entityCopy(node: RetentionNode, key: string): Promise<readonly string[]> {
  const address = addressIn(key);
  const found = address && (await ask(node, { type: 'Get', key: entityKey(address.name, address.id) }));
  return found?.code === KeyValueCode.got ? ['the entity of the same name: run `wavetank entity erase`'] : [];
}

async function ephemeralCopy(node: RetentionNode, key: string): Promise<readonly string[]> {
  const { code } = await ask(node, { type: 'Exists', key, ephemeral: true });
  return code === KeyValueCode.exists
    ? ['the ephemeral key of the same name: delete it with --ephemeral']
    : [];
}

/**
 * Removes a key's values from this node's watch history. A node without a replica of the key's partition never applies the
 * erasure, but may have received the values for its watches.
 */
export async function eraseFromWatches(
  node: RetentionNode,
  key: string,
  revision: number,
): Promise<EraseAnswer> {
  node.watches.erase(key, revision);
  return {
    ...answerOf('Done', 'the watch history of this node has no values of the key'),
    copies: await otherCopies(node),
  };
}
