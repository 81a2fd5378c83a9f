/** One run of a system that `defineSystem` made: its clients, the limit on crashes, and the judge of the history. */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import { limitDown, type Assumptions } from '../faults/assumptions.js';
import { demandsLaws } from '../faults/lasting-storms.js';
import { countLedGroups, groupsOf, hasGroups, type Groups } from '../faults/node-groups.js';
import { takesRequests, type Roles } from '../scenario/roles.js';
import { machinesOf, type Scenario } from '../scenario/scenario.js';
import { scheduleClients } from '../schedule/clients.js';
import { followSchedule } from '../schedule/follow.js';
import { fingerprint } from './fingerprint.js';
import { createClients, startClients } from '../workload/clients.js';
import type { FurtherRounds } from '../workload/further-rounds.js';
import { askJudge } from '../workload/judgement.js';
import type { Client, Clients, Load } from '../workload/load.js';
import type { Judgement, Workload } from '../workload/workload.js';
import { AUTHORED, callAuthored, inWords } from '../world/authored.js';
import { drawBelow } from '../world/chance.js';
import { failureBy, PropertyBroken, type Failure, type World } from '../world/state.js';
import { MachineBreadth } from './breadth.js';
import { judgeLimits, limitsIn, type CostLimits, type LimitJudgement } from './cost-limits.js';
import { createCostMeter } from './cost-meter.js';
import type { Guard } from './guard.js';
import { addOutcomes } from './outcome.js';
import { checkProgress, isProgress, PROGRESS, type ProgressCheck } from './progress.js';
import type { ToolContext } from './run-listener.js';
import type { RunContext, RunHooks } from './system.js';
import type { AnswerProbe, WhoAnswers } from './who-answers.js';

export interface RunPlan<Settings, State, Request, Answer> {
  readonly workload: Workload<Settings, Request, Answer> | undefined;
  /** The judge of `clients` as its author wrote it. The workload's copy is a bound function, whose source cannot be read. */
  readonly ownJudge: unknown;
  readonly assumes: Assumptions;
  readonly recovered: ((state: State, node: number) => boolean) | undefined;
  readonly paceMs: number;
  readonly hasLeader: boolean;
  readonly typeOf: (message: unknown) => string;
  readonly bytesOf: (message: unknown) => number;
  readonly atMost: CostLimits;
  readonly whoAnswers: AnswerProbe<Settings>;
  readonly guard: () => Guard | undefined;
}

const ANSWERS = 'answers after the faults';
const NO_LASTING =
  'no run had a lasting fault. That takes three nodes or a spike, a fault that the rest of `assumes` allows, and some seeds of the default mix or the profile `lasting`';
const VALID: Judgement = { verdict: 'valid', failure: undefined };
const ignore = (): void => undefined;

export function createRunHooks<Settings, S, M, Q, A, D>(
  plan: RunPlan<Settings, S, Q, A>,
  scenario: Scenario<Settings>,
  context: RunContext,
): RunHooks<S, M, Q, A, D> {
  const { workload, ownJudge, assumes, atMost, recovered, paceMs, typeOf, whoAnswers, guard } = plan;
  let world: World<S, M, Q, A, D> | undefined;
  let clients: Clients<unknown, A> | undefined;
  let further: FurtherRounds | undefined;
  let onStart: ((node: number) => void) | undefined;
  let judged: Judgement | undefined;
  let progress: ProgressCheck | undefined;
  let due: WhoAnswers['who'] | undefined;
  let probed: WhoAnswers | undefined;
  const breadth = new MachineBreadth(scenario, assumes, paceMs);
  const meter = createCostMeter(plan, scenario.nodes, () => clients, (context as ToolContext).skipsCounts);
  // The costs of the shrinker's many candidates are not measured, because nobody needs them.
  const isMetered = (context as ToolContext).trial === undefined;
  const hasLimits = limitsIn(atMost).length > 0;
  let isCounting = isMetered;
  let limits: LimitJudgement | undefined;
  const limitsSoFar = (): LimitJudgement =>
    limits ?? judgeLimits(atMost, scenario, undefined, context.nowUs());
  const judgeCosts = (): Judgement => {
    limits = judgeLimits(
      atMost,
      scenario,
      isMetered && hasLimits ? meter.measured() : undefined,
      context.nowUs(),
    );
    const { failure, wrongId } = limits;
    return failure === undefined || wrongId === undefined
      ? limits
      : { ...limits, failure: withAnswer(failure, clients, wrongId) };
  };
  const everyOperation = (): readonly Operation<unknown, A>[] => clients?.history ?? [];
  /** A spike leaves hundreds of operations open, which no checker could order. So the history that is judged ends before it. */
  const history = (): readonly Operation<unknown, A>[] => {
    const { condition, sinceUs = 0 } = world?.lasting ?? {};
    return condition?.type === 'spike'
      ? everyOperation().filter(({ invokedAt }) => invokedAt <= sinceUs)
      : everyOperation();
  };
  const answered = (): number => history().filter(({ answeredAt }) => answeredAt !== undefined).length;
  const reportProbe = whoAnswers.running.get(scenario);
  const isDue = (): boolean =>
    reportProbe === undefined &&
    (assumes.majorityAnswers === true || world?.nodes.every(({ calm }) => calm) === true);
  const probe = (): WhoAnswers => (probed ??= whoAnswers.ask(scenario));
  const mustAnswer = (): WhoAnswers['who'] => (due ??= isDue() ? probe().who : 'none');
  const groups = groupsOf(assumes, scenario.nodes);
  /** A group may serve only other nodes, as a controller does. It then owes the clients nothing. */
  const servesClients = (group: Groups[number]): boolean =>
    group.some((node) => takesRequests(assumes.roles, node) && !probe().silent.includes(node));
  const judgeHistory = (): Judgement => {
    (context as ToolContext).inspector?.see({ name: 'clients.judge', parameters: ['history'] }, ownJudge, [
      history(),
    ]);
    const failure = failureBy(() => {
      if (workload?.judge !== undefined)
        judged = askJudge('clients.judge', () => workload.judge?.(history()));
    }, context.nowUs());
    if (failure !== undefined) return { verdict: 'invalid', failure };
    if (judged?.failure === undefined) return judged ?? VALID;
    return { ...judged, failure: withAnswer(judged.failure, clients, judged.wrongId) };
  };
  const describe = (): string => {
    const lack = progress?.describe() ?? '';
    if (lack !== '') return lack;
    const { silent = [], unfinished = 0 } = clients ?? {};
    if (silent.length === 0 || unfinished === 0) return '';
    const contrast = mustAnswer() === 'none' ? '' : ', though the system answers when there are no faults';
    return `no final answer from node ${silent.join(', ')}${contrast}`;
  };
  return {
    lasting: {
      laws: demandsLaws(assumes) ? 'promised' : plan.hasLeader ? 'unstated' : 'none',
      promisesAnswers: () =>
        assumes.majorityAnswers === true ||
        (assumes.majorityProgresses === true && world?.lasting?.condition.type === 'down'),
      groups: plan.hasLeader
        ? groups.slice(0, countLedGroups(assumes, scenario.nodes)).map((_, i) => i + 1)
        : [],
      clients: () => further,
      isSuccess: (operation) => workload?.isProgress === undefined || isProgress(workload, operation),
      describeWaiting: describe,
      isValidSoFar: () => judgeHistory().verdict === 'valid',
      // The costs are those of the run without the condition.
      suspend: () => void (isCounting = false),
      resume: ignore,
    },
    observer: {
      started(node, { now }, { effects }) {
        onStart?.(node);
        if (isCounting) meter.see(node, effects);
        breadth.see(now.monotonic, effects);
      },
      stepped(node, _before, { now }, { effects }) {
        if (isCounting) meter.see(node, effects);
        if (context.nowUs() < scenario.calm.atMs * 1_000) breadth.see(now.monotonic, effects);
      },
      synced: ignore,
      crashed: ignore,
    },
    startClients(opened) {
      world = opened;
      onStart = limitDown(opened, assumes, paceMs, recovered);
      const { variables } = context as ToolContext;
      if (variables !== undefined) guard()?.watchVariables(variables);
      if (workload !== undefined && assumes.majorityProgresses === true && reportProbe === undefined)
        progress = checkProgress(opened, assumes, workload, () => clients, servesClients);
      const load = workload && {
        lacksProgress: (node: NodeId) => progress?.isLacking(node) === true,
        ...(hasGroups(assumes) && { answeringGroups: () => groups.filter(servesClients) }),
        ...loadOf(workload, scenario, everyOperation, assumes.roles),
        ...(scenario.draws && { mustAnswer }),
        // The probe run of `who-answers.ts` skips the final reads. It already knows the silent nodes by then, and the reads could
        // go on until its very long time limit.
        ...(reportProbe && workload.finalReads && { finalReads: () => [] }),
      };
      const { schedule } = scenario;
      if (schedule === undefined) {
        const started = load && startClients(opened, scenario.workload, load);
        clients = started;
        further = started?.further;
        return;
      }
      const idle = load && createClients(opened, scenario.workload, load);
      clients = idle?.run.clients;
      followSchedule(opened, schedule, {
        assumes,
        typeOf,
        clients: idle && scheduleClients(idle),
        trial: (context as ToolContext).trial,
        onEnd() {
          if (schedule.judgeEarly === true) opened.failure = judgeHistory().failure;
        },
      });
    },
    unfinished: () => clients?.unfinished ?? 0,
    settled: () => true,
    describe,
    history,
    explainStall: () => (scenario.draws === undefined ? undefined : judgeHistory().failure),
    judge() {
      if (reportProbe !== undefined) return VALID;
      const failure = failureBy(() => guard()?.repeatSteps(), context.nowUs());
      const first = failure === undefined ? judgeHistory() : ({ verdict: 'invalid', failure } as const);
      const { verdict, ...judgement } = first.verdict === 'valid' ? judgeCosts() : first;
      return { verdict, failure: judgement.failure };
    },
    checked() {
      reportProbe?.(clients?.silent ?? []);
      if (workload === undefined) return {};
      const isAnswered = answered() > 0;
      const asksAll = scenario.workload.finalRequests === 'answers and reads' && isDue();
      return {
        ...(workload.judge &&
          scenario.workload.clients > 0 && {
            [workload.checks]: isAnswered && judged !== undefined && judged.unchecked === undefined,
          }),
        ...((asksAll || scenario.draws === undefined) &&
          scenario.workload.clients > 0 && { [ANSWERS]: isAnswered }),
        ...(progress && { [PROGRESS]: progress.isChecked() }),
        ...limitsSoFar().checked,
      };
    },
    outcome() {
      const hasJudge = workload?.judge !== undefined && scenario.workload.clients > 0;
      const seen = judged === undefined || judged.unchecked !== undefined ? 0 : answered();
      return addOutcomes(
        { findings: guard()?.findings ?? [], doubts: limitsSoFar().doubts },
        demandsLaws(assumes)
          ? { doubts: { [NO_LASTING]: Number((world?.lasting?.condition.type ?? 'load') !== 'load') } }
          : {},
        breadth.outcome(workload && (workload.judge !== undefined || workload.converged !== undefined)),
        hasJudge ? { judged: { [workload.checks]: seen } } : {},
      );
    },
    costs: () => meter.measured().costs,
    operations: () => ({ asked: history().length, answered: answered() }),
    finalHash: () => fingerprint(world?.nodes.map(({ state }) => state ?? null) ?? context.nowUs()),
  };
}

/**
 * Adds the node and time of the wrong answer to a failure. That is the answer to operation `wrongId` if the judge named one, and
 * otherwise the last answer that had arrived at the time of the failure.
 */
function withAnswer(
  failure: Failure,
  clients: Clients<unknown, unknown> | undefined,
  wrongId?: number,
): Failure {
  let wrong: Operation<unknown, unknown> | undefined;
  for (const operation of clients?.history ?? []) {
    const { answeredAt = Infinity } = operation;
    if (answeredAt <= failure.atUs && answeredAt >= (wrong?.answeredAt ?? 0)) wrong = operation;
  }
  const answer = wrong && clients?.replies?.get(wrongId ?? wrong.id);
  return answer === undefined ? failure : { ...failure, answer };
}

/** The workload as simulated clients use it. It checks what the functions of the author return. */
export function loadOf<Settings, Q, A>(
  workload: Workload<Settings, Q, A>,
  scenario: Scenario<Settings>,
  history: () => readonly Operation<unknown, A>[],
  roles?: Roles,
): Load<Q, A, unknown, A> {
  const { settings } = scenario;
  const nodes = machinesOf(scenario);
  const withKey = (input: unknown): { readonly key: string; readonly input: unknown } => ({
    key: callAuthored('clients.key', () => workload.key?.(input) ?? ''),
    input,
  });
  const firstAsked = roles?.find((role) => role.takesRequests)?.nodes[0] ?? 1;
  const asNode = (what: string, node: number): NodeId => {
    if (!takesRequests(roles, node))
      throw new PropertyBroken(
        AUTHORED,
        `${what} gives ${node}, but the role of that node has \`takesRequests: false\``,
      );
    if (Number.isInteger(node) && node >= 1 && node <= nodes) return nodeId(node);
    throw new PropertyBroken(
      AUTHORED,
      `${what} gives ${inWords(node)}, but the nodes are numbered from 1 to ${nodes}`,
    );
  };
  return {
    mayAskAgain: workload.mayAskAgain === true,
    draw(client, number) {
      const earlier = (): readonly Operation<unknown, A>[] =>
        client.asked?.map((id) => history()[id] as Operation<unknown, A>) ?? [];
      return withKey(drawOperation(workload, scenario, client, number, earlier));
    },
    toRequest: ({ input }) => callAuthored('the workload', () => workload.toRequest(input)),
    hear: (_, answer) =>
      callAuthored('clients.settles', () => workload.settles?.(answer) ?? true) ? answer : undefined,
    node(request, { number: client }, any) {
      const drawn = takesRequests(roles, any) ? any : firstAsked;
      return asNode(
        'clients.node',
        callAuthored('clients.node', () => workload.node?.(request, { client, drawn, nodes }) ?? drawn),
      );
    },
    withKey,
    redirect(answer) {
      const node = callAuthored('clients.redirect', () => workload.redirect?.(answer));
      return node === undefined ? undefined : asNode('clients.redirect', node);
    },
    ...(workload.finalReads && {
      finalReads: () =>
        callAuthored('clients.finalReads', () => workload.finalReads?.(settings) ?? []).map(withKey),
    }),
    converged: (all) => callAuthored('the workload', () => workload.converged?.(all) ?? true),
  };
}

/** Draws without a salt count from here, above the salts of the author, the operator and an arbitrary. */
const FIRST_FRESH_SALT = 2_000_000;

/** The `number`th operation of a client. Its random draws do not depend on earlier operations. */
export function drawOperation<Settings, Q, A>(
  workload: Workload<Settings, Q, A>,
  { settings, nodes, workload: { clients, operationsPerClient } }: Scenario<Settings>,
  client: Pick<Client, 'number' | 'stream'>,
  number: number,
  earlierOperations: () => readonly Operation<unknown, A>[],
): unknown {
  // Few workloads read the list, and it grows with each operation.
  let earlier: readonly Operation<unknown, A>[] | undefined;
  let freshSalt = FIRST_FRESH_SALT;
  const below = (n: number, salt = freshSalt++): number => drawBelow(client.stream, n, number, 16 + salt);
  const isExtra = number > operationsPerClient || (clients > 0 && client.number > clients);
  return callAuthored('clients.ask', () =>
    workload.next({
      client: client.number,
      number,
      below,
      settings,
      nodes,
      get earlier() {
        return (earlier ??= earlierOperations());
      },
      isExtra,
    }),
  );
}
