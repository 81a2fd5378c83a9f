/** The addresses and options of TCP sockets and Unix sockets. */

import { isLoopback } from '../../kernel/addresses.js';
import { FileFailure, SOCKET, type Inode } from '../../kernel/files/inode.js';
import { openFiles } from '../fs/open-files.js';
import { current } from '../../node/process.js';
import { ConnectionHandle } from './connection-handle.js';
import { destination, kernelAddress, shown, status, type Request } from './handle.js';

/** Linux's default keep-alive time. */
const KEEP_ALIVE_MS = 7_200_000;
const FLAGS = { ipv6Only: 1, reusePort: 2 };

export class TcpHandle extends ConnectionHandle {
  #isIpv6 = false;
  #keepAliveMs = 0;
  #typeOfService = 0;

  bind(address: string, port: number | undefined, flags = 0, isIpv6 = false): number {
    const { network } = current().kernel;
    const own = kernelAddress(address, isIpv6);
    if (own === '') return status('EINVAL');
    if (network.hostAt(own) !== network.node) return status('EADDRNOTAVAIL');
    this.#isIpv6 = isIpv6;
    this.local = {
      address: own,
      port: Number(port) || network.freePort(),
      isIpv6Only: (flags & FLAGS.ipv6Only) > 0,
      isShared: (flags & FLAGS.reusePort) > 0,
    };
    return 0;
  }

  bind6(address: string, port: number, flags?: number): number {
    return this.bind(address, port, flags, true);
  }

  connect(request: Request, address: string, port: number, isIpv6 = false): number {
    const { network } = current().kernel;
    return this.dial(request, () => {
      const to = network.destinationOf({ address: destination(address, isIpv6), port });
      const peer = network.hostAt(to.address);
      if (peer === undefined) return 'ENETUNREACH';
      const from = network.sourceFor(this.local?.address ?? '::', to.address);
      if (isLoopback(from) && peer !== network.node) return 'EINVAL';
      this.#isIpv6 = isIpv6;
      const connection = network.connect(
        peer,
        { address: from, port: this.local?.port ?? network.freePort() },
        to,
      );
      connection.keepAlive(this.#keepAliveMs);
      return connection;
    });
  }

  connect6(request: Request, address: string, port: number): number {
    return this.connect(request, address, port, true);
  }

  getsockname(result: object): number {
    if (this.local === undefined) return status('EBADF');
    Object.assign(result, shown(this.local, this.#isIpv6));
    return 0;
  }

  /** After a reset, Linux no longer reports the peer's address. */
  getpeername(result: object): number {
    const { connection } = this;
    if (connection?.isEstablished !== true || connection.error !== undefined) return status('ENOTCONN');
    Object.assign(
      result,
      shown({ address: connection.ends.remoteAddress, port: connection.ends.remotePort }, this.#isIpv6),
    );
    return 0;
  }

  setKeepAlive(isOn: boolean, seconds: number): number {
    const ms = isOn ? seconds * 1_000 || this.#keepAliveMs || KEEP_ALIVE_MS : 0;
    if (ms !== this.#keepAliveMs) this.connection?.keepAlive(ms);
    this.#keepAliveMs = ms;
    return 0;
  }

  setNoDelay(): number {
    return 0;
  }

  setTypeOfService(type: number): number {
    this.#typeOfService = type;
    return 0;
  }

  getTypeOfService(): number {
    return this.#typeOfService;
  }

  protected sibling(): TcpHandle {
    const handle = new TcpHandle();
    handle.#isIpv6 = this.#isIpv6;
    return handle;
  }
}

/**
 * The handle of a Unix socket. As in Linux, the socket's file stays when its process is killed. A path that begins with a zero
 * byte has no file.
 */
export class PipeHandle extends ConnectionHandle {
  readonly #files = openFiles();
  #file: { readonly path: string; readonly inode: Inode } | undefined;

  bind(path: string): number {
    const files = this.#files;
    const inode = isAbstract(path)
      ? undefined
      : orCode(() => files.create(files.locate(path, false, true), SOCKET, 0o777));
    if (typeof inode === 'string') return status({ EEXIST: 'EADDRINUSE', ENOENT: 'EACCES' }[inode] ?? inode);
    this.#file = inode && { path, inode };
    this.local = { address: inode?.id ?? path, port: 0 };
    return 0;
  }

  connect(request: Request, path: string): number {
    const { network } = current().kernel;
    return this.dial(request, () =>
      orCode(() => {
        const address = isAbstract(path) ? path : this.#files.find(path).id;
        return network.connect(network.node, { address: '', port: 0 }, { address, port: 0 });
      }),
    );
  }

  /** Gives all users read (1) or write (2) permission. */
  fchmod(rights: number): number {
    if (this.#file !== undefined)
      this.#file.inode.mode |= (rights & 1 ? 0o444 : 0) | (rights & 2 ? 0o222 : 0);
    return 0;
  }

  override close(closed?: () => void): void {
    const [file, files] = [this.#file, this.#files];
    this.#file = undefined;
    if (file !== undefined && files.process.end === undefined)
      orCode(() => files.system.remove(files.locate(file.path), false));
    super.close(closed);
  }

  protected sibling(): PipeHandle {
    return new PipeHandle();
  }
}

function isAbstract(path: string): boolean {
  return path.startsWith('\0');
}

/** The result of a file call, or the code of its error. */
function orCode<Result>(call: () => Result): Result | string {
  try {
    return call();
  } catch (error) {
    if (error instanceof FileFailure) return error.code;
    throw error;
  }
}
