/** Tracks the recorded requests of one thread: which are still open, and for which the database tables have not been read yet. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { MAX_BODY_BYTES } from '../../format.js';
import { digestOf, type AnswerEvent, type Event, type Problem, type RequestEvent } from '../events.js';
import type { Scope } from './test-scope.js';

export interface OpenRequest {
  readonly id: number;
  /** The method and the path. */
  readonly label: string;
  /** The object that stands for the application. */
  app: object;
  readonly inside: readonly OpenRequest[];
  /**
   * Whether the service has begun to answer. From then on the request no longer counts as open, even if its answer is an endless
   * event stream.
   */
  readonly isAnswered: () => boolean;
  usesDatabase: boolean;
  isTraced: boolean;
  isDropped?: true;
  /** Records what stubs have done since it began. */
  readonly recordStubs?: (() => void) | undefined;
}

/** The placeholder `app` of all requests that go to a handler which takes a Fetch API `Request`. */
export const HANDLER = {};
/** The maximum number of open requests. A request that is never answered stays open until newer requests push it out. */
const MAX_OPEN = 64;

export class Journal {
  /** Gets the globals of the code under test, before each request. */
  onRequest: ((globals: object) => void) | undefined;
  /** Gives `recordStubs` of a request that begins. */
  followStubs: ((id: number, globals: object) => () => void) | undefined;
  /** The request that has caused the running code. It is only a hint: a pool or a native driver can lose the context. */
  readonly cause = new AsyncLocalStorage<OpenRequest | undefined>();
  #open: OpenRequest[] = [];
  #withoutTables: number[] = [];
  #count = 0;
  #variables = '';
  #lastWrite = '';
  readonly #apps = new WeakMap<object, number>();
  readonly #problems = new Set<string>();

  constructor(
    readonly shell: ReadonlySet<string>,
    readonly scope: () => Scope,
    readonly write: (event: Event) => void,
  ) {}

  get open(): readonly OpenRequest[] {
    return (this.#open = this.#open
      .filter((each) => !each.isAnswered() && each.isDropped !== true)
      .slice(-MAX_OPEN));
  }

  get wantsTables(): boolean {
    return this.#withoutTables.length > 0;
  }

  begin(
    head: Pick<RequestEvent, 'method' | 'path' | 'headers' | 'port'>,
    app: object,
    isAnswered: () => boolean,
  ): OpenRequest {
    const { file, nowMs, variables, globals } = this.scope();
    this.onRequest?.(globals);
    this.writeVariables(variables);
    const request = {
      id: (this.#count += 1),
      label: `${head.method} ${head.path}`,
      app,
      // Leave out Fetch API `Request` objects: one that never reaches a handler stays open, and would seem to enclose this
      // request.
      inside: this.open.filter((each) => each.app !== HANDLER),
      isAnswered,
      usesDatabase: false,
      isTraced: false,
      recordStubs: this.followStubs?.(this.#count, globals),
    };
    this.write({ type: 'request', id: request.id, file, atMs: nowMs, ...head });
    this.#open.push(request);
    this.#withoutTables.push(request.id);
    this.cause.enterWith(request);
    return request;
  }

  /** Writes nothing if they have not changed. */
  writeVariables(variables: Scope['variables']): void {
    const text = JSON.stringify(variables);
    if (text !== this.#variables) {
      const own = Object.entries(variables).filter(([name, value]) => !this.shell.has(digestOf(name, value)));
      this.write({
        type: 'variables',
        values: Object.fromEntries(own.map(([name, value]) => [name, String(value)])),
      });
      this.#variables = text;
    }
  }

  /**
   * Called when an HTTP server receives this request. A `Request` object with the same method and path was then made by a client,
   * and is not recorded as a direct call of a handler.
   */
  dropCalls(method: string, path: string): void {
    for (const each of this.open)
      if (each.app === HANDLER && each.label === `${method} ${path}`) each.isDropped = true;
  }

  body({ id }: OpenRequest, bytes: Bytes): void {
    this.write({ type: 'body', id, ...(!bytes.isTooLarge && { base64: bytes.base64() }) });
  }

  answer(
    { id, app, inside, usesDatabase, isTraced, recordStubs }: OpenRequest,
    answer: Pick<AnswerEvent, 'route' | 'status' | 'headers' | 'base64'>,
  ): void {
    const numberOf = (each: object): number => {
      if (!this.#apps.has(each)) this.#apps.set(each, (this.#count += 1));
      return this.#apps.get(each) ?? 0;
    };
    this.write({
      type: 'answer',
      id,
      app: numberOf(app),
      inside: inside.map((each) => numberOf(each.app)),
      usesDatabase,
      isTraced,
      ...answer,
    });
    recordStubs?.();
  }

  sawStatement(cause: OpenRequest | undefined): void {
    if (cause !== undefined) cause.isTraced = true;
    const newest = this.open.at(-1);
    if (newest !== undefined) newest.usesDatabase = true;
  }

  /** A statement has written while these requests were open. */
  wrote(open: readonly OpenRequest[], cause: OpenRequest | undefined, table?: string): void {
    const ids = open.map(({ id }) => id);
    const isTraced = cause !== undefined && open.includes(cause);
    const write = `${ids.join()} ${table} ${isTraced}`;
    if (ids.length > 0 && write !== this.#lastWrite) this.write({ type: 'wrote', ids, table, isTraced });
    this.#lastWrite = write;
  }

  /** The requests that have begun since the tables were last read. */
  takeWithoutTables(): readonly number[] {
    return this.#withoutTables.splice(0);
  }

  problem(problem: Problem, subject: string): void {
    if (this.#problems.size < this.#problems.add(`${problem} ${subject}`).size)
      this.write({ type: 'problem', problem, subject });
  }

  /** A fault of the recorder must not fail a test. */
  guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.problem('recorder', String(error));
    }
  }
}

/** Collects a body up to the limit. */
export class Bytes {
  readonly #pieces: Buffer[] = [];
  #size = 0;

  get isTooLarge(): boolean {
    return this.#size > MAX_BODY_BYTES;
  }

  /** Ignores an argument that is neither text nor bytes, such as a callback in the place of the data. */
  add(data: unknown, encoding?: unknown): this {
    if (this.isTooLarge) return this;
    if (typeof data === 'string')
      this.#pieces.push(
        Buffer.from(data, typeof encoding === 'string' && Buffer.isEncoding(encoding) ? encoding : 'utf8'),
      );
    else if (ArrayBuffer.isView(data))
      this.#pieces.push(Buffer.from(new Uint8Array(data.buffer, data.byteOffset, data.byteLength)));
    else return this;
    this.#size += this.#pieces.at(-1)?.length ?? 0;
    return this;
  }

  base64(): string {
    return this.isTooLarge ? '' : Buffer.concat(this.#pieces).toString('base64');
  }
}
