/**
 * Calls `always`, `eventually`, `sometimes` and `atEnd` in one run of programs. Each call shows which observations a check reads.
 * That tells when its result may change, and whether the run has given it anything to check.
 */

import {
  brokenCheck,
  CHECK_KINDS,
  checksIn,
  resultOf,
  type Check,
  type CheckKind,
} from '../system/checks.js';
import type { ToolContext } from '../system/run-listener.js';
import { PropertyBroken } from '../world/world.js';
import type { Observed, ProgramChecks } from './observed.js';
import type { Environment } from './protocol.js';

export type ChecksByKind = { readonly [Kind in CheckKind]?: ProgramChecks | undefined };

/** The length of each list. A check that reads a longer one is given up, and counts as unchecked. */
export const MAX_OBSERVATIONS = 100_000;

const LISTS = {
  note: 'facts',
  exchanged: 'exchanges',
  mailReceived: 'mails',
  requestReceived: 'serviceRequests',
  logLine: 'logLines',
  ended: 'exits',
} as const;
type List = (typeof LISTS)[keyof typeof LISTS];
/** A property may demand that these stay empty. */
const MAY_BE_EMPTY: readonly List[] = ['logLines', 'exits'];

interface OpenCheck extends Check {
  readonly holds: ProgramChecks[string];
  readonly reads: Set<PropertyKey>;
  /** Undefined if something that it reads has changed since its last call. */
  result: boolean | string | undefined;
  calls: number;
}

/** A failure of one of these checks. Unlike that of a released watcher, it never becomes a warning. */
export class CheckBroken extends PropertyBroken {}

function asCheckBroken({ property, message }: PropertyBroken): CheckBroken {
  return new CheckBroken(property, message);
}

export class NamedChecks {
  readonly #checks: readonly OpenCheck[];
  readonly #lists: Record<List, unknown[]> = {
    facts: [],
    exchanges: [],
    mails: [],
    serviceRequests: [],
    logLines: [],
    exits: [],
  };
  readonly #overfull = new Set<List>();
  #faultsEndedAtMs: number | undefined;

  constructor(
    byKind: ChecksByKind,
    readonly env: Environment,
    readonly context: ToolContext,
    readonly warn: (text: string) => void,
  ) {
    this.#checks = CHECK_KINDS.flatMap((kind) =>
      checksIn(byKind[kind]).map(([name, holds]): OpenCheck => ({
        kind,
        name,
        holds,
        reads: new Set(),
        result: undefined,
        calls: 0,
      })),
    );
  }

  /** Returns the properties that the event breaks. @throws PropertyBroken for a mistake in a check. */
  hear(event: keyof typeof LISTS | 'faultsEnded' | 'atEnd', item?: unknown): readonly PropertyBroken[] {
    const atMs = this.context.nowUs() / 1_000;
    if (event === 'faultsEnded') {
      this.#faultsEndedAtMs = atMs;
      this.#changed('faultsEndedAtMs');
    } else if (event !== 'atEnd') this.#add(LISTS[event], event === 'ended' ? { process: item, atMs } : item);
    const broken: PropertyBroken[] = [];
    for (const check of this.#checks) {
      const { kind, name } = check;
      const isDue = kind === 'always' || kind === 'sometimes' || kind === event;
      if (!isDue || check.result !== undefined) continue;
      const result = this.#call(check);
      if (kind === 'sometimes') {
        if (result === true) this.context.reach(name);
      } else if (result !== true && result !== undefined)
        broken.push(asCheckBroken(brokenCheck(check, result)));
    }
    return broken;
  }

  /** Describes the first `eventually` that does not hold now. @throws PropertyBroken for a mistake in a check. */
  unmet(): string | undefined {
    for (const check of this.#checks) {
      if (check.kind !== 'eventually') continue;
      const result = check.result ?? this.#call(check) ?? true;
      if (result !== true) return `"${check.name}" does not hold${result === false ? '' : `: ${result}`}`;
    }
    return undefined;
  }

  /** By the name of a property: how often it was called. 0 if the run has given it nothing to check. */
  judged(): Readonly<Record<string, number>> {
    const filled = Object.values(LISTS).filter(
      (list) => this.#lists[list].length > 0 || MAY_BE_EMPTY.includes(list),
    );
    const hasInput = (check: OpenCheck): boolean =>
      filled.some((list) => check.reads.has(list)) && !this.#isGivenUp(check);
    return Object.fromEntries(
      this.#checks
        .filter(({ kind }) => kind !== 'sometimes')
        .map((check) => [check.name, hasInput(check) ? check.calls : 0]),
    );
  }

  checked(): Readonly<Record<string, boolean>> {
    return Object.fromEntries(Object.entries(this.judged()).map(([name, calls]) => [name, calls > 0]));
  }

  #add(list: List, item: unknown): void {
    if (this.#lists[list].length < MAX_OBSERVATIONS) this.#lists[list].push(item);
    else if (this.#overfull.has(list)) return;
    else this.#overfull.add(list);
    this.#changed(list);
  }

  #changed(field: keyof Observed): void {
    for (const check of this.#checks) {
      const isReached = check.kind === 'sometimes' && check.result === true;
      if (check.reads.has(field) && !isReached) check.result = undefined;
    }
  }

  #isGivenUp({ reads }: OpenCheck): boolean {
    return [...this.#overfull].some((list) => reads.has(list));
  }

  /** Returns undefined if the check is given up. */
  #call(check: OpenCheck): boolean | string | undefined {
    const { name, holds, reads } = check;
    if (!this.#isGivenUp(check)) {
      const seen = { ...this.#lists, env: this.env, faultsEndedAtMs: this.#faultsEndedAtMs } as Observed;
      const watched = new Proxy(seen, {
        get(target, field): unknown {
          reads.add(field);
          return Reflect.get(target, field);
        },
      });
      this.context.inspector?.see({ name: `the property "${name}"`, parameters: ['seen'] }, holds, [seen]);
      check.calls += 1;
      try {
        check.result = resultOf(check, () => holds(watched));
      } catch (error) {
        throw error instanceof PropertyBroken ? asCheckBroken(error) : error;
      }
    }
    if (this.#isGivenUp(check)) {
      check.result = undefined;
      this.warn(
        `"${name}" is not checked to the end of a run, because it reads a list of more than ${MAX_OBSERVATIONS} items. Let the programs report less`,
      );
    }
    return check.result;
  }
}
