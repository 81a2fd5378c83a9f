import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEntity } from '../../../core/index.js';
import { programsForm } from '../../../sim/tester/processes/form.js';
import { REPLICATED_FORM } from '../../../sim/replicated/form.js';
import { ofHosts } from '../../../sim/scenario/wording.js';
import { HANDLERS_FORM } from '../../../sim/store/entities/form.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { keyValueSubject } from '../../../sim/store/trace/key-value-subject.js';
import type { ReportForm } from '../../../sim/story/form.js';
import { reportFailure } from '../../../sim/story/report.js';
import { byHandOf } from '../../../sim/system/by-hand.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { formOf, formOfSubject } from '../../../sim/system/form-of.js';
import { MACHINE_FORM } from '../../../sim/system/machine-form.js';
import { plainSubject, subjectOf } from '../../../sim/system/plain-subject.js';
import { always, withProperties } from '../../../sim/system/properties.js';
import type { AnySystem } from '../../../sim/system/system.js';

const ROOT = join(import.meta.dirname, '../../..');
const SHARED_NAMES = 'surround|timeLimit|variables|isState|remarks';
const store = keyValueSystem();
const plain = plainSubject(store);

function filesWith(...patterns: readonly RegExp[]): readonly string[] {
  return ['sim', 'runtime-node']
    .flatMap((part) =>
      readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' }).map(
        (file) => `${part}/${file.replaceAll('\\', '/')}`,
      ),
    )
    .filter((file) => /\.tsx?$/.test(file))
    .filter((file) => {
      const text = readFileSync(join(ROOT, file), 'utf8');
      return patterns.some((pattern) => pattern.test(text));
    })
    .sort();
}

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

  expect(filesWith(...guesses)).toEqual(['sim/system/form-of.ts']);
});

it('no tool asks which form it has', () => {
  const readsName = [
    /\b(form|[fF]ormOf(Subject)?\([\w.]+\))\.name\b/,
    /\bname\b[^=;]*\}(: \w+)? = \w*[fF]ormOf/,
    /\bsubject\.form\b/,
  ];

  // The first file has the forms of EDN. An exported run stores the name, to find its form again.
  expect(filesWith(...readsName)).toEqual([
    'sim/check/history-files/form.ts',
    'sim/page/export/export-run.ts',
    'sim/system/form-of.ts',
  ]);
  expect(filesWith(/\b(PLAIN|MACHINE|HOSTS|REPLICATED|ENTITIES|HANDLERS)_FORM\b/)).toEqual([
    'sim/page/export/open-exported.ts',
    'sim/replicated/abstraction.ts',
    'sim/replicated/form.ts',
    'sim/replicated/subject.ts',
    'sim/store/entities/abstraction.ts',
    'sim/store/entities/form.ts',
    'sim/store/entities/system.ts',
    'sim/system/form-of.ts',
    'sim/system/hosts-form.ts',
    'sim/system/machine-form.ts',
    'sim/tester/processes/form.ts',
  ]);
});

it.each([MACHINE_FORM, REPLICATED_FORM, HANDLERS_FORM, programsForm(() => expect.unreachable())])(
  'the form $name has behaviour, and no flag',
  (form) => {
    const data = Object.entries(form).filter(([, member]) => typeof member !== 'function');

    expect(data).toEqual([['name', form.name]]);
  },
);

it('a form that no tool knows changes a report', () => {
  const form: ReportForm = {
    name: 'new',
    wording: () => ofHosts([]),
    messageLines: () => ['its message'],
    storyOf: () => ({ entries: [], leftOut: ['its rows'], detail: [], hint: ['its hint'], all: [] }),
  };
  const subject = { ...keyValueSubject, form };
  const failing = withProperties({ ...store, subject }, [always('wrong', () => false)]);

  expect(reportFailure(failing, store.storm(1))).toMatchObject({
    detail: ['its message'],
    leftOut: ['its rows'],
    hint: ['its hint'],
    size: expect.stringMatching(/ hosts?$/) as unknown,
  });
});

it('offers keys for the store, but not for a renamed copy, or for entities with its name', () => {
  const entity = defineEntity({ name: 'key-value', initial: {}, receive() {}, messages: fc.nat() });
  const systems = [store, { ...store, name: 'own' }, entitySystem([entity])] as unknown as AnySystem[];

  expect(systems.map((system) => [system.name, byHandOf(system)?.requests])).toEqual([
    ['key-value', 'keys'],
    ['own', undefined],
    ['key-value', undefined],
  ]);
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
