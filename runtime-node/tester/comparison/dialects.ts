/** Finds the statements in the bytes of one connection of a service: to Postgres, to Valkey, or to an outside service. */

import type { Statement } from '../../../sim/tester/comparison/outcome.js';
import { requestLineOf, statusLineOf } from '../../../sim/tester/protocols/http.js';
import {
  commits,
  hasWritten,
  MAX_ROW_BYTES,
  PostgresReader,
  shapeOfStatement,
} from '../../../sim/tester/protocols/postgres-statements.js';
import type { ServerError } from '../../../sim/tester/protocols/postgres-wire.js';
import { RedisReader, type RedisCall } from '../../../sim/tester/protocols/redis-calls.js';
import { effectOf, isIdle } from '../../../sim/tester/protocols/redis-commands.js';
import { isError, isList } from '../../../sim/tester/protocols/resp.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import { ownFault } from '../programs/own-fault.js';
import { tableOfKey } from './keys.js';
import { withoutIds } from './routes.js';

/** A statement that the service has sent to a database or an outside service. Its mutable fields are final only after the answer. */
export interface Sent {
  readonly kind: Statement['kind'];
  readonly shape: string;
  /**
   * For SQL, the statement without its values. For a Valkey command or an outside call, the name of the table under which its
   * data is compared.
   */
  readonly subject: string;
  /** The offset of the statement's first byte in the connection. */
  readonly offset: number;
  /** Whether the statement touches no data and only sets up or checks the connection, as `set` and `ping` do. */
  readonly isIdle: boolean;
  /** The name, in upper case, and the arguments of a Valkey command. */
  readonly words?: readonly string[];
  /** For SQL, the rows that were returned or changed. For Valkey, 0 for nil, an empty reply, the integer 0 or an error, and else 1. */
  rows: number;
  /** The first bytes of the returned rows, or of the reply. */
  answer: string;
  writes: boolean;
  commits: boolean;
  /** Whether a transaction is open after the statement. */
  isInTransaction: boolean;
  /** The error, if Postgres has refused the statement. */
  error?: ServerError;
}

/**
 * A parser for one connection. `fromClient` returns the statements that the bytes complete, and `fromServer` those that the bytes
 * answer.
 */
export interface Dialect {
  fromClient(data: string): readonly Sent[];
  fromServer(data: string): readonly Sent[];
}

const MOST = { shape: 160 };
const IDLE =
  /^(?:(?:begin|start transaction|set|show|reset|discard|deallocate|savepoint|release|listen|select \?(?! *,| from))\b[^;]*|select \?|rollback to [^;]*)?$/i;

const sent = (kind: Sent['kind'], shape: string, subject: string, offset: number, isIdle = false): Sent => ({
  kind,
  shape: shape.length <= MOST.shape ? shape : `${shape.slice(0, MOST.shape)}… ${fingerprint(shape) >>> 0}`,
  subject,
  offset,
  isIdle,
  rows: 0,
  answer: '',
  writes: false,
  commits: false,
  isInTransaction: false,
});

export function postgresDialect(): Dialect {
  const reader = new PostgresReader();
  const open: Sent[] = [];
  return {
    fromClient: (data) =>
      reader.fromClient(data).map((statement) => {
        const sql = shapeOfStatement(statement);
        const touchesNoData = sql.split(/ ?; ?/).every((each) => IDLE.test(each));
        const made = sent('sql', sql, sql, statement.start, touchesNoData);
        open.push(made);
        return made;
      }),
    fromServer(data) {
      const all: Sent[] = [];
      reader.fromServer(data, {
        answered(answer, statement) {
          if (statement === undefined) return;
          const own = oldest(open);
          own.writes = hasWritten(statement, answer);
          own.commits = commits(answer, own.writes);
          own.isInTransaction = answer.leavesOpen;
          own.rows = answer.rows;
          own.answer = answer.rowBytes;
          if (answer.error !== undefined) own.error = answer.error;
          all.push(own);
        },
      });
      return all;
    },
  };
}

export function valkeyDialect(host: string): Dialect {
  const reader = new RedisReader();
  const open: Sent[] = [];
  return {
    fromClient: (data) =>
      reader.fromClient(data).map(({ words, start, leavesOpen }) => {
        const name = words[0]?.toLowerCase() ?? '';
        const key = name.startsWith('eval') ? words[3] : words[1];
        const table = key === undefined ? '' : tableOfKey(host, key);
        // A published message is not stored, so there is nothing to compare.
        const writes = effectOf(words).writes && name !== 'publish';
        const shape = `${name.replace('evalsha', 'eval')} ${table}`.trim();
        const made = {
          ...sent('command', shape, table, start, isIdle(words)),
          words,
          writes,
          commits: writes && !leavesOpen,
          isInTransaction: leavesOpen,
        };
        open.push(made);
        return made;
      }),
    fromServer: (data) =>
      reader.fromServer(data).calls.map((call) => {
        const own = oldest(open);
        own.rows = Number(hasResult(call));
        own.answer = call.answer?.bytes.slice(0, MAX_ROW_BYTES) ?? '';
        return own;
      }),
  };
}

function oldest(open: Sent[]): Sent {
  return open.shift() ?? ownFault('A reader has answered more statements than were sent');
}

function hasResult({ reply, answer }: RedisCall): boolean {
  if (isList(reply)) return reply.length > 0;
  return reply !== null && reply !== '' && !isError(reply) && answer?.bytes !== ':0\r\n';
}

export const tableOfCall = (host: string, method: string, path: string): string =>
  `${host} ${method} ${withoutIds(path)}`;

/** Paths that are usually reads, although they use POST. */
const QUESTIONS =
  /\/(?:token|introspect|\w*verify|validate|_?search|query|lookup|geocode|completions|embeddings)\/?$/i;

export function isReading(method: string, path = ''): boolean {
  return ['GET', 'HEAD', 'OPTIONS'].includes(method) || QUESTIONS.test(path);
}

/** Parses a connection to an outside service, in HTTP or SMTP. The first bytes from the server after a request count as the answer. */
export function outsideDialect(host: string): Dialect {
  let open: Sent[] = [];
  let offset = 0;
  let tail = ''; // enough bytes to see the end of a mail
  let isMail = false;
  return {
    fromClient(data) {
      const { method, path: target = '' } = requestLineOf(data) ?? {};
      const [path = ''] = target.split('?', 1);
      isMail ||= offset === 0 && method === undefined;
      tail = (tail + data).slice(-'\r\n.\r\n'.length);
      const table = method === undefined ? host : tableOfCall(host, method, path);
      const isWhole = isMail ? tail === '\r\n.\r\n' : method !== undefined;
      const writes = !isReading(method ?? '', path);
      const all = isWhole
        ? [{ ...sent(isMail ? 'mail' : 'call', table, table, offset), writes, commits: writes }]
        : [];
      offset += data.length;
      open = [...open, ...all];
      return all;
    },
    fromServer: (data) => (statusLineOf(data)?.status === 100 ? [] : open.splice(0)),
  };
}
