/** The rules without a node: permissions, the access file, routes without a rule, and warnings. No port is opened. */

import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';

import fc from 'fast-check';
import { fastify } from 'fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { formatAccessFile, parseAccessFile } from '../../../../runtime-node/service/security/access-file.js';
import { rulesOf } from '../../../../runtime-node/service/security/access-rules.js';
import { openAudit } from '../../../../runtime-node/service/security/audit.js';
import { BadAccessFile } from '../../../../runtime-node/service/security/access-json.js';
import { createGate, type Caller, type Gate } from '../../../../runtime-node/service/security/gate.js';
import { guardRoutes } from '../../../../runtime-node/service/security/http-guard.js';
import { checkOperation } from '../../../../runtime-node/store/service/operation-needs.js';
import {
  allows,
  grantsOf,
  parsePermission,
  type Permission,
} from '../../../../runtime-node/service/security/permissions.js';
import { reloading } from '../../../../runtime-node/adapter/tls/reloading.js';
import { warningsOf } from '../../../../runtime-node/service/security/report.js';
import { openSecurity, type SecuredNode } from '../../../../runtime-node/service/security/security.js';
import { ANY_PORT } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { accessJson, AUTHORITY, tokenOf, writeFiles, YEAR } from '../../service/security/secure-node.js';
import { runs } from '../../../support/tiers.js';
import { GRPC_METHODS } from '../../../../runtime-node/store/endpoints/table.js';

describe('a permission', () => {
  it('allows its actions for the names that begin with its prefix, which may hold colons', () => {
    const grants = grantsOf([parsePermission('Keys:READ, watch:App:1/') as Permission]);

    expect([allows(grants, 'keys:read', 'App:1/x'), allows(grants, 'keys:watch', 'App:1/')]).toEqual([
      true,
      true,
    ]);
    for (const name of ['App:1', 'app:1/x', 'x/App:1/', ''])
      expect(allows(grants, 'keys:read', name)).toBe(false);
    expect([allows(grants, 'keys:write', 'App:1/x'), allows(grants, 'locks:read', 'App:1/x')]).toEqual([
      false,
      false,
    ]);
  });

  it.each([
    ['key:read', 'one of the services'],
    ['constructor:read', 'one of the services'],
    ['keys', 'the actions read,write,watch'],
    ['keys:read:', 'the prefix is empty'],
    ['keys:read:app/*', 'no pattern'],
    ['members:write:1', 'take a prefix'],
  ])('is not %s', (text, reason) => {
    expect(parsePermission(text)).toContain(reason);
  });
});

describe('an access file', () => {
  const GOOD = accessJson(
    { alice: ['keys:read:a/'], bob: ['*'] },
    { bob: { expires: '2030-01-01T00:00:00Z' } },
    { revokedCertificates: ['0a:1B'] },
  );

  it.each([
    ['wt_secret', /^it is not valid JSON \(line 1\)$/],
    ['{\n"version": 1,\n}', 'not valid JSON (line 3)'],
    ['{"version":2}', '"version" must be 1'],
    [GOOD.replace('"expires"', '"revoke"'), 'users.bob.tokens[0] has the unknown field "revoke"'],
    [GOOD.replace('00Z', '00'), 'must be a date'],
    [GOOD.replace('["bob"]', '["root"]'), 'there is no role "root"'],
    [GOOD.replace('"id":"bob"', '"id":"alice"'), 'in the file twice'],
    [GOOD.replace('keys:read', 'keys:red'), 'roles.alice: "keys:red:a/" is no permission'],
    [accessJson({ 'a b': [] }), 'no valid name'],
    [' '.repeat(5 << 20), 'more than'],
  ])('is refused with the place of its mistake: %#', (text, reason) => {
    expect(() => parseAccessFile(text)).toThrow(reason);
  });

  it('is either refused or read as it is written again, whatever is changed in it', () => {
    const pieces = fc.oneof(
      fc.string({ maxLength: 2 }),
      fc.json({ maxDepth: 1 }),
      fc.constant('"__proto__"'),
    );
    const parts = GOOD.split(/("[^"]*")/);
    fc.assert(
      fc.property(fc.nat(parts.length - 1), pieces, (at, piece) => {
        let file;
        try {
          file = parseAccessFile(parts.with(at, piece).join(''));
        } catch (error) {
          return error instanceof BadAccessFile;
        }
        expect(rulesOf(parseAccessFile(formatAccessFile(file)))).toEqual(rulesOf(file));
        return true;
      }),
      { numRuns: runs(1_000) },
    );
  });

  it('has a problem only when two checks in a row find it, and keeps its last good value', async () => {
    const path = `${await temporaryFolder()}/file`;
    writeFileSync(path, GOOD);
    const source = reloading([path], (read) => parseAccessFile(read(path).toString()));

    writeFileSync(path, '');
    await source.check(true);
    expect(source.problem()).toBeUndefined();
    await source.check(true);

    expect(source.problem()).toContain('not valid JSON');
    expect(source.current().revokedCertificates).toEqual(['A1B']);
  });
});

describe('the gate', () => {
  const rules = rulesOf(parseAccessFile(accessJson({ admin: ['*'] }, { admin: { expires: '2100-01-01' } })));
  const log = recordingLog();
  const audit = openAudit(undefined, 1, log);
  const gate = createGate(
    () => rules,
    () => [],
    audit,
  );
  const asking = { operation: 'it', authorization: `Bearer ${tokenOf('admin')}`, socket: undefined };

  function admit(request: Parameters<Gate['admit']>[0], rule: Parameters<Gate['admit']>[1]): Caller {
    let result: Caller | Error = new Error('the gate has not answered');
    gate.admit(request, rule, (admitted) => (result = admitted));
    if (result instanceof Error) throw result;
    return result;
  }

  it('refuses a route, a method and an operation without a rule, even to an administrator', async () => {
    const app = fastify();
    guardRoutes(app, { gate, audit });
    app.get('/v1/new', () => 'reached');

    const answer = await app.inject({ url: '/v1/new', headers: { authorization: asking.authorization } });

    expect(answer.statusCode).toBe(403);
    expect(() => admit(asking, GRPC_METHODS.get('/Cluster/New')?.access)).toThrow('has no access rule');
    expect(() => checkOperation(admit(asking, 'data'), { type: 'SetFloor' } as never)).toThrow(
      'no permission allows',
    );
  });

  it('gives a new route of the cluster no permission that nobody has chosen', async () => {
    const app = fastify();
    guardRoutes(app, { gate, audit });
    app.route({ method: ['GET', 'POST'], url: '/v1/cluster/new', handler: () => 'reached' });
    const headers = { authorization: asking.authorization };

    for (const method of ['GET', 'POST'] as const) {
      const { statusCode, body } = await app.inject({ method, url: '/v1/cluster/new', headers });

      expect([statusCode, body]).toEqual([403, expect.stringContaining('has no access rule')]);
    }
  });

  it('notices that the token of an admitted caller has expired, and counts repeated refusals', () => {
    const caller = admit({ ...asking, operation: 'late' }, 'data');
    vi.useFakeTimers({ now: new Date('2100-01-02'), toFake: ['Date', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());

    for (let i = 0; i < 3; i += 1)
      expect(() => caller.require('keys:read', 'a')).toThrow('expired on 2100-01-01');
    vi.advanceTimersByTime(1_000);
    expect(caller.user).toThrow('expired');

    expect(
      log.lines.filter(({ fields }) => fields.operation === 'late').map(({ fields }) => fields.repeats),
    ).toEqual([0, 2]);
  });

  it('audits a request without its padding, and without the password of a URL', () => {
    audit.requested(
      admit(asking, 'user').actor(),
      'backups:restore',
      `${' '.repeat(3_000)}{"from": "https://me:secret@store/a"}`,
    );

    expect(log.lines.at(-1)?.fields.request).toBe('{"from":"https://***@store/a"}');
  });
});

describe('a node', () => {
  function opened(host: string, more: Partial<SecuredNode> = {}) {
    const address = { ...ANY_PORT, host };
    const log = recordingLog();
    const security = openSecurity(
      { node: 1, clientAddress: address, peerAddress: address, page: { address }, ...more },
      log,
    );
    onTestFinished(() => security.close());
    return {
      logged: log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message),
      warnings: security.status().warnings ?? [],
      insecure: [...security.metrics().matchAll(/^wavetank_insecure\{port="(\w+)",lacks="(\w+)"\} 1$/gm)].map(
        ([, ...labels]) => labels.join(' '),
      ),
    };
  }
  const OPEN = { allowUnauthenticated: true };
  const SILENT = { logged: [], warnings: [], insecure: [] };

  it.each(['127.0.0.1', '127.9.9.9', '::1', 'localhost'])('on %s needs no configuration', (host) => {
    expect(opened(host)).toEqual(SILENT);
  });

  it.each(['0.0.0.0', '::', '192.0.2.1', '127.example.com'])(
    'on %s warns of each port in log, status and metrics',
    (host) => {
      const { logged, warnings, insecure } = opened(host, OPEN);

      expect(warnings).toEqual(
        ['client', 'peer', 'page'].map((port) =>
          expect.stringMatching(`^the ${port} port .* lacks TLS and authentication`),
        ),
      );
      expect(logged).toEqual(warnings);
      expect(insecure).toHaveLength(6);
    },
  );

  it('warns only of what is missing; anonymous access to data is no authentication', async () => {
    const security = await writeFiles(await temporaryFolder(), { anonymous: ['monitoring:read'] });
    expect(opened('0.0.0.0', { security })).toEqual(SILENT);
    expect(opened('0.0.0.0', { ...OPEN, security: { accessFile: security.accessFile } }).insecure).toEqual([
      'client tls',
      'peer tls',
      'peer authentication',
      'page tls',
    ]);

    writeFileSync(
      security.accessFile,
      Buffer.from(`\ufeff${accessJson({ anonymous: ['keys:read'] })}\r\n`, 'utf16le'),
    );
    writeFileSync(
      security.nodeCa,
      Buffer.from(`\ufeff${AUTHORITY.cert.replaceAll('\n', '\r\n')}`, 'utf16le'),
    );

    expect(opened('0.0.0.0', { ...OPEN, security }).insecure).toEqual([
      'client authentication',
      'page authentication',
    ]);
  });

  it('warns two weeks before a certificate expires', () => {
    const certificates = [['node-ca', new X509Certificate(AUTHORITY.cert)] as const];
    const at = (days: number) =>
      warningsOf(
        { ports: [], files: [], certificates, refusals: undefined, auditFailures: 0, issuer: undefined },
        YEAR.to.getTime() + days * 86_400_000,
      );

    expect([at(-15), at(-13), at(1)]).toEqual([
      [],
      [expect.stringContaining('expires on')],
      [expect.stringContaining('expired on')],
    ]);
  });

  it.each([
    [{ accessFile: undefined }, '--client-ca needs --access-file'],
    [{ tls: undefined }, '--client-ca needs the certificate'],
    [{ tls: undefined, clientCa: undefined }, '--node-ca needs the certificate'],
    [{ accessFile: 'no-such-file' }, '(--access-file): there is no such file'],
    [{ nodeCa: import.meta.filename }, '(--node-ca) holds no certificate'],
    [{ auditLog: 'no-such-folder/audit.log' }, 'Its folder must exist'],
  ])('does not start with %o', async (changed, reason) => {
    const files = await writeFiles(await temporaryFolder(), {});

    expect(() => opened('127.0.0.1', { security: { ...files, ...changed } })).toThrow(reason);
  });
});
