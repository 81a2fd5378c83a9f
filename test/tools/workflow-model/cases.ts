/** Generates workflows as data, each with a schedule of what happens to its runs. */

import fc from 'fast-check';

/** A part of a workflow. `id` is unique in its case. */
export interface Part {
  readonly id: number;
  readonly type: (typeof LEAVES)[number] | keyof typeof SIZES | 'continue';
  readonly parts: readonly Part[];
}

/**
 * Calls of an effect. Each input has the run's newest signal. `callWithKey` names its key, `again` is used twice, and `early`
 * changes its input afterwards.
 */
export const CALLS = ['call', 'callWithKey', 'callWithTime', 'callWithStack', 'again', 'early'] as const;
export const TIMERS = ['sleep', 'sleepUntil', 'receive', 'receiveOdd'] as const;
/**
 * `ask` calls an entity. `join` waits for the run `other`, and `joinMain` for the run `main`. Clients start these two. `bug`
 * throws and `invalid` takes an invalid step, until the code is fixed.
 */
const LEAVES = [
  ...CALLS,
  ...TIMERS,
  'ask',
  'publish',
  'join',
  'joinMain',
  'throw',
  'bug',
  'invalid',
] as const;
/** The least and the greatest number of inner parts. `catchAll` also catches a cancellation. `neededChild` throws if it fails. */
const SIZES = {
  sequence: [0, 4],
  all: [0, 3],
  race: [1, 3],
  uncancellable: [1, 1],
  child: [1, 1],
  neededChild: [1, 1],
  catch: [2, 2],
  catchAll: [2, 2],
  finally: [2, 2],
} as const;

const ACTIONS = {
  answer: 14,
  giveUp: 2,
  signal: 5,
  signalToWrongCode: 1,
  cancel: 2,
  cancelAgain: 1,
  terminate: 1,
  erase: 1,
  resume: 5,
  backUp: 1,
  restore: 2,
} as const;

export interface Action {
  readonly type: keyof typeof ACTIONS;
  /** Chooses the run or the step, and is the value of an answer or a signal. */
  readonly choice: number;
  /** The messages between runs stay under way until after the next action. */
  readonly isHasty: boolean;
}

export interface Case {
  readonly main: Part;
  readonly schedule: readonly Action[];
  readonly readsLate: boolean;
}

export const OTHER: Part = { id: 0, type: 'receive', parts: [] };

export function isOneOf(types: readonly Part['type'][], { type }: Part): boolean {
  return types.includes(type);
}

export function partsIn(part: Part): readonly Part[] {
  return [part, ...part.parts.flatMap(partsIn)];
}

/** The id of the run for which a part waits, if it is a child step. */
export function childOf({ type, id }: Part): string | undefined {
  if (type === 'child' || type === 'neededChild') return `child-${id}`;
  return type === 'join' ? 'other' : type === 'joinMain' ? 'main' : undefined;
}

export function bodyOf(main: Part, run: string): Part {
  if (run === 'main' || run === 'other') return run === 'main' ? main : OTHER;
  return partsIn(main).find((part) => childOf(part) === run)?.parts[0] as Part;
}

export function showPart({ type, id, parts }: Part): string {
  return `${type}#${id}${parts.length === 0 ? '' : `(${parts.map(showPart).join(', ')})`}`;
}

function partOf(type: Part['type'], ...parts: readonly Part[]): Part {
  return { id: 0, type, parts };
}

function numbered(main: Part): Part {
  let last = 0;
  const visit = ({ type, parts }: Part): Part => ({ id: (last += 1), type, parts: parts.map(visit) });
  return visit(main);
}

/** @param without the types of parts and actions to leave out. */
export function cases(without: readonly string[] = []): fc.Arbitrary<Case> {
  const allowed = <Type extends string>(types: readonly Type[]): Type[] =>
    types.filter((type) => !without.includes(type));
  // An error before the first step only refuses the start, so most errors follow a step.
  const late = allowed(['bug', 'bug', 'bug', 'throw']).map((type) =>
    partOf('sequence', partOf('sleep'), partOf(type)),
  );
  const leaves = allowed([...LEAVES, 'call', 'call', 'call', 'receive', 'sleep']).map((type) => partOf(type));
  const leaf = fc.constantFrom(...leaves, ...late, partOf('sequence', partOf('receive'), partOf('call')));
  const body = (inner: fc.Arbitrary<Part>): fc.Arbitrary<Part> =>
    fc.oneof(
      { weight: 6, arbitrary: inner },
      fc.tuple(inner, inner).map((both) => partOf('continue', ...both)),
    );
  const groups = allowed([
    ...(Object.keys(SIZES) as (keyof typeof SIZES)[]).filter(
      (type) => type !== 'neededChild' || !(without.includes('child') || without.includes('throw')),
    ),
    'all',
    'race',
    'child',
    'finally',
  ]);
  const around = (inner: fc.Arbitrary<Part>): fc.Arbitrary<Part> =>
    fc.oneof(
      ...groups.map((type) =>
        fc
          .array(type === 'child' ? body(inner) : inner, {
            minLength: SIZES[type][0],
            maxLength: SIZES[type][1],
          })
          .map((parts) => partOf(type, ...parts)),
      ),
    );
  // An error beside open steps has the most rules, and is rare by chance.
  const troubled = (inner: fc.Arbitrary<Part>): fc.Arbitrary<Part> =>
    late.length === 0 || without.includes('all')
      ? inner
      : fc
          .tuple(fc.constantFrom(...late), leaf, inner, leaf)
          .map(([error, one, two, last]) =>
            partOf('all', error, one, two, without.includes('child') ? last : partOf('child', last)),
          );
  const nested = (depth: number): fc.Arbitrary<Part> =>
    depth === 0
      ? leaf
      : fc.oneof({ withCrossShrink: true }, { weight: 2, arbitrary: leaf }, troubled(leaf), {
          weight: depth + 1,
          arbitrary: around(nested(depth - 1)),
        });
  const types = Object.entries(ACTIONS).flatMap(([type, weight]) =>
    Array<Action['type']>(weight).fill(type as Action['type']),
  );
  const action = fc.record({
    type: fc.noBias(fc.constantFrom(...allowed(types))),
    choice: fc.nat(59),
    isHasty: fc.constantFrom(false, false, false, true),
  });
  return fc.record({
    main: fc
      .noBias(body(fc.oneof({ weight: 4, arbitrary: around(nested(3)) }, troubled(nested(1)))))
      .map(numbered),
    schedule: fc.noBias(fc.array(action, { maxLength: 30, size: 'max' })),
    readsLate: without.includes('readsLate') ? fc.constant(false) : fc.boolean(),
  });
}
