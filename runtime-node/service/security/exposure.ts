/** Finds the ports that other computers can reach without TLS or authentication. The first is a warning, and the second needs a flag. */

import { formatAddress, type Address } from '../../adapter/support/address.js';

export interface Port {
  readonly name: 'client' | 'peer' | 'page';
  readonly address: Address;
  readonly hasTls: boolean;
  readonly hasAuthentication: boolean;
}

const REMEDIES = {
  tls: '--tls-cert and --tls-key',
  authentication: '--access-file, in which the user anonymous may at most monitor',
} as const;

const HOW_TO_AUTHENTICATE = {
  clients: `${REMEDIES.authentication} (\`wavetank access init\` makes the file)`,
  peers: '--certs (`wavetank certs` makes the files), --node-ca or --node-secret-file',
} as const;

export type Lack = keyof typeof REMEDIES;
export const LACKS = Object.keys(REMEDIES) as readonly Lack[];

export function isLoopback({ host }: Address): boolean {
  return /^((::ffff:)?127(\.\d+){1,3}|::1|localhost)$/i.test(host);
}

export function lacksOf({ address, hasTls, hasAuthentication }: Port): readonly Lack[] {
  return isLoopback(address) ? [] : LACKS.filter((lack) => !(lack === 'tls' ? hasTls : hasAuthentication));
}

/** Why a node must not serve these ports unless the operator asks for that; undefined if none is open to the network. */
export function whyTooOpen(ports: readonly Port[]): string | undefined {
  const open = ports.filter((port) => lacksOf(port).includes('authentication'));
  if (open.length === 0) return undefined;
  const names = open.map(({ name, address }) => `the ${name} port ${formatAddress(address)}`);
  const remedies = new Set(
    open.map(({ name }) => HOW_TO_AUTHENTICATE[name === 'peer' ? 'peers' : 'clients']),
  );
  return (
    `anybody on the network could use ${names.join(' and ')} without authentication. Add ${[...remedies].join(', and ')}. ` +
    'In a program, that is the option `security`. To run an open node, as earlier releases did, add --allow-unauthenticated, ' +
    'set WAVETANK_ALLOW_UNAUTHENTICATED=true, or give the option `allowUnauthenticated: true`'
  );
}

/** The warning about a port that lacks TLS or authentication; undefined if the port is protected. */
export function warningAbout(port: Port): string | undefined {
  const lacks = lacksOf(port);
  if (lacks.length === 0) return undefined;
  const what = lacks.map((lack) => (lack === 'tls' ? 'TLS' : lack)).join(' and ');
  const remedy =
    port.name === 'peer'
      ? 'anybody who reaches it can read and write all data. Use --node-ca'
      : `use ${lacks.map((lack) => REMEDIES[lack]).join(', and ')}`;
  return `the ${port.name} port ${formatAddress(port.address)} is not on loopback, and lacks ${what}: ${remedy}`;
}
