/** The last messages of an erased entity, so that no caller waits for it for ever. Its key is deleted when they are delivered. */

import { dataCodec } from '../data/codec.js';
import type { Entity } from '../machine/entity.js';
import type { EntityInput } from './input.js';
import { messageId } from './message-ids.js';
import { isOwnItem, type EntityRecord, type Outgoing } from './record.js';
import { ERASURE, type Erasure } from './workflow-host.js';

/**
 * The outbox of an entity that is being erased. It keeps the results for its callers and, for a workflow run, the notices to its
 * parents and children.
 */
export function outboxAfterErasure(
  entity: Entity,
  { state, outbox = [] }: EntityRecord,
  { id, ids }: EntityInput,
): readonly Outgoing[] {
  const run = (entity as { readonly [ERASURE]?: Erasure })[ERASURE];
  const kept = outbox.filter(
    (item) => !isOwnItem(item) || (item.kind === 'send' && run?.keeps(item.message)),
  );
  const notices = state === null ? [] : (run?.notices(id, state) ?? []);
  const added = notices.map(({ to, message }, i): Outgoing => ({
    kind: 'send',
    id: messageId(ids, i + 1),
    to,
    message: dataCodec().encode(message),
    next: null,
  }));
  return [...kept, ...added];
}
