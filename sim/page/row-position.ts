/** The moment to which a row of a story leads. */

import type { PageRow, Position } from './protocol.js';

export function positionOf({ step = 0, line = step, atUs }: PageRow): Position {
  return { n: line, ...(atUs !== undefined && { atUs }) };
}
