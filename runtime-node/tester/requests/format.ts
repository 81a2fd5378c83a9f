/**
 * The format of `wavetank.requests.jsonl`, and the form in which the reader returns it. `sim/docs/requests.md` describes it for users.
 * Each line is one JSON object: the header, the start of a sequence, a change of the tables, a request, or an answer of an outside service.
 */

export const REQUESTS_FILE = 'wavetank.requests.jsonl';
export const SCHEMA_FILE = 'wavetank.schema.sql';
/** Version 2 has added `private`, `tested` and `digest` to the first line, and `wrote`, `refused` and `redirect` to a request. Version 3 has added `answers` and `stubs`. */
export const VERSION = 3;
/** In `envFrom` and `private`, this stands for the environment of the process. */
export const FROM_SHELL = '$';

export const MAX_FILE_BYTES = 64 << 20;
export const MAX_REQUESTS = 20_000;
export const MAX_BODY_BYTES = 1 << 20;
/** The maximum nesting of a JSON body. */
export const MAX_DEPTH = 100;

export interface TestedDatabase {
  readonly user: string;
  readonly name: string;
  readonly port?: number;
  /** Whether it has row-level security, so that no other role may stand in for `user`. */
  readonly hasPolicies?: true;
}

/** What the test run has shown. Only `wavetank init` reads it. */
export interface Tested {
  readonly database?: TestedDatabase;
  /** The variables that led to servers. The values show only their form. */
  readonly addresses?: Readonly<Record<string, string>>;
  /** `NODE_ENV` and the like. */
  readonly stage?: Readonly<Record<string, string>>;
  /** The tables of `--table`. */
  readonly tables?: readonly string[];
  /** Set if `SCHEMA_FILE` has the schema: the tables whose rows it holds because the service reads them beside its requests. */
  readonly startTables?: readonly string[];
}

/** The environment variables that the service had when its tests were recorded. */
export interface Settings {
  readonly env?: Readonly<Record<string, string>>;
  /** For a value that must stay out of this file, the name of the `.env` file that has it. */
  readonly envFrom?: Readonly<Record<string, string>>;
  /** The same for the marks in the other lines; see `private-values.ts`. */
  readonly private?: Readonly<Record<string, string>>;
  readonly tested?: Tested;
  /** By this, `wavetank init` knows whether the file was edited. */
  readonly digest?: string;
}

/** The first line of a request file. */
export interface HeaderLine extends Settings {
  readonly wavetank: 'requests';
  readonly version: number;
  /** The origin of the requests, for people: a command or a file. */
  readonly source?: string;
}

/**
 * Starts a sequence: the following requests belong to one test or one browser visit. A link cannot refer to an answer of another
 * sequence.
 */
interface SequenceLine {
  readonly sequence: string;
}

/** The values are in the text form of Postgres, as a quoted literal of `insert` takes them. A missing column gets its default. */
export type Row = Readonly<Record<string, string | null>>;

export interface TableChange {
  /** Removes all rows first. */
  readonly clear?: true;
  /** Each entry removes one row that has these values. */
  readonly remove?: readonly Row[];
  readonly add?: readonly Row[];
}

/**
 * A line with the changes of the tables since the previous `tables` line. Each key names a table: `table` in the schema `public`,
 * or `schema.table`.
 */
interface TablesLine {
  readonly tables: Readonly<Record<string, TableChange>>;
}

/** A field or a file of a multipart body. */
export interface Part {
  readonly name: string;
  readonly value?: string;
  readonly base64?: string;
  readonly filename?: string;
  readonly type?: string;
}

/**
 * A request. Texts in the path, the headers and the body can have links (`{{…}}`) to earlier answers; see `links.ts`. At most one
 * of `body`, `form`, `parts` and `base64` is given.
 */
export interface RequestLine {
  /** The name by which links in later requests refer to this request's answer. */
  readonly name?: string;
  /** Default: `POST` with a body, and otherwise `GET`. */
  readonly method?: string;
  /** The path, including its query string. */
  readonly path: string;
  /** The route pattern, such as `/users/:id`. */
  readonly route?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A text is sent as it is, and any other value as JSON. */
  readonly body?: unknown;
  readonly form?: Readonly<Record<string, string>>;
  readonly parts?: readonly Part[];
  readonly base64?: string;
  /** The recorded status. */
  readonly status?: number;
  /** Whether it changed rows in Postgres, or the names of tables that it changed. Absent if that is not known. */
  readonly wrote?: boolean | readonly string[];
  /** Whether the body of its answer had an error, although its status is below 400. */
  readonly refused?: boolean;
  /** The route to which its answer redirected. */
  readonly redirect?: string;
  /** The time of the request on the service's clock, in ISO 8601. */
  readonly at?: string;
  /** What outside services answered to its calls, where that differs from their usual answers. */
  readonly answers?: readonly OutsideLine[];
  /** What the tests' stubs did for it, by names such as `./auth.js#session.get`. */
  readonly stubs?: Readonly<Record<string, StubResult>>;
}

export interface StubResult {
  /** `next` is for middleware, whose value has the fields that it adds to the request. */
  readonly type: 'returns' | 'resolves' | 'next';
  /** A date is `{ "$date": "…" }`. */
  readonly value?: unknown;
}

/** An answer of an outside service, as a mock gave it during the recorded tests. The first line that matches a request answers it. */
export interface OutsideLine {
  /** The name of a host. `localhost-81` stands for the port 81 of `localhost`. */
  readonly outside: string;
  /** The port, unless it is 80 or 443. */
  readonly port?: number;
  /** As in `answers` of `httpService`, such as `GET /users/:id`. */
  readonly route: string;
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

export type Line = HeaderLine | SequenceLine | TablesLine | RequestLine | OutsideLine;

export interface Table {
  readonly schema: string;
  readonly name: string;
  readonly rows: readonly Row[];
}

export interface RecordedTables {
  /** Identifies this state of the tables. Two requests with the same number have the same rows. */
  readonly number: number;
  /**
   * Returns the rows of every table that the file has named up to this request, including empty tables. The content of other
   * tables is unknown.
   */
  readonly read: () => readonly Table[];
}

export interface RecordedRequest extends Omit<RequestLine, 'at'> {
  /** The line in the file, from 1. */
  readonly line: number;
  /** The method, in upper case. */
  readonly method: string;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  /** The time, in milliseconds since 1970. */
  readonly atMs?: number;
  /**
   * The content of the tables before the request. If it is absent, the earlier requests of the sequence must be sent to produce
   * that content.
   */
  readonly tables?: RecordedTables;
}

export interface Sequence {
  readonly name: string;
  /** The requests in order; there is at least one. */
  readonly requests: readonly RecordedRequest[];
}

export interface RequestFile extends Settings {
  readonly source?: string;
  /** The values that have replaced the marks. */
  readonly privateValues?: ReadonlyMap<string, string>;
  readonly sequences: readonly Sequence[];
  readonly outside?: readonly OutsideLine[];
}

/** The lines as the text of a file, with the header. */
export function textOfLines(source: string, lines: readonly Line[], settings: Settings = {}): string {
  const header: HeaderLine = { wavetank: 'requests', version: VERSION, source, ...settings };
  return [header, ...lines].map((line) => `${JSON.stringify(line)}\n`).join('');
}
