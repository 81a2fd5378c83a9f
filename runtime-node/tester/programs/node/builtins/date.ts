/** `Date` and `Intl` with the clock and the time zone of the process, and with the locale `en-US`. */

import { currentIfAny } from '../process.js';
import { wallClock } from '../timers.js';
import { override, type Override } from './override.js';
import { realTemporal } from './temporal.js';
import { fromLocal, zone, zoneText } from './time-zone.js';

const { Date, Intl } = globalThis;
const LOCALE = 'en-US';

/** The methods of dates as they are before a program or a subclass replaces any. */
const METHODS = Object.getOwnPropertyDescriptors(Date.prototype);
const call = (date: Date, name: string, ...args: unknown[]): number =>
  Reflect.apply(METHODS[name]?.value as () => number, date, args) as number;
const timeOf = (date: Date): number => call(date, 'getTime');
/** A date whose UTC fields equal the local fields of `date`. */
const shifted = (date: Date): Date => new Date(timeOf(date) + zone().offsetMs(timeOf(date)));

const ISO_DAY = /^([+-]\d\d)?\d{4}(-\d\d){0,2}$/;
const NAMES_ZONE = /\d.*(?<![a-z])(z|utc?|gmt|[ecmp][sd]t)(?![a-z])|:[\d.]+\s*([ap]m\s*)?[+-]\d/i;

function parse(given: unknown): number {
  const text = String(given);
  const time = Date.parse(text);
  const bare = text.replace(/\(.*?(\)|$)/g, ' ');
  if (Number.isNaN(time) || ISO_DAY.test(text) || NAMES_ZONE.test(bare)) return time;
  return fromLocal(Date.parse(/\dT\d/i.test(bare) ? `${bare}Z` : `${bare} Z`));
}

function timeFrom(args: unknown[]): unknown {
  if (args.length === 0) return wallClock();
  if (args.length > 1) return fromLocal(Date.UTC(...(args as [number])));
  return typeof args[0] === 'string' ? parse(args[0]) : args[0];
}

/** Makes real dates, so `instanceof` and subclasses work. */
export function SimulatedDate(...args: unknown[]): Date | string {
  const target: unknown = new.target;
  if (target === undefined) return new Date(wallClock()).toString();
  return Reflect.construct(
    Date,
    currentIfAny() === undefined ? args : [timeFrom(args)],
    target === SimulatedDate ? Date : (target as DateConstructor),
  ) as Date;
}
Object.defineProperties(SimulatedDate, Object.getOwnPropertyDescriptors(Date));
Object.assign(SimulatedDate, { now: wallClock, parse });

const dayText = (date: Date): string =>
  shifted(date)
    .toUTCString()
    .replace(/(\w+), (\d+) (\w+) (\S+).*/, '$1 $3 $2 $4');
const timeText = (date: Date): string =>
  `${shifted(date).toUTCString().slice(-12, -4)} ${zoneText(timeOf(date))}`;
const TEXTS = {
  toDateString: dayText,
  toTimeString: timeText,
  toString: (date: Date) => `${dayText(date)} ${timeText(date)}`,
};

/** Appends our locale, which is used if none of the given ones is known. */
const localesOf = (given: unknown): unknown => (given === undefined ? LOCALE : [given, LOCALE].flat());

function withZone(options: Intl.DateTimeFormatOptions = {}): unknown {
  return options.timeZone === undefined
    ? Object.create(Object(options) as object, { timeZone: { value: zone().name } })
    : options;
}

export const simulatedIntl: object = Object.defineProperties({}, Object.getOwnPropertyDescriptors(Intl));
for (const name of Object.getOwnPropertyNames(Intl)) {
  const Class = Reflect.get(Intl, name) as Intl.CollatorConstructor;
  if (!Object.hasOwn(Class, 'supportedLocalesOf')) continue;
  const filled = ([locales, options]: undefined[]): unknown[] => [
    localesOf(locales),
    name === 'DateTimeFormat' ? withZone(options) : options,
  ];
  const traps: ProxyHandler<typeof Class> = {
    apply: (_, self, args: undefined[]): unknown => Reflect.apply(Class, self, filled(args)),
    construct: (_, args: undefined[], Target) => Reflect.construct(Class, filled(args), Target) as object,
  };
  Reflect.set(simulatedIntl, name, new Proxy(Class, traps));
}

/**
 * Overrides the `toLocale…` methods to default to `en-US`. They are called often, so they are replaced only on a computer with
 * another locale.
 */
function localeOverrides(): Override[] {
  if (new Intl.Collator().resolvedOptions().locale === LOCALE) return [];
  const first = (
    real: (...args: unknown[]) => unknown,
    _: unknown,
    locales: unknown,
    options: unknown,
  ): unknown => real(localesOf(locales), options);
  return [
    ...[Number, BigInt].map(({ prototype }) => override(prototype, 'toLocaleString', first)),
    ...['toLocaleLowerCase', 'toLocaleUpperCase'].map((key) => override(String.prototype, key, first)),
    override(String.prototype, 'localeCompare', (real, _, other, locales, options) =>
      real(other, localesOf(locales), options),
    ),
  ];
}

/** Overrides `toLocaleString` of the `Temporal` classes. Only `Instant` also gets the process's time zone. */
function temporalOverrides(): Override[] {
  return Object.getOwnPropertyNames(realTemporal ?? {}).flatMap((name) => {
    const prototype = realTemporal?.[name]?.prototype;
    if (prototype === undefined) return [];
    return override(prototype, 'toLocaleString', (real, _, locales: unknown, options?: object) =>
      real(localesOf(locales), name === 'Instant' ? withZone(options) : options),
    );
  });
}

export function dateOverrides(): Override[] {
  const dates = Date.prototype;
  const formats = Intl.DateTimeFormat.prototype;
  return [
    { owner: dates, key: 'constructor', replace: () => SimulatedDate },
    ...['FullYear', 'Month', 'Date', 'Day', 'Hours', 'Minutes', 'Seconds', 'Milliseconds'].flatMap(
      (field) => [
        override(dates, `get${field}`, (_, date) => call(shifted(date), `getUTC${field}`)),
        override(dates, `set${field}`, (_, date, ...args) =>
          call(date, 'setTime', fromLocal(call(shifted(date), `setUTC${field}`, ...args))),
        ),
      ],
    ),
    override(dates, 'getYear', (_, date) => date.getFullYear() - 1_900),
    override(dates, 'setYear', (_, date, year: number) =>
      date.setFullYear(year >= 0 && year < 100 ? 1_900 + year : year),
    ),
    override(dates, 'getTimezoneOffset', (_, date) =>
      Math.trunc((timeOf(date) - timeOf(shifted(date))) / 60_000),
    ),
    ...Object.entries(TEXTS).map(([key, text]) =>
      override(dates, key, (real, date) => (Number.isNaN(timeOf(date)) ? real() : text(date))),
    ),
    ...['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString'].map((key) =>
      override(dates, key, (real, _, locales: unknown, options?: object) =>
        real(localesOf(locales), withZone(options)),
      ),
    ),
    override(
      formats,
      'format',
      (real) =>
        (date: unknown = wallClock()) =>
          (real() as (date: unknown) => string)(date),
    ),
    override(formats, 'formatToParts', (real, _, date: unknown = wallClock()) => real(date)),
    ...localeOverrides(),
    ...temporalOverrides(),
  ];
}
