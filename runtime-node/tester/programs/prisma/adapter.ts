/** The driver adapter through which Prisma's engine in WebAssembly reaches Postgres. */

import { DatabaseError, type PoolClient, type QueryArrayResult } from '../../../adapter/libraries/pg.js';
import { KnownError, type Connections } from './pool.js';
import {
  argumentOf,
  ASK_TYPE,
  columnTypeOf,
  isKnownType,
  parameterTypeOf,
  readAs,
  readerOf,
  type ArgumentType,
  type OtherType,
} from './values.js';

interface Query {
  readonly sql: string;
  readonly args: readonly unknown[];
  readonly argTypes?: readonly ArgumentType[];
}

/** The engine does not tell which queries are raw. So this comment takes the types of their parameters through it. */
export const TYPES_COMMENT = /\/\*wavetank:([\d,]+)\*\//;
/** The engine reports an error of the adapter under this code, with its id. */
const OF_ADAPTER = 'P2036';

/** Adds that comment to the raw queries in a request to the engine. */
export function withParameterTypes(request: string): string {
  if (!request.includes('Raw"')) return request;
  type Call = {
    action?: string;
    query: { arguments: Record<'query' | 'parameters', string> };
    batch?: Call[];
  };
  const whole = JSON.parse(request) as Call;
  for (const { action = '', query } of whole.batch ?? [whole]) {
    const ids = action.endsWith('Raw')
      ? (JSON.parse(query.arguments.parameters) as unknown[]).map(parameterTypeOf)
      : [];
    if (ids.length > 0) query.arguments.query += `/*wavetank:${ids.join()}*/`;
  }
  return JSON.stringify(whole);
}

/** The message is the name of the type. */
class UnsupportedType extends Error {}

type Run = (query: Query) => Promise<QueryArrayResult>;

export class Adapter {
  /** The distinct messages of `KnownError`, by their ids. */
  readonly #errors: string[] = [];
  readonly #types = new Map<number, OtherType>();

  constructor(
    readonly connections: Connections,
    readonly errorKind: string,
  ) {}

  /** The object that the engine calls. */
  forEngine(): object {
    const { connections } = this;
    const adapter: object = {
      ...this.#queryable(async (query) => {
        const client = await connections.take();
        return this.#run(client, query).finally(() => connections.release(client));
      }),
      startTransaction: (level?: string) => this.#result(this.#begin(level)),
      transactionContext: () => this.#result(Promise.resolve(adapter)),
      getConnectionInfo: () => ({
        ok: true,
        value: { schemaName: connections.schema, supportsRelationJoins: true },
      }),
    };
    return adapter;
  }

  /** Gives the errors of connections in an answer of the engine their native codes. */
  withKnownErrors(answer: string): string {
    if (!answer.includes(OF_ADAPTER)) return answer;
    return JSON.stringify(
      JSON.parse(answer, (_, value: { error_code?: string; meta?: { id: number } } | null): unknown => {
        const known = value?.error_code === OF_ADAPTER ? this.#errors[value.meta?.id ?? -1] : undefined;
        return known === undefined ? value : JSON.parse(known);
      }),
    );
  }

  async #begin(level: string | undefined): Promise<object> {
    const { connections } = this;
    const client = await connections.take();
    let isOver = false;
    const end = (): Promise<object> => {
      if (!isOver) connections.release(client);
      isOver = true;
      return this.#result(Promise.resolve());
    };
    const run = async (query: Query): Promise<QueryArrayResult> => {
      if (isOver) throw new KnownError('P2028', 'The transaction has ended.');
      // If one of these fails, the engine does not always end the transaction.
      return this.#run(client, query).catch(async (error: unknown) => {
        if (/^(?:BEGIN|COMMIT|ROLLBACK$)/.test(query.sql)) await end();
        throw error;
      });
    };
    const begun = await run({ sql: level ? `BEGIN ISOLATION LEVEL ${level}` : 'BEGIN', args: [] });
    // Before version 6.6, the engine sends its own BEGIN.
    const queryable = this.#queryable((query) =>
      query.sql === 'BEGIN' ? Promise.resolve(begun) : run(query),
    );
    return { ...queryable, commit: end, rollback: end, options: { usePhantomQuery: false } };
  }

  #run(client: PoolClient, { sql, args, argTypes }: Query): Promise<QueryArrayResult> {
    const values = args.map((value, place) => argumentOf(value, argTypes?.[place]));
    return this.connections.query(
      client,
      sql.replace(TYPES_COMMENT, ''),
      values,
      TYPES_COMMENT.exec(sql)?.[1]?.split(',').map(Number),
    );
  }

  async #tableOf(run: Run, query: Query): Promise<object> {
    const { rows, fields } = await run(query);
    const columnTypes: number[] = [];
    for (const [place, { dataTypeID: id }] of fields.entries()) {
      // The native engine looks at a type only when it reads a row.
      if (isKnownType(id) || rows.length === 0) {
        columnTypes.push(columnTypeOf(id));
        continue;
      }
      const type =
        this.#types.get(id) ?? ((await run({ sql: ASK_TYPE, args: [id] })).rows[0] as unknown as OtherType);
      this.#types.set(id, type);
      const readId = readAs(type);
      if (readId === undefined) throw new UnsupportedType(type[0]);
      for (const row of rows) row[place] &&= readerOf(readId)(row[place] as string);
      columnTypes.push(columnTypeOf(readId));
    }
    return { rows, columnNames: fields.map(({ name }) => name), columnTypes };
  }

  #queryable(run: Run): object {
    return {
      provider: 'postgres',
      adapterName: '@prisma/adapter-pg',
      queryRaw: (query: Query) => this.#result(this.#tableOf(run, query)),
      executeRaw: (query: Query) => this.#result(run(query).then(({ rowCount }) => rowCount ?? 0)),
    };
  }

  async #result(work: Promise<unknown>): Promise<object> {
    try {
      return { ok: true, value: await work };
    } catch (error) {
      if (error instanceof DatabaseError) {
        const { code, severity, message, detail, column, hint } = error;
        return { ok: false, error: { kind: this.errorKind, code, severity, message, detail, column, hint } };
      }
      if (error instanceof UnsupportedType)
        return { ok: false, error: { kind: 'UnsupportedNativeDataType', type: error.message } };
      if (!(error instanceof KnownError)) throw error;
      if (!this.#errors.includes(error.message)) this.#errors.push(error.message);
      return { ok: false, error: { kind: 'GenericJs', id: this.#errors.indexOf(error.message) } };
    }
  }
}
