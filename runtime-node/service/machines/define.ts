/** `defineSystem`, with the defaults that `wavetank serve` has too. */

import { dataCodec } from '../../../core/data/codec.js';
import { fieldsOf } from '../../../core/machine/definition-fields.js';
import { defineSystem as defineForAnyHost } from '../../../sim/system/define.js';
import type { Definition } from '../../../sim/system/definition.js';
import type { DefinitionWithRoles, SystemWithRoles } from '../../../sim/system/role-types.js';
import type { System } from '../../../sim/system/system.js';

/** Defines a system whose nodes have roles, such as a master and its replicas. */
export function defineSystem<Settings, Name extends string, Given, Request, Answer, Input = Request>(
  definition: DefinitionWithRoles<Settings, Name, Given, Request, Answer, Input>,
): SystemWithRoles<Settings, Given, Request, Answer>;
/**
 * Defines a system: your machine with its clients and properties. Messages and records use `dataCodec()`, unless it names other
 * codecs.
 */
export function defineSystem<Settings, State, Message, Request, Answer, Stored, Input = Request>(
  definition: Definition<Settings, State, Message, Request, Answer, Stored, Input>,
): System<Settings, State, Message, Request, Answer, Stored>;
export function defineSystem(definition: object): object {
  const codecs = { messageCodec: dataCodec(), storedCodec: dataCodec() };
  return defineForAnyHost({ ...codecs, ...fieldsOf(definition) } as Definition<
    unknown,
    unknown,
    unknown,
    unknown,
    unknown,
    unknown
  >);
}
