/** Entities in the simulator: the nodes that host them in production, clients that send their messages, and the checks. */

import { forEachLoaded } from '../../../core/collections/paged-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import {
  entityNamed,
  isEntity,
  problemWithEntities,
  type AnyEntity,
  type Entity,
  type TimeLimit,
} from '../../../core/machine/entity.js';
import { nodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { isReference } from '../../../core/partition/value-reference.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { failureOptionsOf, type FailureOptions } from '../../system/accept.js';
import { namesIn } from '../../system/checks.js';
import { mistakesOfChecks, withMistakes } from '../../system/definition-mistakes.js';
import { guardOutside } from '../../system/impurity.js';
import type { AnySystem, HintedSystem, System } from '../../system/system.js';
import { nodeOptionsOf } from '../node-options.js';
import { keyValueSystem } from '../system.js';
import { keyValueSubject } from '../trace/key-value-subject.js';
import { entityAbstraction } from './abstraction.js';
import { ENTITIES_FORM, HANDLERS_FORM } from './form.js';
import { isolated, outermostOnly, showEncoded, spedUp } from './handlers.js';
import {
  ENTITY_PROFILES,
  PLACES,
  entityRules,
  entityStorm,
  needsCluster,
  stormWithoutCluster,
  type EntityScenario,
  type EntitySettings,
  type EntityShape,
} from './scenario.js';
import { isEffect, type AnyEffect } from '../../../core/machine/effect.js';
import type { WorldProperties } from './application.js';
import { problemWithSystemOptions } from './definition-checks.js';
import { beginWithoutCluster } from './driver.js';
import { countEarlierVersions, firstEntities, problemWithPrevious } from './earlier-versions.js';
import { problemWithKinds } from './expected-kinds.js';
import { beginOnCluster } from './on-cluster.js';
import { entityRemarks } from './remarks.js';
import { handlerSubject } from './handler-subject.js';
import { handlerWork, smallerEntities, smallStorms } from './smaller.js';
import { handlerMachine } from './without-cluster.js';

/** The result of `entitySystem`: a system for `check`, `runSystem` and `--system`. */
export type EntitySystem = System<EntitySettings, NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

/** The options of `entitySystem`. */
export interface EntitySystemOptions extends FailureOptions {
  /** Older versions of some of the entities. Nodes begin with these, and are upgraded one by one during the run. Of several versions of an entity, each seed takes one. */
  readonly previous?: readonly AnyEntity[];
  /** The properties that must hold after every commit, by name. */
  readonly always?: WorldProperties;
  /** The properties that must hold at the end of a run, when no message or call is under way. */
  readonly eventually?: WorldProperties;
  /** The goals that must hold after some commit of a sweep. */
  readonly sometimes?: WorldProperties;
  /** The properties that must hold at the end of a run, also if a workflow still waits. */
  readonly atEnd?: WorldProperties;
  /** By the name of an entity: all kinds of its messages and timers. A sweep names those that it never reached. */
  readonly kinds?: Readonly<Record<string, readonly string[]>>;
  /**
   * The approximate number of client messages in a run on the simulated cluster. A run without the cluster has 2 to 10 times as
   * many. The default is 200.
   */
  readonly operations?: number;
  /** Whether a handler may throw or exceed its size limit. By default that fails the run. */
  readonly mayFail?: boolean;
  /** Whether runs of workflows are cancelled. By default, they are once a run has waited in a `try` whose `finally` block makes a step. */
  readonly cancels?: boolean;
  /** Interrupts a handler that does not return. */
  readonly timeLimit?: TimeLimit;
}

/**
 * Makes a system that runs entities on a simulated cluster, with all checks.
 *
 * @throws TypeError when the entities cannot be simulated, with what to add.
 */
export function entitySystem(
  parts: readonly (AnyEntity | AnyEffect)[],
  options: EntitySystemOptions = {},
): EntitySystem {
  const wrongOption = problemWithSystemOptions(options);
  if (wrongOption !== undefined) throw new TypeError(`entitySystem: ${wrongOption}`);
  const previous = (options.previous ?? []) as readonly Entity[];
  const entities = parts.filter(isEntity);
  const effects = parts.filter(isEffect);
  const problem =
    problemWithEntities(parts) ??
    problemWithPrevious(previous) ??
    whyNotSimulated(entities, previous, options);
  if (problem !== undefined) throw new TypeError(problem);
  const name = entities.map((entity) => entity.name).join(', ');
  const upgrades = previous.length > 0;
  const workflows = entities.filter(({ isWorkflow }) => isWorkflow).map((entity) => entity.name);
  const shape = {
    name,
    upgrades,
    earlierVersions: countEarlierVersions(previous),
    operations: options.operations,
    workflows,
    hasEffects: effects.length > 0,
  };
  const sweepStormOf = (of: EntityShape, seed: number): EntityScenario =>
    needsCluster(seed) ? entityStorm(of, seed) : stormWithoutCluster(of, seed);
  const deployedIn = ({ settings: { versionsBack = 1 } }: EntityScenario): readonly (readonly Entity[])[] =>
    upgrades ? [firstEntities(entities, previous, versionsBack), entities] : [entities];
  const versionsOf = (scenario: EntityScenario): readonly (readonly Entity[])[] =>
    deployedIn(scenario).map((types) => types.map((entity) => spedUp(entity, scenario.settings.speedUp)));
  const timeLimit = options.timeLimit && outermostOnly(options.timeLimit);
  const handlersOf = (scenario: EntityScenario): Parameters<typeof handlerSubject>[0] => ({
    machineOf: () => () => handlerMachine(deployedIn(scenario), timeLimit),
    leads: () => true,
    surround: guardOutside,
  });
  // A scenario runs either on store nodes or on the single state machine of `without-cluster.ts`. The cast is safe, because only
  // the matching checks read its states and messages.
  const machineOf: EntitySystem['machineOf'] = (scenario) => (node, version) => {
    if (scenario.settings.withoutCluster === true)
      return handlerMachine(deployedIn(scenario), timeLimit) as never;
    const types = versionsOf(scenario).at(version === 0 ? 0 : -1) ?? [];
    return createNode({
      ...nodeOptionsOf(scenario, node),
      entities: { types, effects, timeLimit: isolated(timeLimit) },
    });
  };
  const system: HintedSystem<EntitySettings, NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> = {
    ...keyValueSystem(),
    ...failureOptionsOf(options),
    name,
    storm: (seed) => entityStorm(shape, seed),
    sweepStorm: (seed) => sweepStormOf(shape, seed),
    flavours: [],
    toolHooks: {},
    profiles: [
      ...Object.entries(ENTITY_PROFILES).map(([profile, generic]) => ({
        name: profile,
        about: generic.about,
        storm: (seed: number) => entityStorm(shape, seed, generic),
      })),
      {
        name: 'cluster',
        ...PLACES.cluster,
        storm: (seed) => entityStorm(shape, seed),
      },
      {
        name: 'no-cluster',
        ...PLACES['no-cluster'],
        storm: (seed) => stormWithoutCluster(shape, seed),
      },
      ...(workflows.length === 0
        ? []
        : [
            {
              name: 'operator',
              ...PLACES.operator,
              storm: (seed: number) => sweepStormOf({ ...shape, isOperated: true }, seed),
            },
          ]),
    ],
    remarks: (reached) => entityRemarks({ entities, effects, kinds: options.kinds ?? {} }, reached),
    subjectFor: (scenario) =>
      scenario.settings.withoutCluster === true
        ? { ...handlerSubject(handlersOf(scenario), entities), form: HANDLERS_FORM }
        : undefined,
    ...(timeLimit && { timeLimit }),
    rules: entityRules(shape),
    sometimes: namesIn(options.sometimes),
    rareGoals: [],
    extraWork: handlerWork,
    smaller: smallerEntities,
    smallStorms: (scenario) => smallStorms(shape, scenario),
    surround: guardOutside,
    machineOf,
    subject: {
      ...keyValueSubject,
      form: ENTITIES_FORM,
      surround: guardOutside,
      machineOf: ({ scenario }, node, version) =>
        machineOf(scenario as EntityScenario)(nodeId(node), version),
      describeState: (node, state) => [
        ...keyValueSubject.describeState(node, state),
        ...describeEntities(entities, state as NodeState),
      ],
    },
    abstraction: entityAbstraction(name, entities, options) as unknown as AnySystem,
    entities,
    effects,
    begin: (scenario, context) =>
      scenario.settings.withoutCluster === true
        ? (beginWithoutCluster(scenario, context, {
            versions: deployedIn(scenario),
            effects,
            options,
          }) as never)
        : beginOnCluster(scenario, context, { versions: versionsOf(scenario), effects, options }),
  };
  return withMistakes(
    system,
    mistakesOfChecks([
      ...entities.map((entity) => [`"${entity.name}"`, entity] as const),
      ['entitySystem', options],
    ]),
  );
}

const MAX_OPERATIONS = 10_000;

function whyNotSimulated(
  entities: readonly Entity[],
  previous: readonly Entity[],
  options: EntitySystemOptions,
): string | undefined {
  if (entities.length === 0) return 'entitySystem needs at least one entity';
  const { operations = 1, kinds = {} } = options;
  const wrongKinds = problemWithKinds(entities, kinds);
  if (wrongKinds !== undefined) return wrongKinds;
  if (!Number.isSafeInteger(operations) || operations < 1 || operations > MAX_OPERATIONS)
    return `operations must be a whole number from 1 to ${MAX_OPERATIONS}, but is ${operations}`;
  const isSilent = ({ messages }: Entity): boolean => messages === undefined;
  // At least one entity type must define `messages`, for the clients to send. If one version of a type defines it, so must the
  // other.
  const silent = entities.every(isSilent)
    ? entities[0]
    : previous
        .flatMap((old) => [old, entityNamed(entities, old.name) ?? old])
        .find((each, i, all) => isSilent(each) && !isSilent(all[i ^ 1] as Entity));
  if (silent !== undefined) {
    const fields = silent.isWorkflow ? 'start: fc.string()' : "type: fc.constant('Add'), work: fc.string()";
    return `the simulator does not know what to send to "${silent.name}". Add to its definition an arbitrary of fast-check, such as \`messages: fc.record({ ${fields} })\``;
  }
  const notOlder = previous.find(
    // A workflow may change without a new version. The sweep then tests whether the change breaks its open runs.
    ({ name, version, isWorkflow }) =>
      version - (isWorkflow ? 1 : 0) >= (entityNamed(entities, name)?.version ?? 0),
  );
  return notOlder === undefined
    ? undefined
    : `the previous "${notOlder.name}" needs an entity of that name with a higher \`version\``;
}

/** For the debugger: the entities as a node has applied them. */
function describeEntities(entities: readonly Entity[], state: NodeState): readonly string[] {
  const lines: string[] = [];
  radixForEach(state.groups, ({ partition }, group) =>
    forEachLoaded(
      partition.keys,
      '',
      (key, { value, revision }) => {
        const entity = entityNamed(entities, parseEntityKey(key).name);
        if (entity === undefined || value === null) return;
        const held = state.values && radixGet(state.values.groups, group)?.held;
        const bytes = isReference(value) ? held && radixGet(held, value.index)?.bytes : value;
        const record = bytes === undefined ? undefined : decodeEntityRecord(bytes);
        const shown =
          record?.ok === true
            ? `${showEncoded(entity, record.value.state, 600)}, ${record.value.timers.length} timers`
            : 'on the disk';
        lines.push(`  ${describeEntityKey(key)}, revision ${revision}: ${shown}`);
      },
      ({ count }) => lines.push(`  ${count} entities on the disk`) > 0,
    ),
  );
  return lines;
}
