/** The security of one node, put together: certificates, access rules and the audit log, and the timer that follows their files. */

import type { X509Certificate } from 'node:crypto';

import { onTick } from '../../adapter/support/tick.js';
import { createHostGate, type HostGate } from '../http/foreign-pages.js';
import type { TlsFiles, TlsIdentity } from '../../adapter/tls/server-certificate.js';
import type { Address } from '../../adapter/support/address.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import type { Log } from '../../adapter/support/log.js';
import type { NodeAuth } from '../../adapter/transport/node-auth.js';
import { ANONYMOUS } from './access-file.js';
import type { AccessRules } from './access-rules.js';
import { followAccessFile } from './access-source.js';
import { openAudit, type Audit } from './audit.js';
import { credentialOf } from './credentials.js';
import { whyTooOpen, type Port } from './exposure.js';
import { createGate, type Gate } from './gate.js';
import type { JwksSource } from './jwks-source.js';
import {
  clientPortTls,
  expiringOf,
  fixedTls,
  peerPortTls,
  type PortTls,
} from '../../adapter/tls/port-tls.js';
import { metricsOf, warningsOf, type SecurityState } from './report.js';
import { systemUser } from './system-user.js';

/** The paths of a node's certificates, access file and audit log. All but the audit log are read again when they change. */
export interface SecurityFiles {
  /** The certificate for clients and the page. */
  readonly tls?: TlsFiles | undefined;
  /** Users, roles and tokens. With it, clients must authenticate. */
  readonly accessFile?: string | undefined;
  /** The authorities of client certificates. Needs `tls` and `accessFile`. */
  readonly clientCa?: string | undefined;
  /** The authorities of the nodes. With it, nodes use mutual TLS. */
  readonly nodeCa?: string | undefined;
  /** The certificate for the other nodes; `tls` unless given. */
  readonly nodeTls?: TlsFiles | undefined;
  readonly auditLog?: string | undefined;
}

/** A part of `ServerOptions`. */
export interface SecuredNode {
  readonly node: number;
  readonly clientAddress: Address;
  readonly peerAddress: Address;
  readonly page?: { readonly address: Address };
  readonly peers?: ReadonlyMap<number, Address>;
  readonly advertised?: Address;
  readonly clientUrl?: string;
  readonly allowedHosts?: readonly string[] | undefined;
  readonly allowUnauthenticated?: boolean | undefined;
  readonly tls?: TlsIdentity;
  readonly nodeAuth?: NodeAuth | undefined;
  readonly security?: SecurityFiles;
  readonly tuning?: object;
  readonly limits?: object;
}

export interface Security {
  /** The TLS settings of the client port and the page. */
  readonly tls: PortTls | undefined;
  readonly nodeAuth: NodeAuth | undefined;
  /** Undefined without an access file. */
  readonly gate: Gate | undefined;
  /** Refuses a request without credentials under a host name that is not the node's own. */
  readonly hostGate: HostGate;
  readonly audit: Audit;
  /** Reads the files again now. @returns the reason for each file that is refused. */
  reload(): Promise<readonly string[]>;
  /** The security warnings for `/v1/status`. */
  status(): { readonly warnings?: readonly string[] };
  metrics(): string;
  close(): Promise<void>;
}

const CHECK_EVERY_MS = 1_000;
const NO_AUTHORITIES: readonly X509Certificate[] = [];

/**
 * Loads a node's certificates and access file, and opens its audit log. It opens no port.
 *
 * @throws StartRefused that names the file and what is wrong with it, or the ports that would be open to the network.
 */
export function openSecurity(options: SecuredNode, log: Log): Security {
  const files = options.security ?? {};
  const tls = clientTlsOf(options, files);
  const peerTls = peerTlsOf(options, files);
  const nodeAuth: NodeAuth | undefined =
    peerTls === undefined ? options.nodeAuth : { mode: 'Authority', tls: peerTls };
  const portsWith = (rules: AccessRules | undefined): readonly Port[] =>
    portsOf(options, { hasTls: tls !== undefined, hasNodeAuth: nodeAuth !== undefined, rules });
  const whyRefused = (ports: readonly Port[]): string | undefined =>
    options.allowUnauthenticated === true ? undefined : whyTooOpen(ports);
  const audit = openAudit(files.auditLog, options.node, log);
  // An edit of the file must not open a port either.
  const access =
    files.accessFile === undefined
      ? undefined
      : followAccessFile(files.accessFile, audit, (rules) =>
          whyRefused(portsWith(rules).filter(({ name }) => name !== 'peer')),
        );
  const refusal = whyRefused(portsWith(access?.current()));
  if (refusal !== undefined) throw new StartRefused(`${refusal}.`);
  const gate =
    access && createGate(access.current, () => tls?.current().authorities ?? NO_AUTHORITIES, audit);
  const sources = [
    ['access', access],
    ['client-port', files.tls && tls],
    ['peer-port', peerTls],
  ] as const;
  const followed = sources.flatMap(([name, source]) => (source === undefined ? [] : [{ name, source }]));
  // Recheck open streams as soon as a file changes, so that a watch receives nothing once the new rules forbid it.
  for (const { source } of followed) source.follow(() => gate?.recheck());
  auditRenewals('client-port', tls, audit);
  auditRenewals('peer-port', peerTls, audit);

  const issuerKeys = (): JwksSource | undefined => access?.current().jwt?.source;

  function state(): SecurityState {
    return {
      ports: portsWith(access?.current()),
      certificates: [
        ...certificatesOf(tls, 'client-port', 'client-ca'),
        ...certificatesOf(peerTls, 'peer-port', 'node-ca'),
      ],
      files: followed.map(({ name, source }) => [name, source.problem()]),
      refusals: gate?.refusals(),
      auditFailures: audit.failures(),
      issuer: issuerKeys()?.status(),
    };
  }

  let logged: readonly string[] = [];
  function logNewWarnings(): void {
    const warnings = warningsOf(state(), Date.now());
    for (const warning of warnings) if (!logged.includes(warning)) log.warn({ event: 'security' }, warning);
    logged = warnings;
  }

  let checking = Promise.resolve();
  function check(isPatient: boolean): Promise<void> {
    checking = checking
      .then(async () => {
        for (const { source } of followed) await source.check(isPatient);
        issuerKeys()?.renew();
        // Tokens and certificates expire without a change of a file.
        gate?.recheck();
        logNewWarnings();
      })
      .catch((error: unknown) =>
        log.error({ event: 'security' }, `cannot apply a changed file: ${String(error)}`),
      );
    return checking;
  }

  // Fetch the keys now, so that a node that cannot reach its issuer reports it before the first user arrives.
  issuerKeys()?.renew();
  logNewWarnings();
  if (access !== undefined || files.auditLog !== undefined) {
    const { user, host } = systemUser();
    const settings = { ...options.tuning, ...options.limits };
    const fields = { user, from: host, settings, digest: access?.current().digest ?? null };
    audit.record('started', fields, `${user} at ${host} starts this node`);
  }
  const stopChecks =
    tls === undefined && followed.length === 0 ? undefined : onTick(() => void check(true), CHECK_EVERY_MS);
  return {
    tls,
    nodeAuth,
    gate,
    hostGate: hostGateOf(options, tls, gate),
    audit,
    async reload() {
      await check(false);
      return followed.flatMap(({ source }) => source.problem() ?? []);
    },
    status() {
      const warnings = warningsOf(state(), Date.now());
      return warnings.length === 0 ? {} : { warnings };
    },
    metrics: () => metricsOf(state()),
    async close() {
      stopChecks?.();
      await checking;
      issuerKeys()?.close();
    },
  };
}

function portsOf(
  { clientAddress, peerAddress, page }: SecuredNode,
  { hasTls, hasNodeAuth, rules }: { hasTls: boolean; hasNodeAuth: boolean; rules: AccessRules | undefined },
): readonly Port[] {
  const open = rules?.users.get(ANONYMOUS)?.grants.keys() ?? [];
  const hasAuthentication = rules !== undefined && [...open].every((action) => action === 'monitoring:read');
  const ports: Port[] = [
    { name: 'client', address: clientAddress, hasTls, hasAuthentication },
    { name: 'peer', address: peerAddress, hasTls: hasNodeAuth, hasAuthentication: hasNodeAuth },
  ];
  return page === undefined
    ? ports
    : [...ports, { name: 'page', address: page.address, hasTls, hasAuthentication }];
}

function hostGateOf(options: SecuredNode, tls: PortTls | undefined, gate: Gate | undefined): HostGate {
  const {
    node,
    clientAddress,
    peerAddress,
    advertised,
    page,
    peers,
    clientUrl = '',
    allowedHosts = [],
  } = options;
  const addresses = [clientAddress, peerAddress, advertised, page?.address, peers?.get(node)];
  return createHostGate({
    names: [
      ...addresses.flatMap((address) => address?.host ?? []),
      ...(URL.canParse(clientUrl) ? [new URL(clientUrl).hostname] : []),
      ...allowedHosts,
    ],
    certificate: () => tls?.current().certificate,
    needsCredentials({ authorization }) {
      const rules = gate?.rules();
      if (rules === undefined) return false;
      return !rules.users.has(ANONYMOUS) || credentialOf(authorization, undefined, rules).type !== 'None';
    },
    remedy: (name) => `start the node with --allow-host ${name} (the option allowedHosts)`,
  });
}

function clientTlsOf({ tls }: SecuredNode, files: SecurityFiles): PortTls | undefined {
  if (files.clientCa !== undefined && files.tls === undefined)
    throw new StartRefused('--client-ca needs the certificate of this node: add --tls-cert and --tls-key');
  if (files.clientCa !== undefined && files.accessFile === undefined)
    throw new StartRefused(
      '--client-ca needs --access-file, which says what each user may do: `wavetank access init` makes one',
    );
  return files.tls === undefined ? tls && fixedTls(tls) : clientPortTls(files.tls, files.clientCa);
}

function peerTlsOf(
  { node, nodeAuth }: SecuredNode,
  { tls, nodeTls, nodeCa }: SecurityFiles,
): PortTls | undefined {
  if (nodeCa === undefined) {
    if (nodeTls !== undefined)
      throw new StartRefused('--node-cert needs --node-ca, the authority of the nodes');
    return undefined;
  }
  if (nodeAuth !== undefined)
    throw new StartRefused(
      '--node-ca and --certs replace --node-secret-file and --node-thumbprints: give only one of them',
    );
  const own = nodeTls ?? tls;
  if (own === undefined)
    throw new StartRefused(
      '--node-ca needs the certificate of this node: add --node-cert and --node-key, or --tls-cert and --tls-key',
    );
  return peerPortTls(own, nodeTls === undefined ? '--tls' : '--node', nodeCa, node);
}

function auditRenewals(use: string, tls: PortTls | undefined, audit: Audit): void {
  tls?.follow(({ certificate, authorities }) => {
    const fields = {
      use,
      serial: certificate?.serialNumber,
      expires: certificate?.validTo,
      authorities: authorities.map(({ fingerprint256 }) => fingerprint256),
    };
    audit.record(
      'certificates-changed',
      fields,
      `the ${use} uses new certificate files, valid until ${fields.expires}`,
    );
  });
}

function certificatesOf(
  tls: PortTls | undefined,
  ownUse: string,
  authorityUse: string,
): SecurityState['certificates'] {
  if (tls === undefined) return [];
  const { own: certificate, trusted: authority } = expiringOf(tls.current());
  return [
    ...(certificate === undefined ? [] : [[ownUse, certificate] as const]),
    ...(authority === undefined ? [] : [[authorityUse, authority] as const]),
  ];
}
