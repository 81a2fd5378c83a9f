/** A check of programs that cannot work never passes. */

import { expect, it } from 'vitest';
import { check, defineProcesses, postgres } from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem, type Report } from '../../../../sim/system/run.js';
import { useFolder } from './support.js';

const a = await useFolder().program('note({ n: 1 }); note({ n: 2 });');
const nothing = (): void => undefined;
const promised = (): Promise<string> => Promise.resolve('broken');

async function runWith(fields: object): Promise<Report> {
  const system = defineProcesses({ name: 'p', processes: { a }, ...fields });
  return inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(1)));
}

const above =
  (most: number) =>
  ({ n }: { n: number }): string | false =>
    n > most && `small: ${n}`;

class WithHelper {
  readonly notes: number[] = [];

  note(): void {
    this.#add();
  }

  #add(): void {
    this.notes.push(1);
  }
}

class Misspelt {
  onNote(): string {
    return 'broken';
  }
}

const collectingInto = (seen: number[]) => (fact: { n: number }) => fact.n < 0 && seen.push(fact.n);

it.each<[object, string]>([
  [{ never: {} }, 'Give it to postgres()'],
  [{ faults: [] }, 'Give it to each program'],
  [{ atEnd: nothing }, 'with functions by name'],
  [{ unfinished: nothing }, 'a method of what `watch` returns'],
  [{ wacth: nothing }, 'Did you mean "watch"?'],
  [{ watcher: nothing }, 'Did you mean "watch"?'],
  [{ patch: 3 }, 'no field "patch"'],
  [{ watch: () => ({ rules: { 'no debt': nothing } }) }, 'no field "rules"'],
  [{ watch: {} }, 'must be a function'],
  [{ sometimes: { goal: 'a' } }, 'sometimes.goal must be a function'],
  [{ variants: { bug: { about: '', envs: {} } } }, 'Did you mean "env"?'],
  [{ watch: nothing }, '`watch` returns undefined'],
  [{ watch: promised }, '`watch` returns a promise'],
  [{ watch: () => ({ exchange: nothing }) }, 'Did you mean "exchanged"?'],
  [{ watch: () => ({ atend: nothing, ended: nothing }) }, 'Did you mean "atEnd"?'],
  [{ watch: () => ({ judge: nothing }) }, 'Give it to defineProcesses'],
  [{ watch: () => new Misspelt() }, 'Did you mean "note"?'],
])('%o is refused: %s', async (fields, remedy) => {
  await expect(runWith(fields)).rejects.toThrow(remedy);
});

it.each<[object, string]>([
  [{ note: promised }, 'watch.note returns a promise'],
  [{ note: () => false }, 'watch.note returns false'],
  [{ note: () => false }, 'this run shows the bug'],
  [{ note: above(2) }, 'watch.note returns false'],
  [{ note: () => true }, 'watch.note returns true'],
  [{ note: () => new Set(), atEnd: nothing }, 'put braces around a body that only collects'],
  [{ note: (fact: object) => fact, atEnd: nothing }, 'watch.note returns {'],
  [{ note: collectingInto([]) }, 'watch.note returns false'],
  [{ note: () => 1 }, 'watch.note returns 1'],
  [{ note: () => new Error('lost') }, 'watch.note returns "Error: lost"'],
  [{ note: nothing, atEnd: () => 1 }, 'watch.atEnd returns 1'],
  [{ atEnd: () => ['lost'] }, 'watch.atEnd returns ["lost"]'],
  [{ unfinished: promised }, 'watch.unfinished returns a promise'],
  [{ unfinished: () => true }, 'watch.unfinished returns true'],
])('the watcher %o fails: %s', async (watcher, words) => {
  expect((await runWith({ watch: () => watcher })).failure?.detail).toContain(words);
});

it.each([promised, nothing, () => null, () => true, () => ({ ok: false })])(
  'a judge fails that gives no judgement (%#)',
  async (judge) => {
    expect((await runWith({ judge })).failure?.detail).toContain('judge returns');
  },
);

it('`check` refuses a check among its options, and postgres() queries that have no names', async () => {
  const system = defineProcesses({ name: 'p', processes: { a } });

  await expect(check(system, { watch: nothing } as never)).rejects.toThrow(
    'Checks belong to defineProcesses',
  );
  await expect(postgres({ never: new Map([['x', 'select 1']]) as never })).rejects.toThrow('queries by name');
});

it('a run counts the calls of each method', async () => {
  const { judged } = await runWith({
    watch: () => ({ note: nothing, mailReceived: nothing, atEnd: nothing }),
  });

  expect(judged).toEqual({ 'watch.note': 2, 'watch.mailReceived': 0, 'watch.atEnd': 1 });
});

it('a watcher may keep data in its fields, and have private methods', async () => {
  expect(await runWith({ watch: () => new WithHelper() })).toMatchObject({
    verdict: 'valid',
    judged: { 'watch.note': 2 },
  });
});

it('`watch: null` is no watcher', async () => {
  expect((await runWith({ watch: null })).verdict).toBe('valid');
});
