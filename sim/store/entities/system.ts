/** Entities in the simulator: the nodes that host them in production, clients that send their messages, and the checks. */

import { forEachLoaded } from '../../../core/collections/paged-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import {
  entityNamed,
  problemWithEntities,
  type AnyEntity,
  type Entity,
  type TimeLimit,
} from '../../../core/machine/entity.js';
import { nodeId, type NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { isReference } from '../../../core/partition/value-reference.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { guardOutside } from '../../system/impurity.js';
import type { AnySystem, RunContext, System } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { startClients, type Clients } from '../../workload/clients.js';
import { failureBy } from '../../world/world.js';
import { createKeyPages } from '../check/key-pages.js';
import { keepsToDrift } from '../leases.js';
import { hearOrder, spaceReport, toCommand } from '../members.js';
import { nodeOptionsOf } from '../node-options.js';
import { checkConvergence, describeReplicas, hashFinal, type NodeWorld } from '../replicas.js';
import { keyValueSystem } from '../system.js';
import { keyValueSubject } from '../trace/key-value-subject.js';
import { entityAbstraction } from './abstraction.js';
import { watchCommits } from './commits.js';
import { isolated, showEncoded, spedUp } from './handlers.js';
import { entityLoad, type EntityCall } from './load.js';
import { createEntityRules } from './rules.js';
import {
  ENTITY_PROFILES,
  entityRules,
  entityStorm,
  smallerEntities,
  type EntityScenario,
  type EntitySettings,
} from './scenario.js';

export type EntitySystem = System<EntitySettings, NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

/** The options of `entitySystem`. */
export interface EntitySystemOptions {
  /** Older versions of some of the entities. Nodes begin with these, and are upgraded one by one during the run. */
  readonly previous?: readonly AnyEntity[];
  /** A handler may throw or exceed its size limit. By default that is a failure of the run. */
  readonly mayFail?: boolean;
  /** Interrupts a handler that does not return. */
  readonly timeLimit?: TimeLimit;
}

/**
 * Makes a system that runs entities on a simulated cluster, with all checks.
 *
 * @throws TypeError when the entities cannot be simulated, with what to add.
 */
export function entitySystem(given: readonly AnyEntity[], options: EntitySystemOptions = {}): EntitySystem {
  const entities = given as readonly Entity[];
  const previous = (options.previous ?? []) as readonly Entity[];
  const problem =
    problemWithEntities(entities) ?? problemWithEntities(previous) ?? whyNotSimulated(entities, previous);
  if (problem !== undefined) throw new TypeError(problem);
  const name = entities.map((entity) => entity.name).join(', ');
  const upgrades = previous.length > 0;
  const oldest = entities.map((entity) => entityNamed(previous, entity.name) ?? entity);
  const versionsOf = ({ settings }: EntityScenario): readonly (readonly Entity[])[] =>
    (upgrades ? [oldest, entities] : [entities]).map((types) =>
      types.map((entity) => spedUp(entity, settings.speedUp)),
    );
  const machineOf: EntitySystem['machineOf'] = (scenario) => (node, version) => {
    const types = versionsOf(scenario).at(version === 0 ? 0 : -1) ?? [];
    return createNode({
      ...nodeOptionsOf(scenario, node),
      entities: { types, timeLimit: isolated(options.timeLimit) },
    });
  };
  return {
    ...keyValueSystem(),
    name,
    storm: (seed) => entityStorm(name, seed, upgrades),
    flavours: [],
    profiles: Object.entries(ENTITY_PROFILES).map(([profile, generic]) => ({
      name: profile,
      about: generic.about,
      storm: (seed) => entityStorm(name, seed, upgrades, generic),
    })),
    rules: entityRules,
    sometimes: [],
    smaller: smallerEntities,
    surround: guardOutside,
    machineOf,
    subject: {
      ...keyValueSubject,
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
    begin: (scenario, context) => begin(scenario, context, versionsOf(scenario), options),
  };
}

function whyNotSimulated(entities: readonly Entity[], previous: readonly Entity[]): string | undefined {
  if (entities.length === 0) return 'entitySystem needs at least one entity';
  const silent = [...entities, ...previous].find(({ messages }) => messages === undefined);
  if (silent !== undefined) {
    return `the simulator does not know what to send to "${silent.name}". Add to its definition an arbitrary of fast-check, such as \`messages: fc.record({ type: fc.constant('Add'), work: fc.string() })\``;
  }
  const notOlder = previous.find(
    ({ name, version }) => version >= (entityNamed(entities, name)?.version ?? 0),
  );
  return notOlder === undefined
    ? undefined
    : `the previous "${notOlder.name}" needs an entity of that name with a higher \`version\``;
}

function begin(
  scenario: EntityScenario,
  context: RunContext,
  versions: readonly (readonly Entity[])[],
  { mayFail = false }: EntitySystemOptions,
): ReturnType<EntitySystem['begin']> {
  const { speedUp } = scenario.settings;
  const rules = createEntityRules(
    { versions, speedUp, mayFail, areClocksSound: keepsToDrift(scenario) },
    context,
  );
  const pages = createKeyPages();
  const commits = watchCommits(rules.committed, () => context.nowUs());
  let nodes: NodeWorld['nodes'] = [];
  let clients: Clients<EntityCall, true> | undefined;
  /** When the clients had finished. Timers may go on for ever, so the run waits only for what was there by then. */
  let end: { readonly atUs: number; readonly applied: readonly (readonly [number, number])[] } | undefined;
  const hasApplied = (id: NodeId, group: number, index: number): boolean => {
    const state = nodes[id - 1]?.state;
    return state !== undefined && (radixGet(state.groups, group)?.partition.applied ?? 0) >= index;
  };
  return {
    observer: {
      started: (_node, _boot, { effects }) => pages.note(effects),
      stepped(node, before, _turn, step) {
        pages.note(step.effects);
        commits.stepped(node, before, step.state);
      },
      synced: () => undefined,
      crashed: () => undefined,
    },
    orders: {
      toRequest: (wish) => ({ admin: toCommand(wish) }),
      hear: hearOrder,
      electorates: () => [Array.from({ length: scenario.nodes }, (_, i) => i + 1)],
    },
    reportSpace: spaceReport,
    startClients(world) {
      ({ nodes } = world);
      const names = (versions[0] ?? []).map(({ name }) => name);
      clients = startClients(world, scenario.workload, entityLoad(names, scenario, rules));
    },
    unfinished: () => clients?.unfinished ?? 0,
    settled(healed) {
      end ??= { atUs: context.nowUs(), applied: [...commits.applied] };
      return (
        rules.awaitedTimer(end.atUs) === undefined &&
        end.applied.every(([group, index]) => healed.every((id) => hasApplied(id, group, index)))
      );
    },
    describe: (healed) =>
      [rules.awaitedTimer(end?.atUs ?? 0) ?? [], describeReplicas(nodes, healed)].flat().join('; '),
    judge() {
      const failure = failureBy(() => checkConvergence(pages.wholeNodes(nodes)), context.nowUs());
      return { verdict: failure === undefined ? 'valid' : 'invalid', failure };
    },
    checked: () => ({
      'the invariants and replies of the entities':
        clients?.history.some(({ answeredAt }) => answeredAt !== undefined) === true,
    }),
    operations: () => ({
      asked: clients?.history.length ?? 0,
      answered: clients?.history.filter(({ answeredAt }) => answeredAt !== undefined).length ?? 0,
    }),
    finalHash: () => hashValue(pages.wholeNodes(nodes).map(({ state }) => hashFinal(state))),
  };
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
