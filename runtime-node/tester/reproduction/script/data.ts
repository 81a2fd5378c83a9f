/** The data of a reproduction. The other files of this folder become its code, so they import only each other and Node. */

export interface Reproduction {
  readonly requests: readonly HttpRequest[];
  /** What happens to request A. With `hold`, an answer to it waits while B runs. */
  readonly action: 'hold' | 'lost statement' | 'lost answer' | 'late answer' | 'kill' | 'error';
  /** The shape of the statement that is tried first. */
  readonly statement: string;
  readonly hasIdempotencyKey: boolean;
  /** The tables, as `schema.name`, that are compared. */
  readonly compared: readonly string[];
  /** Columns, as `schema.name.column`. */
  readonly ignored: readonly string[];
  /** The time for work that follows an answer. */
  readonly settleMs: number;
  /** The time of the recording, at which its tokens are valid. */
  readonly nowMs: number;
  readonly programs: readonly RealProgram[];
  /** The host under which the service knows its Postgres. */
  readonly database: string;
  readonly outside: Readonly<Record<string, readonly OutsideAnswer[]>>;
  readonly schema: readonly SchemaStatement[];
  readonly tables: readonly Table[];
  /** The next value of each sequence, by its quoted name. */
  readonly sequences: Readonly<Record<string, string>>;
}

export interface HttpRequest {
  /** As `HOST:PORT`. */
  readonly to: string;
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** One character for each byte. */
  readonly body: string;
}

export interface RealProgram {
  readonly host: string;
  readonly cwd: string;
  readonly args: readonly string[];
  /** The file among `args` that Node runs. */
  readonly entry: string;
  readonly hasTypeScript: boolean;
  readonly env: Readonly<Record<string, string>>;
  /** The variables whose values come from the shell or from `envFiles`. */
  readonly inherits: readonly string[];
  readonly envFiles: readonly string[];
  readonly forward: Readonly<Record<number, { readonly host: string; readonly port: number }>>;
  readonly stubs: readonly Stub[];
}

export interface Stub {
  readonly file: string;
  readonly keys: readonly string[];
  readonly type: string;
  readonly value?: unknown;
}

export interface OutsideAnswer {
  /** A regular expression for `METHOD /path`. */
  readonly route: string;
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  readonly body?: unknown;
  /** Whether calls count as state, and whether equal ones count once. */
  readonly counts: 'each' | 'once' | 'no';
}

export interface SchemaStatement {
  readonly sql: string;
  /** The name of the extension that it creates. */
  readonly extension?: string;
}

export interface Table {
  readonly schema: string;
  readonly name: string;
  readonly rows: readonly Readonly<Record<string, string | null>>[];
}

/** The rows of each table, and the calls to each outside host. */
export type State = Readonly<Record<string, readonly object[]>>;

/** Is asked before a statement or a call goes on. */
export type Gate = (text: string) => {
  readonly action?: Reproduction['action'];
  /** The answer waits for this. */
  readonly meanwhile?: () => Promise<unknown>;
};
