/** From a node's JSON to the outcome that it stands for. A missing field counts as the zero of its type. */

import type { KeyValueCode, KeyValueOutcome, PageItem } from '../../../core/operations/command.js';
import { KeyValueCode as Codes } from '../../../core/operations/command.js';
import type { HoldCode, HoldOutcome } from '../../../core/operations/hold-command.js';
import type { LockCode, LockOutcome } from '../../../core/operations/lock-command.js';
import type {
  SequenceAllocation,
  SequenceCode,
  SequenceOutcome,
  SequenceRecord,
} from '../../../core/operations/sequence-command.js';
import type { BatchRequest, BatchOutcome, MirrorPageOutcome, RangeOutcome } from './port.js';
import {
  asObjects,
  bytesIn,
  endIn,
  numberIn,
  reasonIn,
  revisionIn,
  textIn,
  timestampIn,
} from './rest-fields.js';
import { asObject, type Fields } from '../../service/client/json-body.js';

type Explained<Outcome> = Outcome & { readonly reason?: string };

export function readKeyValue(fields: Fields): Explained<KeyValueOutcome> {
  return {
    code: numberIn(fields, 'type') as KeyValueCode,
    revision: revisionIn(fields),
    value: bytesIn(fields, 'value'),
    lastModified: timestampIn(fields, 'lastModified'),
    ...endIn(fields),
    ...reasonIn(fields),
  };
}

export function readPage(fields: Fields): Explained<RangeOutcome> {
  const { nextCursor } = fields;
  return {
    code: numberIn(fields, 'type'),
    items: asObjects(fields['items']).map(readItem),
    hasMore: fields['hasMore'] === true,
    cursor: typeof nextCursor === 'string' ? nextCursor : null,
    ...reasonIn(fields),
  };
}

export function readMirrorPage(fields: Fields): Explained<MirrorPageOutcome> {
  const page = readPage(fields);
  return { ...page, hasMore: page.cursor !== null, at: timestampIn(fields, 'timestamp') };
}

function readItem(fields: Fields): PageItem {
  return {
    key: textIn(fields, 'key'),
    value: bytesIn(fields, 'value'),
    revision: revisionIn(fields),
    lastModified: timestampIn(fields, 'lastModified'),
    ...endIn(fields),
  };
}

/** Matches rows to items. Rows arrive in any order; the rows of a key that was requested several times are used in order of arrival. */
export function batchReader(items: BatchRequest['items']): (fields: Fields) => Explained<BatchOutcome> {
  return (fields) => {
    const found = new Map<string, KeyValueOutcome[]>();
    for (const row of asObjects(fields['items'])) {
      const place = placeOf(textIn(row, 'key'), row['durability'] === 0);
      found.set(place, [...(found.get(place) ?? []), readKeyValue(row)]);
    }
    const code = numberIn(fields, 'type');
    const rows = items.map(
      ({ key, ephemeral }) => found.get(placeOf(key, ephemeral === true))?.shift() ?? MISSING,
    );
    return { code, rows, ...reasonIn(fields) };
  };
}

function placeOf(key: string, isEphemeral: boolean): string {
  return `${isEphemeral ? 'e' : 'p'}:${key}`;
}

const MISSING: KeyValueOutcome = { ...readKeyValue({}), code: Codes.errored };

export function readLock(fields: Fields): Explained<LockOutcome> {
  return {
    family: 'lock',
    code: numberIn(fields, 'type') as LockCode,
    fencingToken: numberIn(fields, 'fencingToken'),
    owner: bytesIn(fields, 'owner'),
    expires: timestampIn(fields, 'expires'),
    ...('grantedMs' in fields && { grantedMs: numberIn(fields, 'grantedMs') }),
    ...(fields['isClaimed'] === true && { isClaimed: true }),
    ...reasonIn(fields),
  };
}

export function readHold(fields: Fields): Explained<HoldOutcome> {
  return {
    family: 'hold',
    code: numberIn(fields, 'type') as HoldCode,
    hold: textIn(fields, 'holdId'),
    expires: timestampIn(fields, 'leaseExpiry'),
    floor: timestampIn(fields, 'effectiveFloor'),
    live: numberIn(fields, 'liveHolds'),
    ...reasonIn(fields),
  };
}

export function readSequence(fields: Fields): Explained<SequenceOutcome> {
  return {
    family: 'sequence',
    code: numberIn(fields, 'type') as SequenceCode,
    record: readRecord(asObject(fields['sequence'])),
    allocation: readAllocation(asObject(fields['allocation'])),
    ...reasonIn(fields),
  };
}

function readRecord(fields: Fields | undefined): SequenceRecord | null {
  if (fields === undefined) return null;
  return {
    name: textIn(fields, 'name'),
    currentValue: numberIn(fields, 'currentValue'),
    initialValue: numberIn(fields, 'initialValue'),
    increment: numberIn(fields, 'increment'),
    maxValue: numberOrNull(fields['maxValue']),
    revision: numberIn(fields, 'revision'),
    blockSize: numberOrNull(fields['blockSize']),
    incarnation: numberIn(fields, 'incarnation'),
    createdAt: timestampIn(fields, 'createdAt'),
    updatedAt: timestampIn(fields, 'updatedAt'),
  };
}

/** If nothing was allocated, the object is present with a count of 0. */
function readAllocation(fields: Fields | undefined): SequenceAllocation | null {
  if (fields === undefined || numberIn(fields, 'count') === 0) return null;
  return {
    start: numberIn(fields, 'start'),
    end: numberIn(fields, 'end'),
    count: numberIn(fields, 'count'),
    revision: numberIn(fields, 'revision'),
  };
}

function numberOrNull(value: unknown): number | null {
  return typeof value === 'number' ? value : null;
}
