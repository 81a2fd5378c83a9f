/**
 * Reads the tables through the tests' own connections to Postgres. The first statement after the start of a request is held back, the
 * recorder's queries go first on the same connection, and their answers are hidden from the driver. So the recorder needs no address and no
 * password, works with every driver that uses Node's sockets, and sees the rows of a transaction that a test never commits.
 */

import { Socket } from 'node:net';
import {
  errorOf,
  message,
  MessageReader,
  toBytes,
} from '../../../../../sim/tester/protocols/postgres-wire.js';
import { wrapReadCallback } from '../../../programs/node-internals/read-callback.js';
import type { Journal } from './journal.js';
import type { Session } from './session.js';
import { Statements } from './statements.js';
import type { TableReader } from './tables.js';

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

export function textOf(data: unknown): string {
  return ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('latin1')
    : toBytes(String(data));
}

/**
 * Passes a socket's input through the filter before the Postgres driver gets it, whether the driver reads the stream or uses the
 * option `onread`.
 */
function filterInput(connection: Connection, filter: (text: string) => string): void {
  const { socket, statements } = connection;
  const push = Reflect.get(socket, 'push') as Method;
  socket.push = (data: unknown, encoding) => {
    if (data === null) {
      // Node would now end the socket and then destroy it, but the gate holds `end` until the recorder has its answer.
      connection.ended();
      return push.call(socket, data, encoding) === true;
    }
    const passed = filter(textOf(data));
    return (
      passed === '' || statements.deliver(() => push.call(socket, Buffer.from(passed, 'latin1'))) === true
    );
  };
  wrapReadCallback(socket, (onRead) => (size, buffer) => {
    const passed = Buffer.from(filter(textOf(buffer.subarray(0, size))), 'latin1');
    let wantsMore = true;
    for (let at = 0; at < passed.length; at += buffer.length)
      wantsMore = statements.deliver(() => onRead(passed.copy(buffer, 0, at), buffer)) !== false && wantsMore;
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
    const connection = new Connection(socket, write, this.reader);
    const pass = (args: unknown[]): unknown => {
      connection.sent(textOf(args[0]));
      return write.apply(socket, args);
    };
    const send = (...args: unknown[]): unknown => {
      const cause = this.journal.cause.getStore();
      if (this.#held !== undefined)
        return this.#held.push(() => this.journal.cause.run(cause, send, ...args)) > 0;
      const read = this.#readingBefore(connection, textOf(args[0]));
      if (read === undefined) return pass(args);
      const held: (() => void)[] = (this.#held = [() => pass(args)]);
      void read().finally(() => {
        this.#held = undefined;
        for (const resume of held) resume();
      });
      return true;
    };
    const close = (...args: unknown[]): unknown => {
      if (this.#held === undefined) return end.apply(socket, args);
      this.#held.push(() => close(...args));
      return socket;
    };
    Object.assign(socket, { write: send, end: close });
  }

  #readingBefore(connection: Connection, text: string): (() => Promise<void>) | undefined {
    const read = connection.isIdle ? connection.statements.readingBefore(text) : undefined;
    // A Unix socket has no address, and counts as local. TLS over a custom stream has none either, but may lead to any host.
    const { remoteAddress = 'encrypted' in connection.socket ? 'an unknown address' : '::1' } =
      connection.socket;
    if (read === undefined || LOOPBACK.test(remoteAddress)) return read;
    this.journal.takeWithoutTables();
    return void this.journal.problem('remote', remoteAddress);
  }
}

/** Separates the recorder's messages on a socket from those of the driver. */
class Connection implements Session {
  readonly statements: Statements;
  readonly #fromDriver = new MessageReader();
  readonly #fromServer = new MessageReader();
  #status = 'I';
  #hasEnded = false;
  #question:
    | { answer: string; readonly resolve: (answer: string) => void; readonly reject: (error: Error) => void }
    | undefined;

  constructor(
    readonly socket: Socket,
    readonly write: Method,
    reader: TableReader,
  ) {
    this.statements = new Statements(reader, this);
    filterInput(this, (text) => this.#received(text));
    // The end of the connection is detected by wrapping `destroy`, because a driver can remove all listeners of its socket.
    const destroy = Reflect.get(socket, 'destroy') as Method;
    socket.destroy = (...args) => {
      this.ended();
      destroy.apply(socket, args);
      return socket;
    };
  }

  get isInTransaction(): boolean {
    return this.#status !== 'I';
  }

  get port(): number | undefined {
    return this.socket.remotePort;
  }

  /** Whether the server waits for a statement, outside a failed transaction. */
  get isIdle(): boolean {
    return this.statements.areAnswered && this.#status !== 'E';
  }

  sent(text: string): void {
    this.#fromDriver.add(text);
    for (let next; (next = this.#fromDriver.next()) !== undefined;) {
      this.statements.sent(next.type, next.body);
    }
  }

  ended(): void {
    this.#hasEnded = true;
    this.#question?.reject(new Error('the connection has ended'));
  }

  exchange(sql: string): Promise<string> {
    return new Promise((resolve, reject) => {
      if (this.#hasEnded) return reject(new Error('the connection has ended'));
      this.#question = { answer: '', resolve, reject };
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
      // A notification (type `A`), and the reason why the session ends, are for the driver even during the recorder's own query.
      const isFatal = type === 'E' && errorOf(body).severity !== 'ERROR';
      if (question === undefined || type === 'A' || isFatal) {
        passed += message(type, body);
        if (type === 'Z') this.#status = body;
        continue;
      }
      question.answer += message(type, body);
      if (type !== 'Z') continue;
      this.#question = undefined;
      question.resolve(question.answer);
    }
    this.statements.received(passed);
    return passed;
  }
}
