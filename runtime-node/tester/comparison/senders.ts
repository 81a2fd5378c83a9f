/** Traces each write to a connection back to the client whose request has caused it, also through other services. */

import type { CausedWrite, Trigger } from '../../../sim/tester/processes/protocol.js';

/** The number of writes that are kept for each connection. A statement is looked up right after its write. */
export const MAX_WRITES = 256;

export class Senders<Request> {
  readonly #writes = new Map<number, { readonly offset: number; readonly request: Request | undefined }[]>();

  /** @param requestOf gives the newest request of a client. */
  constructor(readonly requestOf: (client: number) => Request | undefined) {}

  add({ connection, offset, cause }: CausedWrite): void {
    const writes = this.#writes.get(connection) ?? [];
    const request = cause && this.#resolve(cause);
    this.#writes.set(connection, writes);
    if (writes.at(-1)?.request !== request && writes.push({ offset, request }) > MAX_WRITES) writes.shift();
  }

  /** The request that has caused the byte at this offset; undefined for background work. */
  at(connection: number, offset: number): Request | undefined {
    return this.#writes.get(connection)?.findLast((write) => write.offset <= offset)?.request;
  }

  #resolve(cause: Trigger): Request | undefined {
    return 'client' in cause ? this.requestOf(cause.client) : this.at(cause.connection, cause.offset - 1);
  }
}
