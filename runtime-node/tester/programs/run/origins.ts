/**
 * Finds the request and the user's source lines behind each action of a process, for the story of a failure. A database driver
 * often writes later than it is called, so each promise, tick and timer remembers its origin. That is slow, so only the runs that
 * record a story do it.
 *
 * A pool or a queue writes for one caller in the async context of another. So the promises that an answer settles are reported
 * too, because the true caller made them. `sim/tester/processes/attribution.ts` weighs both kinds of evidence.
 */

import { createHook, executionAsyncResource } from 'node:async_hooks';
import { promiseHooks } from 'node:v8';
import type { Notice, Origin, Trigger } from '../../../../sim/tester/processes/protocol.js';
import type { Connection, SocketListener } from '../kernel/connection.js';
import { loaders } from '../loader/loader.js';
import { KEEP_ORIGIN } from '../loader/query-origins.js';
import { ownFramesOf } from '../loader/stacks.js';
import { currentIfAny, outside, type Process } from '../node/process.js';

interface Context {
  readonly sites: readonly NodeJS.CallSite[];
  readonly trigger: Trigger | undefined;
  readonly way: Origin['way'];
}

/** The bytes of one read from a connection on which this process is the client. */
interface Answer {
  readonly bytes: { readonly connection: number; readonly start: number; readonly end: number };
  /** The promises created while this answer is handled. They cannot belong to the caller that has waited for it. */
  readonly made: WeakSet<object>;
  settled: number;
}

const FRAMES = { searched: 60, told: 3 };
const START_MS = 5_000;
const MAX_SETTLED = 1_000;
const NOWHERE: Context = { sites: [], trigger: undefined, way: 'event' };
/** The resources that continue the code that made them. Prisma makes one for each query, and enters it at once. */
const DIRECT = new Set(['PROMISE', 'TickObject', 'Immediate', 'prisma-client-request']);
const WITH_CAUSE = new Set([
  'Log',
  'Fact',
  'File',
  'Failed',
  'Ended',
  'Invoked',
  'Returned',
  'MailReceived',
  'ServiceRequestReceived',
  'ServiceFaultInjected',
]);
/** Files that are not the user's code. Wavetank's own are listed too, because a linked Wavetank is outside `node_modules`. */
const NOT_OF_USER =
  /\/node_modules\/|\/runtime-node\/(?:tester\/facts|(?:facts|adapter\/libraries|tester\/programs\/(?:loader|prisma))\/[\w-]+)\.[jt]s$/;
const HTTP_REQUEST = /^[A-Z]+ \S+ HTTP\/1\.[01]\r\n/;
const { captureStackTrace } = Error;
const { defineProperty, getOwnPropertyDescriptor } = Reflect;
const sitesOnly = (_: Error, sites: readonly NodeJS.CallSite[]): readonly NodeJS.CallSite[] => sites;

export class Origins implements SocketListener {
  readonly #process: Process;
  readonly #hasLines: boolean;
  readonly #contexts = new WeakMap<object, Context>();
  readonly #lines = new WeakMap<object, readonly string[]>();
  /**
   * The context of the last request on each HTTP/1 connection. HTTP/1 has one request at a time, so the answer is handled in that
   * context.
   */
  readonly #askers = new WeakMap<Connection, Context>();
  readonly #bytesRead = new WeakMap<Connection, number>();
  /** For the next `Ran` notice, by their positions. */
  readonly #ran = {
    forRequest: new Map<string, NodeJS.CallSite>(),
    forJob: new Map<string, NodeJS.CallSite>(),
  };
  /** How many loaded and read files those notices have covered. */
  #toldFiles = 0;
  /** Set while the process handles an input. */
  #input: Context | undefined;
  /** Set while the process handles data from a server. */
  #answer: Answer | undefined;
  /** The answer that each `nextTick` belongs to, because a stream may pass its data on only in a tick. */
  readonly #ticks = new WeakMap<object, Answer>();

  /** @param hasLines false for our built-in programs, which have no code of the user. */
  constructor(process: Process, hasLines: boolean) {
    this.#process = process;
    this.#hasLines = hasLines;
    const hook = createHook({
      init: (_id, type, _trigger, resource: object) => {
        if (currentIfAny() !== process) return;
        const context = this.#now(this.#isUntoldStart());
        const answer = this.#answerNow();
        answer?.made.add(resource);
        if (answer !== undefined && type === 'TickObject') this.#ticks.set(resource, answer);
        if (context !== NOWHERE)
          this.#contexts.set(resource, {
            ...context,
            way: !DIRECT.has(type) || context.way === 'event' ? 'event' : 'later',
          });
      },
    }).enable();
    const stop = promiseHooks.onSettled((promise) => {
      const answer = currentIfAny() === process ? this.#answerNow() : undefined;
      if (answer === undefined || answer.made.has(promise) || (answer.settled += 1) > MAX_SETTLED) return;
      const origin = this.#originOf(this.#contexts.get(promise) ?? NOWHERE);
      process.notify({ type: 'Settled', ...answer.bytes, origin });
    }) as () => void;
    defineProperty(process.emitter, Symbol.for(KEEP_ORIGIN), { value: this.#keepOrigin.bind(this) });
    process.usesAsyncContext = true;
    process.cleanups.add(() => (hook.disable(), stop()));
  }

  opens(connection: Connection): void {
    this.#tellSource(connection, -1);
  }

  writes(connection: Connection, offset: number, data: string): void {
    const context = this.#tellSource(connection, offset);
    if (context !== undefined && HTTP_REQUEST.test(data) && !/^upgrade:/im.test(data))
      this.#askers.set(connection, { ...context, way: 'later' });
  }

  reads(connection: Connection, offset: number, handle: () => void): void {
    const { id, isClient } = connection.ends;
    if (currentIfAny() !== this.#process) return handle();
    if (!isClient)
      return this.#within({ sites: [], trigger: { connection: id, offset }, way: 'call' }, handle);
    const start = this.#bytesRead.get(connection) ?? 0;
    this.#bytesRead.set(connection, offset);
    this.#answer = { bytes: { connection: id, start, end: offset }, made: new WeakSet(), settled: 0 };
    try {
      this.#within(this.#askers.get(connection) ?? NOWHERE, handle);
    } finally {
      this.#answer = undefined;
    }
  }

  /** Runs `handle`, and attributes what it does to `trigger`, a request that the built-in HTTP clients were told to send. */
  obeys(trigger: Trigger, handle: () => void): void {
    this.#within({ sites: [], trigger, way: 'call' }, handle);
  }

  /** The `Cause` notice to emit before the given one, if it needs one. */
  causeOf({ type }: Notice): Notice | undefined {
    return WITH_CAUSE.has(type) && currentIfAny() === this.#process
      ? { type: 'Cause', origin: this.#originOf(this.#now()) }
      : undefined;
  }

  #keepOrigin(callback: (...args: unknown[]) => unknown): typeof callback {
    const context = this.#now(this.#isUntoldStart());
    return (...args) => {
      const before = this.#input;
      this.#input = context;
      try {
        return callback(...args);
      } finally {
        this.#input = before;
      }
    };
  }

  #answerNow(): Answer | undefined {
    return this.#answer ?? this.#ticks.get(executionAsyncResource());
  }

  #within(context: Context, handle: () => void): void {
    const before = this.#input;
    this.#input = context;
    // Also store the context on the async resource, because an uncaught exception is reported only after `handle` has ended.
    this.#contexts.set(executionAsyncResource(), context);
    try {
      handle();
    } finally {
      this.#input = before;
    }
  }

  #tellSource({ ends }: Connection, offset: number): Context | undefined {
    if (ends.isLocal || currentIfAny() !== this.#process) return undefined;
    const own = this.#now();
    // The comparison knows the request even where a driver has lost the async context. The lines are then those that opened
    // the connection.
    const trigger = ends.isClient ? this.#process.kernel.network.causes?.now : undefined;
    const context: Context =
      trigger !== undefined && own.way === 'event'
        ? { sites: offset > 0 ? [] : own.sites, trigger, way: 'call' }
        : own;
    this.#process.notify({ type: 'Source', connection: ends.id, offset, origin: this.#originOf(context) });
    this.#tellRan();
    return context;
  }

  #tellRan(): void {
    const loader = loaders.get(this.#process);
    const { forRequest, forJob } = this.#ran;
    const {
      network,
      files: { readPaths },
    } = this.#process.kernel;
    if (loader === undefined || network.causes === undefined || !this.#hasLines) return;
    const count = loader.loaded.size + readPaths.size;
    const files =
      count === this.#toldFiles
        ? []
        : [...loader.loaded.keys(), ...readPaths]
            .filter((path) => !NOT_OF_USER.test(path))
            .flatMap((path) => outside(() => loader.sources.project.realPath(path)) ?? []);
    this.#toldFiles = count;
    if (forRequest.size + forJob.size + files.length === 0) return;
    const take = (sites: Map<string, NodeJS.CallSite>): readonly string[] => {
      const lines = outside(() => ownFramesOf(loader, [...sites.values()]));
      sites.clear();
      return lines;
    };
    this.#process.notify({ type: 'Ran', forRequest: take(forRequest), forJob: take(forJob), files });
  }

  /** A stack trace for each promise triples the time of a large start, and a story of the comparison does not show the start. */
  #isUntoldStart(): boolean {
    const { network, now } = this.#process.kernel;
    return (
      network.causes !== undefined &&
      network.causes.now === undefined &&
      now.monotonic - this.#process.startedAt < START_MS
    );
  }

  #now(skipsStack = false): Context {
    const inherited = this.#input ?? this.#contexts.get(executionAsyncResource()) ?? NOWHERE;
    const sites = this.#hasLines && !skipsStack ? callSites().filter(isOfUser) : [];
    const { causes } = this.#process.kernel.network;
    const ran = causes && this.#ran[causes.now === undefined ? 'forJob' : 'forRequest'];
    for (const site of sites) ran?.set(`${site.getFileName()} ${site.getPosition()}`, site);
    return sites.length > 0 ? { sites, trigger: inherited.trigger, way: 'call' } : inherited;
  }

  #originOf({ sites, trigger, way }: Context): Origin {
    const loader = loaders.get(this.#process);
    const lines =
      this.#lines.get(sites) ??
      (loader === undefined || sites.length === 0
        ? []
        : outside(() => ownFramesOf(loader, sites).slice(0, FRAMES.told)));
    this.#lines.set(sites, lines);
    return { lines, way, ...(trigger && { trigger }) };
  }
}

function isOfUser(site: NodeJS.CallSite): boolean {
  const name = site.getFileName() ?? '';
  return /^(file:\/\/)?\/(app|linked)\//.test(name) && !NOT_OF_USER.test(name);
}

/** The current call stack. The program may have changed `stackTraceLimit` and `prepareStackTrace`, so both are restored afterwards. */
function callSites(): readonly NodeJS.CallSite[] {
  const { stackTraceLimit } = Error;
  const prepare = getOwnPropertyDescriptor(Error, 'prepareStackTrace');
  if (prepare?.configurable !== true) return [];
  Error.stackTraceLimit = FRAMES.searched;
  defineProperty(Error, 'prepareStackTrace', { value: sitesOnly });
  const holder: { stack?: unknown } = {};
  captureStackTrace(holder, callSites);
  const { stack } = holder;
  defineProperty(Error, 'prepareStackTrace', prepare);
  Error.stackTraceLimit = stackTraceLimit;
  return Array.isArray(stack) ? (stack as NodeJS.CallSite[]) : [];
}
