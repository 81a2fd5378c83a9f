/** The option `forward` of a program: ports of `localhost` that lead to other hosts. */

import { inspect } from 'node:util';

export type Forward = Readonly<Record<number, string>>;

/** Maps a port of `localhost` to the name of a host and its port. */
export type Forwards = Readonly<Record<number, { readonly host: string; readonly port: number }>>;

const isPort = (text: string): boolean => /^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535;

/** @throws TypeError that says what is wrong. */
export function forwardsOf(forward: Forward = {}): Forwards {
  const refuse = (): never => {
    throw new TypeError(
      `forward is ${inspect(forward)}, but must have a host for each port, such as { 5433: 'db:5432', 80: 'users' }`,
    );
  };
  if (Object(forward) !== forward || Array.isArray(forward)) refuse();
  return Object.fromEntries(
    Object.entries<unknown>(forward).map(([from, to]) => {
      const [, host, port = from] = (typeof to === 'string' && /^([^:]+)(?::(.*))?$/.exec(to)) || [];
      return host !== undefined && isPort(from) && isPort(port)
        ? [from, { host, port: Number(port) }]
        : refuse();
    }),
  );
}
