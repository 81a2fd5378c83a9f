/** The options of `check`, and the variables that override them. */

import { inspect } from 'node:util';
import { suggest } from '../../../sim/scenario/shape.js';

/** The options of `check`. The variables `WAVETANK_SEED`, `WAVETANK_SEEDS` and `WAVETANK_FROM` override `seeds`, `seconds` and `from`. */
export interface CheckOptions {
  /**
   * How many seeds are tried. Without `seconds`, the default is 100. A machine or replicated service then goes on to 300,000 events or
   * 1,000 seeds, and any system to 200 seeds until each goal is reached.
   */
  readonly seeds?: number;
  /** The limit in real time: no seed begins after this many seconds. */
  readonly seconds?: number;
  /** The first seed. Default 1. */
  readonly from?: number;
  /** Runs only this saved scenario or trace: a path from the working directory, or a file URL. */
  readonly scenario?: string | URL;
  /** One kind of scenario, such as `crashes`. By default the kinds take turns. */
  readonly profile?: string;
  /** One of the `variants` of the system. */
  readonly variant?: string;
  /** How long a failure is shrunk; 0 for not at all. By default the budget is a fixed amount of work. */
  readonly shrinkSeconds?: number;
  /** Goes on after a failure, and reports each different one. Default: the system's `keepGoing`. */
  readonly keepGoing?: boolean;
  /** Adds all settings and the last states to the report. */
  readonly verbose?: boolean;
  /** Stops the simulations, for example when their test has timed out. */
  readonly signal?: AbortSignal;
}

type Rule = readonly [wanted: string, holds: (value: unknown) => boolean];

function wholeFrom(least: number): Rule {
  return [
    `a whole number of ${least} or more`,
    (value) => Number.isSafeInteger(value) && Number(value) >= least,
  ];
}

const NAME: Rule = ['a name', (value) => typeof value === 'string'];
const RULES: Readonly<Record<keyof CheckOptions, Rule>> = {
  seeds: wholeFrom(1),
  seconds: ['a number above 0', (value) => Number.isFinite(value) && Number(value) > 0],
  from: wholeFrom(0),
  scenario: ['the path or URL of a file', (value) => typeof value === 'string' || value instanceof URL],
  profile: NAME,
  variant: NAME,
  shrinkSeconds: ['a number of 0 or more', (value) => typeof value === 'number' && value >= 0],
  keepGoing: ['true or false', (value) => typeof value === 'boolean'],
  verbose: ['true or false', (value) => typeof value === 'boolean'],
  signal: ['an AbortSignal', (value) => 'throwIfAborted' in Object(value)],
};

/** @throws TypeError that names the wrong option. */
export function validateOptions(options: CheckOptions): void {
  if (typeof options !== 'object' || options === null)
    throw new TypeError(
      `the options of check are ${inspect(options)}, but must be an object such as { seeds: 100 }`,
    );
  for (const [name, value] of Object.entries(options)) {
    if (!Object.hasOwn(RULES, name))
      throw new TypeError(`check has no option "${name}". ${suggest(name, Object.keys(RULES))}`);
    if (value !== undefined) demand(name, value, RULES[name as keyof CheckOptions]);
  }
  const ofSweep = (['seeds', 'seconds', 'from', 'profile'] as const).find(
    (name) => options[name] !== undefined,
  );
  if (options.scenario !== undefined && ofSweep !== undefined)
    throw new TypeError(`a saved scenario is one fixed run: leave out ${ofSweep} or scenario`);
}

export interface Extent {
  readonly from: number;
  readonly seeds: number | undefined;
  readonly seconds?: number | undefined;
  readonly mayGoOn?: true;
  /**
   * Set if a single seed is repeated. As with `wavetank sim --seed`, that run need not reach the coverage goals that many seeds
   * must reach together.
   */
  readonly isRepeat?: true;
}

const DEFAULT_SEEDS = 100;

export function extentOf({ from: given = 1, seeds, seconds }: CheckOptions): Extent {
  const seed = variable('WAVETANK_SEED', RULES.from);
  if (seed !== undefined) return { from: seed, seeds: 1, isRepeat: true };
  const from = variable('WAVETANK_FROM', RULES.from) ?? given;
  const count = variable('WAVETANK_SEEDS', RULES.seeds);
  if (count !== undefined) return { from, seeds: count };
  return (seeds ?? seconds) === undefined
    ? { from, seeds: DEFAULT_SEEDS, mayGoOn: true }
    : { from, seeds, seconds };
}

function variable(name: string, rule: Rule): number | undefined {
  const text = process.env[name]?.trim() ?? '';
  if (text === '') return undefined;
  demand(name, /^\d+$/.test(text) ? Number(text) : text, rule);
  return Number(text);
}

function demand(name: string, value: unknown, [wanted, holds]: Rule): void {
  if (!holds(value)) throw new TypeError(`${name} is ${inspect(value, { depth: 0 })}, but must be ${wanted}`);
}
