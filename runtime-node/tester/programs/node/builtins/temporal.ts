/** `Temporal`, which Node has from version 26 on, with the clock and the time zone of the process. */

import { wallClock } from '../timers.js';
import { zone } from './time-zone.js';

type ZonedTime = Readonly<Record<'toPlainDateTime' | 'toPlainDate' | 'toPlainTime', () => unknown>>;

interface Instant {
  toZonedDateTimeISO(timeZone: unknown): ZonedTime;
}

interface Temporal extends Readonly<Record<string, { readonly prototype?: object }>> {
  readonly Instant: { readonly prototype: object; fromEpochMilliseconds(ms: number): Instant };
}

export const realTemporal = Reflect.get(globalThis, 'Temporal') as Temporal | undefined;

function simulated(real: Temporal): object {
  const instant = (): Instant => real.Instant.fromEpochMilliseconds(wallClock());
  const zoned = (timeZone: unknown = zone().name): ZonedTime => instant().toZonedDateTimeISO(timeZone);
  const Now = {
    instant,
    timeZoneId: () => zone().name,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (timeZone?: unknown) => zoned(timeZone).toPlainDateTime(),
    plainDateISO: (timeZone?: unknown) => zoned(timeZone).toPlainDate(),
    plainTimeISO: (timeZone?: unknown) => zoned(timeZone).toPlainTime(),
    [Symbol.toStringTag]: 'Temporal.Now',
  };
  const members = Object.getOwnPropertyDescriptors(real);
  return Object.defineProperties({}, { ...members, Now: { ...members['Now'], value: Now } });
}

export const TEMPORAL = realTemporal && { Temporal: simulated(realTemporal) };
