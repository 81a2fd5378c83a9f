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
 * The author's checks hold throughout. One of our laws fails a run only if the system has promised it. If the definition does not
 * say, a broken law leaves the run untested.
 */

import { present } from '../../core/machine/assert.js';
import type { NodeId } from '../../core/machine/units.js';
import { beginCondition } from '../faults/lasting.js';
import { hasMajorities, isInGroup } from '../faults/node-groups.js';
import { roleNames } from '../scenario/roles.js';
import {
  describeLasting,
  isFault,
  withNodeDown,
  type Spike,
  type LastingRecord,
  type LastingSettings,
} from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { ofRoles } from '../scenario/wording.js';
import { AUTHORED } from '../world/authored.js';
import { callAt, healedNodes, nodeOf, nodesInUse, type Failure, type World } from '../world/state.js';
import { firstUnaccepted } from './accept.js';
import type { Unmet } from './check-runner.js';
import { finding, type Finding } from './findings/finding.js';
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
  readonly leads: (state: S, group: number, node: number) => boolean;
  /** Runs this scenario for its measurement. Absent in that run itself. */
  readonly runTwin: ((twin: Scenario) => Measured) | undefined;
}

/** What a twin run has found out. */
export interface Measured {
  readonly service: Service | undefined;
  readonly failure: Failure | undefined;
}

interface Breach {
  readonly name: string;
  readonly words: string;
}

type Law = typeof LEADERS_SETTLE | typeof NO_WORSE | typeof READY | typeof RATE_RETURNS;

const MS = 1_000;
/** The phase looks at the nodes this often in its measured time. */
const LOOKS = 20;
/** For answers that nobody has promised, the phase waits for this many times its measured time, and not for the whole time limit. */
const UNPROMISED_WAITS = 2;
const SAY_WHAT_IS_PROMISED =
  "List the lasting faults that it survives, as in `assumes: { lastingFaults: ['down'] }`, or write `lastingFaults: false`";

export class LastingPhase<S, M, Q, A, D> {
  stage: 'ahead' | 'on' | 'over' = 'ahead';
  /** The time by which the run must be complete. */
  limitUs: number;
  /** Set at the end of the measured time. */
  service: Service | undefined;
  /** Set at the end of a spike, which is the end of the run. */
  spike: SpikeResult | undefined;
  readonly #findings: Finding[] = [];
  readonly #judged = new Set<string>();

  constructor(readonly setup: PhaseSetup<S, M, Q, A, D>) {
    const { atMs, limitMs } = setup.scenario.calm;
    this.limitUs = (atMs + limitMs) * MS;
  }

  /** Call it when the run is complete. Returns whether the run goes on with this phase. */
  takesOver(): boolean {
    if (this.stage !== 'ahead') return false;
    const { scenario, settings, world, own } = this.setup;
    const isWhole = nodesInUse(world).every(({ calm, state }) => calm && state !== undefined);
    // The phase must not use up the events of a run that has passed.
    const hasBudget = 4 * world.events < scenario.budgets.maxEvents;
    // The shrinker may have removed nodes, and one of two is no minority.
    const hasMajority = scenario.nodes >= 3 || !isFault(settings.condition);
    const mayBegin =
      isWhole && hasMajority && hasBudget && world.hasRecoveringNode?.() !== true && own.isValidSoFar();
    this.stage = mayBegin ? 'on' : 'over';
    if (this.stage === 'over') return false;
    this.limitUs = Infinity;
    own.suspend();
    this.#after(settings.afterMs, () => this.#begin());
    return true;
  }

  /**
   * Call it before the run is judged. The code of the clients may expect only a few of them. Unless the author has asked for the
   * spike, such an exception says nothing about the system.
   */
  excuseClients(): void {
    const { world, own } = this.setup;
    const { failure, lasting } = world;
    if (failure?.property !== AUTHORED || lasting?.condition.type !== 'spike' || own.laws === 'promised')
      return;
    const text = `no spike of load could be tried, because ${failure.detail}\nLet that code take any number of clients, or leave 'spike' out. ${SAY_WHAT_IS_PROMISED}`;
    this.#findings.push(finding('the clients cannot make a spike', text));
    this.spike = { type: 'Unjudged' };
    world.failure = undefined;
  }

  /** Undefined if the phase has nothing to say. */
  outcome(): Outcome | undefined {
    if (this.setup.world.lasting === undefined) return undefined;
    return {
      findings: this.#findings,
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
    const { settings, world, own } = this.setup;
    const clients = present(own.clients(), () => 'a spike begins in a system without clients');
    runSpike({ world, settings, spike, clients, isSuccess: own.isSuccess }, (result) => {
      this.spike = result;
      if (result.type === 'Unjudged') return;
      // Successes may end for a good reason, such as a stock that runs out. Without a promise, only a growing queue counts.
      const isLost = result.type === 'Lost' && (own.laws === 'promised' || result.isQueueGrowing);
      this.#passes(this.#judge(RATE_RETURNS, isLost ? result.words : undefined));
    });
  }

  #measure(then: () => void): void {
    const { settings, world, own, leads, runTwin } = this.setup;
    const { measureMs, thinkMs } = settings;
    const fromUs = world.nowUs;
    const ids = nodesInUse(world).map(({ id }) => id);
    const hasLaws = own.laws !== 'none' && settings.condition.type !== 'load';
    const leaders = new LeaderChanges();
    const seeLeaders = (node: NodeId): void => {
      const { state } = nodeOf(world, node);
      for (const group of own.groups)
        if (isInGroup(world.groups, group, node))
          leaders.see(node, group, state !== undefined && leads(state, group, node));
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
      if (runTwin === undefined) return then();
      const ofLaws = (): readonly Breach[] => [
        ...(own.groups.length > 0
          ? this.#judge(LEADERS_SETTLE, leaders.breach(measureMs, own.groups.length > 1))
          : []),
        ...(own.whyUnready === undefined
          ? []
          : this.#judge(READY, readiness.breach(ids.length, this.#record().nodes))),
        ...(thinkMs === undefined ? [] : this.#judge(NO_WORSE, this.#compareWithTwin(service))),
      ];
      const ofChecks = (unmet?.() ?? []).map((each) =>
        this.#breachOf(each, 'it does not stay true under load'),
      );
      const breaches = [...(hasLaws ? ofLaws() : []), ...ofChecks];
      if (world.failure === undefined && this.#passes(breaches)) then();
    });
  }

  /** A failure of the twin becomes that of this run. */
  #compareWithTwin(service: Service): string | undefined {
    const { scenario, settings, world, context, runTwin } = this.setup;
    if (settings.condition.type === 'down') return undefined;
    return breachOfNoWorse(service, settings.slackMs, () => {
      const twin = runTwin?.(withNodeDown(scenario));
      if (twin?.failure === undefined) return twin?.service;
      const { property, place, isStall } = twin.failure;
      const detail = `in the same run with node ${this.#record().nodes[0]} down, which was made for comparison: ${twin.failure.detail}`;
      world.failure = {
        property,
        detail,
        atUs: world.nowUs,
        isOfTwin: true,
        ...(place !== undefined && { place }),
        ...(isStall && { isStall }),
      };
      context.listener?.explain({ detail, isOfUser: true, words: () => detail });
      return undefined;
    });
  }

  #awaitRecovery(then: () => void): void {
    const { scenario, settings, world, hooks, own, runTwin } = this.setup;
    // The system need not have promised anything about the condition of a twin.
    if (settings.condition.type === 'load' || runTwin === undefined) return then();
    const healed = healedNodes(world).map(({ id }) => id);
    const hasMajority =
      world.groups === undefined ? 2 * healed.length > scenario.nodes : hasMajorities(world.groups, healed);
    const promisesAnswers = own.laws === 'promised' || (own.promisesAnswers() && hasMajority);
    const wantsAnswers = promisesAnswers || own.laws === 'unstated';
    if (!wantsAnswers && own.awaits !== true) return then();
    const { limitMs } = scenario.calm;
    const answerMs = promisesAnswers ? limitMs : Math.min(limitMs, UNPROMISED_WAITS * settings.measureMs);
    const answersByUs = world.nowUs + answerMs * MS;
    let hasAsked = !wantsAnswers;
    let unmet: ReturnType<NonNullable<LastingHooks['watch']>> | undefined;
    const isDone = (): boolean => {
      if (!hasAsked && hooks.unfinished() === 0) {
        hasAsked = true;
        own.clients()?.ask();
      }
      if (hooks.unfinished() > 0) return world.nowUs >= answersByUs;
      unmet ??= own.watch?.('all', Infinity) ?? (() => []);
      return unmet().length === 0;
    };
    this.#poll(isDone, limitMs, () => {
      const isSilent = wantsAnswers && hooks.unfinished() > 0;
      const silence = (): string =>
        [`clients still wait ${answerMs} ms after the load ended`, own.describeWaiting?.() ?? '']
          .filter(Boolean)
          .join(': ');
      const ofAnswers =
        own.clients() === undefined
          ? []
          : this.#judge(READY, isSilent ? silence() : undefined, promisesAnswers);
      const late = `it does not hold ${limitMs} ms after the load ended`;
      if (this.#passes([...ofAnswers, ...(unmet?.() ?? []).map((each) => this.#breachOf(each, late))]))
        then();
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

  /**
   * Returns the breach of a law that the system has promised. Any other breach becomes a finding.
   *
   * @param words describe the breach; undefined if the law holds.
   */
  #judge(
    law: Law,
    words: string | undefined,
    isPromised = this.setup.own.laws === 'promised',
  ): readonly Breach[] {
    if (this.setup.own.laws === 'promised') this.#judged.add(law);
    if (words === undefined) return [];
    if (isPromised) return [{ name: law, words }];
    const text =
      `"${law}" does not hold: ${this.#during()}${words}.\nThe definition does not say whether the system promises that. ` +
      `${SAY_WHAT_IS_PROMISED}. With \`lastingFaults: true\`, this run fails and gets a story`;
    this.#findings.push(finding(law, text));
    return [];
  }

  #breachOf({ name, words }: Unmet, what: string): Breach {
    const { own, settings } = this.setup;
    const isUnasked = own.laws !== 'promised' && isFault(settings.condition);
    const remedy = isUnasked ? `.\nThe system may not be meant for this fault. ${SAY_WHAT_IS_PROMISED}` : '';
    return { name, words: `${what}${words === undefined ? '' : `: ${words}`}${remedy}` };
  }

  #during(): string {
    const record = this.#record();
    const { roles } = this.setup.world;
    return record.condition.type === 'spike'
      ? ''
      : `while ${describeLasting(record, ofRoles(roles && roleNames(roles)))}, `;
  }

  /** Fails the run if there is a breach. Returns whether the run goes on. */
  #passes(breaches: readonly Breach[]): boolean {
    const { world, context } = this.setup;
    const failureOf = ({ name, words }: Breach): Failure =>
      stalledBy(name, this.#during() + words, world.nowUs);
    const first = firstUnaccepted(context.accept, breaches, failureOf);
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
