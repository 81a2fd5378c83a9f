/** Recognizes times in the values of rows. */

export const HOUR_MS = 3_600_000;

/** A number counts as a Unix time only if it is within this distance of the present. */
const NEAR_MS = 20 * 365 * 24 * HOUR_MS;
const STAMP = /^(\d{4})-(\d\d)-(\d\d)[T ](\d\d):(\d\d)(?::(\d\d(?:\.\d+)?))?(?:Z|([+-])(\d\d):?(\d\d)?)?$/;

/**
 * Returns the milliseconds since 1970 if the text is a timestamp, or a Unix time in seconds or milliseconds. A timestamp without
 * a zone is in UTC.
 */
export function timeIn(text: string, nowMs: number): number | undefined {
  if (/^\d{10}(\d{3})?(\.\d+)?$/.test(text))
    return [Number(text), Number(text) * 1_000].find((ms) => Math.abs(ms - nowMs) < NEAR_MS);
  const parts = STAMP.exec(text);
  if (parts === null) return undefined;
  const part = (place: number): number => Number(parts[place] ?? 0);
  const zoneMinutes = (parts[7] === '-' ? -1 : 1) * (60 * part(8) + part(9));
  const hours = 24 * daysOf(part(1), part(2), part(3)) + part(4);
  return hours * HOUR_MS + (part(5) - zoneMinutes) * 60_000 + Math.round(part(6) * 1_000);
}

/**
 * The number of days from 1970-01-01 to the date. The calculation begins each year in March, so that a leap day is the last day
 * of its year.
 */
function daysOf(year: number, month: number, day: number): number {
  const years = month > 2 ? year : year - 1;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  const sinceMarch = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  return 365 * years + leapDays + sinceMarch - 719_468;
}
