/** Finds the credentials and the region for S3, in the same order as the AWS tools. The instance metadata service is never used. */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

import { BackupError } from '../../../core/backup/outcome.js';
import {
  fromHttp,
  fromIni,
  fromTokenFile,
  getProfileName,
  parseKnownFiles,
  type S3ClientConfig,
} from '../../adapter/libraries/aws.js';
import { reasonOf } from '../../adapter/storage/trouble.js';
import type { S3Settings } from './options.js';

type Credentials = NonNullable<S3ClientConfig['credentials']>;
type Provider = ReturnType<typeof fromIni>;

/**
 * The lifetime given to a profile's credentials. The library renews them five minutes before they expire, so the profile is read
 * again after a minute.
 */
const PROFILE_LIFE_MS = 6 * 60_000;

/** @throws Error if no source is set up. */
export function credentialsOf({ accessKeyId, secretAccessKey, sessionToken }: S3Settings): Credentials {
  if (accessKeyId !== undefined && secretAccessKey !== undefined)
    return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
  const sources = configuredSources();
  if (sources.length === 0)
    throw new Error(
      'an S3 store needs credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, or give the pod or container a role',
    );
  return async (...caller: Parameters<Provider>) => {
    const troubles: string[] = [];
    for (const [name, provider] of sources) {
      try {
        const found = await provider(...caller);
        return { ...found, expiration: found.expiration ?? new Date(Date.now() + PROFILE_LIFE_MS) };
      } catch (error) {
        troubles.push(`${name}: ${reasonOf(error)}`);
      }
    }
    throw new BackupError('IoError', `there are no credentials for the S3 store. ${troubles.join('; ')}`);
  };
}

/** The AWS SDK's own search for the region is not used, because it ends by asking the instance metadata service. */
export async function regionOf({ region }: S3Settings): Promise<string> {
  return (
    region ?? (await parseKnownFiles({ ignoreCache: true }))[getProfileName({})]?.['region'] ?? 'us-east-1'
  );
}

function configuredSources(): readonly (readonly [string, Provider])[] {
  const { env } = process;
  const isSet = (name: string): boolean => (env[name] ?? '') !== '';
  const files = [
    env['AWS_SHARED_CREDENTIALS_FILE'] ?? join(homedir(), '.aws', 'credentials'),
    env['AWS_CONFIG_FILE'] ?? join(homedir(), '.aws', 'config'),
  ];
  const sources: (readonly [string, Provider])[] = [];
  if (isSet('AWS_PROFILE') || files.some((file) => existsSync(file)))
    sources.push(['the profile', fromIni({ ignoreCache: true })]);
  // An explicitly named profile must not fall back to another identity.
  if (isSet('AWS_PROFILE')) return sources;
  if (isSet('AWS_WEB_IDENTITY_TOKEN_FILE')) sources.push(['the web identity', fromTokenFile()]);
  if (isSet('AWS_CONTAINER_CREDENTIALS_FULL_URI') || isSet('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'))
    sources.push(['the container', fromHttp()]);
  return sources;
}
