/**
 * The members of a built-in module that are not simulated. A module is put together as `{ ...refusing(name, PURE),
 * ...refused(name, 'these names', remedy), ...simulated }`. A member that none of the three lists is unclassified. It is refused
 * too, because a newer Node may have added it; `surface.test.ts` shows that the supported versions have no such member.
 */

import { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import realProcess from 'node:process';
import { shareFunctions } from './patches.js';
import { current, outside, type Process } from './process.js';

export type Module = Record<string, unknown>;
/** For each module name, a function that makes its exports. Each process gets its own object, because packages patch modules. */
export type Modules = Readonly<
  Record<string, (process: Process, require: (name: string) => unknown) => unknown>
>;

const load = createRequire(import.meta.url) as (name: string) => Module;

/** Loads a real module, and suppresses Node's warning that it is experimental or deprecated. */
export function real(name: string): Module {
  const emitWarning: unknown = Reflect.get(realProcess, 'emitWarning');
  realProcess.emitWarning = () => undefined;
  try {
    return load(name);
  } finally {
    Reflect.set(realProcess, 'emitWarning', emitWarning);
  }
}

export const GENERAL_REMEDY = 'Leave the call out when `process.env.WAVETANK` is set.';

/**
 * A function that fails the run when it is called. It is not an arrow function, because packages may extend it as a class that
 * they never use.
 */
export function refusal(call: string, remedy: string): () => never {
  return function () {
    return current().refuse(call, remedy);
  };
}

/** A refusal for a member that we have not classified. */
export function unclassified(call: string): () => never {
  return Object.assign(refusal(call, `It is newer than this version of Wavetank. ${GENERAL_REMEDY}`), {
    isUnclassified: true,
  });
}

/** Members that are refused on purpose. `names` is a space-separated list; those that this version of Node lacks are left out. */
export function refused(
  name: string,
  names: string,
  remedy: string,
  source: object = outside(() => real(`node:${name}`)),
): Module {
  const present = names.split(/\s+/).filter((key) => key in source);
  return Object.fromEntries(present.map((key) => [key, refusal(`${name}.${key}`, remedy)]));
}

const bases = new Map<string, Module>();

/**
 * A module with the constants of the real one and its `pure` members, given as a pattern or as space-separated names. All other
 * members fail the run when they are called. The result is cached for each name, so copy it before changing it.
 */
export function refusing(
  name: string,
  pure: RegExp | string = '',
  source = (): object => real(`node:${name}`),
): Module {
  const known = bases.get(name);
  if (known !== undefined) return known;
  const pattern = typeof pure === 'string' ? new RegExp(`^(${pure.replace(/\s+/g, '|')})$`) : pure;
  const entries = outside(() => {
    const members = source() as Module;
    return Object.entries(Object.getOwnPropertyDescriptors(members)).flatMap(
      ([key, { value, enumerable }]): [string, unknown][] => {
        if (key === 'constants' || pattern.test(key)) return [[key, members[key]]];
        if (
          enumerable !== true ||
          key.startsWith('_') ||
          (name === 'process' && key in EventEmitter.prototype)
        )
          return [];
        const isConstant = value !== undefined && typeof value !== 'function' && typeof value !== 'object';
        return [[key, isConstant ? value : unclassified(`${name}.${key}`)]];
      },
    );
  });
  const module = Object.fromEntries(entries);
  bases.set(name, module);
  return module;
}

/**
 * Returns a function that copies a module for one process. `simulated` is called once, so all processes share its members.
 * Members that this version of Node lacks are left out, because packages test for them.
 */
export function classified(
  name: string,
  pure: RegExp | string,
  simulated: () => Module = () => ({}),
): () => Module {
  let members: Module | undefined;
  const make = (): Module => {
    const present = Object.entries(simulated()).filter(([key]) => key in real(`node:${name}`));
    return { ...refusing(name, pure), ...Object.fromEntries(present) };
  };
  return () => ({ ...(members ??= outside(make)) });
}

/** The unguarded function, because the guard would make a start slower. */
const { defineProperty } = Object;

const examined = new Set<string>();

/** Adds members that are made at their first use. A program can replace them. */
export function withLazy<Owner extends object>(
  owner: Owner,
  makers: Readonly<Record<string, () => unknown>>,
): Owner {
  for (const [key, make] of Object.entries(makers)) {
    let made: { readonly value: unknown } | undefined;
    defineProperty(owner, key, {
      get() {
        if (made === undefined) {
          made = { value: make() };
          if (!examined.has(key)) shareFunctions(made.value);
          examined.add(key);
        }
        return made.value;
      },
      set: (value: unknown) => void (made = { value }),
      enumerable: true,
      configurable: true,
    });
  }
  return owner;
}
