/** A message to an entity, on its way to the leader. */

import type { AskEntityOperation } from '../../operations/entity-command.js';
import { text } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { bytes, readKeptValue } from '../schema/values.js';
import { checkedKey } from '../values.js';

export const ASK_ENTITY = message<AskEntityOperation>('AskEntity', {
  type: 'AskEntity',
  key: text(1, checkedKey),
  message: bytes(2, readKeptValue),
});
