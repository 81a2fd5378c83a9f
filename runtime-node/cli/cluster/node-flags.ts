/** The flags of `serve`. A row with `up` is also a flag of `up`, which forwards it to its nodes. */

import { InvalidArgumentError } from 'commander';

import { baseOf } from '../../service/client/base-url.js';
import { DEFAULT_RECORD_MEGABYTES, DEFAULT_RECORD_SECONDS } from '../../adapter/recorder/options.js';
import { BALANCINGS } from '../../store/threads/options.js';
import { LOG_LEVELS } from '../../adapter/support/log-level.js';
import { addressList, hostAndPort, peerList } from '../shared/addresses.js';
import { ADMIN_KEY_FLAG } from '../shared/admin-key-flag.js';
import { nodeList, wholeNumber } from '../shared/arguments.js';
import type { Flag, FlagTable, FlagValues } from '../shared/flag-table.js';
import { parseSettings, settingTexts } from './settings.js';
import { originOf } from '../../service/http/allowed-origins.js';
import { isHostName } from '../../service/http/foreign-pages.js';

export const DEFAULT_PARTITIONS = 8;
export const DAY_SECONDS = 86_400;

interface NodeFlag extends Flag {
  /** Set if `wavetank up` has this flag too: true if it is identical there, or else the fields that differ. */
  readonly up?: true | Partial<Flag>;
}
type NodeFlagTable = Readonly<Record<string, NodeFlag>>;

const atLeast = (least: number) => (name: string) => wholeNumber(name, least);
const NO_VARIABLE = { hasVariable: false } as const;
const THREADS = "how many threads share a node's partitions";

/** The flags that locate and open a backup store. The commands that read a store without a node use them too. */
export const STORE_FLAGS = {
  '--backup-store <store>': { about: 'where backups are kept: a folder, or s3://BUCKET/PREFIX', up: true },
  '--backup-s3-endpoint <url>': {
    about: 'an S3-compatible server (default: AWS_ENDPOINT_URL, or AWS)',
    up: true,
  },
  '--backup-s3-region <name>': {
    about: 'the region of the bucket (default: AWS_REGION, or us-east-1)',
    up: true,
  },
  '--backup-s3-address-style <style>': {
    about: 'where the bucket goes (default: path with an endpoint, else virtual)',
    choices: ['path', 'virtual'],
    up: true,
  },
  '--backup-encryption-key-file <file>': {
    about: 'encrypt backups with the secret in its first line; all lines decrypt',
    up: true,
  },
  '--backup-key-file <file>': {
    about: 'sign backups with the secret in this file, and accept no others',
    up: true,
  },
  '--backup-timeout <seconds>': {
    about: 'timeout of one request to the store (default: 60)',
    parser: () => backupTimeout,
    up: true,
  },
  '--backup-rate <megabytes>': {
    about: 'limit of the bytes that are written or read in a second',
    parser: atLeast(1),
    up: true,
  },
} as const satisfies NodeFlagTable;

export const BACKUP_FLAGS = {
  ...STORE_FLAGS,
  '--backup-compression <kind>': {
    about: 'compress new backups (default: none)',
    choices: ['gzip', 'none'],
    up: true,
  },
  '--backup-keep-chains <number>': {
    about: 'how many full backups to keep, each with its incremental ones',
    parser: atLeast(1),
    up: true,
  },
  '--backup-keep-days <days>': { about: 'delete chains that ended longer ago', parser: atLeast(1), up: true },
  '--backup-keep-megabytes <size>': {
    about: 'delete the oldest chains beyond this size',
    parser: atLeast(1),
    up: true,
  },
  '--restore-root <folder>': { about: 'let clients restore backups into folders below this one', up: true },
} as const satisfies NodeFlagTable;

export const RECORD_FLAGS = {
  '--record [folder]': {
    about: 'keep the recent inputs for `wavetank replay` (default: beside the data, in DATA-recording)',
    up: true,
  },
  '--record-size <megabytes>': {
    about: `the limit of a node's recording; half is for earlier runs (default: ${DEFAULT_RECORD_MEGABYTES})`,
    parser: atLeast(1),
    up: true,
  },
  '--record-age <seconds>': {
    about: `how far back a run is kept (default: ${DEFAULT_RECORD_SECONDS})`,
    parser: atLeast(1),
    up: true,
  },
  '--record-redacted': {
    about: 'record no keys, values or scripts; only messages, roles and indexes can be shown',
    up: true,
  },
} as const satisfies NodeFlagTable;

export const SECURITY_FLAGS = {
  '--node-secret-file <file>': {
    about: 'accept only nodes that have the secret in this file',
    conflicts: 'nodeThumbprints',
  },
  '--node-thumbprints <list>': {
    about: 'accept only nodes whose certificates have these SHA-256 thumbprints, separated by commas',
  },
  '--tls-cert <file>': {
    about: 'use TLS with clients: the certificate as PEM, followed by its intermediate certificates',
    up: true,
  },
  '--tls-key <file>': { about: "the certificate's private key, as PEM", up: true },
  '--tls-pfx <file>': {
    about: 'certificate and key as PKCS #12, instead of --tls-cert and --tls-key',
    up: true,
  },
  '--tls-passphrase-file <file>': { about: 'holds the passphrase of --tls-pfx', up: true },
  '--certs <folder>': {
    about: 'TLS on all ports, with the files of `wavetank certs`: ca.crt, node-ID.crt and node-ID.key',
    up: true,
  },
  '--access-file <file>': {
    about: 'clients must authenticate, as users of this file; see `wavetank access`',
    up: true,
  },
  '--client-ca <file>': {
    about: 'accept client certificates of these authorities; the common name is the user',
    up: true,
  },
  '--audit-log <file>': {
    about: 'append who changed the cluster and who was refused, as JSON lines',
    up: true,
  },
  '--node-ca <file>': { about: 'accept only nodes whose certificates these authorities have signed' },
  '--node-cert <file>': { about: 'the certificate for the other nodes, as PEM (default: --tls-cert)' },
  '--node-key <file>': { about: 'the private key of --node-cert' },
} as const satisfies NodeFlagTable;

export const NODE_FLAGS = {
  '--id <number>': { about: "this node's number in --peers", parser: atLeast(1), isMandatory: true },
  '--peers <list>': {
    about: 'every node with which the cluster begins, this one included: ID=HOST:PORT, with commas between',
    parser: peerList,
  },
  '--join <list>': {
    about: 'instead of --peers: join a running cluster, some of whose nodes are at HOST:PORT',
    parser: addressList,
  },
  '--bootstrap-without <list>': {
    about:
      'create a new cluster although these nodes of --peers do not answer; only a minority, and only if none of them has data of it',
    parser: nodeList,
  },
  '--advertise <host:port>': {
    about: 'where the others reach this node, when it joins (default: --listen)',
    parser: hostAndPort,
  },
  '--client <host:port>': {
    about: 'where to listen for clients (REST and gRPC)',
    parser: hostAndPort,
    default: { host: '127.0.0.1', port: 2070 },
    defaultText: '127.0.0.1:2070',
  },
  '--advertise-client <url>': {
    about:
      'the base URL at which clients reach this node (default: that of --client, unless it names every interface)',
    parser: () => clientUrl,
  },
  '--listen <host:port>': {
    about: 'where to listen for the other nodes (default: its own entry in --peers; needed with --join)',
    parser: hostAndPort,
  },
  '--data <folder>': { about: 'where to keep the data (default: .wavetank/node-ID)' },
  '--partitions <number>': {
    about: "hashed partitions, fixed for the cluster's life; splits add others",
    parser: atLeast(1),
    default: DEFAULT_PARTITIONS,
    up: NO_VARIABLE,
  },
  '--cluster <name>': {
    about: 'nodes and data of another cluster are refused',
    default: 'wavetank',
    up: { about: 'the name of the cluster, as `wavetank restore` printed it', ...NO_VARIABLE },
  },
  '--memory <megabytes>': {
    about:
      'size the caches of keys and values for this much memory (default: the limit of the container or the heap)',
    parser: atLeast(256),
  },
  '--page [host:port]': {
    about:
      'serve the live page, which shows the cluster and its data, and can cancel workflows and drop messages (default: 127.0.0.1, one port above --client)',
    parser: hostAndPort,
  },
  '--threads <number>': {
    about: `${THREADS} (default: one less than the cores)`,
    parser: atLeast(1),
    up: { about: `${THREADS} (default: the nodes share all cores but one)`, ...NO_VARIABLE },
  },
  '--thread-balancing <rule>': {
    about:
      'move partitions between threads by load, always to the workers, or at random for tests (default: load)',
    choices: BALANCINGS,
  },
  '--zone <name>': {
    about: 'the zone of this node; the replicas of a partition are spread over zones',
    parser: () => zone,
  },
  '--replication-factor <number>': {
    about: 'replicas of each partition; the same on every node (default: 0, one on every node)',
    parser: atLeast(0),
    up: NO_VARIABLE,
  },
  '--rebalance': {
    about: 'move replicas and leaders automatically, to repair and to even out the nodes',
    ...NO_VARIABLE,
    up: true,
  },
  '--system <file>': {
    about: 'host the entities, or run the machine, that this .ts, .js or .mjs file exports',
    up: NO_VARIABLE,
  },
  '--effect-memory <megabytes>': {
    about:
      "the limit of each process that runs effects (default: a quarter of the node's memory, at least 384)",
    parser: atLeast(256),
    up: true,
  },
  '--allow-origin <origins>': {
    about: 'let the pages of these origins use entities and watches, separated by commas',
    parser: () => parseOrigins,
    up: true,
  },
  '--allow-host <names>': {
    about: 'also answer requests without credentials under these host names, separated by commas',
    parser: () => parseHostNames,
    up: true,
  },
  '--allow-unauthenticated': {
    about:
      'listen beyond loopback although clients or peers need not authenticate; anybody there can erase all data',
  },
  '--admin-api-key-file <file>': {
    ...ADMIN_KEY_FLAG,
    about: 'changes of the cluster need one of the keys in this file (one on each line)',
    up: true,
  },
  '--otlp-endpoint <url>': {
    about:
      'send OpenTelemetry traces of requests to this OTLP/HTTP collector (also: OTEL_EXPORTER_OTLP_ENDPOINT)',
    ...NO_VARIABLE,
  },
  '--set <name=number>': {
    about: 'a timeout or limit, as often as needed (`wavetank settings` shows them all)',
    parser: () => parseSettings,
    texts: settingTexts,
    default: {},
    defaultText: 'none',
    up: NO_VARIABLE,
  },
  '--log-level <level>': {
    about: 'what to log, as JSON lines on stderr',
    choices: LOG_LEVELS,
    default: 'info',
  },
  ...BACKUP_FLAGS,
  ...RECORD_FLAGS,
  ...SECURITY_FLAGS,
} as const satisfies NodeFlagTable;

type Rows = typeof NODE_FLAGS;
export type ServeFlags = FlagValues<Rows>;
export type StoreFlags = FlagValues<typeof STORE_FLAGS>;
export type SecurityFlags = FlagValues<typeof SECURITY_FLAGS>;
export type ForwardedFlags = FlagValues<{
  [F in keyof Rows as Rows[F] extends { up: unknown } ? F : never]: Rows[F];
}>;

export const FORWARDED_FLAGS: FlagTable = Object.fromEntries(
  Object.entries<NodeFlag>(NODE_FLAGS).flatMap(([flags, row]) =>
    row.up === undefined ? [] : [[flags, row.up === true ? row : { ...row, ...row.up }]],
  ),
);

function backupTimeout(text: string): number {
  const seconds = wholeNumber('--backup-timeout', 1)(text);
  if (seconds > DAY_SECONDS)
    throw new InvalidArgumentError(`--backup-timeout is at most ${DAY_SECONDS} seconds.`);
  return seconds;
}

function zone(text: string): string {
  if (/^[^\p{C}]{0,64}$/u.test(text.trim())) return text.trim();
  throw new InvalidArgumentError(
    '--zone wants a name of at most 64 printable characters, for example --zone rack-1.',
  );
}

function clientUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isBase = url?.search === '' && url.hash === '' && url.username === '';
  if (url !== undefined && isBase && /^https?:$/.test(url.protocol)) return baseOf(url);
  throw new InvalidArgumentError(
    '--advertise-client wants a base URL, for example --advertise-client https://10.0.0.7:2070.',
  );
}

function parseHostNames(text: string, previous: readonly string[] = []): readonly string[] {
  const names = text.split(',').map((each) => each.trim());
  if (names.every(isHostName)) return [...previous, ...names];
  throw new InvalidArgumentError(
    '--allow-host wants host names without a scheme, a port or a *, for example db.example.',
  );
}

function parseOrigins(text: string, previous: readonly string[] = []): readonly string[] {
  const origins = text.split(',').map((each) => originOf(each.trim()));
  if (origins.every((origin) => origin !== undefined)) return [...previous, ...origins];
  throw new InvalidArgumentError(
    '--allow-origin wants origins without a path or a *, for example https://app.example.',
  );
}
