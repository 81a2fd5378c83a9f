/** A `Date` as data. Nothing here reads a clock or a time zone. */

/* eslint-disable no-restricted-globals -- a date that is made of a number reads no clock */

/** The result of `String` for a date whose time is `NaN`. */
const INVALID = 'Invalid Date';
/** A time must have a zone. Otherwise it would depend on the computer. */
const ISO =
  /^(\d{4}|[+-]\d{6})-(\d\d)-(\d\d)(?:T([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d{1,9}))?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d)))?$/;
/** The calendar repeats after 400 years. */
const CYCLE = { years: 400, ms: 146_097 * 86_400_000 };

/** Whether the value is a `Date`. Unlike `instanceof`, this also works across realms and under fake timers. */
export function isDate(value: unknown): value is Date {
  return typeof value === 'object' && Object.prototype.toString.call(value) === '[object Date]';
}

export function dateAt(ms: number): Date {
  return new Date(ms);
}

export function textOfDate(date: Date): string {
  return Number.isNaN(date.getTime()) ? INVALID : date.toISOString();
}

/** Parses an ISO 8601 day (as midnight UTC), or a time with its zone. Undefined for any other text, and for a day such as 30 February. */
export function dateOfText(text: string): Date | undefined {
  if (text === INVALID) return dateAt(Number.NaN);
  const parts = ISO.exec(text);
  if (parts === null) return undefined;
  const part = (place: number): number => Number(parts[place] ?? 0);
  // Shift the year by whole 400-year cycles, because `Date.UTC` interprets the years 0 to 99 as 1900 to 1999.
  const cycles = Math.floor(part(1) / CYCLE.years) - 1;
  const day = dateAt(Date.UTC(part(1) - cycles * CYCLE.years, part(2) - 1, part(3)));
  if (day.getUTCMonth() !== part(2) - 1 || day.getUTCDate() !== part(3)) return undefined;
  const zoneMinutes = (parts[8] === '-' ? -1 : 1) * (60 * part(9) + part(10));
  const seconds = 60 * (60 * part(4) + part(5) - zoneMinutes) + part(6);
  const ms = Number((parts[7] ?? '').padEnd(3, '0').slice(0, 3));
  const date = dateAt(day.getTime() + cycles * CYCLE.ms + 1_000 * seconds + ms);
  return Number.isNaN(date.getTime()) ? undefined : date;
}
