/** A commit checks the expiry of each key that its transaction has read. */

import { describe, expect, it } from 'vitest';

import { KeyValueCode, ScriptCode } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { type RunAnswer, SessionCode, type SessionOperation } from '../../../core/transactions/calls.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { Driver, keyIn, put } from './driver.js';
import { call, setFor } from './operations.js';
import { limited, get, textOf, type InFlight } from './support.js';

const HOUR_MS = 3_600_000;
const KEY = 'x/a';
const ELSEWHERE = keyIn((partitionOfKey(KEY, 4) % 4) + 1);
const PAST = { statement: true, at: { node: 1, wall: 1_700_000_003_300, counter: 0 } };

const READS = {
  'a get': { type: 'Get', key: KEY },
  'an exists': { type: 'Exists', key: KEY },
  'a listing': { type: 'Scan', prefix: 'x', limit: 10 },
  'a statement snapshot': { type: 'Get', key: KEY, ...PAST },
} as unknown as Record<string, SessionOperation>;

/** What the transaction does after its read. Each leads to another kind of commit. */
const ENDS: Record<string, readonly SessionOperation[]> = {
  'only reads': [{ type: 'Get', key: ELSEWHERE }],
  'writes in the same partition': [put('x/b', 'v')],
  'writes in another partition': [put(ELSEWHERE, 'v')],
};

const cases = Object.keys(READS).flatMap((read) =>
  Object.keys(ENDS).flatMap((end) =>
    (['optimistic', 'pessimistic'] as const).flatMap((locking) =>
      [false, true].map((isEphemeral) => ({ read, end, locking, isEphemeral })),
    ),
  ),
);

describe.each(cases)('after $read, a $locking transaction that $end (ephemeral: $isEphemeral)', (given) => {
  const space = given.isEphemeral ? ({ ephemeral: true } as const) : {};

  /** With such rare sweeps, only the commit itself can find an expiry. */
  function commitAfter(expiresMs: number | undefined, meanwhile: (driver: Driver) => unknown): number {
    const driver = new Driver(1, { expirySweepMs: 3_600_000 });
    driver.plain(1, call({ ...put(KEY, 'v'), ...(expiresMs && { expiresMs }), ...space }));
    const id = driver.start(1, { locking: given.locking, readValidation: 'trackAndValidate' });
    driver.do(1, id, { ...READS[given.read], ...space } as SessionOperation);
    meanwhile(driver);
    for (const operation of ENDS[given.end] ?? []) driver.do(1, id, operation);
    return driver.commit(1, id).code;
  }

  const extend = (driver: Driver) =>
    driver.plain(1, call({ type: 'Extend', key: KEY, expiresMs: HOUR_MS, ...space }));

  it('commits if the expiry is unchanged', () => {
    expect(commitAfter(HOUR_MS, ({ cluster }) => cluster.pass(300))).toBe(SessionCode.committed);
  });

  it('is aborted by an extension, by a first time to live, and by an expiry', () => {
    expect(commitAfter(HOUR_MS, extend)).toBe(SessionCode.aborted);
    expect(commitAfter(undefined, extend)).toBe(SessionCode.aborted);
    expect(commitAfter(800, ({ cluster }) => cluster.pass(800))).toBe(SessionCode.aborted);
  });
});

it.each([
  ['in one partition', {}, []],
  ['in one round', {}, [ELSEWHERE]],
  ['that is short', limited({ oneRoundParts: 1 }), [ELSEWHERE]],
  ['that is long', {}, [ELSEWHERE, keyIn(3)]],
] as const)('a commit %s does not overwrite an extension', (_, options, others) => {
  const driver = new Driver(1, options);
  driver.plain(1, setFor(HOUR_MS, KEY));
  const ids = [driver.start(1), driver.start(1)];
  ids.forEach((id, place) => {
    driver.do(1, id, { type: 'Extend', key: KEY, expiresMs: (2 + place) * HOUR_MS });
    for (const key of others) driver.do(1, id, { type: 'Get', key });
  });
  for (const key of others.slice(0, 1)) driver.do(1, ids[1] as never, put(key, 'v'));

  const codes = ids.map((id) => driver.commit(1, id).code);

  expect(codes).toEqual([SessionCode.committed, SessionCode.aborted]);
});

it('a listing after an extension commits', () => {
  const driver = new Driver(1);
  driver.plain(1, call(put(KEY, 'v')));
  driver.plain(1, call({ type: 'Extend', key: KEY, expiresMs: HOUR_MS }));
  const id = driver.start(1);

  driver.do(1, id, READS['a listing'] as SessionOperation);
  driver.do(1, id, put(ELSEWHERE, 'v'));

  expect(driver.commit(1, id).code).toBe(SessionCode.committed);
});

it('of two scripts that extend a key only if it has no expiry, one does', () => {
  const driver = new Driver(1);
  driver.plain(1, call(put(KEY, 'v')));
  const script = (name: string) =>
    utf8Bytes(`let a = get "x/a" if expires(a) == 0 then extend "x/a" ${HOUR_MS} set "x/${name}" "won" end`);
  const events = ['b', 'c'].map((name, token) => {
    const transaction = {
      type: 'RunScript',
      script: script(name),
      parameters: [],
      priority: 'normal',
    } as const;
    return { type: 'RequestReceived', token, request: { transaction } } as const;
  });

  driver.cluster.turn(1, ...events);
  driver.cluster.pass(200);

  for (const { token } of events)
    expect((driver.cluster.node(1).said.get(token) as RunAnswer).code).toBeLessThan(ScriptCode.errored);
  expect(['x/b', 'x/c'].map((key) => textOf(driver.plain(1, get(key))))).toEqual(['won', null]);
});

it('a new leader does not extend a key that expired during its election', () => {
  const driver = new Driver(3, { expirySweepMs: 60_000 });
  const { cluster } = driver;
  const group = partitionOfKey(KEY, 4);
  const old = cluster.leader(group).id;
  driver.plain(old, setFor(5_000, KEY));
  cluster.pass(5_000);
  const isApart = ({ from, to }: InFlight): boolean => from !== old && to !== old;
  const isNoAppend = ({ message }: InFlight): boolean =>
    message.type !== 'Group' || message.message.type !== 'Append';
  cluster.succeed(group, (one) => isApart(one) && isNoAppend(one));
  cluster.pass(2_000, (one) => isApart(one) && isNoAppend(one));
  const { id } = cluster.leader(group);

  cluster.ask(id, 1, call({ type: 'Extend', key: KEY, expiresMs: HOUR_MS }));
  cluster.pass(1_000, isApart);

  expect(cluster.node(id).answers.get(1)?.code).toBe(KeyValueCode.doesNotExist);
});
