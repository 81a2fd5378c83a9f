/** `performance` and `perf_hooks`, in the time of the process. The monitors report an idle event loop, unless events have a cost. */

import perfHooks, { type RecordableHistogram } from 'node:perf_hooks';
import { checkInteger, checkType } from '../arguments.js';
import { current, type Process } from '../process.js';
import { classified, refused, type Module } from '../refusing.js';
import { sinceStart, Timeout } from '../timers.js';
import { zeros } from './machine.js';
import {
  addEntry,
  checkTime,
  PerformanceEntry,
  PerformanceMark,
  PerformanceMeasure,
  PerformanceObserver,
  PerformanceObserverEntryList,
  PerformanceResourceTiming,
  timeline,
} from './timeline.js';

type Point = string | number | undefined;

interface Span {
  readonly start?: Point;
  readonly end?: Point;
  readonly duration?: number;
  readonly detail?: unknown;
}

interface Utilization {
  readonly idle: number;
  readonly active?: number;
}

const MILESTONES = zeros('nodeStart v8Start environment bootstrapComplete loopStart');

function timeOf(point: Point): number | undefined {
  if (typeof point !== 'string') return point === undefined ? undefined : checkTime(point);
  if (Object.hasOwn(MILESTONES, point)) return 0;
  const mark = timeline().entries.findLast(({ name, entryType }) => name === point && entryType === 'mark');
  if (mark === undefined)
    throw new DOMException(`The "${point}" performance mark has not been set`, 'SyntaxError');
  return mark.startTime;
}

function clear(type: string, name: string | undefined): void {
  timeline().entries = timeline().entries.filter(
    (entry) => entry.entryType !== type || (name ?? entry.name) !== entry.name,
  );
}

const entries = (): PerformanceObserverEntryList => new PerformanceObserverEntryList(timeline().entries);

function eventLoopUtilization(first?: Utilization, second?: Utilization): object {
  const [end, start] = first && second ? [first, second] : [utilizationSoFar(), first];
  const idle = end.idle - (start?.idle ?? 0);
  const active = (end.active ?? 0) - (start?.active ?? 0);
  return { idle, active, utilization: active === 0 ? 0 : active / (active + idle) };
}

function utilizationSoFar(): Utilization {
  const { clock, limits } = current();
  const active = limits.eventUs === undefined ? 0 : clock.spentMs;
  return { idle: sinceStart() - active, active };
}

function timerify(
  call: (...args: unknown[]) => unknown,
  options: { histogram?: RecordableHistogram } = {},
): unknown {
  checkType('fn', 'function', call);
  checkType('options', 'object', options);
  const { histogram } = options;
  function timed(this: unknown, ...args: unknown[]): unknown {
    const start = sinceStart();
    const finish = (): void => {
      const { duration } = addEntry(
        Object.assign(new PerformanceEntry(call.name, 'function', start, sinceStart() - start, args), args),
      );
      histogram?.record(Math.ceil(duration * 1e6));
    };
    const result: unknown =
      (new.target as unknown) === undefined ? call.apply(this, args) : Reflect.construct(call, args);
    return result instanceof Promise ? result.finally(finish) : (finish(), result);
  }
  return Object.defineProperties(timed, {
    name: { value: `timerified ${call.name}` },
    length: { value: call.length },
  });
}

class Performance extends EventTarget {
  readonly [Symbol.toStringTag] = 'Performance';
  onresourcetimingbufferfull = null;
  readonly eventLoopUtilization = eventLoopUtilization;
  readonly timerify = timerify;

  constructor(readonly timeOrigin: number) {
    super();
  }

  get nodeTiming(): object {
    const entry = new PerformanceEntry('node', 'node', 0, sinceStart(), undefined);
    return Object.assign(entry, MILESTONES, {
      loopExit: -1,
      idleTime: entry.duration,
      uvMetricsInfo: zeros('loopCount events eventsWaiting'),
    });
  }

  now(): number {
    return sinceStart();
  }

  mark(name: unknown, options?: object): PerformanceEntry {
    return addEntry(new PerformanceMark(name, options));
  }

  measure(name: string, from?: string | Span, to?: string): PerformanceEntry {
    checkType('name', 'string', name);
    const span: Span = typeof from === 'string' ? { start: from } : { ...from };
    const { duration, detail = null } = span;
    const given = timeOf(span.start);
    const end =
      timeOf(to ?? span.end) ??
      (given !== undefined && duration !== undefined ? given + duration : sinceStart());
    const start = given ?? (duration !== undefined && span.end !== undefined ? end - duration : 0);
    return addEntry(new PerformanceMeasure(name, 'measure', start, end - start, structuredClone(detail)));
  }

  getEntries(): PerformanceEntry[] {
    return entries().getEntries();
  }

  getEntriesByName(name: string, type?: string): PerformanceEntry[] {
    return entries().getEntriesByName(name, type);
  }

  getEntriesByType(type: string): PerformanceEntry[] {
    return entries().getEntriesByType(type);
  }

  clearMarks(name?: string): void {
    clear('mark', name);
  }

  clearMeasures(name?: string): void {
    clear('measure', name);
  }

  markResourceTiming(): void {}
  clearResourceTimings(): void {}
  setResourceTimingBufferSize(): void {}

  toJSON(): object {
    return {
      nodeTiming: this.nodeTiming,
      timeOrigin: this.timeOrigin,
      eventLoopUtilization: eventLoopUtilization(),
    };
  }
}

export const performanceOf = ({ kernel: { now }, startedAt }: Process): Performance =>
  new Performance(now.wall - now.monotonic + startedAt);

function createHistogram(options?: perfHooks.CreateHistogramOptions): RecordableHistogram {
  const histogram = perfHooks.createHistogram(options);
  let lastUs: number | undefined;
  return Object.assign(histogram, {
    recordDelta() {
      const us = current().clock.readUs();
      if (lastUs !== undefined) histogram.record(1_000 * (us - lastUs));
      lastUs = us;
    },
  });
}

/**
 * While it is enabled, the histogram has one sample without delay, because packages take an empty histogram to mean a blocked
 * event loop. If events have a cost, a timer adds the real samples.
 */
function monitorEventLoopDelay(options: { resolution?: number } = {}): object {
  checkType('options', 'object', options);
  const { resolution = 10 } = options;
  checkInteger('options.resolution', resolution, 1);
  const histogram = perfHooks.createHistogram();
  const reset = histogram.reset.bind(histogram);
  let isEnabled = false;
  const sample = (): void => void (isEnabled && histogram.record(resolution * 1e6));
  let sampler: Timeout | undefined;
  const switchTo = (isOn: boolean) => (): boolean => {
    if (isEnabled === isOn) return false;
    isEnabled = isOn;
    sample();
    sampler?.close();
    if (isOn && current().limits.eventUs !== undefined) sampler = sampleDelays(histogram, resolution);
    return true;
  };
  return Object.assign(histogram, {
    enable: switchTo(true),
    disable: switchTo(false),
    [Symbol.dispose]: switchTo(false),
    reset: () => (reset(), sample()),
  });
}

function sampleDelays(histogram: RecordableHistogram, resolutionMs: number): Timeout {
  let lastUs = current().clock.readUs();
  const sample = (): void => {
    const us = current().clock.readUs();
    histogram.record(1_000 * (us - lastUs));
    lastUs = us;
  };
  return new Timeout(sample, resolutionMs, [], true).unref();
}

export const PERFORMANCE_CLASSES = {
  Performance,
  PerformanceEntry,
  PerformanceMark,
  PerformanceMeasure,
  PerformanceObserver,
  PerformanceObserverEntryList,
  PerformanceResourceTiming,
};

const members = classified('perf_hooks', 'importHistogram', () => ({
  ...refused(
    'perf_hooks',
    'createSlidingWindowHistogram',
    'Its window follows the real clock. Use createHistogram.',
  ),
  ...PERFORMANCE_CLASSES,
  createHistogram,
  monitorEventLoopDelay,
  eventLoopUtilization,
  timerify,
}));

export const performanceModule = (process: Process): Module => ({
  ...members(),
  performance: process.local(performanceOf),
});
