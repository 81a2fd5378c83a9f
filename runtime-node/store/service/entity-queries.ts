/** Subscriptions and lists of entities, from their parameters to their JSON. REST and the embedded node share this. */

import { toBase64 } from '../../../core/data/base64.js';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { writeValue } from '../../../core/data/tagged-json.js';
import { entityNamed, type AnyEntity, type Entity } from '../../../core/machine/entity.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { BadRequest } from '../../support/problem.js';
import type { EntityChanges } from '../watches/entity-changes.js';
import { readEvents, type Request } from './entity-events.js';
import { readIds } from './entity-ids.js';

export interface EntityNode {
  readonly entities: readonly AnyEntity[];
  readonly partitions: number;
  /** It checks no permissions. */
  readonly request: Request;
  readonly changes: EntityChanges | undefined;
  /** @param name `NAME/ID`, or the beginning of one. @throws AccessRefused */
  readonly requireRead: (name: string) => void;
}

type Query = Readonly<Record<string, unknown>>;

export const ENTITY_QUERIES: Readonly<Record<string, (node: EntityNode, query: Query) => Promise<string>>> = {
  async '/v1/entity-events'(node, query) {
    const { name, id, after, encoded } = textsIn(query, ['name', 'id', 'after', 'encoded']);
    node.requireRead(`${name}/${id}`);
    const { codec } = hostedEntity(node.entities, name);
    if (!/^(-1|\d{0,15})$/.test(after)) throw new BadRequest('after must be a revision, or -1 for the start');
    const page = await readEvents(
      node.request,
      node.changes,
      entityKey(name, id),
      after === '' ? undefined : Number(after),
    );
    // The request may have waited.
    node.requireRead(`${name}/${id}`);
    const events = page.events.map(({ revision, event }) => ({
      revision,
      event: encoded === 'true' ? toBase64(event) : decodeOrThrow(codec, event, 'an event'),
    }));
    return writeValue({ ...page, events }, 'answer');
  },
  async '/v1/entity-ids'(node, query) {
    const wanted = textsIn(query, ['name', 'prefix', 'cursor']);
    node.requireRead(`${wanted.name}/${wanted.prefix}`);
    hostedEntity(node.entities, wanted.name);
    return JSON.stringify(await readIds(node.request, node.partitions, wanted));
  },
};

/** @throws BadRequest */
export function hostedEntity(entities: readonly AnyEntity[], name: string): Entity {
  const entity = entityNamed(entities, name);
  if (entity !== undefined) return entity;
  const names = entities.map((known) => known.name).join(', ') || 'none';
  throw new BadRequest(
    `this node hosts no entity "${name}" (it hosts: ${names}); start it with --system and the file that exports it`,
    404,
  );
}

/** A parameter that is absent is empty. @throws BadRequest */
export function textsIn<Name extends string>(query: Query, names: readonly Name[]): Record<Name, string> {
  for (const name of Object.keys(query)) {
    if (!names.includes(name as Name) || typeof query[name] !== 'string')
      throw new BadRequest(
        `${JSON.stringify(name.slice(0, 100))} is unknown, or no single text: this route takes ${names.join(', ')}`,
      );
  }
  return Object.fromEntries(names.map((name) => [name, query[name] ?? ''])) as Record<Name, string>;
}
