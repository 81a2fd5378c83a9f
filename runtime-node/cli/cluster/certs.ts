/** `wavetank certs`: an authority, and certificates for the nodes and clients of a cluster. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';

import { Command, InvalidArgumentError } from 'commander';

import { problemWithAccessName } from '../../service/security/access-file.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { isSignedBy } from '../../adapter/tls/certificates.js';
import type { Issued } from '../../adapter/tls/issue.js';
import { wholeNumber } from '../shared/arguments.js';
import { quoted } from '../../adapter/support/quoted.js';
import { refuse, refuseArguments } from '../shared/refuse.js';
import { replaceFile } from '../shared/replace-file.js';
import { printResult, withJsonOption, type JsonFlag } from '../shared/json-option.js';
import { makeIgnoredFolder } from '../../adapter/support/ignored-folder.js';

interface CertsFlags extends JsonFlag {
  readonly dir: string;
  readonly nodes: number;
  readonly hosts: readonly string[];
  readonly clients: readonly string[];
  readonly days: number;
  readonly renew?: boolean;
}

const LOOPBACK = ['localhost', '127.0.0.1', '::1'];
const AUTHORITY_DAYS = 3_650;
const MAX_NODES = 100;

export function certsCommand(): Command {
  return withJsonOption(new Command('certs'))
    .description('create an authority, and certificates for the nodes and clients of a cluster')
    .option('--dir <folder>', 'where the files go', 'certs')
    .option('--nodes <number>', 'for the nodes 1 to this number', wholeNumber('--nodes', 0), 3)
    .option(
      '--hosts <list>',
      'names and IP addresses at which clients reach the nodes, beside loopback',
      listOf(problemWithHost),
      [],
    )
    .option('--clients <list>', 'users who get a client certificate', listOf(problemWithAccessName), [
      'admin',
    ])
    .option('--days <number>', 'how long the certificates are valid', wholeNumber('--days', 1), 365)
    .option(
      '--renew',
      'replace all certificates in the folder, or those of --nodes and --clients; the authority stays',
    )
    .addHelpText(
      'after',
      `
Files that exist are kept, so a second call adds nodes or clients. Running nodes pick up renewed files by themselves.
Whoever has ca.key can act as any node or user: the nodes do not need it.

Exit codes: 0 done, 1 the folder cannot be used, 2 bad arguments.

Examples:
  wavetank certs && wavetank up --certs certs
  wavetank certs --nodes 5 --hosts db1.example.com,10.0.0.7 --clients admin,shop
  wavetank certs --renew`,
    )
    .action(certs);
}

async function certs(flags: CertsFlags, command: Command): Promise<void> {
  const { dir, days, renew = false } = flags;
  if (flags.nodes > MAX_NODES) refuseArguments(command, `--nodes is at most ${MAX_NODES}.`);
  if (days > AUTHORITY_DAYS)
    refuseArguments(command, `--days is at most ${AUTHORITY_DAYS}: the authority lasts no longer.`);
  const { issueAuthority, issueForClient, issueForNode, validFor } =
    await import('../../adapter/tls/issue.js');
  const { nodes, clients } = wantedBy(flags, command);
  const files = { created: [] as string[], kept: [] as string[], warnings: [] as string[] };
  const say = (line: string): void => void (flags.json === true || process.stdout.write(`${line}\n`));

  function create(name: string, issued: Issued): Issued {
    const path = join(dir, `${name}.crt`);
    save(dir, name, issued);
    files.created.push(path);
    say(`created ${path} and ${name}.key`);
    return issued;
  }
  const authority = authorityIn(dir) ?? create('ca', await issueAuthority(validFor(AUTHORITY_DAYS)));

  async function make(
    name: string,
    hosts: readonly string[],
    issue: (hosts: readonly string[]) => Promise<Issued>,
  ): Promise<void> {
    const path = join(dir, `${name}.crt`);
    const old = certificateAt(path);
    if (!renew && existsSync(path)) {
      const remark = remarkOn(old, authority, hosts);
      files.kept.push(path);
      if (remark !== '') files.warnings.push(path + remark);
      return say(`kept    ${path}${remark}`);
    }
    // A renewed certificate keeps the host names of the old one, so that clients can still use them.
    create(name, await issue([...new Set([...hosts, ...hostsOf(old)])]));
  }
  for (const node of nodes)
    await make(`node-${node}`, [...LOOPBACK, ...flags.hosts], (hosts) =>
      issueForNode(authority, node, hosts, validFor(days)),
    );
  for (const user of clients)
    await make(`client-${user}`, [], () => issueForClient(authority, user, validFor(days)));
  printResult(
    flags,
    files,
    `Nodes take them with --certs ${quoted(dir)}, clients trust them with --ca ${quoted(join(dir, 'ca.crt'))}.`,
  );
}

/**
 * Decides which certificates to make. If the folder already has certificates, the default numbers do not apply: only those that
 * the flags name are made, or all existing ones if the flags name none.
 */
function wantedBy(
  flags: CertsFlags,
  command: Command,
): { readonly nodes: readonly number[]; readonly clients: readonly string[] } {
  const nodes = Array.from({ length: flags.nodes }, (_, i) => i + 1);
  const files = existsSync(join(flags.dir, 'ca.crt')) ? readdirSync(flags.dir) : [];
  const there = {
    nodes: files.flatMap((file) => /^node-([1-9]\d*)\.crt$/.exec(file)?.slice(1).map(Number) ?? []),
    clients: files.flatMap((file) => /^client-(.+)\.crt$/.exec(file)?.[1] ?? []),
  };
  if (there.nodes.length + there.clients.length === 0) return { nodes, clients: flags.clients };
  const isNamed = (option: string): boolean => command.getOptionValueSource(option) !== 'default';
  if (!isNamed('nodes') && !isNamed('clients')) return there;
  return { nodes: isNamed('nodes') ? nodes : [], clients: isNamed('clients') ? flags.clients : [] };
}

/** Reads the certificate authority in a folder; undefined if the folder has none yet. */
function authorityIn(dir: string): Issued | undefined {
  const [certPath, keyPath] = [join(dir, 'ca.crt'), join(dir, 'ca.key')];
  if (!existsSync(certPath) && !existsSync(keyPath)) return undefined;
  try {
    const authority = { cert: readTextFile(certPath), key: readTextFile(keyPath) };
    const [certificate, key] = [new X509Certificate(authority.cert), createPrivateKey(authority.key)];
    if (!certificate.checkPrivateKey(key))
      throw new Error('ca.key is not the key of the first certificate in ca.crt');
    if (key.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
      throw new Error('ca.key is no ECDSA P-256 key');
    if (Date.parse(certificate.validTo) < Date.now()) throw new Error(`it expired on ${certificate.validTo}`);
    return { cert: certificate.toString(), key: authority.key };
  } catch (error) {
    return refuse(
      `the authority in ${dir} cannot sign: ${reasonOf(error)}. Restore ca.crt and ca.key, or choose a new --dir.`,
    );
  }
}

function certificateAt(path: string): X509Certificate | undefined {
  try {
    return new X509Certificate(readTextFile(path));
  } catch {
    return undefined;
  }
}

function hostsOf(certificate: X509Certificate | undefined): readonly string[] {
  const names = certificate?.subjectAltName?.split(', ') ?? [];
  const hosts = names.flatMap((name) => /^(?:DNS|IP Address):(.+)$/.exec(name)?.[1] ?? []);
  // Normalize IPv6 addresses to the form that `LOOPBACK` uses.
  return hosts.map((host) => (isIP(host) === 6 ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host));
}

/** Explains why an existing certificate that is kept may differ from the requested one. */
function remarkOn(old: X509Certificate | undefined, authority: Issued, hosts: readonly string[]): string {
  const remark = (what: string): string => `, which ${what}: --renew replaces it`;
  if (old === undefined) return remark('is no certificate');
  if (!isSignedBy([old], [new X509Certificate(authority.cert)]))
    return remark('another authority has signed');
  if (Date.parse(old.validTo) < Date.now()) return remark('has expired');
  const missing = hosts.filter((host) => !hostsOf(old).includes(host));
  return missing.length === 0 ? '' : remark(`lacks ${missing.join(', ')}`);
}

function save(dir: string, name: string, issued: Issued): void {
  try {
    // An existing folder may be the project itself.
    if (!existsSync(dir)) makeIgnoredFolder(dir);
    replaceFile(join(dir, `${name}.key`), issued.key, 0o600);
    replaceFile(join(dir, `${name}.crt`), issued.cert, 0o644);
  } catch (error) {
    refuse(`cannot write to ${dir}: ${reasonOf(error)}. Choose another --dir.`);
  }
}

function listOf(problemWith: (item: string) => string | undefined): (text: string) => readonly string[] {
  return (text) => {
    const items = text.split(',').flatMap((item) => item.trim() || []);
    const [problem] = items.flatMap((item) => problemWith(item) ?? []);
    if (problem !== undefined) throw new InvalidArgumentError(`${problem}.`);
    return [...new Set(items)];
  };
}

function problemWithHost(host: string): string | undefined {
  const isName = host.length <= 253 && /^(\*\.)?[\w-]+(\.[\w-]+)*$/.test(host);
  return isName || (isIP(host) !== 0 && !host.includes('%'))
    ? undefined
    : `${JSON.stringify(host)} is no host name or IP address: write it without a scheme and a port, such as db1.example.com`;
}
