/** The connections of Prisma's engine. The parameters of the URL, their defaults and the error codes are those of the native one. */

import { cpus } from 'node:os';
import {
  Client,
  DatabaseError,
  Pool,
  type ClientConfig,
  type PoolClient,
  type QueryArrayResult,
} from '../../../adapter/libraries/pg.js';
import { readerOf } from './values.js';

/** An error for which the engine in WebAssembly has no code, because it has no connections of its own. */
export class KnownError extends Error {
  constructor(code: string, message: string) {
    super(JSON.stringify({ is_panic: false, error_code: code, message }));
  }
}

/** By SQLSTATE. */
const LOGIN_CODES: Partial<Record<string, string>> = {
  '28P01': 'P1000',
  '28000': 'P1010',
  '3D000': 'P1003',
  '53300': 'P2037',
};
/** Tests may fake the global ones. */
const { setTimeout, clearTimeout } = globalThis;

/** @param ms 0 for no limit. @param undo gets a result that comes too late. */
export function within<Value>(
  ms: number,
  work: Promise<Value>,
  late: () => KnownError,
  undo?: (value: Value) => unknown,
): Promise<Value> {
  if (ms === 0) return work;
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(late());
      work.then(undo).catch(() => undefined);
    }, ms);
    work.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}

export class Connections {
  readonly schema: string;
  readonly #parameters: URLSearchParams;
  readonly #pool: Pool;
  readonly #broken = new WeakSet<PoolClient>();

  constructor(address: string) {
    const url = new URL(address);
    const given = (this.#parameters = url.searchParams);
    this.schema = given.get('schema') ?? 'public';
    const login: ClientConfig = {
      host: given.get('host') ?? url.hostname.replace(/[[\]]/g, ''),
      port: Number(url.port || 5432),
      user: decodeURIComponent(url.username),
      password: decodeURIComponent(url.password),
      database: decodeURIComponent(url.pathname.slice(1)) || 'postgres',
      ssl: given.get('sslmode') === 'require' && { rejectUnauthorized: given.get('sslaccept') === 'strict' },
      // The engine gives times in UTC, without a zone.
      options: `-c timezone=UTC ${given.has('schema') ? `-c search_path="${this.schema}"` : ''} ${given.get('options') ?? ''}`,
      connectionTimeoutMillis: this.#ms('connect_timeout', 5),
    };
    this.#pool = new Pool({
      Client: Client.bind(undefined, login),
      max: Number(given.get('connection_limit') ?? 2 * cpus().length + 1),
      idleTimeoutMillis: this.#ms('max_idle_connection_lifetime', 300),
      maxLifetimeSeconds: Number(given.get('max_connection_lifetime')),
      allowExitOnIdle: true,
    });
    this.#pool
      .on('error', () => undefined)
      .on('connect', (client) => client.on('error', () => this.#broken.add(client)));
  }

  take(): Promise<PoolClient> {
    const taking = this.#pool.connect().catch((error: unknown) => {
      const code = error instanceof DatabaseError ? LOGIN_CODES[error.code ?? ''] : undefined;
      throw new KnownError(code ?? 'P1001', `Can't reach database server: ${String(error)}`);
    });
    const late = (): KnownError =>
      new KnownError('P2024', 'Timed out fetching a new connection from the connection pool.');
    return within(this.#ms('pool_timeout', 10), taking, late, (client) => client.release());
  }

  release(client: PoolClient): void {
    client.release(this.#broken.has(client));
  }

  /** @param ids the types of the parameters. */
  query(
    client: PoolClient,
    text: string,
    values: unknown[] = [],
    ids: number[] = [],
  ): Promise<QueryArrayResult> {
    // pg takes the types of parameters and the readers of columns from one option.
    const types = Object.assign(ids, { getTypeParser: readerOf });
    const asking = client.query({ text, values, types, rowMode: 'array' }).catch((error: unknown) => {
      if (!(error instanceof DatabaseError) || error.severity === 'FATAL') this.#broken.add(client);
      throw error instanceof DatabaseError
        ? error
        : new KnownError('P1017', 'Server has closed the connection.');
    });
    return within(
      this.#ms('socket_timeout', 0),
      asking,
      () => new KnownError('P1008', 'The query has timed out.'),
    );
  }

  close(): void {
    if (!this.#pool.ending) void this.#pool.end();
  }

  #ms(name: string, seconds: number): number {
    return 1_000 * Number(this.#parameters.get(name) ?? seconds);
  }
}
