/** Every source is a file or a server of the test. */

import { createHash } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { openStore } from '../../../../runtime-node/store/backups/store.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { mockS3, type MockS3 } from './mock-s3.js';

const { signal } = new AbortController();
let folder: string;
let s3: MockS3;

beforeEach(async () => {
  [folder, s3] = [await temporaryFolder(), await mockS3()];
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', s3.options.endpoint);
  vi.stubEnv('HOME', folder);
  vi.stubEnv('AWS_ENDPOINT_URL', s3.options.endpoint);
  vi.stubEnv('AWS_SHARED_CREDENTIALS_FILE', join(folder, 'credentials'));
  vi.stubEnv('AWS_CONFIG_FILE', join(folder, 'config'));
});
afterEach(() => void vi.unstubAllEnvs());

const open = () => openStore({ store: 's3://bucket', s3: { endpoint: s3.options.endpoint } });
/** An expiry so near that each request renews the credentials. */
const soon = () => new Date(Date.now() + 60_000).toISOString();

const keys = () => ({ AccessKeyId: 'mock', SecretAccessKey: s3.options.secretAccessKey });

function answerOfSts(action: string, token: string): string {
  const element = (name: string, text: string) => `<${name}>${text}</${name}>`;
  const fields = Object.entries({ ...keys(), SessionToken: token, Expiration: soon() });
  const credentials = element('Credentials', fields.map(([name, text]) => element(name, text)).join(''));
  return element(`${action}Response`, element(`${action}Result`, credentials));
}

/** The session tokens of two writes. @param issue answers all requests other than writes. */
async function tokensOfWrites(issue: (token: string) => string) {
  const tokens: unknown[] = [];
  let issued = 0;
  s3.intercept = ({ method, headers }, response) => {
    if (method !== 'PUT') return response.end(issue(`token-${(issued += 1)}`)).writableEnded;
    tokens.push(headers['x-amz-security-token']);
    return false;
  };
  const store = await open();
  for (const name of ['a', 'b']) await store.put(name, Buffer.of(1), signal);
  return tokens;
}

it('without a source, the store is refused at once', async () => {
  await expect(open()).rejects.toThrow('an S3 store needs credentials');
});

it('a profile signs, and a missing one is named', async () => {
  const profile = `[backups]\r\naws_access_key_id = mock\r\naws_secret_access_key = ${s3.options.secretAccessKey}\r\n`;
  await writeFile(join(folder, 'credentials'), profile);
  vi.stubEnv('AWS_PROFILE', 'backups');
  await (await open()).put('x', Buffer.of(1), signal);
  vi.stubEnv('AWS_PROFILE', 'other');

  expect([...s3.objects.keys()]).toEqual(['x']);
  await expect((await open()).list(signal)).rejects.toThrow(/no credentials .* the profile: .*other/);
});

it("a container's credentials are renewed", async () => {
  vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${s3.options.endpoint}/credentials`);

  const tokens = await tokensOfWrites((Token) =>
    JSON.stringify({
      AccessKeyId: 'mock',
      SecretAccessKey: s3.options.secretAccessKey,
      Token,
      Expiration: soon(),
    }),
  );

  expect(new Set(tokens).size).toBe(2);
});

it('those of a web identity are renewed', async () => {
  await writeFile(join(folder, 'token'), 'a token of the pod');
  vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', join(folder, 'token'));
  vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::123456789012:role/backups');

  const tokens = await tokensOfWrites((token) => answerOfSts('AssumeRoleWithWebIdentity', token));

  expect(new Set(tokens).size).toBe(2);
});

/** Writes with a profile of these lines. @param answers by path. @returns the session tokens of all signed requests. */
async function tokensOfProfile(lines: readonly string[], answers: Readonly<Record<string, string>> = {}) {
  await writeFile(join(folder, 'config'), ['[profile backups]', 'region = us-east-1', ...lines].join('\n'));
  vi.stubEnv('AWS_PROFILE', 'backups');
  const tokens = new Set<unknown>();
  s3.intercept = ({ url = '', headers }, response) => {
    if (headers.authorization !== undefined) tokens.add(headers['x-amz-security-token']);
    const answer = answers[url.replace(/\?.*/, '')];
    return answer !== undefined && response.end(answer).writableEnded;
  };
  await (await open()).put('x', Buffer.of(1), signal);
  return [...tokens];
}

const later = () => new Date(Date.now() + 3_600_000).toISOString();

it('a profile takes them from a process', async () => {
  const script = join(folder, 'print.cjs');
  const printed = { Version: 1, ...keys(), SessionToken: 'of the process' };
  await writeFile(script, `console.log(JSON.stringify(${JSON.stringify(printed)}))`);

  expect(await tokensOfProfile([`credential_process = "${process.execPath}" "${script}"`])).toEqual([
    'of the process',
  ]);
});

it('a profile takes them from a single sign-on', async () => {
  const cache = join(folder, '.aws/sso/cache');
  await mkdir(cache, { recursive: true });
  const file = `${createHash('sha1').update('work').digest('hex')}.json`;
  await writeFile(join(cache, file), JSON.stringify({ accessToken: 'signed on', expiresAt: later() }));
  const profile = ['sso_session = work', 'sso_account_id = 123456789012', 'sso_role_name = backups'];
  const session = ['[sso-session work]', 'sso_region = us-east-1', `sso_start_url = ${s3.options.endpoint}`];
  const roleCredentials = {
    accessKeyId: 'mock',
    secretAccessKey: s3.options.secretAccessKey,
    sessionToken: 'of the sign-on',
    expiration: Date.parse(later()),
  };

  const tokens = await tokensOfProfile([...profile, ...session], {
    '/federation/credentials': JSON.stringify({ roleCredentials }),
  });

  expect(tokens).toEqual(['of the sign-on']);
});

it('a profile takes them from the metadata service of a virtual machine', async () => {
  const profile = [
    'credential_source = Ec2InstanceMetadata',
    'role_arn = arn:aws:iam::123456789012:role/backups',
  ];
  const roles = '/latest/meta-data/iam/security-credentials/';
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', undefined);

  const tokens = await tokensOfProfile(profile, {
    '/': answerOfSts('AssumeRole', 'of the role'),
    '/latest/api/token': 'a session',
    [roles]: 'backups',
    [`${roles}backups`]: JSON.stringify({ ...keys(), Token: 'of the machine', Expiration: later() }),
  });

  expect(tokens).toEqual(['of the machine', 'of the role']);
});
