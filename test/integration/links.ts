/**
 * The network between real nodes, so that tests can cut or slow it: a proxy in front of each node, through which the others reach it.
 *
 * A cut link forwards nothing and closes nothing, as a network does that loses every packet. Connections on which bytes were
 * lost stay silent for ever, as TCP's do for about as long again as the outage lasted; new ones work as soon as the link is back.
 * Who connects is read from the greeting of the peer protocol, which every connection begins with.
 */

import { connect, createServer, type Server, type Socket } from 'node:net';

/** The bytes that `from` sends to `to`, whichever of them opened the connection. */
export interface Link {
  readonly from: number;
  readonly to: number;
}

export interface Links {
  /** Loses all bytes on these links, until `heal`. */
  cut(links: readonly Link[]): void;
  /** All bytes on these links arrive so much later, in their order, until `heal`. */
  delay(links: readonly Link[], ms: number): void;
  /** All links work again. */
  heal(): void;
  close(): Promise<void>;
}

/** Members that came back without their data have higher ids, whose lowest 16 bits are the node's. */
const NODE_BITS = 0xffff;
const LOOK_EVERY_MS = 10;

/**
 * @param proxies where the others reach each node, by its id.
 * @param targets where each node listens.
 */
export async function createLinks(
  proxies: ReadonlyMap<number, number>,
  targets: ReadonlyMap<number, number>,
): Promise<Links> {
  let lost = new Set<string>();
  let delays = new Map<string, number>();
  const sockets = new Set<Socket>();
  const servers: Server[] = [];
  const isCut = (from: number, to: number): boolean => lost.has(`${from}>${to}`);

  function keep(socket: Socket): void {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
  }

  function accept(near: Socket, to: number): void {
    keep(near);
    near.once('data', (greeting: Buffer) => {
      near.pause();
      const from = Number(/"node":(\d+)/.exec(greeting.toString('latin1'))?.[1] ?? 0) & NODE_BITS;
      void reach(near, from, to, greeting);
    });
  }

  async function reach(near: Socket, from: number, to: number, greeting: Buffer): Promise<void> {
    while (isCut(from, to) || isCut(to, from)) {
      if (near.destroyed) return;
      await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
    }
    const far = connect({ host: '127.0.0.1', port: targets.get(to) as number, noDelay: true });
    keep(far);
    far.write(greeting);
    carry(near, far, { from, to });
    carry(far, near, { from: to, to: from });
  }

  function carry(source: Socket, sink: Socket, { from, to }: Link): void {
    const isLost = (): boolean => isCut(from, to);
    const forward = delayedInOrder(() => delays.get(`${from}>${to}`) ?? 0);
    source.on('close', () => {
      // The end of a connection is not forwarded while its link is cut.
      if (!isLost()) forward(() => sink.destroy());
    });
    sink.on('drain', () => source.resume());
    source.on('data', (bytes: Buffer) => {
      if (isLost()) {
        source.removeAllListeners('data').pause();
        sink.removeAllListeners('drain');
      } else forward(() => sink.write(bytes) || source.pause());
    });
    source.resume();
  }

  for (const [node, port] of proxies) {
    const server = createServer({ noDelay: true }, (near) => accept(near, node));
    servers.push(server);
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen(port, '127.0.0.1', resolve);
    });
  }
  return {
    cut(links) {
      lost = new Set(links.map(({ from, to }) => `${from}>${to}`));
    },
    delay(links, ms) {
      delays = new Map(links.map(({ from, to }) => [`${from}>${to}`, ms]));
    },
    heal() {
      lost = new Set();
      delays = new Map();
    },
    async close() {
      const closed = servers.map((server) => new Promise((resolve) => server.close(resolve)));
      for (const socket of sockets) socket.destroy();
      await Promise.all(closed);
    },
  };
}

/** Runs each action after the delay that applies when it is given, but never before an earlier one. */
function delayedInOrder(delayMs: () => number): (action: () => unknown) => void {
  let line: Promise<void> | undefined;
  return (action) => {
    if (line === undefined && delayMs() === 0) return void action();
    const due = new Promise((resolve) => setTimeout(resolve, delayMs()));
    const own = Promise.all([line, due]).then(() => {
      if (line === own) line = undefined;
      action();
    });
    line = own;
  };
}
