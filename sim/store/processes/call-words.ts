/** Describes a request to the store's REST API as the call of the client that makes it, such as `keys.set("a", "1")`. */

import { SetFlag } from '../../../core/operations/key-value-command.js';
import { HOLD_REQUEST_TYPES } from '../../../core/watches/frames.js';
import { atMost } from '../../story/rows.js';
import type { HttpCall } from '../../tester/protocols/http.js';
import {
  fieldsIn,
  itemsIn,
  numberIn,
  parseFields,
  showBytes,
  showField,
  showList,
  showTimestamp,
  type Fields,
} from './api-fields.js';

const JOINED_CALLS = '/v1/calls';
const MAX_JOINED = 6;
const MAX_SCRIPT_CHARS = 160;
const EPHEMERAL = 0;

type Argument = (body: Fields) => string;
type Route = readonly [name: string, ...Argument[]];

function field(name: string): Argument {
  return (body) => showField(body[name] ?? null);
}

function bytes(name: string, maxChars?: number): Argument {
  return (body) => showBytes(body[name], maxChars);
}

function items(...shown: readonly Argument[]): Argument {
  return (body) =>
    showList(
      itemsIn(body['items']).map((item) => {
        const parts = argumentsOf(item, shown);
        return parts.length === 1 ? parts.join() : `(${parts.join(', ')})`;
      }),
    );
}

const [key, value, resource, name] = [field('key'), bytes('value'), field('resource'), field('name')];

/** By path. The other fields of a body are shown as options. */
const ROUTES: ReadonlyMap<string, Route> = new Map<string, Route>([
  ['/v1/kv/try-set', ['keys.set', key, value]],
  ['/v1/kv/try-get', ['keys.get', key]],
  ['/v1/kv/try-exists', ['keys.exists', key]],
  ['/v1/kv/try-delete', ['keys.delete', key]],
  ['/v1/kv/try-extend', ['keys.extend', key]],
  ['/v1/kv/try-set-many', ['keys.setMany', items(key, value)]],
  ['/v1/kv/try-get-many', ['keys.getMany', items(key)]],
  ['/v1/kv/try-exists-many', ['keys.existsMany', items(key)]],
  ['/v1/kv/try-delete-many', ['keys.deleteMany', items(key)]],
  ['/v1/kv/get-by-bucket', ['keys.getByBucket', field('prefixKey')]],
  ['/v1/kv/scan-all-by-prefix', ['keys.scan', field('prefixKey')]],
  ['/v1/kv/get-by-range', ['keys.range', field('prefix')]],
  [
    '/v1/kv/mirror-page',
    ['keys.mirror', field('prefix'), (body) => `partition ${field('partitionId')(body)}`],
  ],
  ['/v1/kv/watch', ['keys.watch', field('scopeValue')]],
  ['/v1/locks/try-lock', ['locks.acquire', resource]],
  ['/v1/locks/try-extend', ['locks.extend', resource]],
  ['/v1/locks/try-unlock', ['locks.release', resource]],
  ['/v1/locks/get-info', ['locks.info', resource]],
  ['/v1/sequences/create', ['sequences.create', name]],
  ['/v1/sequences/update', ['sequences.update', name]],
  ['/v1/sequences/get', ['sequences.get', name]],
  ['/v1/sequences/next', ['sequences.next', name]],
  ['/v1/sequences/reserve', ['sequences.reserve', name, field('count')]],
  ['/v1/sequences/delete', ['sequences.delete', name]],
  ['/v1/kv/snapshot-hold/acquire', ['holds.acquire', field('holderId')]],
  ['/v1/kv/snapshot-hold/renew', ['holds.renew', field('holdId')]],
  ['/v1/kv/snapshot-hold/release', ['holds.release', field('holdId')]],
  ['/v1/kv/snapshot-floor', ['holds.floor']],
  ['/v1/kv/history-holds', ['historyHolds', (body) => HOLD_REQUEST_TYPES[numberIn(body['operation'])] ?? '']],
  ['/v1/kv/try-execute-tx-script', ['script', bytes('script', MAX_SCRIPT_CHARS)]],
  ['/v1/kv/start-tx-session', ['begin']],
  ['/v1/kv/commit-tx-session', ['session.commit']],
  ['/v1/kv/rollback-tx-session', ['session.rollback']],
  ['/v1/kv/try-acquire-exclusive-lock', ['session.lock', key]],
  ['/v1/kv/try-acquire-prefix-lock', ['session.lockBucket', key]],
  ['/v1/kv/try-release-prefix-lock', ['session.unlockBucket', key]],
  ['/v1/kv/try-acquire-range-lock', ['session.lockRange', field('prefix')]],
  ['/v1/kv/try-release-range-lock', ['session.unlockRange', field('prefix')]],
  ['/v1/entities/ask', ['entity.ask', key, value]],
]);

/** Undefined for a request that is no call of an application, or whose body is no JSON object. */
export function describeCall({ path, body }: Pick<HttpCall, 'path' | 'body'>): string | undefined {
  const fields = body === '' && !path.includes('?') ? {} : parseFields(body);
  if (fields === undefined) return undefined;
  if (path !== JOINED_CALLS) return callOf(path, fields);
  const calls = itemsIn(fields['calls']).map((call, place) => {
    const words = callOf(typeof call['path'] === 'string' ? call['path'] : '', fieldsIn(call['body']) ?? {});
    return `#${place + 1} ${words ?? showField(call['path'])}`;
  });
  return calls.length === 0 ? undefined : atMost(calls, MAX_JOINED, 'calls').join('; ');
}

function callOf(path: string, body: Fields): string | undefined {
  const [method, ...shown] = ROUTES.get(path) ?? [];
  if (method === undefined) return undefined;
  const session = showTimestamp(body['transactionId'] ?? itemsIn(body['items'])[0]?.['transactionId']);
  const call = `${method}(${argumentsOf(body, shown).join(', ')})`;
  return session === undefined ? call : `${call.replace(/^keys/, 'session')} in session ${session}`;
}

function argumentsOf(body: Fields, shown: readonly Argument[]): readonly string[] {
  const options = Object.entries(optionsOf(body)).flatMap(([option, words]) =>
    words === undefined ? [] : `${option}: ${words}`,
  );
  return [...shown.map((each) => each(body)), ...(options.length === 0 ? [] : [`{ ${options.join(', ')} }`])];
}

/** The options that differ from their defaults. Fields that only the client and the node care about are left out. */
function optionsOf(body: Fields): Readonly<Record<string, string | undefined>> {
  const when = (isGiven: boolean, words: string = 'true'): string | undefined =>
    isGiven ? words : undefined;
  const given = (option: string): string | undefined =>
    when((body[option] ?? null) !== null, showField(body[option]));
  const positive = (option: string): string | undefined => when(numberIn(body[option]) > 0, given(option));
  const has = (flag: number): boolean => (numberIn(body['flags']) & flag) !== 0;
  const parameters = itemsIn(body['parameters']).map((one) => `${key(one)}: ${showField(one['value'])}`);
  return {
    owner: when(typeof body['owner'] === 'string', showBytes(body['owner'])),
    ifExists: when(has(SetFlag.ifExists)),
    ifNotExists: when(has(SetFlag.ifNotExists)),
    ifValue: when(has(SetFlag.ifEqualToValue), showBytes(body['compareValue'])),
    ifRevision: when(has(SetFlag.ifEqualToRevision), given('compareRevision')),
    expiresMs: positive('expiresMs'),
    waitMs: positive('waitMs'),
    leaseMs: positive('leaseMs'),
    revision: when(typeof body['revision'] === 'number' && body['revision'] >= 0, given('revision')),
    at: showTimestamp(body['readTimestamp'] ?? body['timestamp']),
    read:
      body['readMode'] === 1 ? '"statement"' : when(typeof body['readMode'] === 'string', given('readMode')),
    start: given('startKey'),
    end: given('endKey'),
    limit: positive('limit'),
    nextPage: when(typeof body['cursor'] === 'string'),
    resumes: when(itemsIn(body['resumePartitions']).length > 0 || body['resumeFrom'] !== undefined),
    currentValue: given('currentValue'),
    initialValue: given('initialValue'),
    increment: given('increment'),
    maxValue: given('maxValue'),
    idempotencyKey: given('idempotencyKey'),
    locking: when('lockingType' in body, body['lockingType'] === 1 ? '"optimistic"' : '"pessimistic"'),
    parameters: when(parameters.length > 0, `{ ${showList(parameters).slice(1, -1)} }`),
    ephemeral: when(body['durability'] === EPHEMERAL),
  };
}
