/** Tokens and client certificates: the error for each bad one, renewal without a restart, and what the audit log says. */

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';

import { status } from '@grpc/grpc-js';
import { afterAll, afterEach, describe, expect, it, onTestFinished } from 'vitest';

import { changeMembers, createClient, listMembers } from '../../../../runtime-node/index.js';
import { issueForClient, issueForNode } from '../../../../runtime-node/adapter/tls/issue.js';
import { until } from '../../adapter/support/lone-server.js';
import {
  accessJson,
  AUTHORITY,
  certificateOf,
  fetchAs,
  HOSTS,
  OTHER_AUTHORITY,
  PAST,
  startSecureNode,
  tokenOf,
  writeIssued,
  YEAR,
  type Who,
} from '../../service/security/secure-node.js';

const node = await startSecureNode({ alice: ['monitoring:read', 'members:read'], bob: [] });
afterAll(() => node.stop());
afterEach(() => node.setAccess({}));

const alice = await certificateOf('alice');
const metrics = async () => (await node.rest('admin', 'GET', '/metrics')).body;
const reload = () => node.rest('admin', 'POST', '/v1/access/reload');
const audited = () =>
  readFileSync(node.files.auditLog, 'utf8')
    .split('\n')
    .flatMap((line) => (line === '' ? [] : JSON.parse(line)));

/** The answers of REST, gRPC and the page to this caller. */
async function told(who: Who) {
  const rest = await node.rest(who, 'GET', '/metrics');
  const page = await fetchAs(who, 'GET', `${node.server.pageUrl}live.json`);
  const grpc = await node.grpc(who, 'Cluster.GetMembership', {});
  return { codes: [rest.status, page.status, grpc.code], texts: [rest.body, page.body, grpc.details] };
}

function refusal(reason: string) {
  return { codes: [401, 401, status.UNAUTHENTICATED], texts: Array(3).fill(expect.stringContaining(reason)) };
}

const ADMITTED = { codes: [200, 200, status.OK] };

describe('a token', () => {
  it.each([
    ['was revoked on 2026-01-02', { revoked: '2026-01-02' }],
    ['expired on 2020-01-02', { expires: '2020-01-02' }],
    ['is not known', { sha256: '0'.repeat(64) }],
  ])('is refused because it %s', async (reason, fields) => {
    expect(await told('alice')).toMatchObject(ADMITTED);

    await node.setAccess({}, { alice: fields });

    expect(await told('alice')).toEqual(refusal(reason));
  });

  it('is asked for by a browser, which sends it as a password', async () => {
    const page = node.server.pageUrl as string;
    const authorization = `Basic ${btoa(`anybody:${tokenOf('alice')}`)}`;

    for (const url of [page, `${node.url}/`]) {
      expect((await fetchAs(undefined, 'GET', url)).headers['www-authenticate']).toMatch(/^Basic realm/);
      expect(await fetchAs(undefined, 'GET', url, undefined, { authorization })).toMatchObject({
        status: 200,
      });
    }
  });

  it('cannot be borrowed from a browser by another site', async () => {
    const authorization = `Basic ${btoa(`:${tokenOf('admin')}`)}`;
    const from = (origin: string) =>
      node.rest('admin', 'POST', '/v1/ranges/merge', undefined, { origin, authorization });

    expect([(await from('https://example.com')).status, (await from(node.url)).status]).toEqual([403, 200]);
  });

  it('is not needed for what the user anonymous may do', async () => {
    await node.setAccess({ anonymous: ['monitoring:read'] });

    expect((await told(undefined)).codes).toEqual([200, 200, status.UNAUTHENTICATED]);
    expect(await told('stranger')).toEqual(refusal('is not known'));
  });

  it('is sent by the client for changes of members', async () => {
    const ask = { endpoints: [node.url], timeoutMs: 30_000, tls: { ca: AUTHORITY.cert } };
    const change = (user: string) =>
      changeMembers({ ...ask, token: tokenOf(user) }, { priorities: [{ nodeId: 1, priority: 3 }] });

    expect(await change('alice')).toMatchObject({ answer: { refusal: 'Forbidden' } });
    expect(await change('admin')).toMatchObject({ answer: { outcome: 'Done' } });
  });
});

describe('a client certificate', async () => {
  it('names its user, also beside the placeholder that Kahuna clients send as a token', async () => {
    await using admin = node.client(await certificateOf('admin'));
    await using watch = admin.keys.watch('k');
    await watch.opened;
    await admin.keys.set('k', 'v');

    expect((await watch.next()).value).toMatchObject({ key: 'k' });
    expect(await told(alice)).toMatchObject(ADMITTED);
    expect((await told(await certificateOf('bob'))).codes).toEqual([403, 403, status.PERMISSION_DENIED]);
    expect(
      (await node.rest(alice, 'GET', '/v1/access/self', undefined, { authorization: 'Bearer xxx' })).body,
    ).toContain('"user":"alice"');
  });

  it.each([
    ['expired on Feb  1 00:00:00 2020', await issueForClient(AUTHORITY, 'alice', PAST)],
    ['is valid only from', await issueForClient(AUTHORITY, 'alice', { from: YEAR.to, to: YEAR.to })],
    [
      'is not signed by an authority that this node trusts',
      await issueForClient(OTHER_AUTHORITY, 'alice', YEAR),
    ],
    [
      'is not signed by an authority that this node trusts',
      await issueForClient(alice, 'admin', YEAR).then(({ cert, key }) => ({ cert: cert + alice.cert, key })),
    ],
    ['is that of node 2', await issueForNode(AUTHORITY, 2, HOSTS, YEAR)],
    ['who is not in the access file', await certificateOf('carol')],
  ])('is refused: %s', async (reason, certificate) => {
    expect(await told(certificate)).toEqual(refusal(reason));
  });

  it('can be revoked by its serial number, also on a connection that is open', async () => {
    await told(alice);

    await node.setAccess(
      {},
      {},
      { revokedCertificates: [new X509Certificate(alice.cert).serialNumber.toLowerCase()] },
    );

    expect(await told(alice)).toEqual(refusal('was revoked'));
    expect(await told(await certificateOf('alice'))).toMatchObject(ADMITTED);
  });

  it('counts while its authority is in the file, also on a connection that is open', async () => {
    const foreign = await issueForClient(OTHER_AUTHORITY, 'alice', YEAR);

    writeFileSync(node.files.clientCa, AUTHORITY.cert + OTHER_AUTHORITY.cert);
    await reload();
    expect(await told(foreign)).toMatchObject(ADMITTED);

    writeFileSync(node.files.clientCa, AUTHORITY.cert);
    await reload();
    expect(await told(foreign)).toEqual(refusal('not signed by an authority'));
  });

  it.each([
    [{ token: 'two\r\nlines' }, 'one word'],
    [{ tls: { ca: 'certs/ca.crt' } }, 'the content of the file, not its path'],
    [{ tls: { cert: 'certs/a.crt', key: 'certs/a.key' } }, 'the content of the file, not its path'],
    [{ endpoints: 'http://127.0.0.1:2070' as never }, 'endpoints must be an array of base URLs'],
    [{ tls: { cert: alice.cert } }, 'belong together'],
    [{ tls: { cert: alice.cert, key: AUTHORITY.key } }, 'its own private key'],
  ])('or token that cannot be used is refused by the client at once: %#', (options, reason) => {
    expect(() => createClient({ endpoints: [node.url], ...options })).toThrow(reason);
  });
});

describe('a client', () => {
  const saved = (text: string): string => `\uFEFF${text.replaceAll('\n', '\r\n')}\r\n`;

  it.each([
    { token: saved(tokenOf('alice')), tls: { ca: saved(AUTHORITY.cert) } },
    { tls: { ca: saved(AUTHORITY.cert), cert: saved(alice.cert), key: saved(alice.key) } },
  ])('takes files as an editor saves them: %#', async (options) => {
    const listed = await listMembers({ endpoints: [node.url], timeoutMs: 60_000, ...options });

    expect(listed).toMatchObject({ answer: { members: [{ nodeId: 1 }] } });
  });

  it('names the remedy for a host that the certificate lacks', async () => {
    const issued = await issueForNode(AUTHORITY, 1, ['other.example'], YEAR);
    const server = createServer(issued).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const endpoints = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
    await using client = createClient({ endpoints, tls: { ca: AUTHORITY.cert }, timeoutMs: 60_000 });

    await expect(client.keys.getText('a')).rejects.toThrow('`wavetank certs --hosts`');
  });
});

describe('a changed file', () => {
  function serialsShown(): Promise<string[]> {
    const ports = [
      node.server.clientAddress.port,
      Number(new URL(node.server.pageUrl as string).port),
      node.server.peerAddress.port,
    ];
    const serialAt = (port: number) =>
      new Promise<string>((resolve, reject) => {
        const socket = connect({ host: '127.0.0.1', port, ca: AUTHORITY.cert }, () => {
          resolve(socket.getPeerCertificate().serialNumber);
          socket.destroy();
        }).on('error', reject);
      });
    return Promise.all(ports.map(serialAt));
  }

  it('renews the certificate of all three ports by itself', async () => {
    const renewed = await issueForNode(AUTHORITY, 1, HOSTS, { from: YEAR.from, to: new Date('2090-01-01') });

    writeIssued(node.folder, 'node', renewed);
    await until(() => audited().filter(({ expires }) => expires?.includes('2090')).length === 2);

    expect(await serialsShown()).toEqual(Array(3).fill(new X509Certificate(renewed.cert).serialNumber));
    expect(await metrics()).toContain(
      `wavetank_certificate_expiry_timestamp_seconds{use="peer-port"} ${Date.parse('2090-01-01') / 1_000}\n`,
    );
    expect(await told(await certificateOf('alice'))).toMatchObject(ADMITTED);
  });

  it.each([
    [
      'cert',
      async (): Promise<string> => (await issueForNode(AUTHORITY, 1, HOSTS, YEAR)).cert,
      'is not the one of the certificate',
    ],
    ['key', async (): Promise<string> => '', 'holds no private key'],
  ] as const)('with a bad %s leaves the old certificate in use', async (part, content, reason) => {
    const [before, serials] = [readFileSync(node.files.tls[part]), await serialsShown()];

    writeFileSync(node.files.tls[part], await content());

    expect(await reload()).toMatchObject({ status: 409, body: expect.stringContaining(reason) });
    expect(await serialsShown()).toEqual(serials);
    writeFileSync(node.files.tls[part], before);
  });

  it.each([
    [
      'cut off',
      (file: string) => writeFileSync(file, accessJson({ bob: ['*'] }).slice(0, -1)),
      'not valid JSON',
    ],
    ['gone', (file: string) => rmSync(file), 'there is no such file'],
  ])(
    'that is %s leaves the old rules in force, and log, status and metrics say so',
    async (_name, damage, reason) => {
      damage(node.files.accessFile);
      await reload();

      expect(await told('alice')).toMatchObject(ADMITTED);
      expect(await node.log.waitFor(reason)).toMatchObject({ level: 'warn' });
      expect((await node.rest('alice', 'GET', '/v1/status')).body).toContain(reason);
      expect(await metrics()).toContain('wavetank_security_file_invalid{file="access"} 1');
      await node.setAccess({});
      expect(node.server.status().warnings).toBeUndefined();
    },
  );
});

describe('the audit log', () => {
  const from = '127.0.0.1';

  it('says who asked for which change, from where, and how it ended', async () => {
    const change = { priorities: [{ nodeId: 1, priority: 9 }] };
    const before = audited().length;

    await node.rest('admin', 'POST', '/v1/cluster/change', change);
    await node.grpc(await certificateOf('admin'), 'Backups.TakeFullBackup', {});
    await node.rest('admin', 'POST', '/v1/kv/try-set', { key: 'not audited' });

    const admin = { user: 'admin', from, node: 1, time: expect.stringMatching(/^\d{4}-.*Z$/) };
    expect(audited().slice(before)).toMatchObject([
      {
        ...admin,
        type: 'requested',
        credential: 'token admin',
        permission: 'members:write',
        request: JSON.stringify(change),
      },
      { ...admin, type: 'answered', operation: 'POST /v1/cluster/change', status: 200 },
      {
        ...admin,
        type: 'requested',
        credential: expect.stringMatching(/^certificate \w+$/),
        permission: 'backups:write',
      },
      { ...admin, type: 'answered', operation: '/Backups/TakeFullBackup', status: 'UNAVAILABLE' },
    ]);
  });

  it('has changes of the access file, with their author if the file names a new one', async () => {
    const lastChange = { user: 'ops', host: 'desk', at: '2026-01-01' };

    await node.setAccess({ bob: ['keys:read'] }, {}, { lastChange });
    await node.setAccess({ bob: ['keys:write'] }, {}, { lastChange });

    expect(
      audited()
        .filter(({ type }) => type === 'access-changed')
        .slice(-2),
    ).toMatchObject([
      { user: 'ops', from: 'desk', added: ['role bob may keys:read'], removed: [] },
      { user: null, added: ['role bob may keys:write'], removed: ['role bob may keys:read'] },
    ]);
  });

  it('has refusals, and no token', async () => {
    await node.rest('bob', 'POST', '/v1/cluster/leave');
    await node.rest('stranger', 'POST', '/v1/cluster/leave');

    expect(audited().slice(-2)).toMatchObject([
      { type: 'refused', user: 'bob', from, reason: expect.stringContaining('lacks members:write') },
      { type: 'refused', user: null, from, credential: 'token unknown' },
    ]);
    expect(await metrics()).toMatch(/wavetank_access_refused_total\{reason="denied"\} [1-9]/);
    expect(JSON.stringify([audited(), node.log.lines])).not.toContain('token-of');
    expect((await node.rest('admin', 'GET', '/v1/access')).body).not.toContain('sha256');
  });

  it('can be rotated, and goes on in the log of the node when its file fails', async () => {
    const { auditLog } = node.files;
    renameSync(auditLog, `${auditLog}.1`);
    await reload();
    expect(audited()).toHaveLength(2);

    rmSync(auditLog);
    mkdirSync(auditLog);

    expect(await node.rest('admin', 'POST', '/v1/ranges/merge?last')).toMatchObject({ status: 200 });
    expect(await node.log.waitFor('merge?last')).toMatchObject({ fields: { event: 'audit', user: 'admin' } });
    expect(await metrics()).toContain('wavetank_audit_write_failures_total 2');
  });
});
