/** The security of a node with an issuer of JWTs on loopback. The tests move the clock. */

import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';

import type { Caller } from '../../../../runtime-node/service/security/gate.js';
import { createJwksSource, MAX_SOUGHT } from '../../../../runtime-node/service/security/jwks-source.js';
import { openSecurity } from '../../../../runtime-node/service/security/security.js';
import { refusalBy, type AccessRefused } from '../../../../runtime-node/adapter/support/refusal.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { ISSUER, newIssuer } from './jwts.js';

const [first, second, rsa] = [newIssuer(), newIssuer('two'), newIssuer('three', 'RS256')];
const ADA = { sub: 'ada' };
const ENTRY = { ...ISSUER, algorithms: ['ES256'], roles: ['app'] };

async function startIssuer(status = 200) {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const issuer = { status, fetches: 0, url: '', body: { keys: [first.jwk, rsa.jwk] } as unknown };
  const server = createServer((_, response) => {
    issuer.fetches += 1;
    response.writeHead(issuer.status, { connection: 'close' }).end(JSON.stringify(issuer.body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  issuer.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/keys`;
  return issuer;
}

async function start(entry: object = ENTRY, status = 200) {
  const issuer = await startIssuer(status);
  const accessFile = join(await temporaryFolder(), 'access.json');
  const save = (more: object = {}): void => {
    const jwt = { ...entry, jwksUrl: issuer.url, ...more };
    writeFileSync(accessFile, JSON.stringify({ version: 1, roles: { app: ['entities:*'] }, jwt }));
  };
  save();
  const log = recordingLog();
  const address = { host: '127.0.0.1', port: 0 };
  const node = { node: 1, clientAddress: address, peerAddress: address, security: { accessFile } };
  const security = openSecurity(node, log);
  onTestFinished(() => security.close());
  const source = security.gate?.rules().jwt?.source;
  /** Waits for the fetch that the start has begun. */
  await source?.lookFor('');
  return {
    issuer,
    security,
    log,
    save,
    /** Advances the clock, and lets the node check its files and keys once. */
    async pass(ms: number): Promise<void> {
      vi.advanceTimersByTime(ms);
      await security.reload();
    },
    async statusOf(token: string | Promise<string>): Promise<number> {
      const asking = { operation: 'it', authorization: `Bearer ${await token}`, socket: undefined };
      return new Promise((resolve) =>
        security.gate?.admit(asking, 'data', (caller) => resolve('status' in caller ? caller.status : 200)),
      );
    },
  };
}

it('keys outlast a reload and an outage for keepKeysMs, and the node says so', async () => {
  const { issuer, security, log, save, pass, statusOf } = await start();
  issuer.status = 429;
  save({ keepKeysMs: 7_200_000 });

  await pass(7_199_000);

  expect(await statusOf(first.sign(ADA))).toBe(200);
  expect(await statusOf(second.sign(ADA))).toBe(503);
  await pass(0);
  expect(JSON.stringify(log)).toMatch(/status 429\), and the known keys stay in use until/);
  expect(security.metrics()).toMatch(/fetch_failures_total 1\n[^]*keys_missing 0\n/);
  await pass(1_000);
  expect(await statusOf(first.sign(ADA))).toBe(503);
  expect(security.metrics()).toContain('wavetank_jwt_keys_missing 1\n');
});

it('an issuer that fails from the start is reported, and asked ever more seldom until it is back', async () => {
  const { issuer, security, pass, statusOf } = await start(ENTRY, 500);
  expect(security.status().warnings).toEqual([expect.stringContaining('requests with a JWT get 503')]);

  for (let seconds = 0; seconds < 65; seconds += 1) {
    await pass(1_000);
    expect(await statusOf(first.sign(ADA))).toBe(503);
  }
  issuer.status = 200;

  // After 0, 5, 15, 35 and 65 seconds.
  expect(issuer.fetches).toBe(5);
  await pass(30_000);
  expect([await statusOf(first.sign(ADA)), security.status()]).toEqual([200, {}]);
});

it.each([{}, { kid: undefined }])(
  'a new key gets "try again" until the node may look (%o)',
  async (header) => {
    const { issuer, pass, statusOf } = await start();
    const [old, renewed] = [first.sign(ADA, header), second.sign(ADA, header)];
    expect(await statusOf(old)).toBe(200);
    issuer.body = { keys: [second.jwk] };

    expect(await statusOf(renewed)).toBe(503);
    await pass(5_000);

    expect([await statusOf(renewed), await statusOf(old)]).toEqual([200, 503]);
    await pass(5_000);
    expect([await statusOf(old), await statusOf(old), issuer.fetches]).toEqual([401, 401, 3]);
  },
);

it('an admitted caller outlasts an outage and a new key, and ends when the issuer has removed its key', async () => {
  const { issuer, security, pass, statusOf } = await start();
  const asking = { operation: 'it', authorization: `Bearer ${await first.sign(ADA)}`, socket: undefined };
  const caller = await new Promise<Caller>((resolve, reject) =>
    security.gate?.admit(asking, 'data', (given) =>
      given instanceof Error ? reject(given) : resolve(given),
    ),
  );
  let refusal: AccessRefused | undefined;
  caller.follow(() => (refusal ??= refusalBy(caller.user)));
  async function publish(status: number, ...keys: object[]): Promise<void> {
    Object.assign(issuer, { status, body: { keys } });
    await pass(3_600_000);
    await security.gate?.rules().jwt?.source?.lookFor('');
    await pass(0);
  }

  await publish(500);
  await publish(200, first.jwk, second.jwk);
  expect(await statusOf(second.sign(ADA))).toBe(200);
  await pass(0);
  expect(refusal).toBeUndefined();
  await publish(200, second.jwk);

  await expect.poll(() => pass(0).then(() => refusal?.status)).toBe(401);
});

it('a token that no new key can help is refused at once', async () => {
  const { statusOf } = await start();
  const tokens = [second.sign({ ...ADA, iss: 'other' }), second.sign(ADA, { kid: 'one' }), rsa.sign(ADA)];

  expect(await Promise.all(tokens.map(statusOf))).toEqual([401, 401, 401]);
});

it('the keys of one URL do not count for another', async () => {
  const { issuer, save, pass, statusOf } = await start();
  issuer.status = 404;
  save({ jwksUrl: `${issuer.url}/other` });

  await pass(0);

  expect(await statusOf(first.sign(ADA))).toBe(503);
});

it.each<[unknown, string]>([
  [null, 'no JSON object'],
  [{ jwks_uri: 'elsewhere' }, 'no list "keys"'],
  [{ keys: [], more: 'a'.repeat(1 << 20) }, 'more than 1048576 bytes'],
])('a wrong answer does not replace the keys (%#)', async (body, words) => {
  const issuer = await startIssuer();
  const source = createJwksSource(issuer.url);
  await source.lookFor('a');
  issuer.body = body;
  vi.advanceTimersByTime(5_000);

  expect(await source.lookFor('b')).toContain(words);
  expect(source.keys()).toHaveLength(2);
});

it('a bounded number of tokens with unknown keys is remembered', async () => {
  const source = createJwksSource((await startIssuer()).url);
  await source.lookFor('first');
  expect(await source.lookFor('first')).toBeUndefined();

  for (let i = 0; i < MAX_SOUGHT; i += 1) await source.lookFor(`${i}`);

  expect(await source.lookFor('first')).toContain('not known yet');
});

const GUIDE = readFileSync(new URL('../../../../runtime-node/docs/callers.md', import.meta.url), 'utf8');
const JWT = { typ: 'JWT' };
const COGNITO = { iss: 'https://cognito-idp.REGION.amazonaws.com/POOL', 'cognito:groups': ['staff'] };
const AUTH0 = { iss: 'https://TENANT.auth0.com/', sub: 'auth0|123', scope: 'openid profile' };
const AUTH0_API = ['API', 'https://TENANT.auth0.com/userinfo'];
const KEYCLOAK = { iss: 'https://HOST/realms/REALM', azp: 'API', realm_access: { roles: ['staff'] } };
const groups = Array.from({ length: 200 }, () => crypto.randomUUID());
const ENTRA_1 = { iss: 'https://sts.windows.net/TENANT/', ver: '1.0', appid: 'CLIENT', oid: 'o', groups };
const ENTRA_2 = { iss: 'https://login.microsoftonline.com/TENANT/v2.0', ver: '2.0', azp: 'CLIENT', groups };

/** The heading of an entry; the header and the claims of an access token; and what an ID token has instead. */
it.each<[string, object, object, object]>([
  [
    'Amazon Cognito',
    {},
    { ...COGNITO, aud: undefined, client_id: 'CLIENT', token_use: 'access', scope: 'openid' },
    { aud: 'CLIENT', client_id: undefined, token_use: 'id' },
  ],
  ['Auth0', JWT, { ...AUTH0, aud: AUTH0_API, azp: 'CLIENT' }, { aud: 'CLIENT' }],
  ['Auth0', { typ: 'at+jwt' }, { ...AUTH0, aud: AUTH0_API, client_id: 'CLIENT' }, { aud: 'CLIENT' }],
  ['Keycloak', JWT, { ...KEYCLOAK, aud: ['API', 'account'], typ: 'Bearer' }, { aud: 'API', typ: 'ID' }],
  ['Microsoft Entra, version 2', JWT, { ...ENTRA_2, aud: 'API', scp: 'other SCOPE' }, { scp: undefined }],
  ['Microsoft Entra, version 1', JWT, { ...ENTRA_1, aud: 'API', scp: 'SCOPE' }, { scp: undefined }],
  [
    'Microsoft Entra, version 1',
    { ...JWT, x5t: 'three' },
    { ...ENTRA_1, aud: 'api://API', scp: 'SCOPE' },
    { aud: 'API', scp: undefined },
  ],
])(
  'the entry of the guide for %s takes an access token, and no ID token (%#)',
  async (name, header, access, id) => {
    const [, entry = ''] = /```json\n([^`]*)```/.exec(GUIDE.slice(GUIDE.indexOf(`**${name}.**`))) ?? [];
    const { statusOf } = await start(JSON.parse(entry) as object);

    expect(await statusOf(rsa.sign({ ...ADA, ...access }, header))).toBe(200);
    expect(await statusOf(rsa.sign({ ...ADA, ...access, ...id }, header))).toBe(401);
  },
);
