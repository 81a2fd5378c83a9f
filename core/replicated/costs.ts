/** Measures the parts of a command or a read whose cost follows the size of the state. The sweep and real nodes warn of them. */

import { writeValue } from '../data/tagged-json.js';
import type { Contents } from './contents.js';
import type { Observer } from './touches.js';

export type CostKind = 'entry' | 'field' | 'scan';

export interface Cost {
  readonly kind: CostKind;
  /** Of the field at the top of the state. */
  readonly name: string;
  /** The rows of a scan, or else bytes. */
  readonly amount: number;
}

export interface Meter {
  /** The other fields are not measured while they have fewer bytes together. */
  readonly leastFieldBytes: number;
  /** Whether `note` should get this cost. Finding its place takes time. */
  wants(kind: CostKind, name: string, amount: number): boolean;
  /** It is called within the user's function, so it must not throw. @param place the user's line, or else the function. */
  note(cost: Cost, place: string): void;
}

export interface Metering extends Observer {
  /** The user's function has returned. */
  readonly returned: () => void;
}

/** @param what names the user's function. */
export function beginMetering(meter: Meter, { fields }: Contents, what: string): Metering {
  let hasReturned = false;
  const seesFields = fields.length >= meter.leastFieldBytes;
  const tell = (kind: CostKind, name: string, amount: number): void => {
    if (meter.wants(kind, name, amount))
      meter.note({ kind, name, amount }, (hasReturned ? undefined : lineOfCaller()) ?? what);
  };
  return {
    seesFields,
    returned: () => void (hasReturned = true),
    observe(touch) {
      const { name } = touch;
      if (touch.type === 'Entry') tell('entry', name, touch.bytes);
      if (touch.type === 'Scan') tell('scan', name, touch.rows);
      // Storing the state uses every field. Only a command that uses it by itself has a line.
      if (touch.type === 'Field' && seesFields && !hasReturned && meter.wants('field', name, fields.length))
        tell('field', name, writeValue(touch.value).length);
    },
  };
}

/** The first place of the stack outside the folder of this code, and outside libraries if there is one. */
function lineOfCaller(): string | undefined {
  const frames = (new Error('a cost').stack ?? '').split('\n');
  const [own = '', ...places] = frames.flatMap(
    (frame) => /(?:\(|^\s*at |@(?=\w+:))(?:file:\/\/)?([^(]+:\d+):\d+\)?$/.exec(frame)?.[1] ?? [],
  );
  const folder = own.replace(/[^/\\]*$/, '');
  const others = places.filter((place) => !place.startsWith(folder) && !place.startsWith('node:'));
  return others.find((place) => !place.includes('node_modules')) ?? others[0];
}

/** @param how says how large it is, such as `keeps growing`. */
export function warningOfCost({ kind, name }: Cost, place: string, how: string): string {
  switch (kind) {
    case 'entry':
      return `an entry of \`${name}\` ${how}, and each use costs all of it (${place}). Give each item its own entry, with a key such as "room/user", and find them with entriesIn(${name}, { prefix })`;
    case 'field':
      return `the field \`${name}\` ${how}, and every command and read costs all of it (${place}). Keep its items in a Map at the top of the state`;
    case 'scan':
      return `a scan of \`${name}\` ${how} (${place}). Begin the keys with what you look for, and find them with entriesIn(${name}, { prefix })`;
  }
}
