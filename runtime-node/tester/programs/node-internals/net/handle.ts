/** The base of all simulated handles. A handle is the object through which Node's JavaScript reaches libuv. */

import { isIpv6, isAny, type Binding } from '../../kernel/addresses.js';
import { current } from '../../node/process.js';
import { memberOf } from '../imitation.js';
import { internals } from '../internals.js';

export interface Request {
  oncomplete(...results: unknown[]): void;
}

const native = (binding: string, key: string): unknown =>
  memberOf(binding, internals().internalBinding(binding), key);

/** The negative number by which libuv reports an error. */
export function status(code: string): number {
  return native('uv', `UV_${code}`) as number;
}

export class NetworkHandle {
  readonly fd = -1;
  protected isReferenced = true;

  /** The program's socket or server object that owns this handle. */
  get holder(): unknown {
    return Reflect.get(this, native('symbols', 'owner_symbol') as symbol);
  }

  getAsyncId(): number {
    return 0;
  }

  ref(): void {
    this.isReferenced = true;
  }

  unref(): void {
    this.isReferenced = false;
  }
}

/** Keeps the stores of `AsyncLocalStorage` for a later call with one argument. */
export function bound<Argument>(call: (argument: Argument) => void): (argument: Argument) => void {
  let given: Argument;
  const task = current().bind(() => call(given));
  return (argument) => {
    given = argument;
    task();
  };
}

/** The kernel's form of an address: canonical, and plain IPv4 if it is IPv4-mapped. Empty if it is not an address of this family. */
export function kernelAddress(address: string, isForIpv6: boolean): string {
  const canonical = native('cares_wrap', 'canonicalizeIP') as (text: string) => string | undefined;
  return isIpv6(address) === isForIpv6 ? (canonical(address) ?? '').replace(/^::ffff:(?=\d+\.)/, '') : '';
}

/** On Linux, traffic to the wildcard address goes to loopback. */
export function destination(address: string, isForIpv6: boolean): string {
  const to = kernelAddress(address, isForIpv6);
  return isAny(to) ? (isIpv6(to) ? '::1' : '127.0.0.1') : to;
}

/** Formats an endpoint as a socket of this family reports it. */
export function shown({ address, port }: Binding, isForIpv6: boolean): object {
  return {
    address: isForIpv6 && !isIpv6(address) ? `::ffff:${address}` : address,
    family: isForIpv6 ? 'IPv6' : 'IPv4',
    port,
  };
}
