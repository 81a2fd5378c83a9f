/**
 * A system from a machine and a few lines: what its clients ask, and what must hold. `README.md` beside this file walks
 * through one.
 */

import { dataCodec, type Machine, type NodeId } from '../../core/index.js';
import type { Operation } from '../check/linearizability/index.js';
import { machinesOf, type Scenario, type WorkloadSettings } from '../faults/scenario.js';
import { drawConditions, drawFaults } from '../faults/storm.js';
import { WEATHERS, type Weather } from '../faults/weather.js';
import { plainSubject, type Description } from '../trace/plain-subject.js';
import { startClients, type Client, type Clients } from '../workload/clients.js';
import { drawBelow, streamOf } from '../world/chance.js';
import type { Parcels } from '../world/network.js';
import { failureBy, type Failure, type World } from '../world/world.js';
import { callAuthored } from './authored.js';
import { carrierOf, type Carrier, type Codec } from './encoding.js';
import { fingerprint } from './fingerprint.js';
import { createGuard, type Guard } from './guard.js';
import { guardOutside } from './impurity.js';
import { always, eventually, sometimes, withProperties, type Makers, type Property } from './properties.js';
import type { System, Verdict } from './system.js';

export interface Definition<Settings, State, Message, Request, Answer, Stored> {
  readonly name: string;
  /** How many nodes a drawn scenario has: one of these. */
  readonly nodes: readonly number[];
  /** What machines and clients are told, drawn for a seed: `below(name, n)` gives a whole number from [0, n). */
  readonly settings: (below: (name: string, n: number) => number) => Settings;
  /** The settings under `wavetank serve`; by default what `settings` gives when every draw is 0. */
  readonly production?: Settings;
  /** The machine of one node. Several functions are several versions, which `Upgrade` faults mix. */
  readonly machine: MachineMaker<Settings, State, Message, Request, Answer, Stored>;
  readonly laterVersions?: readonly MachineMaker<Settings, State, Message, Request, Answer, Stored>[];
  /** Made with the given `always`, `sometimes` and `eventually`, which know the types of this system. */
  readonly properties: (make: Makers<State, Stored>) => readonly Property<State, Stored>[];
  /** In what time the system reacts, in milliseconds, as its longest timeout: faults last about so long. */
  paceMs(settings: Settings): number;
  /** What clients do; absent when nobody asks anything. */
  readonly clients?: ClientsOf<Settings, Request, Answer>;
  /** Whether a node leads group 1, for faults that strike leaders; absent where nobody leads. */
  leads?(state: State): boolean;
  readonly parcels?: Parcels;
  /**
   * The codecs that the host of this machine is given. Messages and stored records go through them, as on sockets and disks. Without
   * them both must be plain data.
   */
  readonly messageCodec?: Codec<readonly Message[]>;
  readonly storedCodec?: Codec<Stored>;
  /** How traces, diagrams and the debugger tell messages and states; what is left out is told as the value itself. */
  readonly describe?: Description<State, Message, Request, Answer>;
}

type MachineMaker<Settings, State, Message, Request, Answer, Stored> = (member: {
  readonly node: NodeId;
  /** How many nodes there are; they are numbered from 1. */
  readonly nodes: number;
  readonly settings: Settings;
}) => Machine<State, Message, Request, Answer, Stored>;

export interface ClientsOf<Settings, Request, Answer> {
  /** What is not said is three clients with ten operations each, a second apart. */
  readonly workload?: Partial<WorkloadSettings>;
  /** What a client asks as its `number`th operation; `below(n, salt)` draws a whole number from [0, n). */
  ask(
    client: number,
    number: number,
    below: (n: number, salt: number) => number,
    settings: Settings,
  ): Request;
  /** Whether asking again under the same request takes effect once; by default it is asked only once. */
  readonly mayAskAgain?: boolean;
  /** Under `wavetank serve`: whether what came over HTTP is a request. By default everything is. */
  accepts?(request: unknown): boolean;
  /** Whether an answer settles the operation; by default every answer does. */
  settles?(answer: Answer): boolean;
  /** Judges the whole history at the end, for instance with `checkLinearizable`. */
  judge?(history: readonly Operation<Request, Answer>[]): {
    readonly verdict: Verdict;
    readonly failure: Failure | undefined;
  };
}

/** Makes a system that `runSystem`, sweeps and the command line can try. */
export function defineSystem<Settings, State, Message, Request, Answer, Stored>(
  definition: Definition<Settings, State, Message, Request, Answer, Stored>,
): System<Settings, State, Message, Request, Answer, Stored> {
  const { name, machine, laterVersions = [], clients, parcels } = definition;
  const versions = [machine, ...laterVersions];
  const messageCarrier = carrierOf(definition.messageCodec);
  const guardSettings = {
    system: name,
    // A frame carries a list of messages.
    messages: definition.messageCodec === undefined ? messageCarrier : oneByOne(messageCarrier),
    stored: carrierOf(definition.storedCodec),
  };
  /** What watches the machines of each run under way. */
  const guards = new WeakMap<Scenario<Settings>, Guard>();
  const plain: System<Settings, State, Message, Request, Answer, Stored> = {
    name,
    sometimes: [],
    ...(parcels === undefined ? {} : { parcels }),
    ...(clients === undefined ? {} : { ask: asking(clients) }),
    leads: (state, group) => group === 1 && callAuthored('leads', () => definition.leads?.(state)) === true,
    storm: (seed) => stormOf(definition, seed),
    profiles: Object.entries<Weather>(WEATHERS).map(([profile, weather]) => ({
      name: profile,
      about: weather.about,
      storm: (seed) => stormOf(definition, seed, weather),
    })),
    surround: guardOutside,
    deployment: {
      machine: (node, nodes) =>
        (laterVersions.at(-1) ?? machine)({
          node,
          nodes,
          settings: definition.production ?? definition.settings(() => 0),
        }),
      messageCodec: definition.messageCodec ?? dataCodec(),
      storedCodec: definition.storedCodec ?? dataCodec(),
      mayAskAgain: clients?.mayAskAgain === true,
      settles: (answer) => clients?.settles?.(answer) ?? true,
      accepts: (request) => clients?.accepts?.(request) ?? true,
    },
    machineOf(scenario) {
      const guard = createGuard({ ...guardSettings, nodes: machinesOf(scenario) });
      guards.set(scenario, guard);
      return (node, version) => {
        const make = versions[version] ?? machine;
        return guard.watch(node, () => make({ node, nodes: scenario.nodes, settings: scenario.settings }));
      };
    },
    begin(scenario, desk) {
      let world: World<State, Message, Request, Answer, Stored> | undefined;
      let begun: Clients<Request, Answer> | undefined;
      return {
        observer: QUIET,
        startClients(opened) {
          world = opened;
          if (clients !== undefined) begun = startAll(opened, clients, scenario);
        },
        unfinished: () => begun?.unfinished ?? 0,
        settled: () => true,
        describe: () => '',
        judge() {
          let judged: ReturnType<NonNullable<ClientsOf<Settings, Request, Answer>['judge']>> | undefined;
          const failure = failureBy(() => {
            guards.get(scenario)?.repeatSteps();
            judged = callAuthored('clients.judge', () => clients?.judge?.(begun?.history ?? []));
          }, desk.nowUs());
          if (failure !== undefined) return { verdict: 'invalid', failure };
          return judged ?? { verdict: 'valid', failure: undefined };
        },
        operations: () => ({
          asked: begun?.history.length ?? 0,
          answered: begun?.history.filter(({ answeredAt }) => answeredAt !== undefined).length ?? 0,
        }),
        finalHash: () => fingerprint(world?.nodes.map(({ state }) => state ?? null) ?? desk.nowUs()),
      };
    },
  };
  const subject = plainSubject(plain, definition);
  return withProperties({ ...plain, subject }, definition.properties({ always, sometimes, eventually }));
}

/** The same for single messages, of a codec for lists of them. */
function oneByOne(carrier: Carrier): Carrier {
  return (message, path) => {
    const [arrived, ...more] = carrier([message], path) as readonly unknown[];
    if (more.length === 0) return arrived;
    throw new Error('its own encoding makes several messages of one');
  };
}

const QUIET = {
  started: () => undefined,
  stepped: () => undefined,
  synced: () => undefined,
  crashed: () => undefined,
};

function startAll<Settings, S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  clients: ClientsOf<Settings, Q, A>,
  scenario: Scenario<Settings>,
): Clients<Q, A> {
  return startClients(world, scenario.workload, {
    mayAskAgain: clients.mayAskAgain === true,
    draw: (client, number) => ({ key: '', input: drawRequest(clients, scenario.settings, client, number) }),
    toRequest: ({ input }) => input,
    hear: (_, answer) =>
      callAuthored('clients.settles', () => clients.settles?.(answer) ?? true) ? answer : undefined,
  });
}

/** What clients ask, drawn for each operation under its own key. */
function asking<Settings, Q, A>(
  clients: ClientsOf<Settings, Q, A>,
): (scenario: Scenario<Settings>, client: number, number: number) => Q {
  return ({ seed, settings }, client, number) =>
    drawRequest(clients, settings, { number: client, stream: streamOf(seed, 'client', client) }, number);
}

function drawRequest<Settings, Q, A>(
  clients: ClientsOf<Settings, Q, A>,
  settings: Settings,
  client: Omit<Client, 'alias'>,
  number: number,
): Q {
  const below = (n: number, salt: number): number => drawBelow(client.stream, n, number, 16 + salt);
  return callAuthored('clients.ask', () => clients.ask(client.number, number, below, settings));
}

const USUAL: WorkloadSettings = {
  clients: 3,
  operationsPerClient: 10,
  thinkMs: 1_000,
  clientTimeoutMs: 1_000,
  giveUpChance: 0,
  skip: [],
};

function stormOf<Settings, S, M, Q, A, D>(
  definition: Definition<Settings, S, M, Q, A, D>,
  seed: number,
  { kinds, change = (storm) => storm }: Partial<Weather> = {},
): Scenario<Settings> {
  const below = (name: string, n: number): number => drawBelow(streamOf(seed, 'setting', name), n, 0);
  const settings = definition.settings(below);
  const nodes = definition.nodes[below('nodes', definition.nodes.length)] ?? 1;
  const shore = {
    seed,
    nodes,
    groups: definition.leads === undefined ? 0 : 1,
    versions: 1 + (definition.laterVersions?.length ?? 0),
    paceMs: definition.paceMs(settings),
  };
  const conditions = drawConditions(shore);
  return change({
    system: definition.name,
    seed,
    nodes,
    settings,
    ...conditions,
    workload:
      definition.clients === undefined
        ? { ...USUAL, clients: 0 }
        : { ...USUAL, ...definition.clients.workload },
    ...drawFaults(shore, conditions.calm.atMs, kinds),
    minimumMs: conditions.calm.atMs,
    budgets: { maxEvents: 2_000_000, maxCheckSteps: 4_000_000 },
  });
}
