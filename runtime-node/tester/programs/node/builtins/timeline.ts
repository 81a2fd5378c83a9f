/** The entries of `performance`, and their observers. A process has only the entries that it makes itself: none for HTTP or the garbage collector. */

import { checkType, coded } from '../arguments.js';
import { current } from '../process.js';
import { sinceStart, timers } from '../timers.js';

export class PerformanceEntry {
  constructor(
    readonly name: string,
    readonly entryType: string,
    readonly startTime: number,
    readonly duration: number,
    readonly detail: unknown,
  ) {}

  toJSON(): object {
    return Object.fromEntries(Object.entries(this));
  }
}

export function checkTime(time: number): number {
  checkType('startTime', 'number', time);
  if (time < 0)
    throw coded(TypeError, 'ERR_PERFORMANCE_INVALID_TIMESTAMP', `${time} is not a valid timestamp`);
  return time;
}

export class PerformanceMark extends PerformanceEntry {
  constructor(name: unknown, options?: { readonly startTime?: number; readonly detail?: unknown }) {
    super(
      String(name),
      'mark',
      checkTime(options?.startTime ?? sinceStart()),
      0,
      structuredClone(options?.detail ?? null),
    );
  }
}

export class PerformanceMeasure extends PerformanceEntry {}
export class PerformanceResourceTiming extends PerformanceEntry {}

export class PerformanceObserverEntryList {
  readonly #entries: readonly PerformanceEntry[];

  constructor(entries: readonly PerformanceEntry[]) {
    this.#entries = entries;
  }

  getEntries(): PerformanceEntry[] {
    return this.#entries.toSorted((a, b) => a.startTime - b.startTime);
  }

  getEntriesByType(type: string): PerformanceEntry[] {
    return this.getEntries().filter(({ entryType }) => entryType === type);
  }

  getEntriesByName(name: string, type?: string): PerformanceEntry[] {
    return (type === undefined ? this.getEntries() : this.getEntriesByType(type)).filter(
      (entry) => entry.name === name,
    );
  }
}

/** As in Node, marks and measures stay until the program clears them. */
const timelineOf = (): {
  entries: PerformanceEntry[];
  readonly observers: Set<(entry: PerformanceEntry) => void>;
} => ({ entries: [], observers: new Set() });
export const timeline = (): ReturnType<typeof timelineOf> => current().local(timelineOf);

export function addEntry(entry: PerformanceEntry): PerformanceEntry {
  if (entry.entryType !== 'function') timeline().entries.push(entry);
  for (const observer of timeline().observers) observer(entry);
  return entry;
}

type Observe = (list: PerformanceObserverEntryList, observer: PerformanceObserver) => void;

export class PerformanceObserver {
  static readonly supportedEntryTypes = Object.freeze([
    'dns',
    'function',
    'gc',
    'http',
    'http2',
    'mark',
    'measure',
    'net',
    'resource',
  ]);
  readonly #callback: Observe;
  readonly #waiting: PerformanceEntry[] = [];
  #types = new Set<unknown>();

  constructor(callback: Observe) {
    checkType('callback', 'function', callback);
    this.#callback = callback;
  }

  observe({
    type,
    entryTypes,
    buffered,
  }: { type?: string; entryTypes?: string[]; buffered?: boolean } = {}): void {
    if (type === undefined && entryTypes === undefined)
      throw coded(
        TypeError,
        'ERR_MISSING_ARGS',
        'The "options.entryTypes" and "options.type" arguments must be specified',
      );
    this.#types = new Set(entryTypes ?? [...this.#types, type]);
    timeline().observers.add(this.#take);
    if (buffered === true)
      for (const entry of timeline().entries) if (entry.entryType === type) this.#take(entry);
  }

  disconnect(): void {
    timeline().observers.delete(this.#take);
    this.#types.clear();
    this.takeRecords();
  }

  takeRecords(): PerformanceEntry[] {
    return this.#waiting.splice(0);
  }

  readonly #take = (entry: PerformanceEntry): void => {
    if (!this.#types.has(entry.entryType) || this.#waiting.push(entry) > 1) return;
    timers.setImmediate(() => {
      if (this.#waiting.length > 0)
        this.#callback(new PerformanceObserverEntryList(this.takeRecords()), this);
    });
  };
}
