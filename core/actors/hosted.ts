/** Which messages to entities this node can handle. */

import { admitMessage, digestOfMessage } from '../entities/client-message.js';
import { entityNamed } from '../machine/entity.js';
import type { Operation } from '../operations/command.js';
import { parseEntityKey } from '../operations/entity-command.js';
import type { NodeOptions } from '../settings/options.js';
import type { Turn } from './turn.js';

/**
 * Why this node cannot handle a message to an entity: it has no code for the type, or the message is too large. Undefined if it
 * can, and for other operations.
 */
export function whyNotHosted({ entities, node }: NodeOptions, operation: Operation): string | undefined {
  if (operation.type !== 'AskEntity') return undefined;
  const { name } = parseEntityKey(operation.key);
  const entity = entityNamed(entities?.types, name);
  if (entity === undefined) {
    const names = entities?.types.map((type) => type.name).join(', ') ?? 'none';
    return `node ${node} hosts no entity "${name}" (it hosts: ${names}); start every node with --system and the file that exports it`;
  }
  const { length } = operation.message;
  if (length <= entity.maxBytes || operation.envelope !== undefined) return undefined;
  return `the message has ${length} bytes, and the limit of "${name}" is ${entity.maxBytes}: send less, or raise its maxBytes`;
}

/**
 * Validates the message against the entity's schema. Returns the operation with the parsed message, or the reason for the
 * refusal. Only the node that the client contacts does this.
 */
export function admitted(turn: Turn, operation: Operation): Operation | string {
  if (operation.type !== 'AskEntity' || operation.envelope !== undefined) return operation;
  const entity = entityNamed(turn.options.entities?.types, parseEntityKey(operation.key).name);
  if (entity === undefined) return operation;
  const message = admitMessage(entity, operation.message);
  if (typeof message === 'string') return message;
  if (entity.schema === undefined) return operation;
  return { ...operation, message, sentDigest: digestOfMessage(entity, operation.message) };
}
