/** What a run of entities has reached. `remarks.ts` reads these features. */

import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { kindOfMessage } from './kinds.js';

export interface EntityCoverage {
  committed(entity: Entity, key: string, before: EntityRecord, record: EntityRecord): void;
  /** For each kind of timer that was set: whether one has fired. */
  timers(): Readonly<Record<string, boolean>>;
}

export const IDLE = ' changes nothing';
export const WORKS = ' changes the state';
export const FAILS = ' fails';
export const GROWS = ': the state only grows';
export const LEVELS = ': the size of the state levels off';
export const AWAITS_SIGNAL = ': waits for a signal';
/** The size of a state is noted after every so many messages. */
const SIZE_EVERY = 100;
const SIZES = 4;

export function createCoverage(reach: (feature: string) => void): EntityCoverage {
  const timers: Record<string, boolean> = {};
  const sizes = new Map<string, { count: number; readonly noted: number[] }>();

  function noteSize({ name }: Entity, key: string, bytes: number): void {
    const known = sizes.get(key) ?? { count: 0, noted: [] };
    sizes.set(key, known);
    known.count += 1;
    if (known.count % SIZE_EVERY !== 0 || known.noted.push(bytes) < SIZES) return;
    const { noted } = known;
    const gains = noted.slice(1).map((size, i) => size - (noted[i] as number));
    // A number that gets more digits does not count.
    reach(`${name}${gains.slice(-SIZES).every((gain) => gain >= SIZE_EVERY / 2) ? GROWS : LEVELS}`);
  }

  return {
    timers: () => timers,
    committed(entity, key, before, record) {
      const { name } = entity;
      const kindOf = (message: Uint8Array): string => kindOfMessage(entity, message).name;
      const type = kindOf(record.message);
      const isSame = valuesEqual(before.state, record.state) && record.timersSet === before.timersSet;
      const acts =
        record.events !== undefined || (record.outbox?.at(-1)?.id ?? '') > (before.outbox?.at(-1)?.id ?? '');
      const effect = record.error !== '' ? FAILS : isSame && !acts ? IDLE : WORKS;
      reach(`${name}: ${record.timer === 0 ? '' : 'timer '}${type}${effect}`);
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
