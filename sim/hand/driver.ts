/** The driver of a test that is written step by step. Its steps become a schedule, so they give a run like any other. */

import { writeValue } from '../../core/data/tagged-json.js';
import { refuseUnknown } from '../../core/machine/known-options.js';
import { FUNCTION, NUMBER, oneOf } from '../../core/machine/value-checks.js';
import { roleOf } from '../scenario/roles.js';
import type { Scenario } from '../scenario/scenario.js';
import { MAX_STEPS, type ScheduledStep, type StepAction } from '../scenario/schedule.js';
import type { Waiting } from '../schedule/mail.js';
import { nextEntropy, type ScheduledNode } from '../schedule/node.js';
import { latestStepUs, OBSTACLES, STEP_US, type Option, type Standstill } from '../schedule/options.js';
import { withRequestNumbersFor } from '../shrink/schedule/search.js';
import { scenarioOf } from '../shrink/schedule/trial.js';
import { atMost } from '../story/rows.js';
import { ClusterWatch } from '../system/cluster-watch.js';
import { formOf } from '../system/form-of.js';
import type { Cluster } from '../system/property.js';
import { SentMessages } from '../system/sent-messages.js';
import type { AnySystem } from '../system/system.js';
import { timersIn } from '../system/timers.js';
import { inWords } from '../world/authored.js';
import type { Asked, Driver, MessageChoice, NodeName, SeenMessage } from './driver-types.js';
import { GivenOperations } from './given-operation.js';
import { conditionOf, misspeltType, requireNode, seenOf } from './message-choice.js';
import { Stepper } from './stepper.js';

type Choice = MessageChoice<unknown>;
type AnyNode = ScheduledNode<unknown, unknown, unknown, unknown, unknown>;

const MAX_CLIENTS = 100;
/** The fault-free phase of the open run lies beyond all steps. */
const NEVER_MS = 2_000_000_000;
const MAX_LISTED = 12;

export class StepDriver implements Driver<unknown, unknown, unknown, unknown> {
  readonly #stepper: Stepper;
  readonly #base: Scenario;
  readonly #watch: ClusterWatch<unknown, unknown, unknown, unknown, unknown>;
  #operations: GivenOperations | undefined;
  #isClosed = false;
  /** The types of message that the test's choices have named. */
  readonly #namedTypes = new Set<string>();
  readonly #holding = new Set<number>();
  /** By client: the number of its last operation. */
  readonly #numbers = new Map<number, number>();

  /** @param base a scenario without faults and steps. */
  constructor(system: AnySystem, base: Scenario) {
    const open = {
      ...base,
      workload: { ...base.workload, clients: system.workload === undefined ? 0 : MAX_CLIENTS },
    };
    const sent = new SentMessages(system.messageType ?? (() => 'message'));
    const see = (node: number, effects: Parameters<SentMessages['see']>[1]): void =>
      sent.see(node, effects, Math.floor(this.#stepper.run.world.nowUs / 1_000));
    this.#base = base;
    this.#watch = new ClusterWatch(sent);
    const ignore = (): void => undefined;
    const listener = this.#watch.observer(
      { started: ignore, stepped: ignore, synced: ignore, crashed: ignore },
      see,
    );
    this.#stepper = new Stepper(system, scenarioOf({ base: open, steps: [] }, NEVER_MS), [listener]);
    this.#watch.begin(this.#stepper.run.world);
    this.#stepper.begin();
  }

  get hasFailed(): boolean {
    return this.#stepper.standstill === undefined;
  }

  /** Ends the test. Returns a mistake that only its whole run shows. */
  close(): string | undefined {
    this.#isClosed = true;
    const sent = this.#stepper.standstill?.mail.kept().map(({ type }) => type) ?? [];
    return misspeltType(this.#namedTypes, sent);
  }

  /** The steps so far, followed by a phase without faults. */
  scenario(): Scenario {
    const { taken: steps, run } = this.#stepper;
    const clients = Math.max(this.#base.workload.clients, ...this.#numbers.keys());
    const base = withRequestNumbersFor({
      base: { ...this.#base, workload: { ...this.#base.workload, clients } },
      steps,
    });
    return scenarioOf({ base, steps: [...steps] }, Math.floor((run.world.nowUs + 1) / 1_000) + 1);
  }

  get cluster(): Cluster<unknown, unknown> {
    return this.#watch.clusterOf(this.#now().world, this.#watch.writes);
  }

  readonly state = (name: NodeName): unknown => {
    const node = this.#numberOf(name);
    this.#upNode('state', node);
    return this.#now().world.nodes[node - 1]?.state;
  };

  readonly waiting = (choice: Choice = {}): readonly SeenMessage<unknown>[] =>
    this.#matching(choice).map(seenOf);

  readonly ask = (
    name: NodeName,
    request: unknown,
    options: { readonly client?: number } = {},
  ): Asked<unknown> => {
    const node = this.#numberOf(name);
    refuseUnknown('ask', options, { client: NUMBER }, TypeError);
    const { system, scenario, answers } = this.#stepper;
    const { clients, assumes } = this.#now();
    const { workload } = system;
    if (clients === undefined || workload === undefined)
      throw new TypeError(
        'ask: the system has neither `clients` nor a `workload`, so its nodes take no requests',
      );
    this.#upNode('ask', node);
    const role = roleOf(assumes.roles, node);
    if (role?.takesRequests === false)
      throw new TypeError(`ask: node ${node} has the role "${role.name}", which takes no requests`);
    let { client = 1 } = options;
    while (options.client === undefined && clients.isWaiting(client)) client += 1;
    if (!Number.isInteger(client) || client < 1 || client > MAX_CLIENTS)
      throw new RangeError(
        `ask: there is no client ${client}. A test has the clients from 1 to ${MAX_CLIENTS}`,
      );
    const number = (this.#numbers.get(client) ?? 0) + 1;
    const operations = (this.#operations ??= new GivenOperations(workload, scenario));
    const operation = formOf(system).surround(() => operations.complete(request, `${client}:${number}`));
    this.#numbers.set(client, number);
    const which = { client, number, operation: writeValue(operation, 'the request') };
    if (clients.isWaiting(client))
      this.#take('ask', node, { type: 'Begin', ...which, givesUp: true }, this.#now().world.nowUs);
    const id = this.#take(`ask: \`clients.node\` sends this request to another node than ${node}`, node, {
      type: 'Ask',
      ...which,
      entropy: 0,
    });
    return {
      get answer() {
        return answers.get(id);
      },
    };
  };

  readonly deliver = (choice: Choice): SeenMessage<unknown> => {
    const [first] = this.#matching(choice);
    if (first === undefined) throw this.#noMatch('deliver', choice);
    return this.#deliverNow('deliver', first);
  };

  readonly deliverAll = (choice: Choice = {}): void => {
    const next = (): Waiting | undefined => this.#first(choice, ({ to }) => this.#node(to).isUp);
    for (let waiting = next(); waiting !== undefined; waiting = next())
      this.#deliverNow('deliverAll', waiting);
  };

  readonly repeat = (choice: Choice): SeenMessage<unknown> => {
    const matches = this.#conditionOf(choice);
    const copy = this.#stepper
      .options(this.#now())
      .messages.findLast((each) => each.sent.isDelivered && matches(each));
    if (copy === undefined)
      throw new Error(
        `repeat: no message that has arrived matches ${wordsOf(choice)}, or \`assumes\` lets links repeat none`,
      );
    this.#takeOption('repeat', copy);
    return seenOf(copy);
  };

  readonly lose = (choice: Choice = {}): void => {
    const { mail, assumes } = this.#now();
    if (assumes.linksLose === false) throw new Error('lose: the system assumes `linksLose: false`');
    const lost = this.#matching(choice);
    if (lost.length === 0) throw this.#noMatch('lose', choice);
    for (const { sent } of lost) mail.lose(sent);
  };

  readonly fireTimer = (name: NodeName, timerName?: string): void => {
    const node = this.#numberOf(name);
    const timers = (): ReturnType<typeof timersIn> => timersIn(this.state(node));
    const wanted = timers().find((timer) => timer.name === timerName);
    if (timerName !== undefined && wanted === undefined)
      throw new Error(
        `fireTimer: node ${node} has no timer "${timerName}". Its named timers are: ${
          timers()
            .flatMap((timer) => timer.name ?? [])
            .join(', ') || 'none'
        }`,
      );
    const isSet = (): boolean =>
      timers().some((timer) => timer.name === timerName && timer.at === wanted?.at);
    do {
      const { dueUs } = this.#node(node);
      if (dueUs === Infinity) throw new Error(`fireTimer: node ${node} has set no timer`);
      this.#take('fireTimer', node, { type: 'Timer', entropy: 0 }, Math.max(dueUs, this.#nextUs()));
    } while (timerName !== undefined && isSet());
  };

  readonly holdWrites = (name: NodeName): void => {
    const node = this.#numberOf(name);
    if (this.#now().assumes.linkMs !== undefined)
      throw new Error('holdWrites: with `assumes.linkMs`, no disk is slow');
    this.#holding.add(node);
  };

  readonly sync = (name: NodeName): void => {
    const node = this.#numberOf(name);
    if (!this.#upNode('sync', node).canSync)
      throw new Error(
        `sync: node ${node} has no write that waits. Call holdWrites before the step that writes`,
      );
    this.#take('sync', node, { type: 'Sync', left: 0, entropy: 0 }, undefined, () =>
      this.#holding.delete(node),
    );
  };

  readonly crash = (name: NodeName): void => {
    const node = this.#numberOf(name);
    const { pendingWrites } = this.#upNode('crash', node);
    const role = roleOf(this.#now().assumes.roles, node);
    const refusal = role?.maxDown === 0 ? `The role "${role.name}" has \`maxDown: 0\`.` : OBSTACLES.maxDown;
    this.#take(`crash of node ${node}: ${refusal}`, node, { type: 'Crash', lost: pendingWrites });
    this.#holding.delete(node);
  };

  readonly restart = (name: NodeName, options: { readonly disk?: 'empty' | 'older' } = {}): void => {
    const node = this.#numberOf(name);
    refuseUnknown('restart', options, { disk: oneOf(['empty', 'older']) }, TypeError);
    if (this.#node(node).isUp) this.crash(node);
    if (options.disk !== undefined) {
      const refusal = `restart: \`assumes.disks\` does not let node ${node} come back with an ${options.disk} disk now`;
      this.#take(refusal, node, { type: 'SwapDisk', ...(options.disk === 'older' && { undone: 1 }) });
    }
    this.#take('restart', node, { type: 'Start', entropy: 0 });
  };

  readonly jumpClock = (name: NodeName, ms: number): void => {
    const node = this.#numberOf(name);
    if (!Number.isSafeInteger(ms))
      throw new TypeError(`jumpClock takes whole milliseconds, and not ${inWords(ms)}`);
    this.#take('jumpClock: `assumes` lets no wall clock jump', node, { type: 'Clock', addWallMs: ms });
  };

  readonly runFor = (
    ms: number,
    options: { readonly only?: Choice; readonly until?: () => boolean } = {},
  ): void => {
    refuseUnknown('runFor', options, { only: true, until: FUNCTION }, TypeError);
    const { only = {}, until } = options;
    const { world, mail, assumes } = this.#now();
    const endUs = world.nowUs + Math.round(ms * 1_000);
    if (typeof ms !== 'number' || !(ms >= 0 && endUs < (NEVER_MS / 2) * 1_000))
      throw new RangeError(
        `runFor takes 0 or more milliseconds, and up to ${NEVER_MS / 2} in all, but got ${inWords(ms)}`,
      );
    if (assumes.linkMs !== undefined && options.only !== undefined)
      throw new Error('runFor: with `assumes.linkMs`, no message is late. Use `lose` in place of `only`');
    const delayUs = assumes.linkMs === undefined ? STEP_US : assumes.linkMs * 1_000;
    while (until?.() !== true) {
      const waiting = this.#first(only, (each) => this.#mayArrive(each));
      const { nodes } = this.#now();
      const dueUs = Math.min(...nodes.map((node) => node.dueUs));
      const arrivalUs = (waiting?.sent.sentUs ?? Infinity) + delayUs;
      const atUs = Math.max(world.nowUs, Math.min(dueUs, arrivalUs));
      if (atUs > endUs) {
        if (until !== undefined) throw new Error(`runFor: \`until\` has not become true in ${ms} ms`);
        return this.#wait(endUs);
      }
      if (waiting === undefined || dueUs < arrivalUs)
        this.#take(
          'runFor',
          1 + nodes.findIndex((node) => node.dueUs === dueUs),
          { type: 'Timer', entropy: 0 },
          atUs,
        );
      else if (this.#node(waiting.to).isUp) this.#deliver('runFor', waiting, atUs);
      else mail.lose(waiting.sent);
    }
  };

  /** @throws Error if a check has failed. That ends the test, and the caller reports the failure. */
  #now(): Standstill {
    const { standstill, run } = this.#stepper;
    if (this.#isClosed)
      throw new Error('the test has ended. Take all steps within the function that `drive` calls');
    if (standstill === undefined) throw new Error(`a step breaks "${run.world.failure?.property}"`);
    return standstill;
  }

  #numberOf(name: NodeName): number {
    const { nodes, assumes } = this.#now();
    return requireNode(name, nodes.length, assumes.roles);
  }

  #node(node: number): AnyNode {
    return this.#now().nodes[node - 1] as AnyNode;
  }

  #upNode(call: string, node: number): AnyNode {
    const own = this.#node(node);
    if (!own.isUp) throw new Error(`${call}: node ${node} is down. Restart it first`);
    return own;
  }

  #conditionOf(choice: Choice): (waiting: Waiting) => boolean {
    const { nodes, assumes } = this.#now();
    const matches = conditionOf(choice, nodes.length, assumes.roles);
    if (typeof choice !== 'function')
      for (const type of [choice.type ?? []].flat()) this.#namedTypes.add(type);
    return matches;
  }

  #matching(choice: Choice): readonly Waiting[] {
    return [...this.#now().mail.underWay()]
      .filter(this.#conditionOf(choice))
      .filter((each) => !this.#isTooLate(each));
  }

  #first(choice: Choice, isPossible: (waiting: Waiting) => boolean): Waiting | undefined {
    const matches = this.#conditionOf(choice);
    for (const waiting of this.#now().mail.underWay())
      if (matches(waiting) && !this.#isTooLate(waiting) && isPossible(waiting)) return waiting;
    return undefined;
  }

  /** A message that has missed its fixed delay is lost. */
  #isTooLate({ sent }: Waiting): boolean {
    const { world, assumes } = this.#now();
    return sent.sentUs + (assumes.linkMs ?? Infinity) * 1_000 < world.nowUs;
  }

  #mayArrive({ from, to, type, sent }: Waiting): boolean {
    const { mail, world } = this.#now();
    return mail.deliverable({ from, node: to, message: type }, world.nowUs).lastIndexOf(sent) >= 0;
  }

  #noMatch(call: string, choice: Choice): Error {
    const all = this.#matching({}).map(({ from, to, type }) => `${type} from ${from} to ${to}`);
    const listed = atMost([...new Set(all)], MAX_LISTED, 'others').join(', ');
    return new Error(`${call}: no message matches ${wordsOf(choice)}. Under way: ${listed || 'none'}`);
  }

  #nextUs(): number {
    const { world, assumes } = this.#now();
    return world.nowUs + (assumes.linkMs === undefined ? STEP_US : 0);
  }

  #deliverNow(call: string, waiting: Waiting): SeenMessage<unknown> {
    const { linkMs } = this.#now().assumes;
    this.#upNode(call, waiting.to);
    if (!this.#mayArrive(waiting)) throw new Error(`${call}: ${OBSTACLES.order}`);
    this.#deliver(
      call,
      waiting,
      linkMs === undefined ? this.#nextUs() : waiting.sent.sentUs + linkMs * 1_000,
    );
    return seenOf(waiting);
  }

  #deliver(call: string, { from, to, type, sent: { sentBy, place } }: Waiting, atUs: number): void {
    this.#take(call, to, { type: 'Deliver', from, message: type, sentBy, place, entropy: 0 }, atUs);
  }

  #takeOption(call: string, { steps: [{ id: _, atUs, node, ...action }], obstacle }: Option): void {
    if (obstacle !== undefined) throw new Error(`${call}: ${OBSTACLES[obstacle]}`);
    this.#take(call, node, action, atUs);
  }

  #wait(untilUs: number): void {
    if (untilUs > latestStepUs(this.#now())) throw new Error(`runFor: ${OBSTACLES.time}`);
    this.#stepper.waitUntil(untilUs);
  }

  /**
   * Takes one step, with its own random bits, and then ends the node's reads of the disk. Returns the id of the step.
   *
   * @param refusal the message if the executor leaves the step out.
   * @param before is called after an overdue timer has fired.
   */
  #take(
    refusal: string,
    node: number,
    action: StepAction,
    atUs: number = this.#nextUs(),
    before?: () => void,
  ): number {
    const own = this.#node(node);
    // The executor would fire it too, but then syncs the held writes.
    if (this.#holding.has(node) && 'entropy' in action && action.type !== 'Timer')
      while (own.dueUs < atUs) this.#take(refusal, node, { type: 'Timer', entropy: 0 }, atUs);
    before?.();
    const standstill = this.#now();
    const { taken } = this.#stepper;
    if (atUs > latestStepUs(standstill)) throw new Error(`${action.type} at node ${node}: ${OBSTACLES.time}`);
    if (taken.length >= MAX_STEPS - 1)
      throw new RangeError(`a test has at most ${MAX_STEPS} steps. Let it run for a shorter time`);
    const id = standstill.lastId + 1;
    const turn = 'entropy' in action && {
      entropy: nextEntropy(standstill.world.settings.seed, id),
      ...(this.#holding.has(node) && { syncsLater: true }),
    };
    const count = taken.length;
    this.#stepper.take([{ id, atUs, node, ...action, ...turn } as ScheduledStep]);
    this.#now();
    if (!taken.slice(count).some((step) => step.id === id)) throw new Error(refusal);
    if (own.openReads > 0)
      this.#take(refusal, node, { type: 'Read', place: 0, fails: false, entropy: 0 }, atUs);
    return id;
  }
}

function wordsOf(choice: Choice): string {
  return typeof choice === 'function' ? 'the function' : inWords(choice);
}
