/** What a partition must remember of the keys and locks that it has removed. */

import { ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import type { PartitionState } from '../../../../core/partition/partition.js';
import { stateAt, type Timeline } from './timeline.js';

export type Floors = NonNullable<PartitionState['removed']>;

export const NO_FLOORS: Floors = { firstRevision: 0, firstToken: 0, until: ZERO_TIMESTAMP };

/** The timeline has one name, the empty one. */
export function floorsAt(floors: Timeline<Floors>, index: number): Floors {
  return stateAt(floors, '', index) ?? NO_FLOORS;
}
