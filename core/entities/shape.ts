/**
 * A handler does not get a state that was stored for another `initial`, unless `migrate` has converted it. A missing field would
 * otherwise be stored as `NaN`.
 *
 * A handler may delete a field, or give it another kind. So a state alone cannot show that the code has changed, and each record has the
 * digest of the shape of the `initial` for which it was written.
 */

import { decodeOrThrow } from '../data/codec.js';
import { mixText } from '../data/digest.js';
import type { Entity } from '../machine/entity.js';
import { describeOtherShape, shapeOfState, type Shape } from '../machine/shape.js';
import type { EntityRecord } from './record.js';

interface InitialShape {
  readonly shape: Shape;
  readonly digest: number;
}

const shapes = new WeakMap<Entity, InitialShape>();

function initialShapeOf(entity: Entity): InitialShape {
  const known = shapes.get(entity);
  if (known !== undefined) return known;
  const { codec, initial } = entity;
  // A codec may leave out a field that is undefined.
  const shape = shapeOfState(decodeOrThrow(codec, codec.encode(initial), 'initial') as object);
  const sorted = shape.toSorted(([a], [b]) => (a < b ? -1 : 1));
  const found = { shape, digest: mixText(0, JSON.stringify(sorted)) >>> 0 || 1 };
  shapes.set(entity, found);
  return found;
}

/**
 * Returns the `shape` of the next record.
 *
 * @param state that of `record`, as the handler would get it.
 * @throws Error if it does not fit `initial`.
 */
export function checkShape(entity: Entity, record: EntityRecord, state: object): number {
  const { shape, digest } = initialShapeOf(entity);
  const isMigrated = record.version < entity.version && entity.migrate !== undefined;
  if (record.shape === digest || record.state === null || isMigrated) return digest;
  // A field that `initial` lacks may be optional. A record without a digest may be of this very code, so only a missing field counts there.
  const stored: Shape = shapeOfState(state)
    .filter(([field]) => shape.some(([name]) => name === field))
    .map(([field, kind]) => [field, record.shape === undefined ? null : kind]);
  const problem = describeOtherShape(entity.name, { version: record.version, shape: stored }, shape);
  if (problem === undefined) return digest;
  throw new Error(
    `${problem}. Deploy it with a \`version\` above ${record.version} and a \`migrate\` that converts such a state, such as \`(old) => ({ ...initial, ...old })\``,
  );
}
