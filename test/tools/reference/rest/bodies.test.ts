/** Compares the described bodies with a running node: the fields that it reads, and those that it answers. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { Validator } from '@seriousme/openapi-schema-validator';
import { Ajv } from 'ajv';
import { afterAll, describe, expect, it } from 'vitest';

import { startSecureNode, type Answer } from '../../../runtime-node/service/security/secure-node.js';
import { REFERENCE_FOLDER } from '../pages.js';
import { documentedRoutes, type DocumentedRoute } from './documented.js';
import { describeRoutes, resolved, type Schema } from './schemas.js';

type Fields = Readonly<Record<string, unknown>>;

const descriptions = describeRoutes(true);
const routes = documentedRoutes(descriptions);
const ajv = new Ajv({ strict: false, validateFormats: false, allErrors: true, inlineRefs: false });
ajv.addSchema({ components: { schemas: descriptions.schemas } }, 'rest');

const folder = mkdtempSync(join(tmpdir(), 'wavetank-reference-'));
const restoreRoot = join(folder, 'restored');
mkdirSync(restoreRoot, { mode: 0o700 });
const node = await startSecureNode({}, { backups: { store: join(folder, 'backups'), restoreRoot } });
afterAll(async () => {
  await node.stop();
  rmSync(folder, { recursive: true });
});

/** Values from earlier answers. They replace the made-up ones of the examples. */
const known: Record<string, unknown> = { targetDir: join(restoreRoot, 'copy') };

/** These examples need more nodes, more keys or a stuck message, so the test's node refuses them. */
const REFUSED = [
  'POST /v1/outboxes/retry',
  'POST /v1/outboxes/drop',
  'POST /v1/ranges/split',
  'POST /v1/cluster/placement/move',
  'POST /v1/cluster/transfer',
  'POST /v1/cluster/leave',
  'GET /v1/cluster/may-stop',
];

/** The server reads some fields only when others have these values. */
const VARIANTS: Readonly<Record<string, readonly Fields[]>> = {
  'POST /v1/kv/get-by-range': [{ transactionId: { n: 1, l: 1, c: 0 } }],
  'POST /v1/kv/get-by-bucket': [{ transactionId: { n: 1, l: 1, c: 0 } }],
  'POST /v1/kv/scan-all-by-prefix': [{ transactionId: { n: 1, l: 1, c: 0 } }],
  'POST /v1/kv/history-holds': [{ operation: 1 }],
  'POST /v1/kv/try-delete-many': [{ items: [{ key: 'a', transactionId: { n: 1, l: 1, c: 0 } }] }],
  'POST /v1/kv/watch': [{ resumePartitions: [{ partitionId: 1, timestamp: { n: 1, l: 1, c: 0 } }] }],
  'POST /v1/cluster/change': [{ add: [{ nodeId: 1, endpoint: '127.0.0.1:1' }] }],
};

it('has an OpenAPI file that a standard validator accepts', async () => {
  const file = JSON.parse(readFileSync(join(REFERENCE_FOLDER, 'openapi.json'), 'utf8')) as Record<
    string,
    unknown
  >;

  expect(await new Validator().validate(file)).toEqual({ valid: true });
});

describe('the description of a REST route', () => {
  it.each(routes.map((route) => [route.route, route] as const))(
    '%s agrees with the node',
    async (name, route) => {
      const example =
        route.example &&
        Object.fromEntries(
          Object.entries(route.example).map(([field, value]) => [field, known[field] ?? value]),
        );
      const read = new Set<string>();
      const described = fieldsOf(route.body ?? {});
      const exchange = (body: Fields | undefined) =>
        described.length === 0 ? send(route, body) : recordingFields(read, body, () => send(route, body));

      const answer = await exchange(example);
      for (const variant of VARIANTS[name] ?? []) await exchange({ ...example, ...variant });

      const fields = route.answer === undefined ? {} : (JSON.parse(answer.body) as Fields);
      const isRefused =
        answer.status !== 200 || Number(fields['type']) >= 99 || /"frame":5/.test(answer.body);
      expect(isRefused, answer.body).toBe(REFUSED.includes(name));
      expect([200, ...route.statuses]).toContain(answer.status);
      expect(answer.headers['content-type']).toContain(route.media ?? 'application/json');
      expect(problemsWith(route.answer ?? {}, fields), answer.body).toEqual([]);
      expect(problemsWith(route.body ?? route.query ?? {}, route.example ?? {})).toEqual([]);
      expect([...read].sort()).toEqual(described.sort());
      remember(fields);
    },
  );
});

function send({ method, path, body }: DocumentedRoute, example: Fields | undefined): Promise<Answer> {
  const id = path.includes('{name}') ? 'a' : String(known['leafBackupId']);
  const url = path.replace('{name}', 'counter').replace('{id}', id);
  if (body !== undefined) return node.rest('admin', method, url, example);
  return node.rest(
    'admin',
    method,
    `${url}?${new URLSearchParams(example as Record<string, string>).toString()}`,
  );
}

function remember({ transactionId, holdId, backupId }: Fields): void {
  if (transactionId !== undefined) known['transactionId'] = known['timestamp'] = transactionId;
  if (holdId !== undefined) known['holdId'] = holdId;
  if (backupId !== undefined) known['leafBackupId'] = backupId;
}

function problemsWith(schema: Schema, value: unknown): readonly string[] {
  const validate = ajv.compile(JSON.parse(JSON.stringify(schema).replaceAll('"#/', '"rest#/')) as Fields);
  validate(value);
  return (validate.errors ?? []).map(
    ({ instancePath, message, params }) => `${instancePath} ${message} ${JSON.stringify(params)}`,
  );
}

/** In lower case. A field of the objects in an array is `array.field`. */
function fieldsOf(schema: Schema, prefix = ''): string[] {
  return Object.entries(resolved(descriptions, schema).properties ?? {}).flatMap(([field, { items }]) => {
    const name = prefix + field.toLowerCase();
    return [name, ...(items === undefined ? [] : fieldsOf(items, `${name}.`))];
  });
}

/**
 * Adds to `read` the fields of a body that the server looks up. It reads them either from the parsed object or from a
 * `Map` of its entries, so `JSON.parse`, `Object.entries` and `Map.get` are replaced until the answer is there.
 */
async function recordingFields(
  read: Set<string>,
  body: unknown,
  request: () => Promise<Answer>,
): Promise<Answer> {
  const original = {
    parse: JSON.parse,
    entries: Object.entries,
    get: Reflect.get(Map.prototype, 'get') as (key: unknown) => unknown,
  };
  const text = JSON.stringify(body);
  const marked = new WeakMap<object, readonly unknown[]>();
  const MARK = '(prefix)';

  function observed(object: object, prefix: string): object {
    const entries = original.entries(object).map(([name, value]: [string, unknown]) => {
      const inner = (item: unknown) =>
        item instanceof Object ? observed(item, `${name.toLowerCase()}.`) : item;
      return [name, Array.isArray(value) ? value.map(inner) : value] as const;
    });
    const proxy = new Proxy(Object.fromEntries(entries), {
      get(target, name: string) {
        // The audit log serializes the body, which is no look-up.
        if (name === 'toJSON') return () => object;
        read.add(prefix + name.toLowerCase());
        return target[name];
      },
    });
    marked.set(proxy, [...entries, [MARK, prefix]]);
    return proxy;
  }

  JSON.parse = (given, reviver): unknown =>
    given === text ? observed(body as object, '') : original.parse(given, reviver);
  Object.entries = ((object: object) =>
    marked.get(object) ?? original.entries(object)) as typeof Object.entries;
  Map.prototype.get = function (this: Map<unknown, unknown>, key: string) {
    if (this.has(MARK) && !key.includes('[')) read.add(String(original.get.call(this, MARK)) + key);
    return original.get.call(this, key);
  };
  try {
    return await request();
  } finally {
    JSON.parse = original.parse;
    Object.entries = original.entries;
    Map.prototype.get = original.get;
  }
}
