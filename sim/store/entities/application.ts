/**
 * What the user's properties over all entities and fakes see. A message is handled only after its sender has committed, so the
 * state after each commit is a consistent cut.
 */

import { stateInRecord } from '../../../core/entities/handle.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { parseEntityKey } from '../../../core/operations/entity-command.js';
import { statusOf, type Run } from '../../../core/workflows/run-state.js';
import type { View } from '../../system/check-runner.js';
import { checksIn, type Check, type CheckKind } from '../../system/checks.js';
import { callAuthored } from '../../world/authored.js';

/** The state of the application that the properties of `entitySystem` see. They must not change it. */
export interface EntityWorld {
  /** The state of each entity of a type, by its id. */
  readonly states: <State>(type: { readonly name: string; readonly initial: State }) => Map<string, State>;
  readonly fake: <Fake>(effect: { readonly name: string; readonly fake: { readonly initial: Fake } }) => Fake;
  /** Whether no message, call, attempt of an effect or workflow is in progress. */
  readonly isQuiet: boolean;
  /** Whether any entity has a timer that has not fired yet. */
  readonly hasTimers: boolean;
}

/** Properties by name. A property may return a string instead of `false`, to say what is wrong. */
export type WorldProperties = Readonly<Record<string, (world: EntityWorld) => boolean | string>>;

export type WorldChecks = { readonly [Kind in CheckKind]?: WorldProperties };

export function worldChecksIn(kind: CheckKind, properties: WorldProperties | undefined): readonly Check[] {
  return checksIn(kind, properties).map((check) =>
    kind === 'sometimes' ? check : { ...check, what: 'the property' },
  );
}

export interface Application {
  committed(entity: Entity, key: string, record: EntityRecord): void;
  /** Whether every workflow that has started has ended. */
  isFinished(): boolean;
  view(isQuiet: boolean, hasTimers: boolean): View;
}

interface Committed {
  readonly entity: Entity;
  readonly record: EntityRecord;
}

interface Copy {
  /** By the name of a type, and by id. */
  readonly states: ReadonlyMap<string, Map<string, unknown>>;
  /** The records that `states` still lacks, by entity key. */
  readonly changed: Map<string, Committed>;
}

/** @param fakeOf returns the state of an effect's fake (its simulated outside service); undefined if the system has no such effect. */
export function createApplication(
  entities: readonly Entity[],
  fakeOf: (name: string) => unknown,
  effects: readonly { readonly name: string }[] = [],
): Application {
  const committed = new Map<string, Committed>();
  /** Each check has its own states. The entry of `null` is that of the simulator. */
  const copies = new Map<Check | null, Copy>();
  const running = new Set<string>();

  /** States are decoded only when they are needed. */
  function statesOf(reader: Check | null): Copy['states'] {
    const copy = copies.get(reader) ?? {
      states: new Map(entities.map(({ name }) => [name, new Map<string, unknown>()])),
      changed: new Map(committed),
    };
    copies.set(reader, copy);
    const { states, changed } = copy;
    for (const [key, { entity, record }] of changed) {
      const { name, id } = parseEntityKey(key);
      const newest = entities.find((each) => each.name === name) ?? entity;
      const state =
        record.state === null ? undefined : callAuthored('the codec', () => stateInRecord(newest, record));
      const run = entity.isWorkflow ? (state as Run | undefined) : undefined;
      const status = run && statusOf(run);
      // A failed run of a workflow can be resumed, so it counts as unfinished.
      if (status === 'running' || status === 'failed') running.add(key);
      else running.delete(key);
      const isUnstarted = run !== undefined && status === undefined;
      if (state === undefined || isUnstarted) states.get(name)?.delete(id);
      else states.get(name)?.set(id, state);
    }
    changed.clear();
    return states;
  }

  function known<Value>(value: unknown, name: string | undefined): Value {
    if (name === undefined) throw new Error('give the entity or effect itself, and not its name');
    if (value === undefined) throw new Error(`"${name}" is not among the parts of entitySystem`);
    return value as Value;
  }

  function worldOf(check: Check, isQuiet: boolean, hasTimers: boolean): EntityWorld {
    const states = statesOf(check);
    return {
      states: ({ name }) => known(states.get(name), name),
      fake: ({ name }) => known(fakeOf(name), name),
      isQuiet: isQuiet && running.size === 0,
      hasTimers,
    };
  }

  return {
    committed(entity, key, record) {
      committed.set(key, { entity, record });
      for (const { changed } of copies.values()) changed.set(key, { entity, record });
    },
    isFinished() {
      statesOf(null);
      return running.size === 0;
    },
    view: (isQuiet, hasTimers) => ({
      parameters: ['world'],
      given: (check) => [worldOf(check, isQuiet, hasTimers)],
      inspected: (check) => [
        {
          ...worldOf(check, isQuiet, hasTimers),
          states: [...statesOf(check).values()],
          fake: effects.map(({ name }) => fakeOf(name)),
        },
      ],
    }),
  };
}
