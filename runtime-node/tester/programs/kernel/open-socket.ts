/** A TCP or Unix socket that several processes can hold, because one has passed it to another. It closes with its last holder. */

import type { Binding } from './addresses.js';
import type { Connection } from './connection.js';
import type { Listener, Network } from './network.js';

export class OpenSocket {
  /** For each holder, the callback for changes of the connection. */
  readonly holders = new Set<() => void>();
  connection: Connection | undefined;
  listener: Listener | undefined;
  readonly #acceptors = new Map<() => void, (connection: Connection) => void>();
  /** The connections that arrived while no holder listened. */
  readonly #backlog: Connection[] = [];

  constructor(readonly network: Network) {}

  attach(connection: Connection): void {
    this.connection = connection;
    connection.onChange = () => {
      for (const wake of this.holders) wake();
    };
  }

  listen(local: Binding, holder: () => void, accept: (connection: Connection) => void): void {
    this.network.listeners.add((this.listener ??= { ...local, accept: (each) => this.offer(each) }));
    this.#acceptors.set(holder, accept);
    for (const connection of this.#backlog.splice(0)) accept(connection);
  }

  /** Hands a connection to any one of the processes that listen. */
  offer(connection: Connection): void {
    const acceptors = [...this.#acceptors.values()];
    const accept =
      acceptors[acceptors.length > 1 ? Math.floor(this.network.kernel.random() * acceptors.length) : 0];
    if (accept !== undefined) accept(connection);
    else if (this.holders.size > 0) this.#backlog.push(connection);
    else connection.reset();
  }

  release(holder: () => void): void {
    this.holders.delete(holder);
    this.#acceptors.delete(holder);
    if (this.holders.size > 0) return;
    if (this.listener !== undefined) this.network.listeners.delete(this.listener);
    for (const connection of this.#backlog.splice(0)) connection.reset();
    this.connection?.close();
  }
}
