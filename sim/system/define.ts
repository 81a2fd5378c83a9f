/** Defines a system from a machine, the requests of its clients, and its properties. `sim/docs/own-machine.md` walks through an example. */

import { dataCodec } from '../../core/data/codec.js';
import { withListsByEntry } from '../../core/machine/list-layout.js';
import type { NodeId } from '../../core/machine/units.js';
import { losesMinority, problemWithAssumptions, type Assumptions } from '../faults/assumptions.js';
import { groupsOf, hasGroups } from '../faults/node-groups.js';
import { roleNames } from '../scenario/roles.js';
import { neighboursOf } from '../faults/topology.js';
import { machinesOf, type Scenario } from '../scenario/scenario.js';
import { plainSubject } from './plain-subject.js';
import type { SystemSubject } from '../trace/subject.js';
import { asWorkload } from '../workload/custom.js';
import type { Workload } from '../workload/workload.js';
import { AUTHORED, callAuthored, inWords } from '../world/authored.js';
import { streamOf } from '../world/chance.js';
import { carrierOf, dataKeptBy, keepsPlainData, type Carrier, type Codec } from '../world/encoding.js';
import type { MessageInfo } from '../world/network.js';
import { PropertyBroken, type MachineOf } from '../world/state.js';
import { failureOptionsOf } from './accept.js';
import { problemWithLimits } from './cost-limits.js';
import { sizeOfData } from './costs.js';
import { problemWithList, problemWithSystemFields } from './definition-checks.js';
import type { Definition } from './definition.js';
import { repeatedNames, withMistakes } from './definition-mistakes.js';
import { createGuard, NO_COPIES, type Guard } from './guard.js';
import { guardOutside } from './impurity.js';
import { problemWithProgress } from './progress.js';
import { always, atEnd, checkOf, eventually, sometimes, withProperties } from './properties.js';
import type { Property } from './property.js';
import { hasRoles, withoutRoles, type WithoutRoles } from './role-definition.js';
import type { DefinitionWithRoles, SystemWithRoles } from './role-types.js';
import { rulesFor } from './rules.js';
import { createRunHooks, drawOperation } from './run-hooks.js';
import {
  defaultStorm,
  extraProfilesOf,
  profilesOf,
  sizedStorm,
  sweepStormOf,
  type StormPlan,
} from './storms.js';
import { withSweepStorm } from './sweep-storm.js';
import type { HintedSystem, System } from './system.js';
import { createAnswerProbe } from './who-answers.js';

/**
 * The key that marks a scenario to be run without the checks that steps are pure. It is a symbol, so that no scenario saved as
 * JSON can turn the checks off.
 */
const NO_PURITY_CHECKS = Symbol('no purity checks');

/** Makes a system whose nodes have roles, such as a master and its replicas. @throws TypeError that says what is wrong with the definition. */
export function defineSystem<Settings, Name extends string, Given, Request, Answer, Input = Request>(
  definition: DefinitionWithRoles<Settings, Name, Given, Request, Answer, Input>,
): SystemWithRoles<Settings, Given, Request, Answer>;
/**
 * Makes a system that `runSystem`, sweeps and the command line can try.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineSystem<Settings, State, Message, Request, Answer, Stored, Input = Request>(
  definition: Definition<Settings, State, Message, Request, Answer, Stored, Input>,
): System<Settings, State, Message, Request, Answer, Stored>;
export function defineSystem(definition: object): object {
  if (!hasRoles(definition)) return systemOf(definition as Parameters<typeof systemOf>[0]);
  const ofRoles = withoutRoles(definition);
  return { ...systemOf(ofRoles.plain, ofRoles), roles: definition.roles };
}

function systemOf<Settings, State, Message, Request, Answer, Stored, Input>(
  definition: Definition<Settings, State, Message, Request, Answer, Stored, Input>,
  ofRoles?: WithoutRoles,
): System<Settings, State, Message, Request, Answer, Stored> {
  const wrongField = problemWithSystemFields(definition);
  if (wrongField !== undefined) throw new TypeError(`defineSystem of "${definition?.name}": ${wrongField}`);
  const {
    name,
    machine,
    laterVersions = [],
    parcels,
    variants,
    assumes: given = {},
    atMost = {},
  } = definition;
  const assumes: Assumptions = ofRoles === undefined ? given : { ...given, roles: ofRoles.roles };
  const problem =
    definition.clients !== undefined && definition.workload !== undefined
      ? 'it has both `clients` and `workload`. Keep one; a workload takes the options of clients too.'
      : (problemWithAssumptions(given) ??
        problemWithSizes(definition) ??
        problemWithRecovered(definition.recovered, assumes) ??
        problemWithProgress(assumes, definition.clients ?? definition.workload) ??
        problemWithLimits(definition.atMost, definition.clients ?? definition.workload));
  if (problem !== undefined) throw new TypeError(`defineSystem of "${name}": ${problem}`);
  const workload = (
    definition.clients === undefined ? definition.workload : asWorkload(definition.clients)
  ) as Workload<Settings, Request, Answer> | undefined;
  const ownJudge: unknown = definition.clients && Reflect.get(definition.clients, 'judge');
  const versions = [machine, ...laterVersions];
  const { topology } = assumes;
  const memberOf = (node: NodeId, nodes: number) => ({
    node,
    nodes,
    neighbours: neighboursOf(topology, node, nodes),
  });
  const messageCarrier = carrierOf(definition.messageCodec);
  const guardSettings = {
    system: name,
    // `messageCodec` encodes a list of messages, but the guard checks one message at a time.
    messages: definition.messageCodec === undefined ? messageCarrier : oneByOne(messageCarrier),
    stored: carrierOf(definition.storedCodec),
  };
  /** For each scenario that is running, the guard that checks its steps for purity and valid effects. */
  const guards = new WeakMap<Scenario<Settings>, Guard>();
  const { properties, dropped } = propertiesOf(definition);
  const checks = properties.filter(Boolean).map(checkOf);
  const hasEventually = checks.some(({ kind }) => kind === 'eventually');
  const underLoad = properties.filter((property) => property.underLoad === true);
  const plan: StormPlan<Settings> = {
    name,
    sizes: definition.nodes,
    settings: definition.settings,
    paceMs: (settings) => paceOf(definition, settings),
    hasLeader: definition.leads !== undefined,
    versions: versions.length,
    assumes,
    atMost,
    judgesMajority: assumes.majorityAnswers === true || hasEventually,
    underLoadPaces:
      underLoad.length === 0 ? undefined : Math.max(...underLoad.map((each) => each.staysForPaces ?? 0)),
    easyGoals: properties.filter(({ needsNoFault }) => needsNoFault === true).map((goal) => goal.name),
    workload: workload && (workload.workload ?? {}),
  };
  const uncheckedMachineOf =
    ({ nodes, settings, variant }: Scenario<Settings>): MachineOf<State, Message, Request, Answer, Stored> =>
    (node, version) =>
      withListsByEntry(
        (versions[version] ?? machine)({
          ...memberOf(node, nodes),
          settings,
          ...(variant !== undefined && { variant }),
        }),
      );
  const typeOf = (message: unknown): string =>
    callAuthored('describe.messageType', () => subject.messageType(message));
  const bytesOf = sizerOf(definition);
  const whoAnswers = createAnswerProbe(() => plain);
  const plain: HintedSystem<Settings, State, Message, Request, Answer, Stored> = {
    name,
    ...failureOptionsOf(definition),
    sometimes: [],
    ...(parcels === undefined ? {} : { parcels }),
    ...(variants === undefined ? {} : { variants }),
    ...(workload === undefined ? {} : { workload, ask: asking(workload) }),
    sizes: definition.nodes,
    assumes,
    paceMs: plan.paceMs,
    rules: rulesFor(plan, Object.keys(variants ?? {})),
    messageType: typeOf,
    leads(state, group, node) {
      if (ofRoles !== undefined)
        return callAuthored('leads', () => ofRoles.leads(state, group, node)) === true;
      return assumes.groups === undefined
        ? group === 1 && callAuthored('leads', () => definition.leads?.(state)) === true
        : callAuthored('leads', () => definition.leads?.(state, group)) === true;
    },
    ...withSweepStorm(
      (seed) => defaultStorm(plan, seed),
      (seed, goals) => sweepStormOf(plan, seed, goals),
      (seed, goals) => extraProfilesOf(plan, seed, goals),
    ),
    hasBudget: true,
    profiles: profilesOf(plan),
    surround: guardOutside,
    deployment: {
      machine: (node, nodes) =>
        (laterVersions.at(-1) ?? machine)({
          ...memberOf(node, nodes),
          settings: definition.production ?? definition.settings(() => 0),
        }),
      ...(ofRoles && { roleOf: ofRoles.roleIn }),
      messageCodec: definition.messageCodec ?? dataCodec(),
      storedCodec: definition.storedCodec ?? dataCodec(),
      mayAskAgain: workload?.mayAskAgain === true,
      settles: (answer) => workload?.settles?.(answer) ?? true,
      accepts: (request) => workload?.accepts?.(request) ?? true,
    },
    machineOf(scenario) {
      const guard = createGuard({
        ...guardSettings,
        nodes: machinesOf(scenario),
        neighboursOf: topology && ((node) => neighboursOf(topology, node, scenario.nodes)),
        checksPurity: !(NO_PURITY_CHECKS in scenario),
        storedData: dataKeptBy(definition.storedCodec),
        shares: {
          Send: NO_COPIES in scenario && keepsPlainData(definition.messageCodec),
          Persist: NO_COPIES in scenario && keepsPlainData(definition.storedCodec),
        },
      });
      guards.set(scenario, guard);
      return (node, version) => guard.watch(node, () => uncheckedMachineOf(scenario)(node, version));
    },
    uncheckedMachineOf,
    withoutPurityChecks: (scenario) => ({ ...scenario, [NO_PURITY_CHECKS]: true }),
    allows: (scenario) => losesMinority(scenario, assumes),
    begin: (scenario, context) =>
      createRunHooks(
        {
          workload,
          ownJudge,
          assumes,
          recovered:
            definition.recovered &&
            ((state: State, node: number) =>
              hasRecovered(() => (ofRoles ? ofRoles.recovered(state, node) : definition.recovered?.(state)))),
          paceMs: paceOf(definition, scenario.settings),
          hasLeader: plan.hasLeader,
          typeOf,
          bytesOf,
          atMost,
          whoAnswers,
          guard: () => guards.get(scenario),
        },
        scenario,
        context,
      ),
  };
  const subject: SystemSubject = {
    ...plainSubject(plain, ofRoles ? { ...definition, roleNames: roleNames(ofRoles.roles) } : definition),
    ...(hasGroups(assumes) && { nodesOfGroups: (nodes: number) => groupsOf(assumes, nodes) }),
  };
  const system = {
    ...plain,
    machineCode: ofRoles?.makers ?? versions,
    ownJudge,
    leftOutOfExploration: () =>
      Object.keys(atMost).map((limit) => ({
        name: `atMost.${limit}`,
        why: 'an exploration has no costs',
        isCheck: true,
      })),
    ...sizedStorm(plan),
    subject,
  };
  return withMistakes(withProperties(system, properties), {
    uncalled: dropped,
    findings: repeatedNames(`defineSystem of "${name}"`, checks),
  });
}

/** The list of properties, and a description of each that was made but is not in it. @throws TypeError when there is no list. */
function propertiesOf<State, Stored, Input, Answer>(
  definition: Pick<Definition<never, State, never, never, Answer, Stored, Input>, 'name' | 'properties'>,
): { readonly properties: readonly Property<State, Stored>[]; readonly dropped: readonly string[] } {
  const owner = `defineSystem of "${definition.name}"`;
  if (typeof definition.properties !== 'function')
    throw new TypeError(
      `${owner}: \`properties\` must be a function, such as ({ always }) => [always(NAME, CONDITION)].`,
    );
  const made: Property<State, Stored>[] = [];
  const noted =
    <Rest extends readonly unknown[]>(make: (name: string, ...rest: Rest) => Property<State, Stored>) =>
    (name: string, ...rest: Rest): Property<State, Stored> => {
      const property = make(name, ...rest);
      made.push(property);
      return property;
    };
  const properties = definition.properties({
    always: noted(always<State, Stored>),
    sometimes: noted(sometimes<State, Stored>),
    eventually: noted(eventually<State, Stored>),
    atEnd: noted(atEnd<State, Stored, Input, Answer>),
  });
  const problem = problemWithList(properties);
  if (problem !== undefined) throw new TypeError(`${owner}: ${problem}`);
  const returned = properties.filter(Boolean);
  // A program may rename a property, or wrap its condition.
  const isReturned = ({ name, holds }: Property<State, Stored>): boolean =>
    returned.some((each) => each.name === name || each.holds === holds);
  return {
    properties,
    dropped: made
      .filter((property) => !isReturned(property))
      .map(
        ({ name }) =>
          `${owner}: "${name}" is never called, because \`properties\` does not return it. To switch it off, write \`isOn && always(…)\`.`,
      ),
  };
}

/** Tries the topology and the groups with each size. */
function problemWithSizes({
  nodes,
  assumes,
}: {
  readonly nodes: readonly number[];
  readonly assumes?: Assumptions;
}): string | undefined {
  if (typeof assumes?.topology !== 'function' && assumes?.groups === undefined) return undefined;
  try {
    for (const size of nodes) {
      groupsOf(assumes, size);
      for (let node = 1; node <= size; node += 1) neighboursOf(assumes.topology, node, size);
    }
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : inWords(error);
  }
}

function problemWithRecovered(recovered: unknown, assumes: Assumptions): string | undefined {
  const hasLimit = [assumes, ...(assumes.roles ?? [])].some(({ maxDown }) => maxDown !== undefined);
  if (recovered === undefined || hasLimit) return undefined;
  return "`recovered` has no effect without a limit on the nodes that are down. Add `assumes: { maxDown: 'minority' }`.";
}

/**
 * Calls the user's `recovered`, and requires a boolean. A misspelt field gives undefined. If that counted as false, no node would
 * ever recover, and nearly all further crashes would be silently suppressed.
 */
function hasRecovered(ask: () => unknown): boolean {
  const result = callAuthored('recovered', ask);
  if (typeof result === 'boolean') return result;
  throw new PropertyBroken(AUTHORED, `recovered gives ${inWords(result)}, but must give true or false`);
}

/** @throws Error when `paceMs` does not return a positive, finite number. */
function paceOf<Settings>(definition: { paceMs(settings: Settings): number }, settings: Settings): number {
  const paceMs = definition.paceMs(settings);
  if (paceMs > 0 && paceMs < Infinity) return Math.ceil(paceMs);
  throw new Error(
    `paceMs gives ${String(paceMs)}, but must give the longest timeout in milliseconds, above 0`,
  );
}

/** The size of a message: as `parcels` says, or in the system's own encoding, or as JSON. */
function sizerOf<Message>({
  parcels,
  messageCodec: codec,
}: {
  readonly parcels?: MessageInfo;
  readonly messageCodec?: Codec<readonly Message[]>;
}): (message: unknown) => number {
  if (parcels !== undefined)
    return (message) => callAuthored('parcels.bytesOf', () => parcels.bytesOf(message));
  if (codec === undefined || (codec as unknown) === dataCodec()) return sizeOfData;
  return (message) => callAuthored('messageCodec', () => codec.encode([message as Message]).length);
}

/** Returns a function that draws a client's request as if the client had made no operation before. */
function asking<Settings, Q, A>(
  workload: Workload<Settings, Q, A>,
): (scenario: Scenario<Settings>, client: number, number: number) => Q {
  return (scenario, client, number) => {
    const stream = streamOf(scenario.seed, 'client', client);
    return workload.toRequest(
      drawOperation(workload, scenario, { number: client, stream }, number, () => []),
    );
  };
}

/** Adapts a function that encodes and decodes a list of messages, so that it takes a single message. */
function oneByOne(carrier: Carrier): Carrier {
  return (message, path) => {
    const [arrived, ...more] = carrier([message], path) as readonly unknown[];
    if (more.length === 0) return arrived;
    throw new Error('its own encoding makes several messages of one');
  };
}
