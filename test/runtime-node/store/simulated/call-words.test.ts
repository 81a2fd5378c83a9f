/** The requests of the real client and the answers of a node, in the words of a report. */

import { describe, expect, it } from 'vitest';
import { SetFlag } from '../../../../core/operations/key-value-command.js';
import type { ClientRequest } from '../../../../runtime-node/store/client/port.js';
import { routeOf } from '../../../../runtime-node/store/client/rest-route.js';
import { DATA_ENDPOINTS } from '../../../../runtime-node/store/endpoints/data.js';
import { describeAnswer } from '../../../../sim/store/processes/answer-words.js';
import { describeCall } from '../../../../sim/store/processes/call-words.js';
import { apiAt } from '../../../../sim/tester/processes/api-words.js';
import { createSegmentWords } from '../../../../sim/tester/processes/conversations.js';
import type { Segment } from '../../../../sim/tester/processes/protocol.js';
import { describeSegment } from '../../../../sim/tester/processes/words.js';

const API = { port: 2070, call: describeCall, answer: describeAnswer };
const SESSION = { l: 1_000, c: 0, n: 2 };
const handle = { id: { wall: 1_000, counter: 0, node: 2 }, coordinatorKey: 'c' };
const bytes = (text: string): Uint8Array => Buffer.from(text);
const onWire = (data: unknown): string => Buffer.from(JSON.stringify(data)).toString('latin1');
const set = (key: string, value: Uint8Array, more: object = {}): object => ({
  type: 'Set',
  key,
  value,
  flags: SetFlag.set,
  compareValue: null,
  compareRevision: 0,
  ...more,
});

describe('a call', () => {
  it.each<[object, string]>([
    [set('größe', bytes('"grün"\n\x1b')), String.raw`keys.set("größe", "\"grün\"\n\u001b")`],
    [set('a', Uint8Array.of(255, 0)), String.raw`keys.set("a", bytes \xff\x00)`],
    [set('a', bytes('x'.repeat(500))), `keys.set("a", "${'x'.repeat(80)}…")`],
    [
      set('a', bytes('2'), {
        flags: SetFlag.ifEqualToValue,
        compareValue: bytes('1'),
        expiresMs: 50,
        ephemeral: true,
      }),
      'keys.set("a", "2", { ifValue: "1", expiresMs: 50, ephemeral: true })',
    ],
    [{ type: 'Get', key: 'a', mode: 'stale' }, 'keys.get("a", { read: "stale" })'],
    [
      { type: 'SetMany', items: [set('a', bytes('1')), set('b', bytes('2'))] },
      'keys.setMany([("a", "1"), ("b", "2")])',
    ],
    [{ type: 'GetMany', items: [{ key: 'a' }, { key: 'b' }] }, 'keys.getMany(["a", "b"])'],
    [{ type: 'ReleaseLock', resource: 'job', owner: bytes('me') }, 'locks.release("job", { owner: "me" })'],
    [{ type: 'ReserveSequence', name: 'ids', count: 3 }, 'sequences.reserve("ids", 3)'],
    [
      {
        type: 'RunScript',
        script: bytes('get @k'),
        parameters: [{ name: '@k', value: 'a' }],
        priority: 'normal',
      },
      'script("get @k", { parameters: { "@k": "a" } })',
    ],
    [{ type: 'InSession', handle, ask: { type: 'Get', key: 'a' } }, 'session.get("a") in session 1000.0.2'],
    [{ type: 'Commit', handle }, 'session.commit() in session 1000.0.2'],
  ])('number %# reads as the call of the client', (request, words) => {
    const { path, body } = routeOf(request as ClientRequest);

    expect(describeCall({ path, body: onWire(body) })).toBe(words);
  });

  it('has words on every route for data', () => {
    const paths = Object.keys(DATA_ENDPOINTS).map((route) => route.replace(/^\w+ /, ''));

    expect(paths.filter((path) => describeCall({ path, body: '{}' }) === undefined)).toEqual([]);
  });

  it('has a number among joined calls', () => {
    const calls = ['a', 'b'].map((key) => ({ path: '/v1/kv/try-get', body: { key } }));

    expect(describeCall({ path: '/v1/calls', body: onWire({ calls }) })).toBe(
      '#1 keys.get("a"); #2 keys.get("b")',
    );
  });

  it.each([
    ['/v1/kv/try-set', '{"key":'],
    ['/health', ''],
  ])('is not made up from %s with the body "%s"', (path, body) => {
    expect(describeCall({ path, body })).toBeUndefined();
  });

  it('has fields of the wrong types shown, and not converted', () => {
    const odd = { toString: 1, valueOf: 1 };
    const body = onWire({
      key: odd,
      value: odd,
      flags: odd,
      expiresMs: odd,
      transactionId: { l: 1, c: odd },
    });

    expect(describeCall({ path: '/v1/kv/try-set', body })).toBe('session.set(…, …) in session 1.0.0');
  });
});

it.each<[object, string]>([
  [{ type: 3, value: btoa('1'), revision: 4 }, '"1", revision 4'],
  [{ type: 103, value: null, revision: 0 }, 'doesNotExist'],
  [{ type: 1, fencingToken: 0 }, 'busy'],
  [{ type: 0, sequence: null, allocation: { start: 4, end: 6, count: 3 } }, 'success, values 4 to 6'],
  [{ type: 5, reason: 'no leader' }, 'mustRetry: "no leader"'],
  [{ type: 3, items: [{ key: 'a', value: btoa('1') }], hasMore: true }, '["a": "1"], and more'],
  [{ type: 0, items: [{ key: 'a', type: 1 }] }, '["a": notSet]'],
  [{ type: 0, transactionId: SESSION }, 'session 1000.0.2'],
  [{ type: 104, holderTransactionId: SESSION }, 'alreadyLocked, held by session 1000.0.2'],
  [{ type: 8, recordAnchorKey: 'a', refusal: 0, reason: null }, 'committed'],
  [{ type: 102, values: [], reason: 'a conflict' }, 'aborted: "a conflict"'],
  [{ call: 1, status: 200, body: { type: 0, fencingToken: 7 } }, '#2 locked, token 7'],
])('the answer %j reads as a result', (answer, words) => {
  expect(describeAnswer(onWire(answer))).toBe(words);
});

describe('a packet', () => {
  const REQUEST = 'POST /v1/kv/try-get HTTP/1.1\r\ncontent-length: 11\r\n\r\n{"key":"a"}';
  const EVENT = `data: ${onWire({ frame: 0, key: 'a', kind: 1, value: null, revision: 2 })}\n\n`;
  const segment = (data: string, sequence: number, toClient = false): Segment =>
    ({ type: 'Data', connection: 1, data, sequence, toClient, fromPort: 2070, toPort: 2070 }) as Segment;

  it('shows a call only in a system that has the store', () => {
    expect([[API], []].map((apis) => describeSegment(segment(REQUEST, 1), apis))).toEqual([
      'keys.get("a")',
      'POST /v1/kv/try-get {"key":"a"}',
    ]);
  });

  it('is a call only on the port of a host of the store', () => {
    const apis = [undefined, API];

    expect([apiAt(apis, 2, 2070), apiAt(apis, 1, 2070), apiAt(apis, 2, 2075)]).toEqual([
      API,
      undefined,
      undefined,
    ]);
  });

  it('shows a call or an event with its last piece', () => {
    const words = createSegmentWords(() => API);
    const head = 'HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n\r\n';
    const asked = [REQUEST.slice(0, 60), REQUEST.slice(60)].map((data, i) => words(segment(data, i)));
    const answered = [head + EVENT.slice(0, 9), EVENT.slice(9), EVENT].map((data, i) =>
      words(segment(data, i, true)),
    );

    expect([...asked, ...answered]).toEqual([
      'a part of a call',
      'keys.get("a")',
      'a part of an answer',
      'watch: "a" deleted, revision 2',
      'watch: "a" deleted, revision 2',
    ]);
  });
});
