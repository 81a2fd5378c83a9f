/** Operations on snapshot holds, their outcomes, and what a partition keeps of them. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import {
  HoldCode,
  type GetFloorOperation,
  type HoldOutcome,
  type HoldWrite,
  type SetFloorOperation,
} from '../../operations/hold-command.js';
import type { Floor, HoldEntry } from '../../partition/mvcc/retention.js';
import { positive, readNested, writeNested, type Reader, type Writer } from '../fields.js';
import { lengthTag, type Field } from '../schema/field.js';
import { called, field, known, needed, text, unsigned } from '../schema/kinds.js';
import { message, messages, within, type Named } from '../schema/message.js';
import { timestamp } from '../schema/values.js';
import { checkedExpiry, checkedKey } from '../values.js';

const HELD_TIME = message<Timestamp>('Timestamp', {
  node: unsigned(1),
  wall: unsigned(2),
  counter: unsigned(3),
});

/** A client may hold a time of no node: what it knows is perhaps a whole millisecond. */
function heldTime(number: number): Field<Timestamp> {
  return field(lengthTag(number), ZERO_TIMESTAMP, { read: readHeldTime, write: writeHeldTime });
}

function readHeldTime(reader: Reader): Timestamp {
  const time = readNested(reader, HELD_TIME.read);
  return isZero(time) ? ZERO_TIMESTAMP : time;
}

function writeHeldTime(writer: Writer, tag: number, time: Timestamp): void {
  if (!isZero(time)) writeNested(writer, tag, time, HELD_TIME.write);
}

function isZero({ node, wall, counter }: Timestamp): boolean {
  return node === 0 && wall === 0 && counter === 0;
}

const NAME: Field<string> = called('the name of a hold', text(1, checkedKey));
const LEASE: Field<number> = called('the lease of a hold', unsigned(3, checkedExpiry));

export const HOLD_WRITES = messages<HoldWrite>('HoldOperation', {
  AcquireHold: {
    type: 'AcquireHold',
    holder: NAME,
    timestamp: called('the time of a hold', needed(heldTime(2))),
    leaseMs: LEASE,
  },
  RenewHold: { type: 'RenewHold', hold: NAME, leaseMs: LEASE },
  ReleaseHold: { type: 'ReleaseHold', hold: NAME },
});

export const GET_FLOOR = message<GetFloorOperation>('GetFloor', { type: 'GetFloor' });

export const SET_FLOOR = message<SetFloorOperation>('SetFloor', {
  type: 'SetFloor',
  group: unsigned(1, positive),
  timestamp: heldTime(2),
  position: unsigned(3, positive),
});

export const FLOOR = message<Floor>('Floor', {
  type: 'Floor',
  timestamp: heldTime(2),
  position: unsigned(3, positive),
});

export const HOLD_OUTCOME = message<HoldOutcome>('HoldOutcome', {
  family: 'hold',
  code: unsigned(1, known(HoldCode)),
  hold: text(2),
  expires: timestamp(3),
  floor: heldTime(4),
  live: unsigned(5),
});

export const HOLD_ENTRY = message<Named<HoldEntry>>('HoldEntry', {
  name: called('HoldEntry.id', text(1, checkedKey)),
  record: within<HoldEntry>({
    holder: text(2, checkedKey),
    timestamp: needed(heldTime(3)),
    expiresMs: unsigned(4, checkedExpiry),
    armedAt: unsigned(5, positive),
    expires: timestamp(6),
  }),
});
