/**
 * Checks the user's properties over all entities and fakes. A message is handled only after its sender has committed, so the
 * state after each commit is a consistent cut.
 */

import { stateInRecord } from '../../../core/entities/handle.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity } from '../../../core/machine/entity.js';
import { parseEntityKey } from '../../../core/operations/entity-command.js';
import { statusOf, type Run } from '../../../core/workflows/run-state.js';
import { checksIn, demand, resultOf, type CheckKind } from '../../system/checks.js';
import type { Inspector } from '../../system/inspector.js';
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

export interface Application {
  committed(entity: Entity, key: string, record: EntityRecord): void;
  /** Whether every workflow that has started has ended. */
  isFinished(): boolean;
  /** @throws PropertyBroken with the name of the property. */
  check(properties: WorldProperties | undefined, isQuiet: boolean, hasTimers: boolean): void;
  /** Whether a `sometimes` holds now. @throws PropertyBroken */
  reaches(name: string, holds: WorldProperties[string], isQuiet: boolean, hasTimers: boolean): boolean;
}

/** @param fakeOf returns the state of an effect's fake (its simulated outside service); undefined if the system has no such effect. */
export function createApplication(
  entities: readonly Entity[],
  fakeOf: (name: string) => unknown,
  inspector?: Inspector,
): Application {
  const states = new Map(entities.map(({ name }) => [name, new Map<string, unknown>()]));
  /** The records that were committed since the last check, by entity key. Their states are decoded only when they are needed. */
  const changed = new Map<string, { readonly entity: Entity; readonly record: EntityRecord }>();
  const running = new Set<string>();

  function catchUp(): void {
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
  }

  function known<Value>(value: unknown, name: string): Value {
    if (value === undefined) throw new Error(`"${name}" is not among the parts of entitySystem`);
    return value as Value;
  }

  function worldOf(isQuiet: boolean, hasTimers: boolean): EntityWorld {
    catchUp();
    return {
      states: ({ name }) => known(states.get(name), name),
      fake: ({ name }) => known(fakeOf(name), name),
      isQuiet: isQuiet && running.size === 0,
      hasTimers,
    };
  }

  return {
    reaches: (name, holds, isQuiet, hasTimers) =>
      resultOf({ kind: 'sometimes', name }, () => holds(worldOf(isQuiet, hasTimers))) === true,
    committed: (entity, key, record) => void changed.set(key, { entity, record }),
    isFinished() {
      catchUp();
      return running.size === 0;
    },
    check(properties, isQuiet, hasTimers) {
      if (properties === undefined) return;
      const world = worldOf(isQuiet, hasTimers);
      for (const [name, holds] of checksIn(properties)) {
        inspector?.see({ name: `the property "${name}"`, parameters: ['world'] }, holds, [
          { ...world, states: [...states.values()] },
        ]);
        demand({ kind: 'always', name, what: 'the property' }, () => holds(world));
      }
    },
  };
}
