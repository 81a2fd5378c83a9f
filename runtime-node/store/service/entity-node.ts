/** The node's interface for one caller's queries about entities. */

import { entityNamed, type AnyEntity, type Entity } from '../../../core/machine/entity.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { EntityChanges } from '../watches/entity-changes.js';
import type { FanOut } from '../watches/fan-out.js';
import type { EntityAccess } from './entity-access.js';
import type { Request } from './entity-reads.js';

export interface EntityNode {
  readonly entities: readonly AnyEntity[];
  readonly partitions: number;
  /** The raw request function. It checks no permissions, and does not ask `authorize`. */
  readonly request: Request;
  readonly changes: EntityChanges | undefined;
  readonly fanOut: FanOut | undefined;
  /** Checks the caller's permission to read entities. @param name `NAME/ID`, or a prefix of it. @throws AccessRefused */
  readonly requireRead: (name: string) => void;
  /** Runs the entity type's `authorize`. A query must pass both this and `requireRead`. */
  readonly access: EntityAccess;
}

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
