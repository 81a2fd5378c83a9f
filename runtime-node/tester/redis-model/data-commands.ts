/** All commands of the model of Redis that work on keys. */

import type { Commands } from './arguments.js';
import { COLLECTION_COMMANDS } from './collections.js';
import { KEY_COMMANDS } from './keys.js';
import { LIST_COMMANDS } from './lists.js';
import { SORTED_SET_COMMANDS } from './sorted-sets.js';
import { GROUP_COMMANDS } from './stream-groups.js';
import { STREAM_COMMANDS } from './streams.js';
import { STRING_COMMANDS } from './strings.js';

export const DATA_COMMANDS: Commands = {
  ...KEY_COMMANDS,
  ...STRING_COMMANDS,
  ...COLLECTION_COMMANDS,
  ...LIST_COMMANDS,
  ...SORTED_SET_COMMANDS,
  ...STREAM_COMMANDS,
  ...GROUP_COMMANDS,
};
