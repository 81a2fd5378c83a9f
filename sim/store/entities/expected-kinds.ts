/**
 * The kinds of message that a sweep should reach. The kinds that clients send are read from the entity's schema and from samples
 * of `messages`. TypeScript's types are gone at run time, so a kind that only handlers or timers send is known only if the user
 * lists it.
 */

import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import { admitMessage } from '../../../core/entities/client-message.js';
import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import { PropertyBroken } from '../../world/state.js';
import { drawMessage } from './handlers.js';
import { kindOf, kindOfMessage, NO_KIND } from './kinds.js';

/** By the name of an entity: all kinds of its messages and timers. */
export type DeclaredKinds = Readonly<Record<string, readonly string[]>>;

const SAMPLES = 1_000;
/** If the sampled messages have more distinct kinds than this, the names are taken to be random data, and none of them is expected. */
const MAX_SAMPLED_KINDS = 50;
const MAX_DEPTH = 8;

export function expectedKinds(entity: Entity, declared: readonly string[]): readonly string[] {
  const kinds = new Set([...declared, ...kindsInSchema(entity), ...kindsInSamples(entity)]);
  kinds.delete(NO_KIND.name);
  return [...kinds];
}

export function problemWithKinds(entities: readonly Entity[], kinds: DeclaredKinds): string | undefined {
  const example = "such as `kinds: { account: ['Deposit', 'Credit'] }`";
  if (typeof kinds !== 'object' || kinds === null) return `kinds must be an object, ${example}`;
  for (const [name, list] of Object.entries(kinds)) {
    if (entityNamed(entities, name) === undefined)
      return `kinds names "${name}", which is no entity of the system: use the \`name\` of one, ${example}`;
    if (!Array.isArray(list) || !list.every((type) => kindOf({ type, other: 0 }).isType))
      return `the kinds of "${name}" must be a list of short names that begin with a letter, ${example}`;
  }
  return undefined;
}

function kindsInSamples(entity: Entity): readonly string[] {
  if (entity.messages === undefined) return [];
  const kinds = new Set<string>();
  try {
    for (let seed = 0; seed < SAMPLES; seed += 1) {
      const message = admitMessage(entity, drawMessage(entity, NO_ENTITY_RECORD, seed));
      if (
        typeof message !== 'string' &&
        kinds.add(kindOfMessage(entity, message).name).size > MAX_SAMPLED_KINDS
      )
        return [];
    }
  } catch (error) {
    // A generator that throws is ignored here, because the runs report it.
    if (!(error instanceof PropertyBroken)) throw error;
  }
  return [...kinds];
}

/** The parts of JSON Schema that tell kinds apart. */
interface JsonSchema {
  readonly $ref?: string;
  readonly $defs?: Readonly<Record<string, JsonSchema>>;
  readonly anyOf?: readonly JsonSchema[];
  readonly oneOf?: readonly JsonSchema[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: unknown;
}

/** The interface that Standard JSON Schema adds to a schema. */
interface Convertible {
  readonly jsonSchema?: {
    output(options: { readonly target: string; readonly libraryOptions: object }): JsonSchema;
  };
}

function kindsInSchema({ schema }: Entity): readonly string[] {
  let root: JsonSchema | undefined;
  try {
    // With this option, Zod passes over a field that JSON Schema cannot describe, such as a big integer.
    const libraryOptions = { unrepresentable: 'any' };
    root = (schema?.['~standard'] as Convertible | undefined)?.jsonSchema?.output({
      target: 'draft-2020-12',
      libraryOptions,
    });
  } catch {
    // The standard lets a library throw for a schema that it cannot convert.
  }
  return root === undefined ? [] : examplesOf(root, root, 0).map((example) => kindOf(example).name);
}

/** One example for each alternative of the schema, with only the fields that decide its kind. */
function examplesOf(schema: JsonSchema, root: JsonSchema, depth: number): readonly unknown[] {
  const { $ref, properties = {} } = schema;
  if (depth > MAX_DEPTH) return [];
  const parts =
    $ref === undefined ? (schema.anyOf ?? schema.oneOf) : [root.$defs?.[$ref.replace('#/$defs/', '')] ?? {}];
  if (parts !== undefined) return parts.flatMap((part) => examplesOf(part, root, depth + 1));
  if (schema.const !== undefined) return [schema.const];
  if (schema.enum !== undefined) return schema.enum;
  if (properties['type'] !== undefined)
    return examplesOf(properties['type'], root, depth + 1).map((type) => ({ type, other: 0 }));
  return schema.additionalProperties === false ? [properties] : [];
}
