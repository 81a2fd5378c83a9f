/**
 * The part of a run after its recovery, if the scenario has a lasting condition:
 *
 * 1. The run so far is judged, and a failure ends it. So it has the result that it would have without the condition.
 * 2. The condition begins, and the clients work. The system gets time to adapt, and then the laws are measured.
 * 3. The load ends, and the condition goes on. The healthy nodes must answer, and each `eventually` must hold again.
 * 4. The condition ends, and the run ends as every run does. So no judge of a history must allow for a faulty node.
 *
 * A spike has its own steps (`spike.ts`) after the first, and the run ends with them.
 *
 * Invariants hold throughout. Any other demand fails a run only if the system has promised it. Otherwise it gives a warning.
 */

import { present } from '../../core/machine/assert.js';
import type { NodeId } from '../../core/machine/units.js';
import { beginCondition } from '../faults/lasting.js';
import { hasMajorities, isInGroup } from '../faults/node-groups.js';
import {
  describeLasting,
  isFault,
  type Spike,
  type LastingRecord,
  type LastingSettings,
} from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { OF_NODES } from '../scenario/wording.js';
import { AUTHORED } from '../world/authored.js';
import { callAt, healedNodes, nodeOf, nodesInUse, type Failure, type World } from '../world/state.js';
import { acceptedAs, firstUnaccepted } from './accept.js';
import type { LastingHooks, RunHooks } from './hooks.js';
import {
  breachOfNoWorse,
  LeaderChanges,
  LEADERS_SETTLE,
  NO_WORSE,
  Readiness,
  READY,
  serviceOf,
  type Service,
} from './lasting-laws.js';
import type { Outcome } from './outcome.js';
import type { ToolContext } from './run-listener.js';
import { RATE_RETURNS, runSpike, type SpikeResult } from './spike.js';
import { stalledBy } from './stall.js';

export interface PhaseSetup<S, M, Q, A, D> {
  readonly scenario: Scenario;
  readonly settings: LastingSettings;
  readonly world: World<S, M, Q, A, D>;
  readonly hooks: RunHooks<S, M, Q, A, D>;
  readonly own: LastingHooks;
  readonly context: ToolContext;
  readonly leads: (state: S, group: number) => boolean;
  /** Runs this scenario until it has its measurement. Absent in that run itself. */
  readonly runTwin: ((twin: Scenario) => Measured) | undefined;
}

/** What a run has found out under its condition, so far. */
export interface Measured {
  readonly service: Service | undefined;
  readonly spike: SpikeResult | undefined;
  readonly failure: Failure | undefined;
}

interface Breach {
  readonly name: string;
  readonly words: string;
  readonly isPromised: boolean;
}

const MS = 1_000;
/** The phase looks at the nodes this often in its measured time. */
const LOOKS = 20;
/** To give only a warning, the phase waits for this many times its measured time, and not for the whole time limit. */
const WARNING_WAITS = 2;

export class LastingPhase<S, M, Q, A, D> {
  stage: 'ahead' | 'on' | 'over' = 'ahead';
  /** The time by which the run must be complete. */
  limitUs: number;
  /** Set at the end of the measured time. */
  service: Service | undefined;
  /** Set at the end of a spike, which is the end of the run. */
  spike: SpikeResult | undefined;
  readonly #warnings = new Set<string>();
  readonly #judged = new Set<string>();
  #awaitsSpike = false;

  constructor(readonly setup: PhaseSetup<S, M, Q, A, D>) {
    const { atMs, limitMs } = setup.scenario.calm;
    this.limitUs = (atMs + limitMs) * MS;
  }

  /** Call it when the run is complete. Returns whether the run goes on with this phase. */
  takesOver(): boolean {
    if (this.stage !== 'ahead') return false;
    const { scenario, settings, world, own, runTwin } = this.setup;
    const isWhole = nodesInUse(world).every(({ calm, state }) => calm && state !== undefined);
    // The phase must not use up the events of a run that has passed.
    const hasBudget = 4 * world.events < scenario.budgets.maxEvents;
    // The shrinker may have removed nodes, and one of two is no minority.
    const hasMajority = scenario.nodes >= 3 || !isFault(settings.condition);
    const mayBegin =
      isWhole && hasMajority && hasBudget && world.hasRecoveringNode?.() !== true && own.isValidSoFar();
    const isAside = settings.condition.type === 'spike' && own.demands !== 'fail' && runTwin !== undefined;
    this.stage = mayBegin && !isAside ? 'on' : 'over';
    this.#awaitsSpike = mayBegin && isAside;
    if (this.stage === 'over') return false;
    this.limitUs = Infinity;
    own.suspend();
    this.#after(settings.afterMs, () => this.#begin());
    return true;
  }

  /** Undefined if the phase has nothing to say. It may make a whole twin run, so no time limit of a few steps may surround it. */
  outcome(): Outcome | undefined {
    const { scenario, world, runTwin } = this.setup;
    if (this.#awaitsSpike && runTwin !== undefined) this.#warnOfSpike(runTwin(scenario));
    this.#awaitsSpike = false;
    if (world.lasting === undefined && this.#warnings.size === 0) return undefined;
    return {
      warnings: [...this.#warnings],
      judged: Object.fromEntries([...this.#judged].map((name) => [name, 1])),
    };
  }

  #begin(): void {
    const { settings, world, own, leads } = this.setup;
    const end = beginCondition(world, settings, leads);
    if (end === undefined) return this.#finish();
    const { condition, adaptMs, measureMs, thinkMs } = settings;
    if (condition.type === 'spike') return this.#runSpike(condition);
    if (thinkMs !== undefined) own.clients()?.work(thinkMs, world.nowUs + (adaptMs + measureMs) * MS);
    this.#after(adaptMs, () =>
      this.#measure(() =>
        this.#awaitRecovery(() => {
          end();
          this.#finish();
        }),
      ),
    );
  }

  #runSpike(spike: Spike): void {
    const { settings, world, own, runTwin } = this.setup;
    const clients = present(own.clients(), () => 'a spike begins in a system without clients');
    runSpike({ world, settings, spike, clients, isSuccess: own.isSuccess }, (result) => {
      this.spike = result;
      if (runTwin === undefined || result.type === 'Unjudged') return;
      this.#judged.add(RATE_RETURNS);
      if (result.type === 'Lost')
        this.#passes([{ name: RATE_RETURNS, words: result.words, isPromised: true }]);
    });
  }

  /**
   * A system that has not promised to survive a spike gets it in a twin run, so nothing in it can fail this run. Its successes may
   * end for a good reason, such as a stock that runs out. So a lost rate gives a warning only if a queue still grows.
   */
  #warnOfSpike({ spike, failure }: Measured): void {
    const isLost = spike?.type === 'Lost' && spike.isQueueGrowing;
    const broken = isLost ? stalledBy(RATE_RETURNS, '', 0) : failure;
    // The code of the clients may expect only a few of them.
    if (broken === undefined || broken.property === AUTHORED) return;
    if (acceptedAs(this.setup.context.accept, broken) === undefined)
      this.#warnings.add(warningOfSpike(broken.property));
  }

  #measure(then: () => void): void {
    const { settings, world, own, leads, runTwin } = this.setup;
    const { measureMs, thinkMs } = settings;
    const fromUs = world.nowUs;
    const ids = nodesInUse(world).map(({ id }) => id);
    const hasLaws = own.demands !== 'none' && settings.condition.type !== 'load';
    const leaders = new LeaderChanges();
    const seeLeaders = (node: NodeId): void => {
      const { state } = nodeOf(world, node);
      for (const group of own.groups)
        if (isInGroup(world.groups, group, node))
          leaders.see(node, group, state !== undefined && leads(state, group));
    };
    ids.forEach(seeLeaders);
    leaders.isCounting = true;
    const { onStep } = world;
    world.onStep = (node, ...rest) => {
      seeLeaders(node);
      return onStep?.(node, ...rest);
    };
    const readiness = new Readiness();
    const unmet = thinkMs === undefined ? undefined : own.watch?.('under load', (measureMs * MS) / 2);
    const look = (): boolean => {
      if (own.whyUnready !== undefined) readiness.see(ids, own.whyUnready);
      unmet?.();
      return false;
    };
    this.#poll(look, measureMs, () => {
      world.onStep = onStep;
      const service = serviceOf(own.clients()?.history ?? [], fromUs, own.isSuccess);
      this.service = service;
      if (runTwin === undefined) return;
      const isPromised = own.demands === 'fail';
      const law = (name: string, words: string | undefined): readonly Breach[] => {
        if (isPromised) this.#judged.add(name);
        return words === undefined ? [] : [{ name, words, isPromised }];
      };
      const ofLaws = (): readonly Breach[] => [
        ...(own.groups.length > 0
          ? law(LEADERS_SETTLE, leaders.breach(measureMs, own.groups.length > 1))
          : []),
        ...(own.whyUnready === undefined
          ? []
          : law(READY, readiness.breach(ids.length, this.#record().nodes))),
        ...(thinkMs === undefined ? [] : law(NO_WORSE, this.#compareWithTwin(service))),
      ];
      const ofChecks = (unmet?.() ?? []).map(({ name, words }) => ({
        name,
        words: `it does not stay true under load${words === undefined ? '' : `: ${words}`}`,
        isPromised: isPromised || settings.condition.type === 'load',
      }));
      if (this.#passes([...(hasLaws ? ofLaws() : []), ...ofChecks])) then();
    });
  }

  #compareWithTwin(service: Service): string | undefined {
    const { scenario, settings, runTwin } = this.setup;
    if (settings.condition.type === 'down') return undefined;
    const lasting = { ...settings, condition: { type: 'down' } } as const;
    return breachOfNoWorse(
      service,
      settings.slackMs,
      () => runTwin?.({ ...scenario, calm: { ...scenario.calm, lasting } }).service,
    );
  }

  #awaitRecovery(then: () => void): void {
    const { scenario, settings, world, hooks, own } = this.setup;
    if (settings.condition.type === 'load') return then();
    const isPromised = own.demands === 'fail';
    const healed = healedNodes(world).map(({ id }) => id);
    const hasMajority =
      world.groups === undefined ? 2 * healed.length > scenario.nodes : hasMajorities(world.groups, healed);
    const promisesAnswers = isPromised || (own.promisesAnswers() && hasMajority);
    const wantsAnswers = promisesAnswers || own.demands === 'warn';
    if (!wantsAnswers && own.awaits !== true) return then();
    let hasAsked = !wantsAnswers;
    let unmet: ReturnType<NonNullable<LastingHooks['watch']>> | undefined;
    const isDone = (): boolean => {
      if (!hasAsked && hooks.unfinished() === 0) {
        hasAsked = true;
        own.clients()?.ask();
      }
      if (hooks.unfinished() > 0) return false;
      unmet ??= own.watch?.('all', Infinity) ?? (() => []);
      return unmet().length === 0;
    };
    const { limitMs } = scenario.calm;
    const waitMs = promisesAnswers ? limitMs : Math.min(limitMs, WARNING_WAITS * settings.measureMs);
    this.#poll(isDone, waitMs, () => {
      const late = `${waitMs} ms after the load ended`;
      if (isPromised && own.clients() !== undefined) this.#judged.add(READY);
      const breaches = (unmet?.() ?? []).map(({ name, words }) => ({
        name,
        words: `it does not hold ${late}${words === undefined ? '' : `: ${words}`}`,
        isPromised,
      }));
      const isSilent = wantsAnswers && hooks.unfinished() > 0;
      const silence = (): Breach => ({
        name: READY,
        words: [`clients still wait ${late}`, own.describeWaiting?.() ?? ''].filter(Boolean).join(': '),
        isPromised: promisesAnswers,
      });
      if (this.#passes(isSilent ? [silence()] : breaches)) then();
    });
  }

  /** Lets the clients end the round that is under way, and then ends the run as usual. */
  #finish(): void {
    const { scenario, world, hooks, own } = this.setup;
    own.suspend();
    this.limitUs = world.nowUs + scenario.calm.limitMs * MS;
    // If the clients never end, the run stalls at that limit.
    this.#poll(
      () => hooks.unfinished() === 0,
      Infinity,
      () => {
        own.clients()?.finish(this.limitUs);
        own.resume(this.limitUs);
        this.stage = 'over';
      },
    );
  }

  /** Fails the run for a breach of a promise, and warns of the others. Returns whether the run goes on. */
  #passes(breaches: readonly Breach[]): boolean {
    const { world, context } = this.setup;
    const record = this.#record();
    const during = record.condition.type === 'spike' ? '' : `while ${describeLasting(record, OF_NODES)}, `;
    const failureOf = ({ name, words }: Breach): ReturnType<typeof stalledBy> =>
      stalledBy(name, during + words, world.nowUs);
    for (const breach of breaches.filter(({ isPromised }) => !isPromised))
      if (acceptedAs(context.accept, failureOf(breach)) === undefined)
        this.#warnings.add(warningOf(breach.name));
    const promised = breaches.filter(({ isPromised }) => isPromised);
    const first = firstUnaccepted(context.accept, promised, failureOf);
    if (first === undefined) return true;
    world.failure = failureOf(first);
    const { detail } = world.failure;
    context.listener?.explain({ detail, isOfUser: true, words: () => detail });
    return false;
  }

  #record(): LastingRecord {
    return this.setup.world.lasting as LastingRecord;
  }

  #after(ms: number, call: () => void): void {
    const { world } = this.setup;
    callAt(world, world.nowUs + ms * MS, call);
  }

  /** Calls `then` when `isDone` is true, or after `forMs`. */
  #poll(isDone: () => boolean, forMs: number, then: () => void): void {
    const stepMs = Math.min(forMs, Math.ceil(this.setup.settings.measureMs / LOOKS));
    if (isDone() || forMs === 0) then();
    else this.#after(stepMs, () => this.#poll(isDone, forMs - stepMs, then));
  }
}

function warningOfSpike(name: string): string {
  return `a spike of load breaks "${name}". Add 'spike' to \`assumes.lastingFaults\` to see the run, or list only other faults to try no spike`;
}

function warningOf(name: string): string {
  return `"${name}" does not hold while a fault lasts. Set \`assumes.lastingFaults\` to true to see the run, or to false to try no such fault`;
}
