/** The request ids under which the leader of the meta partition sends floors to partitions: their answers are recognized by them. */

import type { GroupId, LogIndex } from '../machine/units.js';
import { OWN_REQUEST_ID_PREFIX, type RequestId } from '../operations/command.js';

const FLOOR_REQUEST = `${OWN_REQUEST_ID_PREFIX}floor-`;

export function floorRequestId(position: LogIndex, group: GroupId): RequestId {
  return `${FLOOR_REQUEST}${position}-${group}` as RequestId;
}

/** The position of the floor that was sent under this id; undefined for another request. */
export function floorPositionIn(requestId: RequestId): number | undefined {
  if (!requestId.startsWith(FLOOR_REQUEST)) return undefined;
  return Number.parseInt(requestId.slice(FLOOR_REQUEST.length), 10);
}
