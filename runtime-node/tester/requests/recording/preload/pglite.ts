/**
 * Reads the tables of PGlite, a Postgres inside the process. It has no socket, and each test runner loads packages in its own way.
 * But its constructor assigns `waitReady`, so a setter on `Object.prototype` finds each instance. Its queries go message by message
 * through two public methods, while it holds its own lock.
 */

import { message, toBytes } from '../../../../../sim/tester/protocols/postgres-wire.js';
import { textOf } from './connections.js';
import { READY, Statements } from './statements.js';
import type { TableReader } from './tables.js';

type Messages = readonly {
  readonly name: string;
  readonly text?: string;
  readonly status?: string;
  readonly fields?: readonly unknown[];
}[];
type Execute<Result> = (data: Uint8Array, options?: object) => Promise<Result>;

interface Pglite {
  readonly ready: boolean;
  execProtocol: Execute<{ readonly messages: Messages; readonly data: Uint8Array }>;
  execProtocolStream?: Execute<Messages>;
}

const FIELD = 'waitReady';
/** The bytes of a message's type and length. */
const HEAD = 5;

/** @param prototype the `Object.prototype` of the process or of a sandbox. */
export function watchPglite(prototype: object, reader: TableReader): void {
  Object.defineProperty(prototype, FIELD, {
    configurable: true,
    set(this: object, value: unknown) {
      Reflect.defineProperty(this, FIELD, { value, writable: true, enumerable: true, configurable: true });
      if ('execProtocol' in this && 'execProtocolRaw' in this) follow(this as unknown as Pglite, reader);
    },
  });
}

function follow(database: Pglite, reader: TableReader): void {
  const execute = database.execProtocol.bind(database);
  const stream = database.execProtocolStream?.bind(database);
  const session = {
    port: undefined,
    isInTransaction: false,
    async exchange(sql: string): Promise<string> {
      const query = Buffer.from(message('Q', `${toBytes(sql)}\0`), 'latin1');
      return textOf((await execute(query, { syncToFs: false, throwOnError: false })).data);
    },
  };
  const statements = new Statements(reader, session);
  statements.received(READY);

  function watched<Result>(
    original: Execute<Result>,
    messagesOf: (result: Result) => Messages,
  ): Execute<Result> {
    return async (data, options) => {
      if (!database.ready) return original(data, options);
      const text = textOf(data);
      const read = statements.readingBefore(text);
      if (read !== undefined) {
        // The answer to an empty query ends with the state of the transaction.
        const status = (await session.exchange('')).at(-1);
        session.isInTransaction = status !== 'I';
        if (status !== 'E') await read();
      }
      statements.sent(text.charAt(0), text.slice(HEAD));
      try {
        const result = await original(data, options);
        statements.sawValues(
          messagesOf(result)
            .flatMap(({ name, fields = [] }) => (name === 'dataRow' ? fields : []))
            .map((field) => (typeof field === 'string' ? toBytes(field) : null)),
        );
        for (const { name, text: tag = '', status } of messagesOf(result))
          if (name === 'commandComplete') statements.received(message('C', `${tag}\0`));
          else if (name === 'readyForQuery') session.isInTransaction = status !== 'I';
        return result;
      } finally {
        // PGlite throws an error in place of its messages, and can report that it is ready before the Sync.
        if (/^[QS]/.test(text)) statements.received(READY);
      }
    };
  }

  database.execProtocol = watched(execute, ({ messages }) => messages);
  if (stream !== undefined) database.execProtocolStream = watched(stream, (messages) => messages);
}
