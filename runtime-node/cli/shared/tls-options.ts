/** The command line's options for TLS trust and for client credentials. */

import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';

import { InvalidArgumentError, Option, type Command } from 'commander';

import type { ConnectionOptions, TlsOptions } from '../../service/client/http-connections.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { secretsIn, wholeSecret } from '../../adapter/support/secret-file.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { problemWithToken } from '../../adapter/support/token-text.js';
import { readCertificates, readPrivateKey } from '../../adapter/tls/pem-files.js';
import { refuseArguments } from './refuse.js';

/** The contents of the files, not their paths. */
export interface TlsFlags {
  /** Certificates, as PEM. */
  readonly ca?: string;
  readonly insecure?: boolean;
  readonly cert?: string;
  readonly certKey?: string;
  readonly tokenFile?: string;
}

/** There is no flag for the token itself, because other users of a computer can see its command lines. */
const TOKEN_VARIABLE = 'WAVETANK_TOKEN';

export function withTlsOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--ca <file>', 'for https: certificates, as PEM, of the authorities to trust')
        .env('WAVETANK_CA')
        .argParser(certificatesInPem),
    )
    .option('--insecure', 'for https: accept any certificate')
    .addOption(
      new Option('--token-file <file>', `authenticate with the token in this file, or in ${TOKEN_VARIABLE}`)
        .env('WAVETANK_TOKEN_FILE')
        .argParser(readToken),
    )
    .addOption(
      new Option('--cert <file>', 'for https: authenticate with this client certificate, as PEM')
        .env('WAVETANK_CERT')
        .argParser(certificatesInPem),
    )
    .addOption(
      new Option('--cert-key <file>', 'the private key of --cert')
        .env('WAVETANK_CERT_KEY')
        .argParser(keyInPem),
    )
    .hook('preAction', () => {
      const problem = problemWithCredentials(command.opts<TlsFlags>());
      if (problem !== undefined) refuseArguments(command, `${problem}.`);
    });
}

/** The options `tls` and `token` of a client. */
export function credentialsOf(flags: TlsFlags): {
  readonly tls: TlsOptions;
  readonly token: string | undefined;
} {
  const { ca, insecure, cert, certKey: key } = flags;
  const tls = {
    ...(ca === undefined ? {} : { ca }),
    ...(cert === undefined || key === undefined ? {} : { cert, key }),
    insecure: insecure === true,
  };
  return { tls, token: tokenOf(flags) };
}

/** The options for `openConnections`. */
export function connectionsOf(flags: TlsFlags): ConnectionOptions {
  const { tls, token } = credentialsOf(flags);
  return { ...tls, token };
}

function tokenOf({ tokenFile }: TlsFlags): string | undefined {
  return tokenFile ?? (process.env[TOKEN_VARIABLE]?.trim() || undefined);
}

function problemWithCredentials(flags: TlsFlags): string | undefined {
  const { cert, certKey: key } = flags;
  const token = tokenOf(flags);
  const problem = token === undefined ? undefined : problemWithToken(token);
  if (problem !== undefined) return `${TOKEN_VARIABLE} holds no token: ${problem}`;
  if (cert === undefined && key === undefined) return undefined;
  if (cert === undefined || key === undefined) return '--cert and --cert-key belong together: give both';
  try {
    createSecureContext({ cert, key });
    return undefined;
  } catch (error) {
    return `--cert-key must hold the private key of --cert, as PEM (${reasonOf(error)})`;
  }
}

function read(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new InvalidArgumentError(`It cannot be read: ${reasonOf(error)}.`);
  }
}

function readToken(file: string): string {
  const token = wholeSecret(secretsIn(read(file)));
  const problem = problemWithToken(token);
  if (problem === undefined) return token;
  throw new InvalidArgumentError(`It holds no token: ${problem}.`);
}

/** Returns a flag parser that reads the named file and converts its content to PEM. */
function inPem(parse: (bytes: Uint8Array) => string): (file: string) => string {
  return (file) => {
    let bytes: Uint8Array | undefined;
    try {
      return parse((bytes = readFileSync(file)));
    } catch (error) {
      const reason = bytes === undefined ? `cannot be read: ${reasonOf(error)}` : reasonOf(error);
      throw new InvalidArgumentError(`It ${reason}`.replace(/(?<!\?)$/, '.'));
    }
  };
}

const certificatesInPem = inPem((bytes) => readCertificates(bytes).join(''));
const keyInPem = inPem((bytes) => readPrivateKey(bytes).export({ type: 'pkcs8', format: 'pem' }).toString());
