/** What a run of entities has reached, and what a sweep says about the rest. */

import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { kindOfMessage } from './kinds.js';

export interface EntityCoverage {
  committed(entity: Entity, key: string, before: EntityRecord, record: EntityRecord): void;
  /** For each kind of timer that was set: whether one has fired. */
  timers(): Readonly<Record<string, boolean>>;
}

const IDLE = ' changes nothing';
const WORKS = ' changes the state';
const GROWS = ': the state only grows';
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
      const effect = record.error !== '' ? ' fails' : isSame && !acts ? IDLE : WORKS;
      reach(`${name}: ${record.timer === 0 ? '' : 'timer '}${type}${effect}`);
      if (before.version !== 0 && before.version !== record.version) reach(`${name}: a state is migrated`);
      if (record.timer !== 0) timers[`the timer ${type} of ${name}`] = true;
      for (const { number, message } of record.timers)
        if (number > before.timersSet) timers[`the timer ${kindOf(message)} of ${name}`] ??= false;
      noteSize(entity, key, record.state?.length ?? 0);
    },
  };
}

const LEVELS = ': the size of the state levels off';

/** @param reached in how many seeds each feature was reached. */
export function entityRemarks(
  entities: readonly Entity[],
  reached: Readonly<Record<string, number>>,
): readonly string[] {
  const features = Object.keys(reached).filter((feature) => !feature.includes(' · '));
  const silent = entities.filter(({ name }) => !features.some((feature) => feature.startsWith(`${name}: `)));
  const idle = features
    .filter((feature) => feature.endsWith(IDLE))
    .map((feature) => feature.slice(0, -IDLE.length))
    .filter((kind) => reached[kind + WORKS] === undefined);
  const growing = entities.filter(({ name }) => name + GROWS in reached && !(name + LEVELS in reached));
  return [
    ...(silent.length === 0 ? [] : [`never got a message: ${silent.map(({ name }) => name).join('; ')}`]),
    ...(idle.length === 0 ? [] : [`never changed anything: ${idle.join('; ')}`]),
    ...growing.map(
      ({ name, maxBytes }) =>
        `warning: the state of "${name}" only grows, and its messages fail at ${maxBytes} bytes: remove old parts, or split it over entities`,
    ),
  ];
}
