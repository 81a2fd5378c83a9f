/** One run of a replicated state machine: its clients, its checks, and its steps for a failure report. */

import { bytesOfAgenda, dueTimer, type Times } from '../../core/replicated/agenda.js';
import { whyNoLeader } from '../../core/replicated/founding.js';
import { NO_NODE } from '../../core/machine/units.js';
import type { ReplicatedStep } from '../../core/replicated/machine.js';
import type { Answer, Request } from '../../core/replicated/protocol.js';
import type { Stored } from '../../core/replicated/records.js';
import type { Applied } from '../../core/replicated/replica.js';
import type { Message, ReplicatedState } from '../../core/replicated/state.js';
import type { Operation } from '../check/linearizability/history.js';
import type { Scenario } from '../scenario/scenario.js';
import { CheckRunner } from '../system/check-runner.js';
import { sizeOfData } from '../system/costs.js';
import type { LastingHooks } from '../system/hooks.js';
import type { NarratedStep } from '../system/narration.js';
import { finding } from '../system/findings/finding.js';
import { addOutcomes } from '../system/outcome.js';
import { createRunHooks } from '../system/run-hooks.js';
import type { ToolContext } from '../system/run-listener.js';
import type { RunHooks } from '../system/system.js';
import type { Judgement } from '../workload/workload.js';
import { receiveRequest } from '../world/turns.js';
import { callAt, failureBy, type World } from '../world/state.js';
import { ON_TIME } from './agenda-check.js';
import { endChecksOf, invariantsOf } from './check-views.js';
import { createRequests } from './clients.js';
import type { TestedCode } from './definition.js';
import { drawnReads } from './draw.js';
import { judgeEnding } from './ending.js';
import { checkFrom, versionsOfRun } from './history.js';
import { MIGRATES } from './model.js';
import { narratedCall } from './narrated-call.js';
import { AGREE, CHANGES, LINEARIZABLE, ONCE, Oracle, WATCHES } from './oracle.js';
import { createOrders } from './orders.js';
import { createOutside } from './outside.js';
import { PACE_MS, timerScaleOf, type Settings } from './storms.js';
import { describeNode } from './subject.js';

const NO_CHANGE =
  'no command has changed the state. `apply` must change its first argument in place, because what it returns is only the reply. If it does that, let `commands` make some that it accepts';

export function beginReplicated(
  code: TestedCode,
  scenario: Scenario<Settings>,
  context: ToolContext,
): RunHooks<ReplicatedState, Message, Request, Answer, Stored> {
  const { settings } = scenario;
  const [first = code] = versionsOfRun(code, settings);
  const guard = (check: () => void): void => checkFrom(first, code, check);
  const tell = narrator(code, settings, context);
  /** The goals that have held. They count only at the end of the run. */
  const reached: string[] = [];
  const { accept, inspector } = context;
  const runner = new CheckRunner({ accept, inspector, reach: (goal) => void reached.push(goal) });
  const oracle = new Oracle(code, first, settings.modelledCommands ?? Infinity, tell, runner);
  const states = new Map<number, ReplicatedState>();
  let world: World<ReplicatedState, Message, Request, Answer, Stored> | undefined;
  const next = createRequests(scenario, oracle);
  const outside = createOutside(code, {
    seed: scenario.seed,
    accept,
    isCalm: () => world?.calm === true,
    later: (ms, call) =>
      world &&
      callAt(world, world.nowUs + Math.ceil((1_000 * ms) / timerScaleOf(settings)), () => guard(call)),
    reach: (feature) => context.reach(feature),
    tell,
  });
  /** The log and the times when the clients were done. */
  let end: (Times & { readonly index: number }) | undefined;

  function judge(operations: readonly Operation<unknown, Answer>[]): Judgement {
    for (const operation of operations) {
      const failure = failureBy(
        () => guard(() => oracle.judge(operation as Operation<Request, Answer>)),
        operation.answeredAt ?? 0,
      );
      if (failure !== undefined) return { verdict: 'invalid', failure, wrongId: operation.id };
    }
    return { verdict: 'valid', failure: undefined };
  }

  function see(node: number, { state, notices = [], readTimes = [] }: ReplicatedStep): void {
    const before = states.get(node);
    states.set(node, state);
    if (state.lead?.backlog !== undefined && before?.lead?.backlog === undefined)
      context.reach('calls wait behind the window of their effect');
    if (before?.receiving !== undefined && before.raft.snapshot !== state.raft.snapshot)
      context.reach('a follower installs a snapshot');
    if (state.replica !== before?.replica || state.applied !== before?.applied)
      oracle.see(node, state, notices as readonly Applied[], context.nowUs());
    for (const now of readTimes) oracle.readTimes.push({ atUs: context.nowUs(), now });
    outside.follow(before, state, (attempt) => {
      const host = world?.nodes[node - 1];
      if (world !== undefined && host?.state?.run === state.run)
        receiveRequest(world, host, { attempt }, () => undefined);
    });
  }

  const hooks = createRunHooks<Settings, ReplicatedState, Message, Request, Answer, Stored>(
    {
      workload: {
        checks: LINEARIZABLE,
        mayAskAgain: true,
        next,
        toRequest: (request) => request as Request,
        settles: ({ type }) => type !== 'Retry',
        judge,
      },
      ownJudge: undefined,
      assumes: { lastingFaults: true },
      recovered: undefined,
      paceMs: PACE_MS,
      hasLeader: true,
      typeOf: (message) => (message as Message).body.type,
      bytesOf: sizeOfData,
      atMost: {},
      // A node that has left the cluster gives no answers.
      whoAnswers: {
        ask: () => ({ who: (scenario.spares ?? 0) > 0 ? 'one' : 'all', silent: [] }),
        running: new WeakMap(),
      },
      guard: () => undefined,
    },
    scenario,
    context,
  );
  const checks = [...invariantsOf(code), ...endChecksOf(code)];
  const untried = Object.keys(code.definition.reads ?? {}).filter(
    (name) => !drawnReads(code.definition).includes(name),
  );
  return {
    ...hooks,
    lasting: {
      ...(hooks.lasting as LastingHooks),
      whyUnready(node) {
        const state = world?.nodes[node - 1]?.state;
        if (state === undefined) return 'it is down';
        return state.raft.leader === NO_NODE ? whyNoLeader(state) : undefined;
      },
      // The oracle judges each answer once, at the end, and no later operation can hide a wrong one.
      isValidSoFar: () => true,
      resume: () => void (end = undefined),
    },
    observer: {
      ...hooks.observer,
      started(...seen) {
        hooks.observer.started(...seen);
        guard(() => see(seen[0], seen[2]));
      },
      stepped(...seen) {
        hooks.observer.stepped(...seen);
        guard(() => see(seen[0], seen[3]));
      },
    },
    orders: createOrders(states, (node) => world?.nodes[node - 1]?.disk.durable),
    startClients(opened) {
      world = opened;
      hooks.startClients(opened);
    },
    settled(nodes) {
      const { roster = [] } =
        [...states.values()].find(({ applied }) => applied === oracle.applied)?.replica ?? {};
      const { now = 0, service } = oracle.replica ?? {};
      end ??= { index: oracle.applied, now, clockMs: service?.clockMs ?? 0 };
      if (
        service !== undefined &&
        (service.migratesTo !== null || dueTimer(service.agenda, end) !== undefined)
      )
        return false;
      // Timers and calls may add entries for ever.
      const index = service !== undefined && bytesOfAgenda(service.agenda) > 0 ? end.index : oracle.applied;
      return roster.every(
        ({ node, role }) =>
          role === 'leaving' ||
          !nodes.some((healed) => healed === node) ||
          (world?.nodes[node - 1]?.state?.applied ?? -1) >= index,
      );
    },
    describe: (nodes) =>
      [hooks.describe(nodes), ...[...states].map(([node, state]) => `node ${node}: ${describeNode(state)}`)]
        .filter(Boolean)
        .join('; '),
    judge() {
      const judgement = hooks.judge();
      // A cluster that has lost more than it can survive may never apply the remaining commands.
      const isComplete = judgement.verdict === 'valid' && hooks.unfinished() === 0;
      const atUs = context.nowUs();
      if (isComplete) oracle.judgeGrowth();
      const failure = isComplete
        ? failureBy(() => guard(() => judgeEnding(oracle, outside, atUs)), atUs)
        : undefined;
      for (const goal of reached) context.reach(goal);
      return failure === undefined ? judgement : { verdict: 'invalid', failure };
    },
    checked: () => ({
      ...hooks.checked?.(),
      ...Object.fromEntries(
        [
          ONCE,
          CHANGES,
          ...[ON_TIME, WATCHES].filter((name) => oracle.judged.has(name)),
          ...(scenario.nodes > 1 ? [AGREE] : []),
        ].map((name) => [name, oracle.judged.has(name)]),
      ),
      ...runner.checked(checks),
      ...(code.previous && { [MIGRATES]: first !== code && oracle.latest.code === code }),
    }),
    outcome: () =>
      addOutcomes(
        { judged: hooks.outcome?.().judged ?? {} },
        { judged: runner.judged(checks) },
        outside.outcome(),
        {
          judged: Object.fromEntries(oracle.judged),
          ...(!oracle.judged.has(CHANGES) && { remedies: { [CHANGES]: NO_CHANGE, [ONCE]: NO_CHANGE } }),
          findings: [
            ...oracle.findings,
            ...untried.map((name) =>
              finding(
                'a read is not tried',
                `the read "${name}" is not tried: give \`inputs\` a generator for it`,
              ),
            ),
          ],
        },
      ),
  };
}

/** A report shows the calls of the user's code, and not the steps of Raft beneath them. */
function narrator(
  code: TestedCode,
  { timeScale, script }: Settings,
  context: ToolContext,
): (call: Applied | string, again?: () => unknown) => void {
  const { listener } = context;
  const steps: NarratedStep[] = [];
  let originMs: number | undefined;
  listener?.hear({ timeScale, steps, waits: () => [] });
  return (call, again) => {
    if (listener === undefined) return;
    const [atUs, line] = [context.nowUs(), listener.line()];
    // The times of faults count from the start of the run. A script has times of its own.
    const runMs = script === undefined ? Math.round((atUs * timeScale) / 1_000) : 0;
    if (typeof call === 'string') {
      const atMs = Math.max(steps.at(-1)?.atMs ?? 0, runMs);
      steps.push({
        atUs,
        atMs,
        line,
        step: line,
        sentIn: undefined,
        who: 'outside',
        parts: () => [call],
        again,
      });
      return;
    }
    steps.push({
      atUs,
      atMs:
        call.type === 'Command' ? call.now - (originMs ??= call.now - runMs) : (steps.at(-1)?.atMs ?? runMs),
      line,
      step: line,
      sentIn: undefined,
      ...narratedCall(code, call),
    });
  };
}
