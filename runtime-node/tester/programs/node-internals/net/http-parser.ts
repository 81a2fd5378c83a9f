/** Node's native HTTP parser, with the times of its requests on the simulated clock. */

import { current, type Process } from '../../node/process.js';
import { memberOf } from '../imitation.js';

type Callback = (this: Parser, ...args: unknown[]) => unknown;

interface NativeParser {
  [callback: number]: Callback | null;
  readonly incoming?: { readonly upgrade: boolean } | null;
  initialize(...args: unknown[]): void;
  remove(): void;
  close(): void;
}

interface NativeClass {
  new (): NativeParser;
  readonly REQUEST: number;
  readonly kOnMessageBegin: number;
  readonly kOnHeadersComplete: number;
  readonly kOnBody: number;
  readonly kOnMessageComplete: number;
}

type NativeList = new () => { idle(): readonly unknown[] };

interface Parser extends NativeParser {
  /** When the present request began; undefined between requests. */
  beganAt: number | undefined;
  awaits: 'head' | 'body' | 'nothing';
  isIdle: boolean;
}

const now = (): number => current().kernel.now.monotonic;

/**
 * The open HTTP parsers of a process, which are closed at its end. An open native parser would keep its socket, and so the whole
 * process, in memory.
 */
function openParsers(process: Process): Set<Parser> {
  const parsers = new Set<Parser>();
  process.cleanups.add(() => process.mainThread.afterTurn(() => parsers.forEach((parser) => parser.close())));
  return parsers;
}

/** Whether this Node counts a connection that has sent nothing yet as idle, so that `server.close` ends it. Newer versions do. */
function beginsIdle(Native: NativeClass, List: NativeList): boolean {
  const [parser, list] = [new Native(), new List()];
  parser.initialize(Native.REQUEST, {}, 0, 0, list);
  const isIdle = list.idle().length > 0;
  parser.remove();
  parser.close();
  return isIdle;
}

export function parserClass(binding: Readonly<Record<string, unknown>>): new () => Parser {
  const Native = memberOf('http_parser', binding, 'HTTPParser') as NativeClass;
  for (const key of ['REQUEST', 'kOnMessageBegin', 'kOnHeadersComplete', 'kOnBody', 'kOnMessageComplete'])
    memberOf('HTTPParser', Native, key);
  const isIdleAtFirst = beginsIdle(Native, memberOf('http_parser', binding, 'ConnectionsList') as NativeList);
  return class HTTPParser extends Native {
    beganAt: number | undefined;
    awaits: Parser['awaits'] = 'nothing';
    isIdle = true;
    readonly #open = current().local(openParsers).add(this);
    #list: ConnectionList | undefined;
    #isWatched = false;
    #hasBody = false;
    #complete: (() => unknown) | undefined;

    override initialize(...args: unknown[]): void {
      super.initialize(...args.slice(0, 4));
      this.#list = args[4] as ConnectionList | undefined;
      if (this.#list === undefined) return;
      this.#list.parsers.add(this);
      this.#begin();
      this.isIdle = isIdleAtFirst;
      this[Native.kOnMessageBegin] = () => this.#begin();
      if (!this.#isWatched) this.#watch();
    }

    override remove(): void {
      this.#list?.parsers.delete(this);
    }

    override close(): void {
      if (this.#open.delete(this)) super.close();
    }

    #begin(): void {
      this.#finishMessage();
      this.beganAt = now();
      this.awaits = 'head';
      this.isIdle = false;
      this.#hasBody = false;
    }

    #watch(): void {
      const {
        [Native.kOnHeadersComplete]: onHead,
        [Native.kOnBody]: onBody,
        [Native.kOnMessageComplete]: onEnd,
      } = this;
      this.#isWatched = true;
      this[Native.kOnHeadersComplete] = (...args) => {
        this.awaits = 'body';
        return onHead?.apply(this, args);
      };
      this[Native.kOnBody] = (...args) => {
        this.#hasBody = true;
        return onBody?.apply(this, args);
      };
      this[Native.kOnMessageComplete] = () => {
        this.awaits = 'nothing';
        this.beganAt = undefined;
        this.isIdle = true;
        this.#complete = () => onEnd?.call(this);
        if (this.#list === undefined || !this.#hasBody || this.incoming?.upgrade === true)
          return this.#finishMessage();
        // Defer the end of the request, because a real server runs `nextTick` callbacks and promise jobs between the body and the
        // end.
        const process = current();
        void Promise.resolve().then(() => process.nextTick(() => this.#finishMessage()));
      };
    }

    #finishMessage(): void {
      const complete = this.#complete;
      this.#complete = undefined;
      complete?.();
    }
  };
}

/** The connections of one server. */
export class ConnectionList {
  readonly parsers = new Set<Parser>();

  all(): Parser[] {
    return [...this.parsers];
  }

  idle(): Parser[] {
    return this.all().filter(({ isIdle }) => isIdle);
  }

  /** Returns each timed-out request once. A limit of 0 means none. Node swaps the limits if that of the head is the longer one. */
  expired(headMs: number, requestMs: number): Parser[] {
    if (requestMs > 0 && headMs > requestMs) return this.expired(requestMs, headMs);
    const limits = { head: headMs || requestMs, body: requestMs, nothing: 0 };
    const late = this.all().filter(
      ({ beganAt = Infinity, awaits }) => limits[awaits] > 0 && now() - beganAt > limits[awaits],
    );
    for (const parser of late) parser.awaits = 'nothing';
    return late;
  }
}

const MAX_IDLE_PARSERS = 1_000;
const idleParsers = (): Parser[] => [];

/** Node's list of unused parsers, for each process. */
export class ParserList {
  constructor(
    readonly name: string,
    readonly max: number,
    readonly create: () => Parser,
  ) {}

  alloc(): Parser {
    return current().local(idleParsers).pop() ?? this.create();
  }

  free(parser: Parser): boolean {
    const idle = current().local(idleParsers);
    return idle.length < MAX_IDLE_PARSERS && idle.push(parser) > 0;
  }
}
