/** Checks the keys of entities. */

import { ENTITY_NAME } from '../machine/definition-fields.js';
import { isEntityKey, MAX_ENTITY_ID_LENGTH, parseEntityKey } from './entity-command.js';
import { problemWithName } from './validate-name.js';

export function problemWithEntityKey(key: string): string | undefined {
  const { name, id } = parseEntityKey(key);
  if (!isEntityKey(key) || !ENTITY_NAME.test(name))
    return 'the name of an entity has 1 to 64 letters, digits, "-" and "_"';
  if (id.length > MAX_ENTITY_ID_LENGTH) {
    return `the id of an entity has at most ${MAX_ENTITY_ID_LENGTH} characters, but this one has ${id.length}`;
  }
  return problemWithName('id of the entity', id);
}
