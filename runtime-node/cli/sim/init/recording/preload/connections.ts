/**
 * Reads the tables through the tests' own connections to Postgres. The first statement after the start of a request is held back, the
 * recorder's queries go first on the same connection, and their answers are hidden from the driver. So the recorder needs no address and no
 * password, works with every driver that uses Node's sockets, and sees the rows of a transaction that a test never commits.
 */

import { Socket } from 'node:net';
import {
  errorOf,
  fromBytes,
  int32,
  message,
  MessageReader,
  toBytes,
  valuesOf,
} from '../../../../../simulator/databases/postgres/wire.js';
import { wrapReadCallback } from '../../../../../simulator/programs/node-internals/read-callback.js';
import type { Journal } from './journal.js';
import type { Rows, TableReader } from './tables.js';

type Method = (this: unknown, ...args: unknown[]) => unknown;

const PROTOCOL_3 = 3;
const LOOPBACK = /^(?:::1|(?:::ffff:)?127\.[\d.]+)$/;

export function watchConnections(journal: Journal, reader: TableReader): void {
  const gate = new Gate(journal, reader);
  const seen = new WeakSet<Socket>();
  const inherited = Object.getPrototypeOf(Socket.prototype) as { write: Method };
  Reflect.set(Socket.prototype, 'write', function (this: Socket, ...args: unknown[]) {
    // Detect a Postgres connection by the startup message in its first write. Skip an 8-byte SSLRequest, which may precede it.
    const [data] = args;
    if (!seen.has(this) && !(ArrayBuffer.isView(data) && data.byteLength === 8)) {
      seen.add(this);
      if (isStartup(data)) gate.watch(this);
    }
    return inherited.write.apply(this, args);
  });
}

function isStartup(data: unknown): boolean {
  if (!ArrayBuffer.isView(data) || data.byteLength < 9) return false;
  const view = new DataView(data.buffer, data.byteOffset);
  return view.getUint32(0) === data.byteLength && view.getUint16(4) === PROTOCOL_3;
}

function textOf(data: unknown): string {
  return ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('latin1')
    : toBytes(String(data));
}

/**
 * Passes a socket's input through the filter before the Postgres driver gets it, whether the driver reads the stream or uses the
 * option `onread`.
 */
function filterInput(socket: Socket, filter: (text: string) => string): void {
  const push = Reflect.get(socket, 'push') as Method;
  socket.push = (data: unknown, encoding) => {
    if (data === null) return push.call(socket, data, encoding) === true;
    const passed = filter(textOf(data));
    return passed === '' || push.call(socket, Buffer.from(passed, 'latin1')) === true;
  };
  wrapReadCallback(socket, (onRead) => (size, buffer) => {
    const passed = Buffer.from(filter(textOf(buffer.subarray(0, size))), 'latin1');
    let wantsMore = true;
    for (let at = 0; at < passed.length; at += buffer.length)
      wantsMore = onRead(passed.copy(buffer, 0, at), buffer) !== false && wantsMore;
    return wantsMore;
  });
}

/** Holds the writes of all connections of the thread while one of them reads the tables. */
export class Gate {
  #held: (() => void)[] | undefined;

  constructor(
    readonly journal: Journal,
    readonly reader: TableReader,
  ) {}

  /** Starts intercepting a socket on which the driver is sending Postgres's startup message. */
  watch(socket: Socket): void {
    const [write, end] = [Reflect.get(socket, 'write') as Method, Reflect.get(socket, 'end') as Method];
    const connection = new Connection(socket, write, () => this.journal.open.length > 0);
    const send = (...args: unknown[]): unknown => {
      const text = textOf(args[0]);
      if (this.#held === undefined && connection.beginsStatement(text))
        this.#beforeStatement(connection, text);
      if (this.#held !== undefined) return this.#held.push(() => send(...args)) > 0;
      connection.sent(text);
      return write.apply(socket, args);
    };
    const close = (...args: unknown[]): unknown => {
      if (this.#held === undefined) return end.apply(socket, args);
      this.#held.push(() => close(...args));
      return socket;
    };
    Object.assign(socket, { write: send, end: close });
  }

  #beforeStatement(connection: Connection, text: string): void {
    const { journal } = this;
    journal.sawStatement();
    if (!journal.wantsTables || !connection.canAsk(text)) return;
    const ids = journal.takeWithoutTables();
    // A Unix socket has no address, and counts as local. TLS over a custom stream has none either, but may lead to any host.
    const { remoteAddress = 'encrypted' in connection.socket ? 'an unknown address' : '::1' } =
      connection.socket;
    if (!LOOPBACK.test(remoteAddress)) return journal.problem('remote', remoteAddress);
    const held: (() => void)[] = (this.#held = []);
    void this.reader
      .read(ids, (sql) => connection.ask(sql), connection.isInTransaction)
      .finally(() => {
        this.#held = undefined;
        for (const resume of held) resume();
      });
  }
}

/** Follows the protocol far enough to know when the server waits for a new statement. */
class Connection {
  readonly #fromDriver = new MessageReader();
  readonly #fromServer = new MessageReader();
  /** The ReadyForQuery messages that the driver still expects. The first ends the login. */
  #expected = 1;
  /** The driver has sent a part of an extended query, but not its Sync. */
  #isUnsynced = false;
  #status = 'I';
  #isTransactionOfRequest = false;
  #question: { readonly rows: Rows[number][]; error?: string; readonly done: () => void } | undefined;

  constructor(
    readonly socket: Socket,
    readonly write: Method,
    readonly isRequestOpen: () => boolean,
  ) {
    filterInput(socket, (text) => this.#received(text));
    // The end of the connection is detected by wrapping `destroy`, because a driver can remove all listeners of its socket.
    const destroy = Reflect.get(socket, 'destroy') as Method;
    socket.destroy = (...args) => {
      if (this.#question !== undefined) this.#question.error ??= 'the connection has ended';
      this.#answer();
      destroy.apply(socket, args);
      return socket;
    };
  }

  get isInTransaction(): boolean {
    return this.#status !== 'I';
  }

  /** Whether the driver's data starts a new statement, with a Query, Parse or Bind message. */
  beginsStatement(text: string): boolean {
    return !this.#isUnsynced && /^[QPB]/.test(text);
  }

  /** @param next the data that the driver is about to send. */
  canAsk(next: string): boolean {
    // Do not insert a query before a Bind of the unnamed statement, which a simple query destroys, or before SET TRANSACTION,
    // which must come first in its transaction.
    const isHarmed =
      (next.startsWith('B') && next[next.indexOf('\0', 5) + 1] === '\0') ||
      /set\s+transaction/i.test(next.slice(0, Math.min(200, int32(next, 1))));
    // Inside another request's open transaction, the tables would show half of that request's work, so they are not read there.
    const isUsable = this.#status === 'I' || (this.#status === 'T' && !this.#isTransactionOfRequest);
    return this.#expected === 0 && isUsable && !isHarmed;
  }

  sent(text: string): void {
    this.#fromDriver.add(text);
    for (let next; (next = this.#fromDriver.next()) !== undefined;) {
      if (/[QS]/.test(next.type)) [this.#expected, this.#isUnsynced] = [this.#expected + 1, false];
      else if (/[PBDEC]/.test(next.type)) this.#isUnsynced = true;
      if (this.#status === 'I') this.#isTransactionOfRequest = this.isRequestOpen();
    }
  }

  ask(sql: string): Promise<Rows> {
    return new Promise((resolve, reject) => {
      if (this.socket.destroyed) return reject(new Error('the connection has ended'));
      const question: { rows: Rows[number][]; error?: string; done: () => void } = {
        rows: [],
        done: () =>
          question.error === undefined ? resolve(question.rows) : reject(new Error(question.error)),
      };
      this.#question = question;
      this.write.call(this.socket, Buffer.from(message('Q', `${toBytes(sql)}\0`), 'latin1'));
    });
  }

  /** Returns whole messages for the driver, so that no answer to the recorder can come between the parts of one. */
  #received(text: string): string {
    let passed = '';
    this.#fromServer.add(text);
    for (let next; (next = this.#fromServer.next()) !== undefined;) {
      const { type, body } = next;
      const question = this.#question;
      // Pass a notification (type `A`) to the driver even while the recorder's own query is running.
      if (question === undefined || type === 'A') {
        passed += message(type, body);
        if (type === 'Z') [this.#expected, this.#status] = [this.#expected - 1, body];
      } else if (type === 'D')
        question.rows.push(valuesOf(body).map((value) => (value === null ? null : fromBytes(value))));
      else if (type === 'E') question.error ??= errorOf(body).message;
      else if (type === 'Z') this.#answer();
    }
    return passed;
  }

  #answer(): void {
    const question = this.#question;
    this.#question = undefined;
    question?.done();
  }
}
