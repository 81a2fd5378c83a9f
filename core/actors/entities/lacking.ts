/** The stored types and versions of entities for which this node has no code. */

import { mapForEach, mapGet, mapSet } from '../../collections/ordered-map.js';
import { forEachLoaded } from '../../collections/paged-map.js';
import { lacksCode } from '../../entities/errors.js';
import type { EntityRecord } from '../../entities/record.js';
import { entityNamed } from '../../machine/entity.js';
import {
  describeEntityKey,
  ENTITY_KEY_PREFIX,
  isEntityKey,
  parseEntityKey,
} from '../../operations/entity-command.js';
import type { Contents } from '../../partition/contents.js';
import { isLive } from '../../partition/mvcc/key-history.js';
import { RUN_IN_PREVIOUS } from '../../workflows/previous-code.js';
import { statusOf } from '../../workflows/run-state.js';
import { codeOfWorkflow } from '../../workflows/workflow.js';
import type { Turn } from '../turn.js';
import { runIn } from './admission.js';
import type { Entities } from './state.js';

export interface LackingCode {
  /** The name of the entity type. */
  readonly name: string;
  /** The reason, including the remedy. */
  readonly reason: string;
}

/** Records that this node lacks the code for the type of this entity. Only the first reason for each type is kept. */
export function noteLack(own: Entities, key: string, reason: string): void {
  const { name } = parseEntityKey(key);
  if (mapGet(own.lacking, name) === undefined) own.lacking = mapSet(own.lacking, name, reason);
}

/** Records the lack if the record has a run that can go on, and its workflow no longer has the run's version. */
export function noteLackOfVersion({ options }: Turn, own: Entities, key: string, record: EntityRecord): void {
  const entity = entityNamed(options.entities?.types, parseEntityKey(key).name);
  const code = entity && codeOfWorkflow(entity);
  if (code === undefined) return;
  const run = runIn(record);
  const { version = 0 } = run;
  const status = statusOf(run);
  if (status === undefined || status === 'done' || status === 'cancelled' || version in code.runs) return;
  const reason = lacksCode(`this run began with version ${version}: keep its ${RUN_IN_PREVIOUS}`);
  noteLack(own, key, `${describeEntityKey(key)}: ${reason}`);
}

/** The types without code that the node has met in the partitions that it has led. Only a restart empties this list. */
export function lackingCode(entities: Entities | undefined): readonly LackingCode[] {
  const found: LackingCode[] = [];
  if (entities !== undefined)
    mapForEach(entities.lacking, (name, reason) => void found.push({ name, reason }));
  return found;
}

/** The maximum number of entries that are scanned for a live entity of a type without code. */
const LOOKED_AT = 64;

/**
 * The entity types that have live entities in this replica, but are not among `hosted`. Reads the keys directly, so it also finds
 * idle entities, and works without the entities actor.
 */
export function unhostedTypes(
  { keys }: Contents,
  hosted: readonly { readonly name: string }[],
): readonly string[] {
  const found: string[] = [];
  for (let from: string | undefined = ENTITY_KEY_PREFIX; from !== undefined;) {
    const start: string = from;
    let [name, seen]: [string | undefined, number] = [undefined, 0];
    const visit = (key: string, lives: boolean): boolean => {
      if (key < start) return true;
      if (!isEntityKey(key) || (name ??= parseEntityKey(key).name) !== parseEntityKey(key).name) return false;
      if (hosted.some((type) => type.name === name)) return false;
      if (lives) found.push(name);
      return !lives && (seen += 1) < LOOKED_AT;
    };
    forEachLoaded(
      keys,
      start,
      // A key with a time to live belongs to a destroyed entity, so it does not count as live.
      (key, entry) => visit(key, isLive(entry) && entry.expiresMs === 0),
      ({ first, count, census, timed }) => visit(first, !timed && (census?.live ?? count) === count),
    );
    // Skip to the next type: `;` is the character after `:`, which ends the type's name in a key.
    from = name === undefined ? undefined : `${ENTITY_KEY_PREFIX}${String(name)};`;
  }
  return found;
}
