import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEntity } from '../../../core/index.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { keyValueSubject } from '../../../sim/store/trace/key-value-subject.js';
import { reportFailure } from '../../../sim/story/report.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { formOf, formOfSubject } from '../../../sim/system/form-of.js';
import { plainSubject, subjectOf } from '../../../sim/system/plain-subject.js';
import { always, withProperties } from '../../../sim/system/properties.js';

const ROOT = join(import.meta.dirname, '../../..');
const SHARED_NAMES = 'surround|timeLimit|variables|isState|remarks';
const store = keyValueSystem();
const plain = plainSubject(store);

it.each(['cluster', 'no-cluster'])(
  'entities and their traces keep their form with the profile %s',
  (profile) => {
    const entity = defineEntity({ name: 'key-value', initial: {}, receive() {}, messages: fc.nat() });

    const system = chooseProfile(entitySystem([entity]), profile);

    expect(formOf(system).name).toBe('entities');
    expect(formOfSubject(subjectOf(system, system.storm(1))).name).toBe('entities');
  },
);

it.each([
  ['plain', { subject: keyValueSubject }],
  ['machine', { name: 'own' }],
  ['machine', { subject: plain }],
  ['hosts', { subject: { ...plain, names: ['a'] } }],
])('a system that does not name its form is recognized: %s (%#)', (type, members) => {
  expect(formOf({ ...store, ...members }).name).toBe(type);
});

it('a copy of a system can replace a hint, also with a method', () => {
  const copy = {
    ...store,
    remarks(): readonly string[] {
      return [this.name];
    },
  };

  expect(formOf(copy).sweeping.remarks?.({})).toEqual(['key-value']);
});

it('no tool reads a hint of a system, or guesses its form', () => {
  const { running, sweeping, shrinking, exploring, showing } = formOf(store);
  const hints = ['surround', ...[running, sweeping, shrinking, exploring, showing].flatMap(Object.keys)].join(
    '|',
  );
  const guesses = [
    new RegExp(`(?<!\`)\\bsystem\\??\\.(${hints})\\b`),
    // Under any other name too, unless other objects have such a member.
    new RegExp(
      `(?<!\\b(running|sweeping|shrinking|exploring|showing|options)|\\.)\\.(?<!\`System\\.)(?!${SHARED_NAMES})(${hints})\\b`,
    ),
    /[!=]== 'key-value'/,
    new RegExp(`\\b(${hints})\\b.*\\} = system;`),
    /subject\??\.(names|notesOf|callsIn) [!=]== undefined|system\.name [!=]== 'key-value'/,
  ];
  const files = ['sim', 'runtime-node']
    .flatMap((part) =>
      readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' }).map((file) => join(part, file)),
    )
    .filter((file) => /\.tsx?$/.test(file));

  const guessing = files.filter((file) => {
    const text = readFileSync(join(ROOT, file), 'utf8');
    return guesses.some((guess) => guess.test(text));
  });

  expect(guessing).toEqual([join('sim', 'system', 'form-of.ts')]);
});

it('a failure of the store is told by its nodes, also in a seed with entities', () => {
  const storm = store.storm(1);
  const failing = withProperties({ ...store, subject: keyValueSubject }, [always('wrong', () => false)]);

  const report = reportFailure(failing, { ...storm, settings: { ...storm.settings, entities: true } });

  expect(report).toMatchObject({
    detail: [],
    size: expect.stringMatching(/^1 step on/) as unknown,
  });
});
