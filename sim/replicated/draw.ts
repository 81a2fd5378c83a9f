/** Draws commands and reads from the user's generators. */

import type { Caller } from '../../core/machine/caller.js';
import type { OpenState } from '../../core/replicated/contents.js';
import { thawedCopy } from '../system/freeze.js';
import { drawValues, isArbitrary } from '../workload/arbitrary.js';
import { callAuthored } from '../world/authored.js';
import type { AnyDefinition, TestedCode } from './definition.js';

const CALLERS: readonly (Caller | undefined)[] = [undefined, { user: 'ada' }, { user: 'bob' }];

/** @param open gives a copy of the state. */
function drawFrom(
  what: string,
  generator: AnyDefinition['commands'],
  open: () => OpenState,
  seed: number,
  count: number = 1,
): readonly unknown[] {
  return callAuthored(what, () => {
    const arbitrary = typeof generator === 'function' ? generator(open()) : generator;
    if (!isArbitrary(arbitrary))
      throw new Error('it must give an arbitrary of fast-check, such as fc.record({ … })');
    return drawValues(arbitrary, seed, count);
  });
}

export function drawCommand(definition: AnyDefinition, state: OpenState, seed: number): unknown {
  return drawCommands(definition, () => thawedCopy(state) as OpenState, seed, 1)[0];
}

export function drawCommands(
  { commands }: AnyDefinition,
  open: () => OpenState,
  seed: number,
  count: number,
): readonly unknown[] {
  return drawFrom('`commands`', commands, open, seed, count);
}

export function drawCaller({ callers }: TestedCode, seed: number): Caller | undefined {
  return callers === undefined
    ? CALLERS[seed % CALLERS.length]
    : (drawFrom('`callers`', callers, () => ({}), seed)[0] as Caller);
}

/** The reads that take no input, or have a generator for it. */
export function drawnReads({ reads = {}, inputs = {} }: AnyDefinition): readonly string[] {
  return Object.entries(reads).flatMap(([name, read]) =>
    read.length < 2 || Object.hasOwn(inputs, name) ? name : [],
  );
}

export function drawRead(
  { inputs = {} }: AnyDefinition,
  read: string,
  open: () => OpenState,
  seed: number,
): { readonly read: string; readonly input?: unknown } {
  return Object.hasOwn(inputs, read)
    ? { read, input: drawFrom(`\`inputs.${read}\``, inputs[read], open, seed)[0] }
    : { read };
}
