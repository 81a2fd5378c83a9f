/** Each permission, given and withheld, for every REST route and gRPC method that a node has. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';

import type { FastifyInstance } from 'fastify';
import { afterAll, describe, expect, it, vi } from 'vitest';

import { Server, status } from '../../../../runtime-node/adapter/libraries/grpc.js';
import { ALL_ACTIONS, type Action } from '../../../../runtime-node/service/security/permissions.js';
import { METHODS, turnBytes, withUsual, type Fields, type ServicePath } from '../api/services/driver.js';
import { toMessage } from '../api/services/grpc-driver.js';
import { fetchAs, startSecureNode, type Who } from '../../service/security/secure-node.js';
import { ENDPOINTS, GRPC_METHODS } from '../../../../runtime-node/store/endpoints/table.js';
import { ROUTE_FIELDS, type FieldNames } from '../../../../runtime-node/store/rest/route-fields.generated.js';

const only = (action: Action) => `only-${action.replace(':', '-')}`;
const allBut = (action: Action) => `all-but-${action.replace(':', '-')}`;
const takesPrefix = (action: Action) => /^(keys|locks|sequences|entities):/.test(action);
const prefixOf = (action: Action) => (action.startsWith('entities') ? 'counter/app/' : 'app/');

/** The routes as fastify has registered them, so that a new route is included automatically. */
const routes: (readonly [method: string, url: string])[] = [];
const collect = (message: unknown): void =>
  void (message as { fastify: FastifyInstance }).fastify.addHook('onRoute', ({ method, url }) => {
    for (const one of [method].flat())
      if (!routes.some(([m, u]) => m === one && u === url)) routes.push([one, url]);
  });
subscribe('fastify.initialization', collect);
const addService = vi.spyOn(Server.prototype, 'addService');
const node = await startSecureNode({
  nobody: [],
  'all-but-keys': ALL_ACTIONS.filter((action) => action !== 'keys:read' && action !== 'keys:write'),
  ...Object.fromEntries(
    ALL_ACTIONS.flatMap((action) => [
      [only(action), [takesPrefix(action) ? `${action}:${prefixOf(action)}` : action]],
      [allBut(action), ALL_ACTIONS.filter((other) => other !== action)],
    ]),
  ),
});
unsubscribe('fastify.initialization', collect);
const methods = addService.mock.calls.flatMap(([definition]) =>
  Object.values(definition).map(({ path }) => path),
);
addService.mockRestore();
afterAll(() => node.stop());

const ruleOfRoute = (method: string, url: string) =>
  ENDPOINTS[`${method.replace('HEAD', 'GET')} ${url}` as 'GET /']?.access;

type Outcome = 'allowed' | 'denied' | 'unauthenticated';
/** @param bucket `app` or `other`. */
type Attempt = (who: Who, bucket: string) => Promise<Outcome>;

/** The lists of history holds have no objects in them. */
function withBytes({ partitions, holdIds, ...body }: Fields, turn: (text: unknown) => unknown): Fields {
  return { ...turnBytes(body, turn), ...(holdIds !== undefined && { partitions, holdIds }) };
}

function outcomeOf(text: string): Outcome {
  if (text.includes('permission denied: ')) return 'denied';
  return text.includes('not authenticated: ') ? 'unauthenticated' : 'allowed';
}

/** Several routes share a body here, and each would refuse the options of the others. */
function ownFields(body: Fields, names: FieldNames | true | undefined): Fields {
  if (typeof names !== 'object') return body;
  const own = Object.entries(body).filter(([name]) => name in names);
  return Object.fromEntries(
    own.map(([name, value]) => [
      name,
      Array.isArray(value) ? value.map((item: Fields) => ownFields(item, names[name])) : value,
    ]),
  );
}

async function byRest(who: Who, method: string, path: string, body?: Fields): Promise<Outcome> {
  const own = body && ownFields(body, ROUTE_FIELDS[`${method} ${path}`]);
  const answer = await node.rest(who, method, path, own && withBytes(own, (text) => btoa(String(text))));
  const outcome = outcomeOf(answer.body);
  if (outcome !== 'allowed') expect(answer.status).toBe(outcome === 'denied' ? 403 : 401);
  else if (/^\/v1\/(kv|locks|sequences|entities)\//.test(path))
    expect(answer.body).not.toMatch(/"type":100\b/);
  expect(answer.status).not.toBe(500);
  return outcome;
}

async function byGrpc(who: Who, method: string, body: Fields): Promise<Outcome> {
  const request = toMessage(withBytes(body, (text) => Buffer.from(String(text))));
  const { code, details, message } = await node.grpc(who, method, request);
  const outcome = outcomeOf(details);
  if (outcome !== 'allowed')
    expect(code).toBe(outcome === 'denied' ? status.PERMISSION_DENIED : status.UNAUTHENTICATED);
  expect(code).not.toBe(status.UNKNOWN);
  // Streams refuse a single request as invalid input; the request of the positive case shows that it is valid.
  return /"(Type|Refusal)":100\b/.test(JSON.stringify(message) ?? '') ? 'denied' : outcome;
}

type Body = (bucket: string) => Fields;
const key: Body = (bucket) => ({ key: `${bucket}/a`, value: 'v', expiresMs: 60_000 });
const items: Body = (bucket) => ({ items: [key('app'), key(bucket)] });
const lock: Body = (bucket) => ({ resource: `${bucket}/a`, owner: 'me', expiresMs: 60_000 });
const sequence: Body = (bucket) => ({ name: `${bucket}/a`, count: 2, increment: 1 });
const range: Body = (bucket) => ({ prefix: `${bucket}/`, prefixKey: `${bucket}/` });
const NOW = { n: 1, l: Date.now(), c: 0 };
const hold: Body = () => ({ holderId: 'me', holdId: 'a'.repeat(32), timestamp: NOW, leaseMs: 60_000 });
/** Permissions are checked before the session is looked for. */
const inSession: Body = (bucket) => ({
  ...range(bucket),
  key: `${bucket}/`,
  transactionId: NOW,
  coordinatorKey: 'c',
  operationIdLow: 1,
});
const watch: Body = (bucket) => ({ watchId: 1, scopeKind: 1, scopeValue: `${bucket}/`, durability: 1 });

/** `keys` stands for either `keys:read` or `keys:write`. */
type Needed = Action | 'keys';

const ON_BOTH_WIRES: Readonly<Record<ServicePath, readonly [Needed, Body]>> = {
  'locks/try-lock': ['locks:write', lock],
  'locks/try-extend': ['locks:write', lock],
  'locks/try-unlock': ['locks:write', lock],
  'locks/get-info': ['locks:read', lock],
  'kv/try-set': ['keys:write', key],
  'kv/try-extend': ['keys:write', key],
  'kv/try-delete': ['keys:write', key],
  'kv/try-get': ['keys:read', key],
  'kv/try-exists': ['keys:read', key],
  'kv/try-set-many': ['keys:write', items],
  'kv/try-delete-many': ['keys:write', items],
  'kv/try-get-many': ['keys:read', items],
  'kv/try-exists-many': ['keys:read', items],
  'kv/get-by-range': ['keys:read', range],
  'kv/get-by-bucket': ['keys:read', range],
  'kv/scan-all-by-prefix': ['keys:read', range],
  'kv/snapshot-hold/acquire': ['holds:write', hold],
  'kv/snapshot-hold/renew': ['holds:write', hold],
  'kv/snapshot-hold/release': ['holds:write', hold],
  'kv/snapshot-floor': ['holds:read', () => ({})],
  'kv/start-tx-session': ['keys', () => ({ coordinatorKey: 'c' })],
  'kv/commit-tx-session': ['keys', () => inSession('app')],
  'kv/rollback-tx-session': ['keys', () => inSession('app')],
  'kv/try-acquire-exclusive-lock': ['keys', inSession],
  'kv/try-acquire-prefix-lock': ['keys', inSession],
  'kv/try-release-prefix-lock': ['keys', inSession],
  'kv/try-acquire-range-lock': ['keys', inSession],
  'kv/try-release-range-lock': ['keys', inSession],
  'kv/try-execute-tx-script': ['scripts:run', () => ({ script: 'return 1' })],
  'sequences/create': ['sequences:manage', sequence],
  'sequences/update': ['sequences:manage', sequence],
  'sequences/delete': ['sequences:manage', sequence],
  'sequences/get': ['sequences:read', sequence],
  'sequences/next': ['sequences:write', sequence],
  'sequences/reserve': ['sequences:write', sequence],
};

type Case = readonly [name: string, needed: Needed, attempt: Attempt, hasName: boolean];

function restCase(needed: Needed, method: string, path: string, body?: Body): Case {
  const attempt: Attempt = (who, bucket) =>
    byRest(who, method, path.replace(':name/*', `counter/${bucket}/a`).replace(/:\w+/, '1'), body?.(bucket));
  return [`${method} ${path}`, needed, attempt, path.includes(':name') || body?.length === 1];
}

function grpcCase(needed: Needed, method: string, body: Body = () => ({})): Case {
  return [
    `/${method.replace('.', '/')}`,
    needed,
    (who, bucket) => byGrpc(who, method, body(bucket)),
    body.length === 1,
  ];
}

const entityKey = (bucket: string) => `__kahuna:entity:counter:${bucket}/a`;
const holdsOf = (operation: number) => () => ({ ...hold(''), operation, partitions: [1], holdIds: ['0.0'] });
const gets = (needed: Action, ...paths: string[]) => paths.map((path) => restCase(needed, 'GET', path));
const posts = (needed: Action, ...paths: string[]) =>
  paths.map((path) => restCase(needed, 'POST', path, () => ({})));
const calls = (needed: Action, service: string, ...names: string[]) =>
  names.map((name) => grpcCase(needed, `${service}.${name}`));
const batched = (needed: Action, method: string, message: (bucket: string) => Fields): Case => [
  `/${method.replace('.', '/')}`,
  needed,
  (who, bucket) => byGrpc(who, method, { requestId: 1, ...message(bucket) }),
  true,
];
const asMessage = (body: Fields) =>
  toMessage(withBytes({ ...body, durability: 1, revision: -1 }, (text) => Buffer.from(String(text))));

const LISTED: readonly Case[] = [
  ...Object.entries(ON_BOTH_WIRES).flatMap(([name, [needed, bare]]): Case[] => {
    const path = name as ServicePath;
    const body: Body =
      bare.length === 1 ? (bucket) => withUsual(path, bare(bucket)) : () => withUsual(path, bare(''));
    const rest =
      path === 'kv/snapshot-floor'
        ? restCase(needed, 'GET', `/v1/${path}`)
        : restCase(needed, 'POST', `/v1/${path}`, body);
    return [rest, grpcCase(needed, METHODS[path], body)];
  }),
  grpcCase('keys:read', 'KeyValuer.GetByRangeStream', (bucket) => ({ ...range(bucket), durability: 1 })),
  restCase('keys:read', 'POST', '/v1/kv/mirror-page', (bucket) => ({ prefix: `${bucket}/`, partitionId: 1 })),
  restCase('keys:watch', 'POST', '/v1/kv/watch', watch),
  [
    'GET /v1/kv/watch',
    'keys:watch',
    (who, bucket) => byRest(who, 'GET', `/v1/kv/watch?scopeKind=1&scopeValue=${bucket}/`),
    true,
  ],
  grpcCase('keys:watch', 'KeyValuer.Watch', watch),
  ...[0, 1, 2, 3].flatMap((operation) => {
    const needed = operation === 3 ? 'holds:read' : 'holds:write';
    const body = holdsOf(operation);
    return [
      restCase(needed, 'POST', '/v1/kv/history-holds', body),
      grpcCase(needed, 'KeyValuer.HistoryHold', body),
    ];
  }),
  batched('locks:write', 'Locker.BatchClientLockRequests', (bucket) => ({
    type: 1,
    tryLock: asMessage(lock(bucket)),
  })),
  batched('locks:read', 'Locker.BatchClientLockRequests', (bucket) => ({
    type: 4,
    getLock: asMessage(lock(bucket)),
  })),
  batched('keys:write', 'KeyValuer.BatchClientKeyValueRequests', (bucket) => ({
    type: 1,
    trySetKeyValue: asMessage(key(bucket)),
  })),
  batched('keys:write', 'KeyValuer.BatchClientKeyValueRequests', (bucket) => ({
    type: 2,
    trySetManyKeyValue: { Items: [asMessage(key('app')), asMessage(key(bucket))] },
  })),
  batched('keys:read', 'KeyValuer.BatchClientKeyValueRequests', (bucket) => ({
    type: 15,
    frame: { Items: [{ Type: 5, RequestId: 1, TryGetKeyValue: asMessage(key(bucket)) }] },
  })),
  ...(['kv/try-set', 'kv/try-get', 'locks/try-lock', 'kv/try-execute-tx-script'] as const).map(
    (path): Case => {
      const [needed, bare] = ON_BOTH_WIRES[path];
      const attempt: Attempt = async (who, bucket) => {
        const body = withBytes(withUsual(path, bare(bucket)), (text) => btoa(String(text)));
        return outcomeOf(
          (
            await node.rest(who, 'POST', '/v1/calls', {
              calls: [{ path: `/v1/${path}`, body: ownFields(body, ROUTE_FIELDS[`POST /v1/${path}`]) }],
            })
          ).body,
        );
      };
      return ['POST /v1/calls', needed, attempt, bare.length === 1];
    },
  ),
  restCase('entities:write', 'POST', '/v1/entities/:name/*', () => ({})),
  restCase('entities:read', 'GET', '/v1/entities/:name/*'),
  ...Object.entries({ events: 'id', ids: 'prefix' }).map(([what, field]): Case => [
    `GET /v1/entity-${what}`,
    'entities:read',
    (who, bucket) => byRest(who, 'GET', `/v1/entity-${what}?name=counter&${field}=${bucket}/a`),
    true,
  ]),
  [
    'POST /v1/entity-events',
    'entities:read',
    async (who, bucket) => {
      const subscriptions = [{ name: 'counter', id: `${bucket}/a` }];
      return outcomeOf((await node.rest(who, 'POST', '/v1/entity-events', { subscriptions })).body);
    },
    true,
  ],
  ...Object.entries({ run: 'id', runs: 'prefix' }).map(([what, field]): Case => [
    `GET /v1/workflow-${what}`,
    'entities:read',
    (who, bucket) => byRest(who, 'GET', `/v1/workflow-${what}?name=counter&${field}=${bucket}/a`),
    true,
  ]),
  restCase('outboxes:read', 'GET', '/v1/outboxes/stuck'),
  restCase('outboxes:write', 'POST', '/v1/outboxes/retry', () => ({})),
  restCase('outboxes:write', 'POST', '/v1/outboxes/drop', () => ({})),
  restCase('entities:write', 'POST', '/v1/entities/ask', (bucket) => ({
    key: entityKey(bucket),
    value: '1',
  })),
  restCase('entities:read', 'POST', '/v1/kv/try-get', (bucket) => ({ key: entityKey(bucket), revision: -1 })),
  grpcCase('entities:read', 'KeyValuer.TryGetKeyValue', (bucket) => ({
    key: entityKey(bucket),
    revision: -1,
    durability: 1,
  })),

  ...gets(
    'monitoring:read',
    '/',
    '/metrics',
    '/v1/status',
    '/v1/cluster/health',
    '/v1/dashboard/summary',
    '/v1/dashboard/metrics',
  ),
  ...['', 'live.json', 'history.json'].map((path): Case => [
    `the page's /${path}`,
    'monitoring:read',
    async (who) => {
      const { status } = await fetchAs(who, 'GET', `${node.server.pageUrl}${path}`);
      return ({ 200: 'allowed', 401: 'unauthenticated', 403: 'denied' } as const)[status as 200];
    },
    false,
  ]),
  ...gets('members:read', '/v1/cluster/members', '/v1/cluster/membership', '/v1/cluster/placement'),
  ...gets('members:read', '/v1/cluster/placement/report', '/v1/cluster/placement/plan', '/v1/ranges/plan'),
  ...posts('members:write', '/v1/cluster/placement/move'),
  ...calls('members:read', 'Cluster', 'GetMembership', 'GetPlacement'),
  ...posts('members:write', '/v1/cluster/change', '/v1/cluster/transfer', '/v1/cluster/leave'),
  ...calls('members:write', 'Cluster', 'Leave'),
  ...gets('permissions:read', '/v1/access'),
  ...posts('permissions:write', '/v1/access/reload'),
  ...posts(
    'settings:write',
    '/v1/cluster/replication-factor',
    ...['register', 'unregister', 'split', 'merge'].map((name) => `/v1/ranges/${name}`),
  ),
  ...calls('settings:write', 'Cluster', 'SetReplicationFactor', 'SplitRange', 'MergeRanges'),
  ...calls('settings:write', 'KeyValuer', 'RegisterKeyRange', 'RemoveKeyRange'),
  ...gets('backups:read', '/v1/backups', '/v1/backups/:id/chain'),
  ...calls('backups:read', 'Backups', 'ListBackups', 'GetBackupChain'),
  ...posts(
    'backups:write',
    ...['full', 'incremental', 'coordinated', 'validate-chain', 'gc'].map((name) => `/v1/backups/${name}`),
  ),
  ...calls(
    'backups:write',
    'Backups',
    'TakeFullBackup',
    'TakeIncrementalBackup',
    'TakeCoordinatedBackup',
    'ValidateChain',
    'RunBackupGarbageCollection',
  ),
  ...gets('retention:read', '/v1/retention'),
  ...posts('retention:write', ...['set', 'remove', 'compact'].map((name) => `/v1/retention/${name}`)),
  ...posts('retention:erase', '/v1/retention/erase'),
  ...posts('backups:restore', '/v1/restore'),
  ...calls('backups:restore', 'Backups', 'Restore'),
];

it.each([
  ['GET', '/v1/entities/counter/app/a', 'entities:read'],
  ['GET', '/v1/entity-ids?name=counter', 'entities:read'],
  ['GET', '/v1/workflow-runs?name=order', 'entities:read'],
  ['GET', '/v1/workflow-run?name=order&id=a', 'entities:read'],
  ['POST', '/v1/entities/order/a', 'entities:write'],
  ['GET', '/v1/outboxes/stuck', 'outboxes:read'],
  ['POST', '/v1/outboxes/retry', 'outboxes:write'],
  ['POST', '/v1/outboxes/drop', 'outboxes:write'],
] as const)('on the port of the page, %s %s needs %s and monitoring:read', async (method, path, action) => {
  const url = new URL(path, node.server.pageUrl).href;
  const users = [allBut(action), allBut('monitoring:read'), allBut('keys:read'), undefined];

  const answers = await Promise.all(
    users.map((who) => fetchAs(who, method, url, method === 'POST' ? {} : undefined)),
  );

  expect(answers.map(({ body }) => outcomeOf(body))).toEqual([
    'denied',
    'denied',
    'allowed',
    'unauthenticated',
  ]);
});

const PROBES = ['GET /livez', 'GET /readyz', 'GET /v1/cluster/may-stop', '/grpc.health.v1.Health/Check'];
const FOR_EVERY_USER = [
  ...['/v1/cluster/routing', '/v1/ranges', '/v1/access/self'].map((path) => `GET ${path}`),
  ...['/Cluster/GetRanges', '/Cluster/GetRoutingMetadata', '/grpc.health.v1.Health/Watch'],
  ...['v1', 'v1alpha'].map((version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`),
];
const isListed = (name: string) =>
  [...PROBES, ...FOR_EVERY_USER, ...LISTED.map(([listed]) => listed)].includes(name);
const named = routes.filter(([method]) => method !== 'HEAD');

/** All other routes below these paths. */
const CASES = [
  ...LISTED,
  ...named.flatMap(([method, url]) => {
    const service = url.startsWith('/v1/cluster/')
      ? 'upgrades'
      : url.startsWith('/v1/backups/')
        ? 'backups'
        : undefined;
    if (service === undefined || isListed(`${method} ${url}`)) return [];
    return method === 'GET' ? gets(`${service}:read`, url) : posts(`${service}:write`, url);
  }),
];

it('has a case for every route and method, and each of them has a rule', () => {
  const tested = [...PROBES, ...FOR_EVERY_USER, ...CASES.map(([name]) => name)].filter(
    (name) => !name.startsWith('the page'),
  );

  expect(new Set(tested)).toEqual(new Set([...named.map((route) => route.join(' ')), ...methods]));
  expect(routes.filter(([method, url]) => ruleOfRoute(method, url) === undefined)).toEqual([]);
  expect(new Set(GRPC_METHODS.keys())).toEqual(new Set(methods));
});

describe.each(CASES)('%s needs %s', (_name, needed, attempt, hasName) => {
  const sufficient: readonly Action[] = needed === 'keys' ? ['keys:read', 'keys:write'] : [needed];

  it('and nothing else will do', async () => {
    expect(await attempt(undefined, 'app')).toBe('unauthenticated');
    expect(await attempt(needed === 'keys' ? 'all-but-keys' : allBut(needed), 'app')).toBe('denied');
    for (const action of sufficient) {
      expect(await attempt(only(action), 'app')).toBe('allowed');
      if (hasName) expect(await attempt(only(action), 'other')).toBe('denied');
    }
  });
});

it.each(FOR_EVERY_USER)('%s needs a user, and no permission', async (name) => {
  const attempt = (who: Who) =>
    name.startsWith('GET') ? byRest(who, 'GET', name.slice(4)) : byGrpc(who, name, {});

  expect([await attempt(undefined), await attempt('nobody')]).toEqual(['unauthenticated', 'allowed']);
});

it('answers probes without credentials, and with wrong ones', async () => {
  expect(await node.grpc(undefined, '/grpc.health.v1.Health/Check', {})).toMatchObject({ code: status.OK });
  for (const path of ['/livez', '/readyz'])
    for (const who of [undefined, 'stranger'])
      expect(await node.rest(who, 'GET', path)).toMatchObject({ status: 200 });
});

it('guards a route however it is spelled, and tells only users what does not exist', async () => {
  for (const [method, path] of [
    ['HEAD', '/metrics'],
    ['GET', '/metrics/'],
    ['GET', '/%6detrics?a=/livez'],
    ['POST', '/v1/%72estore'],
  ] as const)
    expect(await node.rest('nobody', method, path)).toMatchObject({ status: 403 });
  expect(await node.rest(undefined, 'GET', '/nothing')).toMatchObject({ status: 401 });
  expect(await node.rest('nobody', 'GET', '/nothing')).toMatchObject({ status: 404 });
});
