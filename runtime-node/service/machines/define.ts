/** `defineSystem`, with the defaults that `wavetank serve` has too. */

import { dataCodec } from '../../../core/data/codec.js';
import { fieldsOf } from '../../../core/machine/definition-fields.js';
import { defineSystem as defineForAnyHost, type Definition } from '../../../sim/system/define.js';
import type { System } from '../../../sim/system/system.js';

/**
 * Defines a system: your machine with its clients and properties. Messages and records use `dataCodec()`, unless it names other
 * codecs.
 */
export function defineSystem<Settings, State, Message, Request, Answer, Stored, Input = Request>(
  definition: Definition<Settings, State, Message, Request, Answer, Stored, Input>,
): System<Settings, State, Message, Request, Answer, Stored> {
  return defineForAnyHost<Settings, State, Message, Request, Answer, Stored, Input>({
    messageCodec: dataCodec(),
    storedCodec: dataCodec(),
    ...fieldsOf(definition),
  });
}
