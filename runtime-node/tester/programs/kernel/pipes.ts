/** A pair of connected ends between the processes of one host, as `socketpair` makes. Data is text with one character for each byte. */

/** A socket on its way to another process. */
export interface Passed {
  /** Creates the socket's handle in the running process. */
  open(): object;
  /** Releases the socket, because no process will receive it. */
  drop(): void;
}

interface Chunk {
  readonly data: string;
  readonly passed: Passed | undefined;
}

const READ_BYTES = 64 << 10;

export class PipeEnd {
  /** Callbacks for every change at this end or the other. */
  readonly watchers = new Set<() => void>();
  unreadBytes = 0;
  /** The other end writes no more. */
  hasEnded = false;
  isClosed = false;
  readonly peer: PipeEnd;
  readonly #unread: Chunk[] = [];
  #holders = 0;

  constructor(peer?: PipeEnd) {
    this.peer = peer ?? new PipeEnd(this);
  }

  retain(): this {
    this.#holders += 1;
    return this;
  }

  /** The end closes when its last holder releases it. */
  release(): void {
    if ((this.#holders -= 1) > 0) return;
    this.isClosed = true;
    this.unreadBytes = 0;
    for (const { passed } of this.#unread.splice(0)) passed?.drop();
    this.shutdown();
  }

  write(data: string, passed?: Passed): void {
    const { peer } = this;
    if (peer.isClosed || peer.hasEnded || data === '') return passed?.drop();
    peer.#unread.push({ data, passed });
    peer.unreadBytes += data.length;
    peer.#changed();
  }

  shutdown(): void {
    this.peer.hasEnded = true;
    this.peer.#changed();
  }

  /** As on Linux, a read stops after the first chunk that carries a passed socket. */
  read(mostBytes = READ_BYTES): Chunk {
    let data = '';
    let passed: Passed | undefined;
    while (passed === undefined && data.length < mostBytes) {
      const next = this.#unread.shift();
      if (next === undefined) break;
      const capacity = mostBytes - data.length;
      if (next.data.length > capacity)
        this.#unread.unshift({ data: next.data.slice(capacity), passed: undefined });
      data += next.data.slice(0, capacity);
      passed = next.passed;
    }
    this.unreadBytes -= data.length;
    this.peer.#changed();
    return { data, passed };
  }

  #changed(): void {
    for (const watcher of this.watchers) watcher();
  }
}
