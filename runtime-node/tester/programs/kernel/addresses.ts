/** The addresses of hosts. Host n has 10.0.0.n, and loopback for IPv4 and IPv6. */

/** Where a socket is bound. A Unix socket has the id of its file as the address, and port 0. */
export interface Binding {
  readonly address: string;
  readonly port: number;
  /** If not set, `::` also accepts IPv4. */
  readonly isIpv6Only?: boolean;
  /** Whether other sockets with this flag may bind the same port. */
  readonly isShared?: boolean;
}

export function addressOf(node: number): string {
  return `10.0.0.${node}`;
}

export const isIpv6 = (address: string): boolean => address.includes(':');
export const isAny = (address: string): boolean => address === '0.0.0.0' || address === '::';
export const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';
export const isBroadcast = (address: string): boolean =>
  address === '255.255.255.255' || address === '10.0.0.255';
export const isMulticast = (address: string): boolean => /^(22[4-9]\.|23\d\.|ff\w\w:)/.test(address);

/** Whether a bound socket receives the traffic for this address and port of its host. */
export function covers(bound: Binding, { address, port }: Binding): boolean {
  if (bound.port !== port) return false;
  if (bound.address === '::') return bound.isIpv6Only !== true || isIpv6(address);
  return bound.address === '0.0.0.0' ? !isIpv6(address) : bound.address === address;
}

export function isTaken(wanted: Binding, others: Iterable<Binding>): boolean {
  return [...others].some(
    (other) =>
      (covers(other, wanted) || covers(wanted, other)) &&
      !(other.isShared === true && wanted.isShared === true),
  );
}
