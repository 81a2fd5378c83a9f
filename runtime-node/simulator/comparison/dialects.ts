/** Finds the statements in the bytes of one connection of a service: to Postgres, to Valkey, or to an outside service. */

import type { Statement } from '../../../sim/comparison/outcome.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import { errorOf, fromBytes, MessageReader, type ServerError } from '../databases/postgres/wire.js';
import { readResp } from '../programs/http/resp.js';
import { tableOfKey } from './keys.js';
import { withoutIds } from './routes.js';

/** A statement that the service has sent to a database or an outside service. `writes` and `commits` are final only after the answer. */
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
  /** The name and the arguments of a Valkey command. */
  readonly words?: readonly string[];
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

const MOST = { shape: 160, prepared: 10_000, sql: 100_000 };
const ENCRYPTION_REQUEST = /^\0\0\0\x08\x04\xd2\x16[/0]/;
const VALUES =
  /\/\*.*?\*\/|--[^\n]*|"[^"]*"|'[^']*(?:''[^']*)*'|\$\d+|\$\w*\$|\b\d+(?:\.\d+)?\b|(?<![\da-f])[\da-f]{16,}/gs;
const IDLE =
  /^(?:(?:begin|start transaction|set|show|reset|discard|deallocate|savepoint|release|listen|select \?(?! *,| from))\b[^;]*|select \?|rollback to [^;]*)?$/i;
/**
 * Matches a statement with a write inside a `with` clause or a function definition. Postgres's command tag does not report such a
 * write.
 */
const WRITES_INSIDE = /^(?:with|create)\b.*\b(?:insert into|delete from|update \S+ (?:\S+ ){0,2}set)\b/i;
const CHANGES_ROWS = /^(?:(?:INSERT|UPDATE|DELETE|MERGE).* [1-9]\d*|TRUNCATE TABLE|CALL|DO|COPY \d+)\0/;

const sent = (kind: Sent['kind'], shape: string, subject: string, offset: number, isIdle = false): Sent => ({
  kind,
  shape: shape.length <= MOST.shape ? shape : `${shape.slice(0, MOST.shape)}… ${fingerprint(shape) >>> 0}`,
  subject,
  offset,
  isIdle,
  writes: false,
  commits: false,
  isInTransaction: false,
});

export function withoutValues(sql: string): string {
  return fromBytes(sql.slice(0, MOST.sql))
    .replace(VALUES, (token) => (token.startsWith('"') ? token : /^(\/\*|--)/.test(token) ? ' ' : '?'))
    .replace(/\s+/g, ' ')
    .replace(/\?(?: ?, ?\?)+/g, '?')
    .replace(/\(\?\)(?: ?, ?\(\?\))+/g, '(?)')
    .replace(/^ | ?;? ?$/g, '');
}

export function postgresDialect(): Dialect {
  const [input, output] = [new MessageReader(), new MessageReader()];
  const prepared = new Map<string, string>();
  /** The statements that await their answers. The first entry is a placeholder for the login, which also ends with a `ReadyForQuery`. */
  const open = [sent('sql', '', '', 0, true)];
  let [hasStarted, skippedIn, skipsOut] = [false, 0, 0];
  let [parts, start] = [[] as string[], undefined as number | undefined];
  return {
    fromClient(data) {
      if (!hasStarted && ENCRYPTION_REQUEST.test(data)) {
        [skippedIn, skipsOut] = [skippedIn + data.length, skipsOut + 1];
        return [];
      }
      input.add(data);
      const all: Sent[] = [];
      for (let next, { offset } = input; (next = input.next(hasStarted)) !== undefined; { offset } = input) {
        hasStarted = true;
        const { type, body } = next;
        if (type === '' || !'QPBS'.includes(type)) continue;
        const [first = '', second = ''] = body.split('\0', 2);
        start ??= offset + skippedIn;
        if (type === 'P' && prepared.size >= MOST.prepared) prepared.clear();
        if (type === 'P') prepared.set(first, withoutValues(second));
        else if (type !== 'S') parts.push(type === 'Q' ? withoutValues(first) : (prepared.get(second) ?? ''));
        if (type !== 'Q' && type !== 'S') continue;
        const sql = [...new Set(parts)].join('; ');
        all.push(
          sent(
            'sql',
            sql,
            sql,
            start,
            sql.split(/ ?; ?/).every((each) => IDLE.test(each)),
          ),
        );
        [parts, start] = [[], undefined];
      }
      open.push(...all);
      return all;
    },
    fromServer(data) {
      output.add(data.slice(skipsOut));
      skipsOut = Math.max(0, skipsOut - data.length);
      const all: Sent[] = [];
      for (let next; (next = output.next()) !== undefined;) {
        const [statement] = open;
        if (statement === undefined) continue;
        const { type, body } = next;
        if (type === 'C') {
          statement.writes ||= CHANGES_ROWS.test(body) || WRITES_INSIDE.test(statement.subject);
          statement.commits ||= body === 'COMMIT\0';
        } else if (type === 'E') [statement.writes, statement.error] = [false, errorOf(body)];
        else if (type === 'Z') {
          statement.isInTransaction = body !== 'I';
          statement.commits ||= statement.writes && !statement.isInTransaction;
          all.push(...open.splice(0, 1));
        }
      }
      return all;
    },
  };
}

const IDLE_COMMANDS =
  /^(auth|hello|select|ping|info|client|command|config|script|multi|unwatch|discard|quit|time|p?(un)?subscribe)$/;
const READING_COMMANDS =
  /^(m?get|getrange|strlen|exists|type|p?ttl|keys|[hsz]?scan|dbsize|watch|publish|h(m?get|getall|exists|keys|vals|len)|l(len|range|index|pos)|s(members|m?ismember|card)|z(m?score|card|count|(rev)?(range\w*|rank))|x(len|(rev)?range|read|pending|info))$/;

export function valkeyDialect(host: string): Dialect {
  const open: Sent[] = [];
  let [input, output, offset, isQueueing, isListening] = ['', '', 0, false, false];
  return {
    fromClient(data) {
      input += data;
      const all: Sent[] = [];
      for (let next; (next = readResp(input)) !== undefined; offset += next.end) {
        input = input.slice(next.end);
        const words = [next.value ?? []].flat().map(String);
        const name = words[0]?.toLowerCase() ?? '';
        const key = name.startsWith('eval') ? words[3] : words[1];
        const table = key === undefined ? '' : tableOfKey(host, key);
        // After a subscribe, the replies no longer match the commands one to one.
        isListening ||= name.endsWith('subscribe');
        isQueueing = name === 'multi' || (isQueueing && name !== 'exec' && name !== 'discard');
        const isIdle = IDLE_COMMANDS.test(name);
        const writes = !isIdle && !READING_COMMANDS.test(name);
        const command = sent(
          'command',
          `${name.replace('evalsha', 'eval')} ${table}`.trim(),
          table,
          offset,
          isIdle,
        );
        if (!isListening)
          all.push({
            ...command,
            words,
            writes,
            commits: writes && !isQueueing,
            isInTransaction: isQueueing,
          });
      }
      open.push(...all);
      return all;
    },
    fromServer(data) {
      output = isListening && open.length === 0 ? '' : output + data;
      const all: Sent[] = [];
      for (let next; (next = readResp(output)) !== undefined;) {
        output = output.slice(next.end);
        if (next.mark !== '>') all.push(...open.splice(0, 1));
      }
      return all;
    },
  };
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
  let [open, offset, tail, isMail] = [[] as Sent[], 0, '', false];
  return {
    fromClient(data) {
      const [, method, path = ''] = /^([A-Z]+) ([^ ?]+)\S* HTTP\/1\.[01]\r\n/.exec(data) ?? [];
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
    fromServer: (data) => (data.startsWith('HTTP/1.1 100') ? [] : open.splice(0)),
  };
}
