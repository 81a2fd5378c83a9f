import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineEntity, type EntityDefinition, type HandlerContext } from '../../../../core/index.js';
import { timeLimitOf } from '../../../../runtime-node/adapter/host/time-limit.js';
import { entitySystem } from '../../../../sim/arbitraries/index.js';
import { runSystem } from '../../../../sim/index.js';
import { entityRemarks } from '../../../../sim/store/entities/remarks.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';

type Note = { owner: string; writers: string[] };
type Fields = Partial<EntityDefinition<Note, number, undefined, HandlerContext<number, undefined>>>;

const note = (fields: Fields) =>
  defineEntity<Note, number>({
    name: 'note',
    initial: { owner: '', writers: [] },
    receive(state, _message, { caller }) {
      const user = caller?.user ?? 'nobody';
      state.owner ||= user;
      if (!state.writers.includes(user)) state.writers.push(user);
    },
    messages: fc.nat(3),
    ...fields,
  });

const ownerOnly: NonNullable<Fields['authorize']> = (caller, access) =>
  access.type !== 'list' && ['', caller?.user].includes(access.state.owner);
const invariants: NonNullable<Fields['invariants']> = {
  'only the owner writes': ({ owner }, { caller }) => caller?.user === owner,
};

describe.each(['no-cluster', 'calm'])('with the profile %s', (profile) => {
  function run(fields: Fields, options = {}) {
    const system = chooseProfile(entitySystem([note(fields)], { operations: 20, ...options }), profile);
    return runSystem(system, system.storm(1));
  }

  it('a handler that names `caller` gets several users, and a failure shows them', () => {
    expect(run({ invariants }).failure).toMatchObject({
      property: 'only the owner writes',
      detail: expect.stringMatching(/\d by (ada|bob|eve)/),
    });
  });

  it('a refused message is not handled', () => {
    const { failure, reached } = run({ authorize: ownerOnly, invariants });

    expect(failure).toBeUndefined();
    expect(Object.keys(reached)).toContain('authorize of note refuses: message');
  });

  it('a handler that does not care gets no caller', () => {
    const receive = (): void => undefined;

    expect(run({ receive, invariants: { none: (_, step) => !('caller' in step) } }).failure).toBeUndefined();
  });

  it('`callers` gives the claims', () => {
    const callers = fc.constant({ user: 'u', claims: { plan: 'pro' } });
    const hasPlan: typeof invariants = { plan: (_, { caller }) => caller?.claims?.['plan'] === 'pro' };

    expect(run({ callers, invariants: hasPlan }).failure).toBeUndefined();
    expect(run({ callers: fc.constant('ada') as never }).failure?.detail).toContain('fc.record({ user');
  });

  let calls = 0;
  it.each<[string, NonNullable<Fields['authorize']>, string]>([
    ['reads the clock', () => Date.now() < 0, 'handlers are pure'],
    ['reads the clock for a read', (_, { type }) => type !== 'read' || Date.now() > 0, 'handlers are pure'],
    ['counts its calls', () => (calls += 1) % 2 === 0, 'handlers are pure'],
    ['throws', () => JSON.parse('{'), 'handlers do not fail'],
    ['throws for a list', (_, { type }) => type !== 'list' || JSON.parse('{'), 'handlers do not fail'],
    ['is async', (() => Promise.reject(new Error('late'))) as never, 'handlers do not fail'],
  ])('an `authorize` that %s fails the run', (_, authorize, property) => {
    expect(run({ authorize }).failure?.property).toBe(property);
  });

  it.each(['message', 'list'])('an `authorize` that loops for a %s fails the run', (kind) => {
    const authorize: typeof ownerOnly = (_, { type }) => {
      while (type === kind);
      return true;
    };

    expect(run({ authorize }, { timeLimit: timeLimitOf(100) }).failure?.property).toBe('handlers terminate');
  });

  it('with `mayFail`, an `authorize` that throws only refuses', () => {
    expect(run({ authorize: () => JSON.parse('{') }, { mayFail: true }).failure).toBeUndefined();
  });

  it('a sweep names the kinds of access with only one verdict', () => {
    const authorize: typeof ownerOnly = (caller, access) =>
      access.type === 'read' || ownerOnly(caller, access);
    const { reached } = run({ authorize });

    expect(
      entityRemarks({ entities: [note({}) as never], effects: [], kinds: { note: [] } }, reached),
    ).toEqual(
      expect.arrayContaining([
        '`authorize` never allowed: note: list',
        '`authorize` never refused: note: read',
      ]),
    );
  });
});
