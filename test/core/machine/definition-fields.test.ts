/** Entities, workflows and effects have only known fields of the right types. The other forms are in `check/mistakes.test.ts`. */

import { expect, it } from 'vitest';
import { defineEffect, defineEntity, defineWorkflow } from '../../../core/index.js';

const nothing = (): void => undefined;
const fake = { initial: {}, receive: nothing };
const FORMS = {
  entity: (fields: object) => defineEntity({ name: 'a', initial: {}, receive: nothing, ...fields }),
  workflow: (fields: object) => defineWorkflow({ name: 'a', *run() {}, ...fields }),
  effect: (fields: object) =>
    defineEffect({
      name: 'a',
      timeoutMs: 1,
      idempotencyKey: 'perCall',
      run: async () => undefined,
      fake,
      ...fields,
    }),
};

it.each<[keyof typeof FORMS, object, string]>([
  ['entity', { authorise: nothing }, 'no field "authorise". Did you mean "authorize"?'],
  ['entity', { shema: {} }, 'Did you mean "schema"?'],
  ['entity', { eventually: {} }, 'Give it to entitySystem'],
  ['entity', { invariant: {} }, 'An entity has `always`'],
  ['entity', { authorize: true }, 'authorize must be a function, not a boolean'],
  ['entity', { authorize: null }, 'authorize must be a function, not null'],
  ['entity', { migrateMessage: 'a note' }, 'migrateMessage must be a function'],
  ['entity', { version: '2' }, 'version must be a number'],
  ['entity', { codec: JSON }, 'codec must be a codec with encode and decode'],
  ['entity', { messages: [1] }, 'messages must be an arbitrary'],
  ['entity', { always: nothing }, 'always must be an object with functions by name'],
  ['entity', { always: [nothing] }, "such as { 'no debt': (…) => … }, not an array"],
  ['entity', { always: { 'no debt': true } }, 'always.no debt must be a function'],
  ['entity', { receive: undefined }, '"receive" is missing'],
  ['workflow', { authorise: nothing }, 'Did you mean "authorize"?'],
  ['workflow', { keepms: 1 }, 'Did you mean "keepMs"?'],
  ['workflow', { readInputs: 'whenmade' }, 'Did you mean "whenMade"?'],
  ['workflow', { version: 2, previous: { 1: 'old' } }, 'previous.1 must be a function'],
  ['effect', { atempts: 1 }, 'Did you mean "attempts"?'],
  ['effect', { backoff: { firstms: 1 } }, 'no field "backoff.firstms". Did you mean "firstMs"?'],
  ['effect', { backoff: 100 }, 'backoff must be an object, not a number. Its fields are firstMs, maxMs'],
  ['effect', { fake: { ...fake, recieve: nothing } }, 'no field "fake.recieve"'],
])('%s with %o is refused', (form, fields, problem) => {
  expect(() => FORMS[form](fields)).toThrow(TypeError);
  expect(() => FORMS[form](fields)).toThrow(problem);
});

it('a helper is refused although the source uses it, and the error says what to do', () => {
  const helped = {
    limit: 5,
    authorize(): boolean {
      return this.limit > 0;
    },
  };

  expect(() => FORMS.entity(helped)).toThrow(/"limit".*move it out of the definition/);
});

class Note {
  readonly name = 'note';
  readonly initial = {};
  readonly receive = nothing;
}

it('the methods of a class are fields: a known one is kept, and an unknown one is refused', () => {
  class Guarded extends Note {
    readonly #user = 'ada';
    authorize(caller?: { readonly user: string }): boolean {
      return caller?.user === this.#user;
    }
  }
  class Misspelt extends Note {
    authorise(): boolean {
      return false;
    }
  }
  const note = defineEntity(new Guarded());

  const verdicts = ['ada', 'bob'].map((user) => note.authorize?.({ user } as never, {} as never));

  expect(verdicts).toEqual([true, false]);
  expect(() => defineEntity(new Misspelt())).toThrow('Did you mean "authorize"?');
});

it('a copy of an entity or an effect is a definition', () => {
  expect(FORMS.entity({ ...FORMS.entity({}), name: 'b' }).name).toBe('b');
  expect(FORMS.effect({ ...FORMS.effect({}), name: 'b' }).name).toBe('b');
});
