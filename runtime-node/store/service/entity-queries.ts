/** Subscriptions and lists of entities, from their parameters to their JSON. REST and the embedded node share this. */

import { writeValue } from '../../../core/data/tagged-json.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { awaitPage } from './entity-events.js';
import { readIds } from './entity-ids.js';
import { hostedEntity, type EntityNode } from './entity-node.js';

type Query = Readonly<Record<string, unknown>>;

export const ENTITY_QUERIES: Readonly<Record<string, (node: EntityNode, query: Query) => Promise<string>>> = {
  async '/v1/entity-events'(node, query) {
    const { name, id, after, encoded } = textsIn(query, ['name', 'id', 'after', 'encoded']);
    if (!/^(-1|\d*)$/.test(after) || !Number.isSafeInteger(Number(after)))
      throw new BadRequest('after must be a revision, or -1 for the start');
    const wanted = {
      name,
      id,
      after: after === '' ? undefined : Number(after),
      isEncoded: encoded === 'true',
    };
    return writeValue(await awaitPage(node, wanted), 'answer');
  },
  async '/v1/entity-ids'(node, query) {
    const wanted = textsIn(query, ['name', 'prefix', 'cursor']);
    node.requireRead(`${wanted.name}/${wanted.prefix}`);
    hostedEntity(node.entities, wanted.name);
    node.access.requireList(wanted.name, wanted.prefix);
    return JSON.stringify(await readIds(node.request, node.partitions, wanted));
  },
};

/** Reads the named query parameters as strings; an absent one is empty. @throws BadRequest for an unknown or repeated parameter. */
export function textsIn<Name extends string>(query: Query, names: readonly Name[]): Record<Name, string> {
  for (const name of Object.keys(query)) {
    if (!names.includes(name as Name) || typeof query[name] !== 'string')
      throw new BadRequest(
        `${JSON.stringify(name.slice(0, 100))} is unknown, or no single text: this route takes ${names.join(', ')}`,
      );
  }
  return Object.fromEntries(names.map((name) => [name, query[name] ?? ''])) as Record<Name, string>;
}
