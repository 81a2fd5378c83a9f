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
import {
  callAt,
  healedNodes,
  PropertyBroken,
  type Failure,
  type SimNode,
  type World,
} from '../world/state.js';
import { acceptedAs, firstUnaccepted } from './accept.js';
import { NO_PROPERTY } from './breadth.js';
import { CheckRunner, unmetAmong, type CheckResult, type Unmet, type View } from './check-runner.js';
import type { Check, CheckKind } from './checks.js';
import { takesCosts } from './cost-limits.js';
import { costsLine, typeRows, type Costs } from './costs.js';
import { problemWithProperty } from './definition-checks.js';
import { quoteStates } from './machine-form.js';
import { addOutcomes } from './outcome.js';
import type { Cluster, SeenFault, Member, Predicate, Property } from './property.js';
import type { ToolContext } from './run-listener.js';
import { FaultWatch, slowAmong } from './seen-faults.js';
import { SentMessages } from './sent-messages.js';
import { DEFAULT_STAYS_FOR_PACES, MAX_STAYS_FOR_PACES, Stayed, Staying } from './staying.js';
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
 * @param options `staysForPaces` says for how long, from 0 to 60. The default is 5, and with 0, one moment is enough. With
 * `underLoad`, it must also become true and stay true while the clients work.
 * @throws TypeError when an option is wrong.
 */
export function eventually<State, Stored>(
  name: string,
  holds: Predicate<State, Stored>,
  options: { readonly staysForPaces?: number; readonly underLoad?: boolean } = {},
): Property<State, Stored> {
  const { staysForPaces = DEFAULT_STAYS_FOR_PACES, underLoad = false, ...others } = options;
  const isInRange =
    typeof staysForPaces === 'number' && staysForPaces >= 0 && staysForPaces <= MAX_STAYS_FOR_PACES;
  if (
    typeof options !== 'object' ||
    Object.keys(others).length > 0 ||
    !isInRange ||
    typeof underLoad !== 'boolean'
  )
    throw new TypeError(
      `eventually "${name}" has the options ${inWords(options)}, but takes only { staysForPaces } from 0 to ${MAX_STAYS_FOR_PACES}, and { underLoad: true }`,
    );
  return {
    type: 'eventually',
    name,
    holds,
    staysForPaces,
    ...(underLoad && { underLoad }),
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
  // `problemWithProperty` refuses what is no function.
  const alone: Predicate<State, Stored> =
    typeof holds === 'function' ? (cluster) => withHistory(cluster, []) : holds;
  return { type: 'eventually', name, holds: alone, withHistory };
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
  const all = properties.filter(Boolean).map((property) => ({ ...checkOf(property), property }));
  const of = (...kinds: readonly CheckKind[]): typeof all => all.filter(({ kind }) => kinds.includes(kind));
  const goals = of('sometimes');
  const ends = of('eventually', 'atEnd');
  const marked = of('eventually').filter(({ property }) => property.underLoad === true);
  return {
    ...system,
    sometimes: [...system.sometimes, ...goals.map(({ name }) => name)],
    properties: [...(system.properties ?? []), ...properties],
    begin(scenario, context) {
      const hooks = system.begin(scenario, context);
      let world: World<State, Message, Request, Answer, Stored> | undefined;
      const { accept, listener } = context as ToolContext;
      const runner = new CheckRunner(context);
      const withStates = (verdict: boolean | string, before = ''): string => {
        const isText = typeof verdict === 'string';
        const detail = before + (isText ? `${verdict}. ` : '') + quoteStates(world?.nodes ?? []);
        listener?.explain({ detail, isOfUser: true, words: () => before + (isText ? verdict : '') });
        return detail;
      };
      let hasGoals = goals.length > 0;
      let hasEnded = false;
      const writes: WriteProgress[] = [];
      let faults: FaultWatch | undefined;
      const sent = new SentMessages(system.messageType ?? system.parcels?.kindOf ?? (() => 'message'));
      const countSends = (node: number, effects: Parameters<SentMessages['see']>[1]): void => {
        if (all.length > 0) sent.see(node, effects, Math.floor(context.nowUs() / 1_000));
      };
      const clusterNow = (now: NonNullable<typeof world>, progress?: typeof writes): Cluster<State, Stored> =>
        clusterOf(now, faults?.now() ?? [], sent, progress);
      const invariants = of('always').map((check) => ({
        ...check,
        holds: check.property.begin?.() ?? check.holds,
      }));
      const viewOf = (cluster: Cluster<State, Stored>): View =>
        viewOfCluster(cluster, () => [[...(hooks.history?.() ?? [])], hooks.costs?.()]);
      // These calls come between the steps of a run, where a node may be down, and nothing would catch an exception.
      const resultAtEnd = (check: Check): CheckResult =>
        world === undefined || runner.callLeniently(check, viewOf(clusterNow(world)));
      const paceUs = (system.paceMs?.(scenario.settings) ?? 0) * 1_000;
      const wakeAt = (atUs: number): void => world && callAt(world, atUs, () => undefined);
      const staysUntil = (endUs: number): readonly { readonly check: Check; readonly staying: Staying }[] =>
        ends
          .filter(({ property: { staysForPaces = 0 } }) => staysForPaces > 0)
          .map(({ property, ...check }) => ({
            check,
            staying: new Staying(Math.ceil((property.staysForPaces ?? 0) * paceUs), endUs, wakeAt),
          }));
      let stays = staysUntil((scenario.calm.atMs + scenario.calm.limitMs) * 1_000);
      /** Set while a lasting condition has some checks watched. */
      let watched: (() => readonly Unmet[]) | undefined;
      let hasMetLoad = false;
      const watch = (which: 'all' | 'under load', mostUs: number): (() => readonly Unmet[]) => {
        hasMetLoad ||= which === 'under load';
        const open = (which === 'all' ? of('eventually') : marked).map((check) => {
          const { staysForPaces = 0 } = check.property;
          return { check, stayed: new Stayed(Math.min(mostUs, staysForPaces * paceUs)) };
        });
        watched = () =>
          open
            .filter(({ check, stayed }) => !stayed.see(() => resultAtEnd(check), context.nowUs()))
            .map(({ check, stayed }) => ({ name: check.name, words: stayed.lastVerdict || undefined }));
        return watched;
      };
      // Each property must see every state, even while another one is false.
      const haveStayed = (): boolean =>
        !stays.map(({ check, staying }) => staying.see(resultAtEnd(check), context.nowUs())).includes(false);
      const look = (): void => {
        if (hasEnded) haveStayed();
        watched?.();
        if (world === undefined || (invariants.length === 0 && !hasGoals)) return;
        const view = viewOf(clusterNow(world, writes));
        runner.demand(
          invariants,
          view,
          (check, result) => new PropertyBroken(check.name, withStates(result)),
        );
        hasGoals &&= !runner.pursue(goals, view);
      };
      /** The failures of `atEnd`, and of each `eventually` that does not stay true. Only the chosen one is put into words. */
      const failuresAtEnd = (): readonly { readonly name: string; readonly describe: () => string }[] => [
        ...of('atEnd').flatMap((check) => {
          const result = resultAtEnd(check);
          if (result === true) return [];
          const costs = takesCosts(check.property) ? hooks.costs?.() : undefined;
          const counts = costs === undefined ? [] : [`${costsLine(costs)}.`, ...typeRows(costs)];
          return { name: check.name, describe: () => withStates(result, [...counts, ''].join('\n')) };
        }),
        ...stays
          .filter(({ staying }) => staying.isRestless(context.nowUs()))
          .map(({ check, staying }) => ({
            name: check.name,
            describe: () =>
              withStates(
                staying.lastVerdict,
                `it became true again and again after the faults, but did not stay true for ${staying.lastsUs / 1_000} ms. ` +
                  `If it need not, give \`eventually\` { staysForPaces: 0 }. `,
              ),
          })),
      ];
      const { lasting: inner } = hooks;
      const opened: RunHooks<State, Message, Request, Answer, Stored> = {
        ...hooks,
        ...(inner && {
          lasting: {
            ...inner,
            awaits: inner.awaits === true || of('eventually').length > 0,
            watch(which, mostUs) {
              const ofInner = inner.watch?.(which, mostUs);
              const own = watch(which, mostUs);
              return () => [...(ofInner?.() ?? []), ...own()];
            },
            suspend() {
              inner.suspend();
              hasEnded = false;
              watched = undefined;
            },
            resume(limitUs) {
              inner.resume(limitUs);
              stays = staysUntil(limitUs);
            },
          },
        }),
        observer: {
          ...hooks.observer,
          started(...seen) {
            hooks.observer.started(...seen);
            const [node, , { effects }] = seen;
            writes[node] = progressAtStart(writes[node], effects);
            faults?.started(node);
            countSends(node, effects);
            look();
          },
          stepped(...seen) {
            hooks.observer.stepped(...seen);
            const [node, , { events }, { effects }] = seen;
            writes[node] = progressAfter(writes[node], events, effects);
            countSends(node, effects);
            look();
          },
          crashed(node) {
            hooks.observer.crashed(node);
            faults?.crashed(node);
          },
          synced(node, synced) {
            hooks.observer.synced(node, synced);
            const before = writes[node];
            if (before !== undefined) writes[node] = progressAtSync(before, synced);
          },
        },
        startClients(begun) {
          world = begun;
          faults = new FaultWatch(begun);
          begun.listeners = [
            ...begun.listeners,
            { faultInjected: (fault, node) => faults?.injected(fault, node) },
          ];
          hooks.startClients(begun);
        },
        settled(nodes) {
          return hooks.settled(nodes) && ends.every((check) => resultAtEnd(check) === true);
        },
        mayEnd() {
          hasEnded = true;
          return haveStayed() && hooks.mayEnd?.() !== false;
        },
        explainStall(): Failure | undefined {
          const ofInner = hooks.explainStall?.();
          const isDecided = ofInner !== undefined && acceptedAs(accept, ofInner) === undefined;
          if (isDecided || hooks.unfinished() > 0) return ofInner;
          const first = firstUnaccepted(accept, failuresAtEnd(), ({ name }) => ({
            property: name,
            detail: '',
          }));
          return first === undefined
            ? ofInner
            : { property: first.name, detail: first.describe(), atUs: context.nowUs() };
        },
        // Add the properties to `checked` only if the system lists its own checks there. Otherwise the list would look complete
        // but lack those.
        ...(hooks.checked && {
          checked: () => ({
            ...hooks.checked?.(),
            ...runner.checked([...invariants, ...ends]),
          }),
        }),
        outcome: () =>
          addOutcomes(hooks.outcome?.() ?? {}, {
            doubts: {
              ...(invariants.length + ends.length > 0 && { [NO_PROPERTY]: 1 }),
              ...(marked.length > 0 && { [NO_LOAD]: Number(hasMetLoad) }),
            },
            judged: runner.judged([...invariants, ...ends]),
          }),
        unmet: (nodes) =>
          hooks.settled(nodes) ? unmetAmong(of('eventually'), resultAtEnd) : (hooks.unmet?.(nodes) ?? []),
        describe(nodes) {
          const missing = unmetAmong(ends, resultAtEnd).map(
            ({ name, words }) => `not yet: ${name}${words === undefined ? '' : ` (${words})`}`,
          );
          return [hooks.describe(nodes), ...missing].filter((words) => words !== '').join('; ');
        },
      };
      return opened;
    },
  };
}

const NO_LOAD =
  'no `eventually` was judged under load. That takes clients, and some seeds of the default mix or the profile `lasting`';

export function checkOf<State, Stored>({ type, name, holds, withHistory }: Property<State, Stored>): Check {
  return type === 'eventually' && withHistory !== undefined
    ? { kind: 'atEnd', name, holds: withHistory }
    : { kind: type, name, holds };
}

/**
 * The states are not copied. The runs that check purity freeze them, so a check that changes one fails there.
 *
 * @param ofEnd the further arguments of an `atEnd`.
 */
export function viewOfCluster<State, Stored>(
  cluster: Cluster<State, Stored>,
  ofEnd: () => readonly unknown[] = () => [],
): View {
  return {
    parameters: PARAMETERS,
    given({ kind }) {
      const own = {
        ...cluster,
        up: [...cluster.up],
        healed: [...cluster.healed],
        faults: [...cluster.faults],
        slow: [...cluster.slow],
      };
      return kind === 'atEnd' ? [own, ...ofEnd()] : [own];
    },
  };
}

const PARAMETERS = ['cluster', 'history', 'costs'];

/** The cluster as properties see it. It includes the current step, because a node's new state is in place when its observer is called. */
function clusterOf<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  faults: readonly SeenFault[],
  sent: SentMessages,
  writes: readonly WriteProgress[] = [],
): Cluster<S, D> {
  const healed = world.calm ? healedNodes(world) : world.nodes;
  return {
    nowMs: Math.floor(world.nowUs / 1_000),
    up: world.nodes.filter(({ state }) => state !== undefined).map((node) => memberOf(node, writes[node.id])),
    size: world.nodes.length,
    healed: healed.map(({ id }) => id),
    ...(world.groups && { groups: world.groups }),
    faults,
    slow: slowAmong(faults),
    sent: sent.count,
  };
}

function memberOf<S, M, Q, A, D>(
  { id, state, disk }: SimNode<S, M, Q, A, D>,
  writes: WriteProgress | undefined,
): Member<S, D> {
  return { id, state: state as S, writes, stored: () => joinLists(readDisk(disk)).records };
}
