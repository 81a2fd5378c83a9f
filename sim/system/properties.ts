/**
 * The makers of properties: invariants, coverage goals, and conditions on the end of a run.
 *
 *     always('at most one leader', ({ up }) => up.filter(({ state }) => state.leads).length <= 1)
 */

import type { Added } from '../../core/machine/added.js';
import { joinLists } from '../../core/machine/list-records.js';
import type { Operation } from '../check/linearizability/history.js';
import { inWords } from '../world/authored.js';
import { readDisk } from '../world/disk.js';
import { callAt, PropertyBroken, type SimNode, type World } from '../world/world.js';
import { NO_PROPERTY } from './breadth.js';
import { resultOf } from './checks.js';
import { takesCosts } from './cost-limits.js';
import { costsLine, typeRows, type Costs } from './costs.js';
import { problemWithProperty } from './definition-checks.js';
import { quoteStates } from './machine-form.js';
import { addOutcomes } from './outcome.js';
import type { Cluster, Member, Predicate, Property } from './property.js';
import type { ToolContext } from './run-listener.js';
import { DEFAULT_STAYS_FOR_PACES, MAX_STAYS_FOR_PACES, Staying } from './staying.js';
import type { RunHooks, System } from './system.js';
import { progressAfter, progressAtStart, progressAtSync, type WriteProgress } from './write-progress.js';

/** Makes an invariant: a property that must hold after every step of every node. */
export function always<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
): Property<State, Stored> {
  return { type: 'always', name, holds };
}

/** Makes a coverage goal: some run of a sweep must reach it, or a sweep of 200 seeds is `unknown`. */
export function sometimes<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
): Property<State, Stored> {
  return { type: 'sometimes', name, holds };
}

/**
 * Makes a liveness property: after the faults have ended, it must become true within the time limit and stay true.
 *
 * @param options `staysForPaces` says for how long, from 0 to 60. With 0, one moment is enough. Without it, 5 are
 * expected, but a property that becomes true again and again gives only a warning.
 * @throws TypeError when an option is wrong.
 */
export function eventually<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
  options: { readonly staysForPaces?: number } = {},
): Property<State, Stored> {
  const { staysForPaces = DEFAULT_STAYS_FOR_PACES, ...others } = options;
  const isInRange =
    typeof staysForPaces === 'number' && staysForPaces >= 0 && staysForPaces <= MAX_STAYS_FOR_PACES;
  if (typeof options !== 'object' || Object.keys(others).length > 0 || !isInRange)
    throw new TypeError(
      `eventually "${name}" has the options ${inWords(options)}, but takes only { staysForPaces } from 0 to ${MAX_STAYS_FOR_PACES}`,
    );
  return {
    type: 'eventually',
    name,
    holds,
    staysForPaces,
    ...(options.staysForPaces === undefined && { mayRelapse: true }),
  };
}

/**
 * Makes a property of the final states and the history of the clients, such as "no acknowledged write is lost". The nodes have
 * the whole fault-free phase to reach it. A failure has the name of the property. If `holds` declares the parameter `costs`, a
 * failure is not shrunk.
 */
export function atEnd<State, Stored, Input, Answer>(
  name: string,
  holds: (
    cluster: Cluster<State, Stored>,
    history: readonly Operation<Input, Answer>[],
    costs: Costs,
  ) => boolean | string,
): Property<State, Stored> {
  const withHistory = holds as NonNullable<Property<State, Stored>['withHistory']>;
  return { type: 'eventually', name, holds: (cluster) => withHistory(cluster, []), withHistory };
}

/** The functions `always`, `sometimes` and `eventually`, typed for the state of one system. */
export interface Makers<State, Stored> {
  readonly always: typeof always<State, Stored>;
  readonly sometimes: typeof sometimes<State, Stored>;
  readonly eventually: typeof eventually<State, Stored>;
}

/** The functions that make properties, including `atEnd`, typed for a system whose clients make operations of the type `Input`. */
export interface PropertyMakers<State, Stored, Input, Answer>
  extends Makers<State, Stored>, Added<{ readonly atEnd: typeof atEnd<State, Stored, Input, Answer> }> {}

/** Gives the same system with more properties. @throws TypeError when one of them is no property. */
export function withProperties<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  properties: readonly Property<State, Stored>[],
): System<Settings, State, Message, Request, Answer, Stored> {
  const problem = properties.map(problemWithProperty).find((each) => each !== undefined);
  if (problem !== undefined) throw new TypeError(`withProperties: ${problem}`);
  const of = (type: Property<State, Stored>['type']): readonly Property<State, Stored>[] =>
    properties.filter((property) => property.type === type);
  const goals = of('sometimes');
  return {
    ...system,
    sometimes: [...system.sometimes, ...goals.map(({ name }) => name)],
    properties: [...(system.properties ?? []), ...properties],
    begin(scenario, context) {
      const hooks = system.begin(scenario, context);
      let world: World<State, Message, Request, Answer, Stored> | undefined;
      const { inspector, listener } = context as ToolContext;
      const withStates = (verdict: boolean | string, before = ''): string => {
        const isText = typeof verdict === 'string';
        const detail = before + (isText ? `${verdict}. ` : '') + quoteStates(world?.nodes ?? []);
        listener?.explain({ detail, isOfUser: true, words: () => before + (isText ? verdict : '') });
        return detail;
      };
      const inspect = (
        { name, holds, withHistory }: Property<State, Stored>,
        cluster: Cluster<State, Stored>,
      ): void =>
        inspector?.see(
          { name: `the property "${name}"`, parameters: ['cluster', 'history', 'costs'] },
          withHistory ?? holds,
          withHistory === undefined ? [cluster] : [cluster, history(), hooks.costs?.()],
        );
      const reached = new Set<string>();
      let looks = 0;
      let hasEnded = false;
      const writes: WriteProgress[] = [];
      const history = (): readonly never[] => (hooks.history?.() ?? []) as readonly never[];
      const invariants = of('always').map((property) => ({
        ...property,
        holds: property.begin?.() ?? property.holds,
      }));
      const ends = of('eventually').map((property): Property<State, Stored> => {
        const { withHistory } = property;
        return withHistory === undefined
          ? property
          : { ...property, holds: (cluster) => withHistory(cluster, history(), hooks.costs?.()) };
      });
      const paceUs = (system.paceMs?.(scenario.settings) ?? 0) * 1_000;
      const endUs = (scenario.calm.atMs + scenario.calm.limitMs) * 1_000;
      const wakeAt = (atUs: number): void => world && callAt(world, atUs, () => undefined);
      const stays = ends
        .filter(({ staysForPaces = 0 }) => staysForPaces > 0)
        .map((property) => ({
          property,
          staying: new Staying(
            Math.ceil((property.staysForPaces ?? 0) * paceUs),
            endUs,
            wakeAt,
            property.mayRelapse === true,
          ),
        }));
      const haveStayed = (): boolean => {
        const cluster = world === undefined || stays.length === 0 ? undefined : clusterOf(world);
        // Each property must see every state, even while another one is false.
        const see = ({ property, staying }: (typeof stays)[number]): boolean =>
          cluster === undefined || staying.see(judgeCalmly(property, cluster), context.nowUs());
        return !stays.map(see).includes(false);
      };
      const look = (): void => {
        if (hasEnded) haveStayed();
        if (world === undefined || (invariants.length === 0 && reached.size === goals.length)) return;
        const cluster = clusterOf(world, writes);
        looks += 1;
        for (const property of invariants) {
          inspect(property, cluster);
          const verdict = judge(property, cluster);
          if (verdict !== true) throw new PropertyBroken(property.name, withStates(verdict));
        }
        for (const property of goals) {
          const { name } = property;
          if (reached.has(name) || judge(property, cluster) !== true) continue;
          reached.add(name);
          context.reach(name);
        }
      };
      const opened: RunHooks<State, Message, Request, Answer, Stored> = {
        ...hooks,
        observer: {
          ...hooks.observer,
          started(...seen) {
            hooks.observer.started(...seen);
            const [node, , { effects }] = seen;
            writes[node] = progressAtStart(writes[node], effects);
            look();
          },
          stepped(...seen) {
            hooks.observer.stepped(...seen);
            const [node, , { events }, { effects }] = seen;
            writes[node] = progressAfter(writes[node], events, effects);
            look();
          },
          synced(node, synced) {
            hooks.observer.synced(node, synced);
            const before = writes[node];
            if (before !== undefined) writes[node] = progressAtSync(before, synced);
          },
        },
        startClients(begun) {
          world = begun;
          hooks.startClients(begun);
        },
        settled(nodes) {
          if (!hooks.settled(nodes)) return false;
          if (world === undefined || ends.length === 0) return true;
          const cluster = clusterOf(world);
          for (const property of ends) inspect(property, cluster);
          return ends.every((property) => judgeCalmly(property, cluster) === true);
        },
        mayEnd() {
          hasEnded = true;
          return haveStayed() && hooks.mayEnd?.() !== false;
        },
        explainStall() {
          const inner = hooks.explainStall?.();
          if (inner !== undefined || world === undefined || hooks.unfinished() > 0) return inner;
          for (const property of ends) {
            const verdict = property.withHistory === undefined || judgeCalmly(property, clusterOf(world));
            if (verdict === true) continue;
            const costs = takesCosts(property) ? hooks.costs?.() : undefined;
            const counts = costs === undefined ? [] : [`${costsLine(costs)}.`, ...typeRows(costs)];
            return {
              property: property.name,
              detail: withStates(verdict, [...counts, ''].join('\n')),
              atUs: context.nowUs(),
            };
          }
          const restless = stays.find(({ staying }) => staying.isRestless(context.nowUs()));
          if (restless === undefined) return undefined;
          const { property, staying } = restless;
          const detail = withStates(
            staying.lastVerdict,
            `it became true again and again after the faults, but did not stay true for ${staying.lastsUs / 1_000} ms. ` +
              `If it need not, give \`eventually\` { staysForPaces: 0 }. `,
          );
          return { property: property.name, detail, atUs: context.nowUs() };
        },
        // Add the properties to `checked` only if the system lists its own checks there. Otherwise the list would look complete
        // but lack those.
        ...(hooks.checked && {
          checked: () => ({
            ...hooks.checked?.(),
            ...Object.fromEntries([...invariants, ...ends].map(({ name }) => [name, true])),
          }),
        }),
        outcome: () =>
          addOutcomes(hooks.outcome?.() ?? {}, {
            ...(invariants.length + ends.length > 0 && { doubts: { [NO_PROPERTY]: 1 } }),
            warnings: stays
              .filter(({ staying }) => staying.isExcused)
              .map(
                ({ property, staying }) =>
                  `"${property.name}" became true again and again after the faults, but did not stay true for ${staying.lastsUs / 1_000} ms. ` +
                  `Give \`eventually\` { staysForPaces: ${DEFAULT_STAYS_FOR_PACES} } to make that a failure, or 0 to allow it`,
              ),
            judged: Object.fromEntries([
              ...invariants.map(({ name }) => [name, looks] as const),
              ...ends.map(({ name }) => [name, Number(hasEnded)] as const),
            ]),
          }),
        unmet(nodes) {
          if (world === undefined || !hooks.settled(nodes)) return hooks.unmet?.(nodes);
          for (const property of ends) {
            const verdict = judgeCalmly(property, clusterOf(world));
            if (verdict !== true)
              return { name: property.name, words: verdict === false ? undefined : verdict };
          }
          return undefined;
        },
        describe(nodes) {
          const cluster = world === undefined ? undefined : clusterOf(world);
          const missing = ends.flatMap((property) => {
            const verdict = cluster === undefined || judgeCalmly(property, cluster);
            if (verdict === true) return [];
            return `not yet: ${property.name}${typeof verdict === 'string' ? ` (${verdict})` : ''}`;
          });
          return [hooks.describe(nodes), ...missing].filter((words) => words !== '').join('; ');
        },
      };
      return opened;
    },
  };
}

/** @throws PropertyBroken as `resultOf` does. */
export function judge<State, Stored>(
  { type, name, holds }: Property<State, Stored>,
  cluster: Cluster<State, Stored>,
): boolean | string {
  return resultOf({ kind: type, name }, () => holds(cluster));
}

/** As `judge`, but outside the steps of a run, where nothing would catch an exception. An exception counts as false, with its message. */
function judgeCalmly<State, Stored>(
  property: Property<State, Stored>,
  cluster: Cluster<State, Stored>,
): boolean | string {
  try {
    return judge(property, cluster);
  } catch (error) {
    if (error instanceof PropertyBroken) return error.message;
    throw error;
  }
}

/** The cluster as properties see it. It includes the current step, because a node's new state is in place when its observer is called. */
function clusterOf<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  writes: readonly WriteProgress[] = [],
): Cluster<S, D> {
  const healed = world.calm ? world.nodes.filter(({ calm }) => calm) : world.nodes;
  return {
    nowMs: Math.floor(world.nowUs / 1_000),
    up: world.nodes.filter(({ state }) => state !== undefined).map((node) => memberOf(node, writes[node.id])),
    size: world.nodes.length,
    healed: healed.map(({ id }) => id),
  };
}

function memberOf<S, M, Q, A, D>(
  { id, state, disk }: SimNode<S, M, Q, A, D>,
  writes: WriteProgress | undefined,
): Member<S, D> {
  return { id, state: state as S, writes, stored: () => joinLists(readDisk(disk)).records };
}
