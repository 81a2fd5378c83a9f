/** Gives the reference and the engine the same schedule. After each action it compares them, and checks the laws. */

import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import fc from 'fast-check';
import { handleMessage } from '../../../core/entities/handle.js';
import { defineEffect, defineEntity, defineWorkflow } from '../../../core/index.js';
import { cases, showPart, type Action, type Case } from './cases.js';
import { createEngine, type Engine, type Release } from './engine.js';
import { createReference, type Reference } from './reference.js';
import { NAMED } from './reference-run.js';
import type { Command, World } from './world.js';

export const CURRENT: Release = { defineEffect, defineEntity, defineWorkflow, handleMessage };

/** How often each action was taken, and each status was seen at the end. */
export type Counts = Record<string, number>;

/** Most actions go to runs that have not ended. */
const OPEN: readonly unknown[] = ['running', 'failed'];
const COMMANDS: Partial<Record<Action['type'], Command>> = {
  cancel: { cancel: '' },
  cancelAgain: { cancel: '', again: true },
  terminate: { terminate: '' },
};

/** @throws Error with the smallest case that it has found in which the engine differs, or breaks a law. */
export function checkModel(numRuns: number, seed: number): Counts {
  const counts: Counts = {};
  const property = fc.property(cases(), (given) => {
    const engine = createEngine(CURRENT, given, true);
    checkCase(given, engine, counts);
    if (engine.hadJournal()) checkCase(given, createEngine(CURRENT, given, false));
  });
  const { counterexample, errorInstance, numRuns: tried } = fc.check(property, { numRuns, seed });
  if (counterexample !== null)
    throw new Error(
      `workflow ${tried} of seed ${seed}: ${showCase(counterexample[0])}\n${String(errorInstance)}`,
    );
  return counts;
}

export function showCase({ main, schedule }: Case): string {
  return `${showPart(main)} with [${schedule.map(({ type, choice, isHasty }) => `${type} ${choice}${isHasty ? ' hasty' : ''}`).join(', ')}]`;
}

export function waitsIn(world: World): readonly (readonly [run: string, part: number])[] {
  return Object.entries(world.view()).flatMap(([run, { waits }]) =>
    Object.keys(waits).map((part) => [run, Number(part)] as const),
  );
}

/** @param compared gives the part of what was seen after an action that must agree. */
export function checkCase(
  given: Case,
  engine: Engine,
  counts: Counts = {},
  compared: (seen: object, action: string) => unknown = (seen) => seen,
  isReleased = false,
): void {
  const reference = createReference(given, isReleased);
  const worlds = [reference, engine];
  const checkKeys = keyLawsOf(reference, engine);
  const story: string[] = [];
  const count = (name: string): void => void (counts[name] = (counts[name] ?? 0) + 1);

  function each(what: string, act: (world: World | Engine, place: number) => unknown): void {
    if (what !== '') story.push(what);
    const [expected, seen] = worlds.map((world, place) =>
      compared(
        {
          isTaken: act(world, place),
          ...world.view(),
        },
        what,
      ),
    );
    if (JSON.stringify(seen) !== JSON.stringify(expected)) deepStrictEqual(seen, expected);
    checkKeys();
  }

  function take({ type, choice, isHasty }: Action): void {
    const view = reference.view();
    const ids = Object.keys(view).filter((id) =>
      type === 'resume'
        ? reference.mayResume(id)
        : choice > 55 || (id !== 'other' && OPEN.includes(view[id]?.status)),
    );
    const id = ids[choice % ids.length];
    const waits = waitsIn(reference).filter(
      ([run], _, all) => run !== 'other' || choice > 45 || all.length === 1,
    );
    const wait = waits[choice % waits.length];
    if (type === 'backUp') backups = worlds.map((world) => world.backUp());
    else if (type === 'restore') each(type, (_, place) => backups[place]?.());
    else if (type === 'answer' || type === 'giveUp') {
      if (wait === undefined) return;
      each(`${type} ${wait.join('#')}`, (world) =>
        world.end(...wait, type === 'answer' && choice % 5 < 4 ? choice : undefined),
      );
    } else if (id === undefined) return;
    else
      each(`${type} ${id}`, (world) => {
        if (type === 'resume' || type === 'erase') return world[type](id);
        if (type === 'signalToWrongCode' && type in world && view[id]?.status === 'running')
          return world.signalToWrongCode(id, choice % 7) || 'not listed as stuck';
        return world.command(id, COMMANDS[type] ?? { signal: choice % 7 });
      });
    count(type);
    if (!isHasty) each('', (world) => world.deliver());
  }

  let backups: readonly (() => void)[] = [];
  try {
    for (const id of ['other', 'main']) each(`start ${id}`, (world) => world.command(id, { start: 0 }));
    for (const action of [{ type: 'backUp', choice: 0, isHasty: false } as const, ...given.schedule])
      take(action);
    each('', (world) => world.deliver());
    for (let choice = 0; waitsIn(reference).length > 0; choice += 1)
      for (const type of ['answer', 'resume'] as const) take({ type, choice, isHasty: false });
    for (const [id, { status }] of Object.entries(reference.view())) {
      count(status);
      ok(status !== 'running' || engine.hasStuckRun(), `${id} neither ends nor says what it waits for`);
    }
  } catch (error) {
    throw new Error(`after ${story.join(', ')}: ${(error as Error).message}`, { cause: error });
  }
}

function keyLawsOf(reference: Reference, engine: Engine): () => void {
  const [keys, calls] = [new Map<unknown, unknown>(), new Map<unknown, unknown>()];
  return () => {
    for (const wait of waitsIn(reference)) {
      const [call, key] = [reference.keyOf(...wait), engine.keyOf(...wait)];
      if (key === undefined) continue;
      if (call?.startsWith(NAMED)) strictEqual(key, call, 'a call lacks the key that its effect names');
      strictEqual(calls.get(key) ?? call, call, 'different calls share a key');
      strictEqual(keys.get(call) ?? key, key, 'a repeated call has another key');
      calls.set(key, call);
      keys.set(call, key);
    }
  };
}
