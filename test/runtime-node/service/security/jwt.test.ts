/** JWTs at the gate, without a node. */

import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UnsecuredJWT } from 'jose';
import { expect, it, onTestFinished, vi } from 'vitest';

import { followAccessFile } from '../../../../runtime-node/service/security/access-source.js';
import { openAudit } from '../../../../runtime-node/service/security/audit.js';
import { createGate, type Caller } from '../../../../runtime-node/service/security/gate.js';
import { createJwtVerifier, MAX_REMEMBERED } from '../../../../runtime-node/service/security/jwt-verifier.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { ISSUER, newIssuer, unsigned } from './jwts.js';
import { accessJson } from './secure-node.js';

const [issuer, other] = [newIssuer(), newIssuer('two')];
const LOGOUT = 'http://schemas.openid.net/event/backchannel-logout';
const SECRET = '0123456789abcdef0123456789abcdef';
const WITH_SECRET = { keyFile: undefined, secretFile: 'key', algorithms: ['HS256'] };
const WRAPPED = Buffer.from(SECRET + SECRET)
  .toString('base64')
  .replace(/.{64}/, '$&\n');
const bare = (pem: string) => pem.replace(/-----.*-----|\n/g, '');
const signWith = (secret: string) =>
  unsigned({ sub: 'ada' }).setProtectedHeader({ alg: 'HS256' }).sign(Buffer.from(secret));

async function gateWith(fields: object | undefined = {}, key = issuer.pem) {
  const folder = await temporaryFolder();
  const jwt = {
    ...ISSUER,
    claims: ['more'],
    algorithms: ['ES256'],
    keyFile: 'key',
    roles: ['app'],
    ...fields,
  };
  writeFileSync(join(folder, 'key'), key);
  writeFileSync(join(folder, 'access.json'), accessJson({ app: ['entities:*'] }, {}, { jwt }));
  const log = recordingLog();
  const audit = openAudit(undefined, 1, log);
  const source = followAccessFile(join(folder, 'access.json'), audit);
  const gate = createGate(source.current, () => [], audit);
  return {
    log,
    admit: async (token: string | Promise<string>) => {
      const asking = { operation: 'it', authorization: `Bearer ${await token}`, socket: undefined };
      return new Promise<Caller>((resolve, reject) =>
        gate.admit(asking, 'data', (caller) => (caller instanceof Error ? reject(caller) : resolve(caller))),
      );
    },
    async setKey(text: string) {
      writeFileSync(join(folder, 'key'), text);
      await source.check(false);
      return source.problem();
    },
  };
}

it('a JWT gives its subject and the listed claims, and the permissions of the roles', async () => {
  const token = issuer.sign({ sub: 'auth0|ada', plan: 'pro', email: 'ada@example.com', iat: 1 });
  const caller = await (await gateWith()).admit(token);
  const narrowed = await (await gateWith({ claims: ['plan'] })).admit(token);

  expect(caller.user()).toMatchObject({ name: 'auth0|ada', permissions: ['entities:*'] });
  expect(caller.user().claims).toEqual({});
  expect(narrowed.user().claims).toEqual({ plan: 'pro' });
  expect(() => caller.require('keys:read', 'a')).toThrow('lacks keys:read');
  expect(() => caller.require('authorize:skip', 'a')).toThrow('lacks authorize:skip');
});

it.each<[string, () => string | Promise<string>, string]>([
  ['another key', () => other.sign({ sub: 'ada' }), 'signature'],
  ['no signature', () => new UnsecuredJWT({ sub: 'ada' }).encode(), '"alg"'],
  ['the public key as a secret', () => signWith(issuer.pem), '"alg"'],
  ['another issuer', () => issuer.sign({ sub: 'ada', iss: 'other' }), '"iss"'],
  ['another audience', () => issuer.sign({ sub: 'ada', aud: 'other' }), '"aud"'],
  ['only a client id', () => issuer.sign({ sub: 'ada', aud: undefined, client_id: 'app' }), 'jwt.clientId'],
  ['the type of a logout', () => issuer.sign({ sub: 'ada' }, { typ: 'application/Logout+JWT' }), 'logout'],
  ['the type of an event', () => issuer.sign({ sub: 'ada' }, { typ: 'secevent+jwt' }), 'security event'],
  ['the event of a logout', () => issuer.sign({ sub: 'ada', events: { [LOGOUT]: {} } }), 'logout'],
  ['no expiry', () => issuer.sign({ sub: 'ada', exp: undefined }), '"exp"'],
  ['an expiry just now', () => issuer.sign({ sub: 'ada', exp: Math.floor(Date.now() / 1_000) }), 'exp'],
  ['a later start', () => issuer.sign({ sub: 'ada', nbf: 4e9 }), '"nbf"'],
  ['no subject', () => issuer.sign({}), '"sub"'],
  ['a long subject', () => issuer.sign({ sub: 'a'.repeat(257) }), '"sub"'],
  ['the name of a user', () => issuer.sign({ sub: 'app' }), 'name of the access file'],
  ['the name anonymous', () => issuer.sign({ sub: 'anonymous' }), 'name of the access file'],
  ['large claims', () => issuer.sign({ sub: 'ada', more: 'a'.repeat(4_096) }), 'jwt.claims'],
  ['too many characters', () => issuer.sign({ sub: 'ada', jti: 'a'.repeat(8_192) }), '8192 characters'],
])('a JWT with %s is refused', async (_, token, words) => {
  await expect((await gateWith()).admit(token())).rejects.toMatchObject({
    status: 401,
    message: expect.stringContaining(words),
  });
});

it.each<[string, object, string, () => Promise<string>]>([
  ['the second key in PEM', {}, other.pem + issuer.pem, () => issuer.sign({ sub: 'ada' })],
  ['a JWK', {}, JSON.stringify(issuer.jwk), () => issuer.sign({ sub: 'ada' })],
  [
    'a JWKS, for a token that names no key',
    {},
    JSON.stringify({ keys: [other.jwk, issuer.jwk] }),
    () => unsigned({ sub: 'ada' }).setProtectedHeader({ alg: 'ES256' }).sign(issuer.privateKey),
  ],
  ['indented', {}, `key: |\n${issuer.pem.replace(/^/gm, '    ')}`, () => issuer.sign({ sub: 'ada' })],
  ['on one line with escapes', {}, JSON.stringify(issuer.pem), () => issuer.sign({ sub: 'ada' })],
  ['plain base64', {}, bare(issuer.pem), () => issuer.sign({ sub: 'ada' })],
  ['a wrapped secret', WITH_SECRET, WRAPPED, () => signWith(WRAPPED.replace('\n', ''))],
  ['a wrapped secret that is used with its break', WITH_SECRET, WRAPPED, () => signWith(WRAPPED)],
  ['a secret', WITH_SECRET, `# ours\n${SECRET}\n`, () => signWith(SECRET)],
])('the key may be %s', async (_, fields, key, token) => {
  expect((await (await gateWith(fields, key)).admit(token())).user().name).toBe('ada');
});

it.each<[object, string, string]>([
  [{ audience: undefined }, issuer.pem, 'jwt.audience must be a text'],
  [{ algorithms: ['none'] }, issuer.pem, 'jwt.algorithms must list'],
  [{ algorithms: ['ES256', 'HS256'] }, issuer.pem, 'jwt.algorithms must list'],
  [{ jwksUrl: 'https://login.example' }, issuer.pem, 'exactly one of'],
  [{ keyFile: undefined, jwksUrl: 'http://login.example' }, '', 'https'],
  [{ roles: ['absent'] }, issuer.pem, 'there is no role'],
  [{ keyFile: 'absent' }, '', 'there is no such file'],
  [{}, 'words', 'public keys or certificates'],
  [{}, issuer.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), 'only public keys'],
  [{}, JSON.stringify(issuer.privateKey.export({ format: 'jwk' })), 'only public keys'],
  [{}, bare(issuer.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()), 'only public keys'],
  [{}, issuer.pem.slice(0, 100), 'copy the whole key'],
  [{ algorithms: ['RS256'] }, issuer.pem, 'are for ES256, but jwt.algorithms has only RS256'],
  [{ algorithms: ['ES384'] }, JSON.stringify(issuer.jwk), 'are for ES256'],
  [
    { algorithms: ['RS256'] },
    JSON.stringify(generateKeyPairSync('rsa', { modulusLength: 1_024 }).publicKey.export({ format: 'jwk' })),
    '2048 bits',
  ],
  [{ audience: [] }, issuer.pem, 'jwt.audience must be a text'],
  [{ scopes: ['read write'] }, issuer.pem, 'each scope by itself'],
  [{ requiredClaims: { access: { roles: [] } } }, issuer.pem, 'jwt.requiredClaims.access.roles must be'],
  [{ requiredClaims: { access: {} } }, issuer.pem, 'is empty'],
  [{ maxTokenLength: 40_000 }, issuer.pem, 'to 32768'],
  [{ keepKeysMs: 60_000 }, issuer.pem, 'only for jwksUrl'],
  [WITH_SECRET, 'short', '32 characters'],
  [WITH_SECRET, issuer.pem, 'name it as keyFile'],
])('an access file with %j and a wrong key or field is refused (%#)', async (fields, key, words) => {
  await expect(gateWith(fields, key)).rejects.toThrow(words);
});

it.each<[object, object, object, string]>([
  [{ scopes: ['a', 'b'] }, { scope: 'b c a' }, { scope: 'a bc' }, 'lacks the scope "b"'],
  [{ scopes: ['a'] }, { scp: ['a'] }, {}, 'lacks the scope "a"'],
  [{ requiredClaims: { verified: true } }, { verified: true }, { verified: 'true' }, '"verified"'],
  [{ requiredClaims: { at: { role: ['a', 'b'] } } }, { at: { role: ['c', 'b'] } }, { at: null }, '"at.role"'],
  [{ clientId: 'web' }, { aud: undefined, client_id: 'web' }, { aud: 'other', client_id: 'web' }, '"aud"'],
  [{ clientId: ['web'] }, {}, { aud: undefined, client_id: 'other' }, 'jwt.clientId'],
  [{ maxTokenLength: 20_000 }, { jti: 'a'.repeat(14_000) }, { jti: 'a'.repeat(15_000) }, 'maxTokenLength'],
])('%j admits one JWT and refuses another (%#)', async (fields, right, wrong, words) => {
  const { admit } = await gateWith(fields);

  expect((await admit(issuer.sign({ sub: 'ada', ...right }))).user().name).toBe('ada');
  await expect(admit(issuer.sign({ sub: 'ada', ...wrong }))).rejects.toThrow(words);
});

it('an access file must say which claims are stored', async () => {
  await expect(gateWith({ claims: undefined })).rejects.toThrow(/jwt.claims is missing.*"claims": \[\]/);
});

it('an access file can require a type', async () => {
  const { admit } = await gateWith({ type: 'at+jwt' });

  expect((await admit(issuer.sign({ sub: 'ada' }, { typ: 'application/at+JWT' }))).user().name).toBe('ada');
  await expect(admit(issuer.sign({ sub: 'ada' }, { typ: 'JWT' }))).rejects.toThrow('"typ"');
  await expect(admit(issuer.sign({ sub: 'ada' }))).rejects.toThrow('"typ"');
});

it('an admitted caller ends with its JWT', async () => {
  const caller = await (await gateWith()).admit(issuer.sign({ sub: 'ada' }));
  vi.useFakeTimers({ now: Date.now() + 3_601_000, toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());

  expect(caller.user).toThrow('has expired');
});

it('a changed key file is followed and audited, also by admitted callers', async () => {
  const { admit, setKey, log } = await gateWith();
  const caller = await admit(issuer.sign({ sub: 'ada' }));

  expect(await setKey('half written')).toContain('jwt.keyFile');
  await setKey(other.pem + issuer.pem);
  await admit(other.sign({ sub: 'bob' }));
  expect(caller.user().name).toBe('ada');
  await setKey(other.pem);

  await vi.waitFor(() => expect(caller.user).toThrow('signature'), { timeout: 30_000 });
  expect(JSON.stringify(log)).toContain('jwt has keys');
});

it('a bounded number of JWTs is remembered', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const keys = { type: 'Plain', keys: [Buffer.from(SECRET)], digest: '' } as const;
  const verifier = createJwtVerifier({ ...ISSUER, algorithms: ['HS256'], roles: [] }, keys);
  const [first = '', ...more] = await Promise.all(
    Array.from({ length: MAX_REMEMBERED + 1 }, (_, i) =>
      unsigned({ sub: `${i}` })
        .setProtectedHeader({ alg: 'HS256' })
        .sign(keys.keys[0]),
    ),
  );
  await verifier.verify(first);
  expect(verifier.verify(first)).toMatchObject({ type: 'Valid' });

  await Promise.all(more.map(async (token) => verifier.verify(token)));

  expect(verifier.verify(first)).toBeInstanceOf(Promise);
});
