/** Records the coverage points of a run of entities. `remarks.ts` reads them. */

import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { kindOfMessage } from './kinds.js';

export interface EntityCoverage {
  committed(entity: Entity, key: string, before: EntityRecord, record: EntityRecord): void;
  /** For each kind of timer that was set: whether one has fired. */
  timers(): Readonly<Record<string, boolean>>;
  /** The warnings about kinds of message that never had an effect, and about states that only grow. See `Outcome.doubts`. */
  doubts(): Readonly<Record<string, number>>;
}

export const IDLE = ' changes nothing';
export const WORKS = ' changes the state';
export const ANSWERS = ' gives different replies';
export const FAILS = ' fails';
export const AWAITS_SIGNAL = ': waits for a signal';
/** The number of messages between two measurements of a state's size. */
const SIZE_EVERY = 100;
const SIZES = 4;
/**
 * A kind of message is reported as useless only after this many messages of it had no effect. A rare message may have none by
 * chance, and a random word that was mistaken for a kind comes only once or twice.
 */
const IDLE_TIMES = 5;

/** The effects of the messages of one kind in a run. */
interface Use {
  readonly firstReply: EntityRecord['reply'];
  idle: number;
  isUseful: boolean;
}

function hasEffect({ codec, initial }: Entity, before: EntityRecord, record: EntityRecord): boolean {
  // The first message stores the initial state, which does not count as a change.
  const found = before.state ?? (record.state === null ? null : codec.encode(initial));
  return (
    !valuesEqual(found, record.state) ||
    record.timersSet !== before.timersSet ||
    record.timers.length < before.timers.length - Number(record.timer !== 0) ||
    record.events !== undefined ||
    (record.outbox?.at(-1)?.id ?? '') > (before.outbox?.at(-1)?.id ?? '')
  );
}

export function createCoverage(reach: (feature: string) => void): EntityCoverage {
  const timers: Record<string, boolean> = {};
  const sizes = new Map<string, { count: number; readonly noted: number[] }>();
  const uses = new Map<string, Use>();
  /** By the warning about a type: 1 if the size of some state has levelled off. */
  const growth: Record<string, number> = {};

  /** A kind of message that gets different replies is a query, and so is useful without changing the state. */
  function noteUse(kind: string, { reply }: EntityRecord, effect: string): void {
    const use = uses.get(kind) ?? { firstReply: reply, idle: 0, isUseful: false };
    uses.set(kind, use);
    if (effect === WORKS) use.isUseful = true;
    if (effect !== IDLE || use.isUseful) return;
    use.idle += 1;
    use.isUseful = !valuesEqual(use.firstReply, reply);
    if (use.isUseful) reach(kind + ANSWERS);
  }

  function noteSize({ name, maxBytes }: Entity, key: string, bytes: number): void {
    const known = sizes.get(key) ?? { count: 0, noted: [] };
    sizes.set(key, known);
    known.count += 1;
    if (known.count % SIZE_EVERY !== 0 || known.noted.push(bytes) < SIZES) return;
    const { noted } = known;
    const gains = noted.slice(1).map((size, i) => size - (noted[i] as number));
    // The threshold keeps a counter that gains digits from counting as growth.
    const grows = gains.slice(-SIZES).every((gain) => gain >= SIZE_EVERY / 2);
    const text = `the state of "${name}" only grows, and its messages fail at ${maxBytes} bytes: remove old parts, or split it over entities`;
    growth[text] = Math.max(growth[text] ?? 0, Number(!grows));
  }

  return {
    timers: () => timers,
    doubts: () => ({
      ...growth,
      ...Object.fromEntries(
        [...uses]
          .filter(([, { idle, isUseful }]) => isUseful || idle >= IDLE_TIMES)
          .map(([kind, { isUseful }]) => [
            `"${kind}" never changed anything. Check its spelling, and that \`messages\` leads to a state in which it acts, or run more seeds`,
            Number(isUseful),
          ]),
      ),
    }),
    committed(entity, key, before, record) {
      const { name } = entity;
      const kindOf = (message: Uint8Array): string => kindOfMessage(entity, message).name;
      const type = kindOf(record.message);
      const effect = record.error !== '' ? FAILS : hasEffect(entity, before, record) ? WORKS : IDLE;
      const handled = `${name}: ${record.timer === 0 ? '' : 'timer '}${type}`;
      reach(handled + effect);
      // A workflow has no handler that could overlook a message.
      if (!entity.isWorkflow) noteUse(handled, record, effect);
      if (before.version !== 0 && before.version !== record.version) reach(`${name}: a state is migrated`);
      if (record.timer !== 0) timers[`the timer ${type} of ${name}`] = true;
      for (const { number, message } of record.timers) {
        if (number <= before.timersSet) continue;
        const kind = kindOf(message);
        timers[`the timer ${kind} of ${name}`] ??= false;
        if (entity.isWorkflow && kind === 'Timeout') reach(name + AWAITS_SIGNAL);
      }
      noteSize(entity, key, record.state?.length ?? 0);
    },
  };
}
