/** The states of the model of a one-round commit. Equal partitions and equal coordinators are one object, whose steps are cached. */

import type { Timestamp } from '../../../../../../core/clock/hybrid-clock.js';
import type { GroupId } from '../../../../../../core/machine/units.js';
import type { Outcome } from '../../../../../../core/operations/command.js';
import type {
  MemberDecision,
  TransactionId,
  TransactionOperation,
} from '../../../../../../core/operations/transaction-command.js';
import type { PartitionState } from '../../../../../../core/partition/partition.js';
import type { Verdict } from '../../../../../../core/transactions/commit-state.js';
import type { OneRoundCommit } from '../../../../../../core/transactions/one-round/state.js';
import type { Vote } from '../../../../../../core/transactions/votes.js';

export interface World {
  readonly coordinator: Coordinator;
  /** Partition n is at index n - 1. */
  readonly parts: readonly Part[];
  /** The answers that are on their way to the coordinator, by the place of their participant. */
  readonly delayed: readonly (Outcome | undefined)[];
  /** How many more faults the coordinator may meet. */
  readonly faults: number;
  /** The text of an assertion of the core that has failed. */
  readonly broken?: string;
}

export interface Coordinator {
  readonly id: number;
  readonly commit: OneRoundCommit;
  /** What the caller of each member was told. */
  readonly told: readonly (Verdict | undefined)[];
  /** The newest request to each participant. */
  readonly asked: readonly TransactionOperation[];
  /** All requests so far. */
  readonly sent: readonly TransactionOperation[];
}

export interface Part {
  readonly id: number;
  readonly group: GroupId;
  readonly state: PartitionState;
  /** The commit is older than the retry window. */
  readonly isOld: boolean;
  /** Every vote that a resolver could have heard from this partition so far. */
  readonly votes: readonly Vote[];
  /** Its vote when it placed write intents, and the members that got them; undefined until then. */
  readonly placed: { readonly vote: Vote; readonly numbers: readonly number[] } | undefined;
}

export const COMMIT = '1.1.0.run' as TransactionId;

/** The member with this number writes one key in each of its partitions. */
export const keyOf = (number: number, group: number) => `k${number}-${group}`;

export const timeIn = (group: number) => ({ node: group, wall: 1_000 * group, counter: 0 }) as Timestamp;

export const partOf = ({ parts }: World, group: GroupId) => parts[group - 1] as Part;

const tables: Map<unknown, unknown>[] = [];

/** A cache that lasts until `clearTables`. */
export function table<Key, Value>(): Map<Key, Value> {
  const made = new Map<Key, Value>();
  tables.push(made);
  return made;
}

/** Frees the memory of all explorations so far. Their models cannot be used again. */
export function clearTables(): void {
  for (const each of tables) each.clear();
}

/**
 * Returns a function that gives one object, with an `id` of its own, for all values that behave alike.
 *
 * @param essenceOf leaves out what cannot affect a later step or a property.
 */
export function interning<Value extends object>(
  essenceOf: (value: Value) => unknown,
): (value: Value) => Value & { readonly id: number } {
  const known = table<string, Value & { readonly id: number }>();
  return (value) => {
    const text = JSON.stringify(essenceOf(value), withoutOrder);
    if (!known.has(text)) known.set(text, { ...value, id: known.size });
    return known.get(text) as Value & { readonly id: number };
  };
}

/** The order of a list of decisions means nothing, nor does which members share an item. */
function withoutOrder(field: string, value: unknown): unknown {
  if (field !== 'decisions' || value === undefined) return value;
  return (value as readonly MemberDecision[])
    .flatMap(({ members, ...rest }) => members.map((number) => ({ number, ...rest })))
    .sort((a, b) => a.number - b.number);
}

/** Caches a pure function by the identity of its arguments. */
export function cached<First extends object, Second, Result>(
  work: (first: First, second: Second) => Result,
): (first: First, second: Second) => Result {
  const all = new WeakMap<First, Map<Second, Result>>();
  return (first, second) => {
    let results = all.get(first);
    if (results === undefined) all.set(first, (results = new Map()));
    if (!results.has(second)) results.set(second, work(first, second));
    return results.get(second) as Result;
  };
}

const texts = new WeakMap<object, string>();
const values = table<string, object>();

/** One object for all equal requests, votes or answers. */
export function shared<Value extends object>(value: Value): Value {
  const text = textOf(value);
  if (!values.has(text)) values.set(text, value);
  return values.get(text) as Value;
}

const numbers = table<object, number>();

/** A number that identifies a `shared` value. */
export function numberOf(value: object): number {
  if (!numbers.has(value)) numbers.set(value, numbers.size);
  return numbers.get(value) as number;
}

export function textOf(value: object): string {
  if (!texts.has(value)) texts.set(value, JSON.stringify(value));
  return texts.get(value) as string;
}

/** The set with more items, in an order that does not depend on when they were added. */
export function union<Item extends object>(set: readonly Item[], more: readonly Item[]): readonly Item[] {
  return [...new Set([...set, ...more.map(shared)])].sort((a, b) => (textOf(a) < textOf(b) ? -1 : 1));
}
