/** Watches for a browser's `EventSource`: the request is in the query, and the id of each event says where to resume. */

import { wallMs, type NodeId } from '../../../core/machine/units.js';
import type { WatchCursor } from '../../../core/watches/cursor.js';
import type { WatchFrame } from '../../../core/watches/frames.js';
import { timestampJson } from '../client/rest-fields.js';
import type { OpenWatch } from '../watches/service.js';
import { BadRequest } from '../../adapter/support/problem.js';

/** The resume position in one partition. */
interface Position {
  cursor: WatchCursor;
  /** `entry` is the index of the newest log entry whose changes were sent, and `sent` is how many of its changes were sent. */
  entry: number;
  sent: number;
}

export type Positions = Map<number, Position>;

const TEXTS = ['scopeValue', 'startKey', 'endKey'];
const NUMBERS = ['scopeKind', 'capacity', 'durability'];
const POSITION = /^\d{1,16}(\.\d{1,16}){6}$/;

/** @throws BadRequest */
export function positionsIn(lastEventId: string | undefined): Positions {
  const positions: Positions = new Map();
  if (lastEventId === undefined || lastEventId === '') return positions;
  const [cluster = '', ...parts] = lastEventId.split('_');
  if (parts.length === 0 || !parts.every((part) => POSITION.test(part)))
    throw new BadRequest('Last-Event-ID is no id of a watch: send the id of the last event unchanged');
  for (const part of parts) {
    const [partition = 0, wall = 0, counter = 0, node = 0, index = 0, entry = 0, sent = 0] = part
      .split('.')
      .map(Number);
    const timestamp = { wall: wallMs(wall), counter, node: node as NodeId };
    const cursor = { partition, timestamp, index, ...(cluster !== '' && { cluster }) };
    positions.set(partition, { cursor, entry, sent });
  }
  return positions;
}

function idOf(positions: Positions): string {
  const all = [...positions.values()];
  const parts = all.map(({ cursor: { partition, timestamp, index }, entry, sent }) =>
    [partition, timestamp.wall, timestamp.counter, timestamp.node, index, entry, sent].join('.'),
  );
  return [all[0]?.cursor.cluster ?? '', ...parts].join('_');
}

/**
 * Converts the query to the body of the equivalent POST request.
 *
 * @throws BadRequest
 */
export function bodyOfQuery(query: URLSearchParams, positions: Positions): string {
  const body: Record<string, unknown> = { expiries: true };
  for (const [name, value] of query) {
    if (TEXTS.includes(name)) body[name] = value;
    else if (NUMBERS.includes(name)) body[name] = /^\d+$/.test(value) ? Number(value) : value;
    else if (name === 'keysOnly') body[name] = value === 'true' || (value === 'false' ? false : value);
    else if (name !== 'lastEventId')
      throw new BadRequest(
        `a watch has no parameter ${JSON.stringify(name)}: use ${[...TEXTS, ...NUMBERS].join(', ')}, keysOnly or lastEventId`,
      );
  }
  body['resumePartitions'] = [...positions.values()].map(({ cursor }) => ({
    partitionId: cursor.partition,
    timestamp: timestampJson(cursor.timestamp),
    index: cursor.index,
    cluster: cursor.cluster,
  }));
  return JSON.stringify(body);
}

export interface NumberedWatch extends OpenWatch {
  /** The `id:` line that precedes the event of a frame in the newest batch. */
  readonly idLineOf?: (frame: WatchFrame) => string;
}

/** Gives each event an id, and leaves out the changes that came before the id from which the watch resumes. */
export function numbered(watch: OpenWatch, positions: Positions): NumberedWatch {
  const lines = new Map<WatchFrame, string>();
  const toSkip = new Map([...positions].map(([partition, position]) => [partition, { ...position }]));

  function isNew(frame: WatchFrame): boolean {
    if (frame.type === 'Opened') {
      const before = new Map(positions);
      positions.clear();
      for (const cursor of frame.cursors)
        positions.set(cursor.partition, { entry: 0, sent: 0, ...before.get(cursor.partition), cursor });
    } else if (frame.type === 'Progress') {
      const position = positions.get(frame.cursor.partition);
      if (position !== undefined) position.cursor = { ...position.cursor, ...frame.cursor };
    } else if (frame.type === 'Change') {
      const [position, skipped] = [positions.get(frame.partition), toSkip.get(frame.partition)];
      if (skipped?.entry === frame.index && (skipped.sent -= 1) >= 0) return false;
      if (position === undefined) return true;
      position.sent = position.entry === frame.index ? position.sent + 1 : 1;
      position.entry = frame.index;
      position.cursor = { ...position.cursor, index: frame.index - 1 };
    } else return true;
    lines.set(frame, `id: ${idOf(positions)}\n`);
    return true;
  }

  return {
    type: 'Open',
    take() {
      lines.clear();
      return watch.take().filter(isNew);
    },
    close: () => watch.close(),
    idLineOf: (frame) => lines.get(frame) ?? '',
  };
}
