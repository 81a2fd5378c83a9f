/**
 * What the checks of programs see, and when they are due. Each call shows which observations a check reads. That tells when its
 * result may change, and whether the run has given it anything to check.
 */

import {
  brokenCheck,
  CheckRunner,
  unmetAmong,
  type CheckBroken,
  type CheckResult,
  type Unmet,
  type View,
} from '../../system/check-runner.js';
import { CHECK_KINDS, checksIn, type Check, type CheckKind } from '../../system/checks.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { thawedCopy } from '../../system/freeze.js';
import type { ToolContext } from '../../system/run-listener.js';
import type { Observed, ProgramChecks } from './observed.js';
import type { Environment } from './protocol.js';

export type ChecksByKind = { readonly [Kind in CheckKind]?: ProgramChecks | undefined };

/** The length of each list. A check that reads a longer one is given up, which makes the run `unknown`. */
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
  readonly reads: Set<PropertyKey>;
  /** The check's own copy of each list that it has read, and how many items were copied. */
  readonly copies: Map<List, { readonly items: unknown[]; copied: number }>;
  /** Undefined if something that it reads has changed since its last call. */
  result: CheckResult | undefined;
}

export class DueChecks {
  readonly #runner: CheckRunner;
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
    readonly report: (finding: Finding) => void,
  ) {
    this.#runner = new CheckRunner(context);
    this.#checks = CHECK_KINDS.flatMap((kind) => checksIn(kind, byKind[kind])).map((check) => ({
      ...check,
      reads: new Set(),
      copies: new Map(),
      result: undefined,
    }));
  }

  /** Returns the properties that the event breaks. @throws CheckBroken for a mistake in a check. */
  hear(event: keyof typeof LISTS | 'faultsEnded' | 'atEnd', item?: unknown): readonly CheckBroken[] {
    const atMs = this.context.nowUs() / 1_000;
    if (event === 'faultsEnded') {
      this.#faultsEndedAtMs = atMs;
      this.#changed('faultsEndedAtMs');
    } else if (event !== 'atEnd') this.#add(LISTS[event], event === 'ended' ? { process: item, atMs } : item);
    const broken: CheckBroken[] = [];
    for (const check of this.#checks) {
      const { kind } = check;
      const isDue = kind === 'always' || kind === 'sometimes' || kind === event;
      if (!isDue || check.result !== undefined) continue;
      const result = this.#call(check);
      if (kind !== 'sometimes' && result !== true) broken.push(brokenCheck(check, result));
    }
    return broken;
  }

  /**
   * The first `eventually` that does not hold now. A later one may rely on it, and throw while it is false.
   *
   * @param isWhole adds the later ones that do not hold or throw, for the report of a run that has waited in vain.
   * @throws CheckBroken for a mistake in a check up to the first.
   */
  unmet(isWhole: boolean): readonly Unmet[] {
    const awaited = this.#checks.filter(({ kind }) => kind === 'eventually');
    const first = awaited.findIndex((check) => (check.result ?? this.#call(check)) !== true);
    if (first < 0) return [];
    return unmetAmong(
      awaited.slice(first, isWhole ? undefined : first + 1),
      (check) =>
        check.result ?? (this.#isGivenUp(check) || this.#runner.callLeniently(check, this.#viewOf(check))),
    );
  }

  judged(): Readonly<Record<string, number>> {
    return this.#runner.judged(this.#checks, (check) => this.#hasInput(check));
  }

  checked(): Readonly<Record<string, boolean>> {
    return this.#runner.checked(this.#checks, (check) => this.#hasInput(check));
  }

  #hasInput(check: OpenCheck): boolean {
    const isFilled = (list: List): boolean => this.#lists[list].length > 0 || MAY_BE_EMPTY.includes(list);
    return [...check.copies.keys()].some(isFilled) && !this.#isGivenUp(check);
  }

  #add(list: List, item: unknown): void {
    if (this.#lists[list].length < MAX_OBSERVATIONS) this.#lists[list].push(item);
    else if (this.#overfull.has(list)) return;
    else this.#overfull.add(list);
    this.#changed(list);
  }

  #changed(field: keyof Observed): void {
    for (const check of this.#checks) if (check.reads.has(field)) check.result = undefined;
  }

  #isGivenUp({ reads }: OpenCheck): boolean {
    return [...this.#overfull].some((list) => reads.has(list));
  }

  /** A check that is given up fails nothing. `#hasInput` keeps it from counting as checked. */
  #call(check: OpenCheck): CheckResult {
    if (check.kind === 'sometimes' && this.#runner.hasReached(check)) return true;
    if (!this.#isGivenUp(check)) {
      const view = this.#viewOf(check);
      check.result =
        check.kind === 'sometimes' ? this.#runner.pursue([check], view) : this.#runner.call(check, view);
      if (!this.#isGivenUp(check)) return check.result;
    }
    check.result = undefined;
    this.report(
      finding(
        'a check is given up',
        `"${check.name}" is not checked to the end of a run, because it reads a list of more than ${MAX_OBSERVATIONS} items. Let the programs report less`,
        check.name,
      ),
    );
    return true;
  }

  #viewOf(check: OpenCheck): View {
    const seen = { ...this.#lists, env: { ...this.env }, faultsEndedAtMs: this.#faultsEndedAtMs };
    const watched = new Proxy(seen, {
      get: (target, field): unknown => {
        check.reads.add(field);
        return Object.hasOwn(this.#lists, field)
          ? this.#copyFor(check, field as List)
          : Reflect.get(target, field);
      },
    });
    return { parameters: ['seen'], given: () => [watched], inspected: () => [seen] };
  }

  /** Copies only the new items, so that a check which looks at the last item stays cheap. */
  #copyFor({ copies }: OpenCheck, list: List): readonly unknown[] {
    const copy = copies.get(list) ?? { items: [], copied: 0 };
    copies.set(list, copy);
    for (const item of this.#lists[list].slice(copy.copied)) copy.items.push(thawedCopy(item));
    copy.copied = this.#lists[list].length;
    return copy.items;
  }
}
