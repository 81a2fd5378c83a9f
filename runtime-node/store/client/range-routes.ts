/** The key ranges of the cluster's routing map. They say which partition has a key, in a key space that is divided into ranges. */

import { firstWhere } from '../../../core/collections/binary-search.js';
import { asObjects, numberIn, textIn } from './rest-fields.js';
import { type Fields } from '../../service/client/json-body.js';

export interface RoutedRange {
  /** The bounds of the range. An empty string means that the range has no bound on that side. */
  readonly start: string;
  readonly end: string;
  readonly partition: number;
  readonly generation: number;
}

/** The ranges of each key space, in key order. */
export type RangeRoutes = ReadonlyMap<string, readonly RoutedRange[]>;

export function readRangeRoutes(map: Fields): RangeRoutes {
  const spaces = asObjects(map['keySpaces']).filter((space) => space['routingMode'] !== 'Hash');
  return new Map(
    spaces.map((space) => [textIn(space, 'keySpace'), asObjects(space['ranges']).map(readRange)]),
  );
}

function readRange(range: Fields): RoutedRange {
  return {
    start: textIn(range, 'startKey'),
    end: textIn(range, 'endKey'),
    partition: numberIn(range, 'partitionId'),
    generation: numberIn(range, 'generation'),
  };
}

/** The range that contains the key; undefined if the ranges have a gap there. */
export function rangeOfKey(ranges: readonly RoutedRange[], key: string): RoutedRange | undefined {
  const range = ranges[firstWhere(ranges, ({ start }) => start > key) - 1];
  return range !== undefined && (range.end === '' || key < range.end) ? range : undefined;
}
