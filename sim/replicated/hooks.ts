/** One run of a replicated state machine: its clients, its checks, and its steps for a failure report. */

import { readValue } from '../../core/data/tagged-json.js';
import type { Step } from '../../core/machine/machine.js';
import { openContents } from '../../core/replicated/contents.js';
import type { Answer, Request } from '../../core/replicated/protocol.js';
import type { Stored } from '../../core/replicated/records.js';
import type { Applied } from '../../core/replicated/replica.js';
import type { Message, ReplicatedState } from '../../core/replicated/state.js';
import type { Operation } from '../check/linearizability/history.js';
import type { Scenario } from '../scenario/scenario.js';
import { namesIn } from '../system/checks.js';
import { sizeOfData } from '../system/costs.js';
import type { NarratedStep } from '../system/narration.js';
import { addOutcomes } from '../system/outcome.js';
import { createRunHooks } from '../system/run-hooks.js';
import type { ToolContext } from '../system/run-listener.js';
import type { RunHooks } from '../system/system.js';
import type { ClientContext, Judgement } from '../workload/workload.js';
import { failureBy, type World } from '../world/world.js';
import type { TestedCode } from './definition.js';
import { drawCommand, drawnReads, drawRead, SEEDS } from './draw.js';
import { MIGRATES } from './model.js';
import { AGREE, CHANGES, LINEARIZABLE, ONCE, Oracle } from './oracle.js';
import { createOrders } from './orders.js';
import { PACE_MS, type Settings } from './storms.js';
import { describeNode } from './subject.js';
import { describeCall } from './words.js';

export function firstCode(code: TestedCode, { isUpgrade }: Settings): TestedCode {
  return isUpgrade ? (code.previous ?? code) : code;
}

export function beginReplicated(
  code: TestedCode,
  scenario: Scenario<Settings>,
  context: ToolContext,
): RunHooks<ReplicatedState, Message, Request, Answer, Stored> {
  const { settings } = scenario;
  const first = firstCode(code, settings);
  const oracle = new Oracle(code, first, narrator(settings, context));
  const states = new Map<number, ReplicatedState>();
  let world: World<ReplicatedState, Message, Request, Answer, Stored> | undefined;
  /** The first client is never upgraded. Its generator gets the last state of its own version. */
  let old = oracle.latest;

  function next({ client, number, below }: ClientContext<Settings, unknown, Answer>): Request {
    const session = { id: String(client), number, since: oracle.applied };
    const scripted = settings.script?.[number - 1];
    if (scripted !== undefined)
      return {
        commands: [readValue(scripted.command)],
        session,
        version: Math.min(scripted.clientVersion, oracle.latest.code.version),
      };
    if (oracle.latest.code === first) old = oracle.latest;
    const { code: own, state } = client === 1 && scenario.workload.clients > 1 ? old : oracle.latest;
    const { definition, version } = own;
    const reads = drawnReads(definition);
    const read = reads[below(4 * reads.length || 1, 0)];
    if (read !== undefined) return drawRead(definition, read, state, below(SEEDS, 1));
    const commands = Array.from({ length: 1 + below(settings.maxBatch, 2) }, (_, i) =>
      drawCommand(definition, state, below(SEEDS, 3 + i)),
    );
    return { commands, session, version };
  }

  function judge(history: readonly Operation<unknown, Answer>[]): Judgement {
    for (const operation of history) {
      const failure = failureBy(
        () => oracle.judge(operation as Operation<Request, Answer>),
        operation.answeredAt ?? 0,
      );
      if (failure !== undefined) return { verdict: 'invalid', failure, wrongId: operation.id };
    }
    return { verdict: 'valid', failure: undefined };
  }

  function see(node: number, { state, notices = [] }: Step<ReplicatedState, unknown>): void {
    const before = states.get(node);
    states.set(node, state);
    if (before?.receiving !== undefined && before.raft.snapshot !== state.raft.snapshot)
      context.reach('a follower installs a snapshot');
    if (state.replica !== before?.replica || state.applied !== before?.applied)
      oracle.see(node, state, notices as readonly Applied[], context.nowUs());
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
      assumes: {},
      recovered: undefined,
      paceMs: PACE_MS,
      typeOf: (message) => (message as Message).body.type,
      bytesOf: sizeOfData,
      atMost: {},
      // A node that has left the cluster gives no answers.
      whoAnswers: { ask: () => ((scenario.spares ?? 0) > 0 ? 'one' : 'all'), running: new WeakMap() },
      guard: () => undefined,
    },
    scenario,
    context,
  );
  const { invariants, always, eventually, atEnd } = code.definition;
  const untried = Object.keys(code.definition.reads ?? {}).filter(
    (name) => !drawnReads(code.definition).includes(name),
  );
  return {
    ...hooks,
    observer: {
      ...hooks.observer,
      started(...seen) {
        hooks.observer.started(...seen);
        see(seen[0], seen[2]);
      },
      stepped(...seen) {
        hooks.observer.stepped(...seen);
        see(seen[0], seen[3]);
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
      return roster.every(
        ({ node, role }) =>
          role === 'leaving' ||
          !nodes.some((healed) => healed === node) ||
          world?.nodes[node - 1]?.state?.applied === oracle.applied,
      );
    },
    describe: (nodes) =>
      [hooks.describe(nodes), ...[...states].map(([node, state]) => `node ${node}: ${describeNode(state)}`)]
        .filter(Boolean)
        .join('; '),
    judge() {
      for (const goal of oracle.reached) context.reach(goal);
      const judgement = hooks.judge();
      // A cluster that has lost more than it can survive may never apply the remaining commands.
      if (judgement.verdict !== 'valid' || hooks.unfinished() > 0) return judgement;
      const failure = failureBy(() => oracle.judgeEnd(), context.nowUs());
      return failure === undefined ? judgement : { verdict: 'invalid', failure };
    },
    checked: () => ({
      ...hooks.checked?.(),
      ...Object.fromEntries(
        [
          ONCE,
          CHANGES,
          ...(scenario.nodes > 1 ? [AGREE] : []),
          ...namesIn(invariants, always, eventually, atEnd),
        ].map((name) => [name, oracle.judged.has(name)]),
      ),
      ...(code.previous && { [MIGRATES]: first !== code && oracle.latest.code === code }),
    }),
    outcome: () =>
      addOutcomes(
        { judged: hooks.outcome?.().judged ?? {} },
        {
          judged: Object.fromEntries(oracle.judged),
          warnings: [
            ...oracle.warnings,
            ...untried.map((name) => `the read "${name}" is not tried: give \`inputs\` a generator for it`),
          ],
        },
      ),
  };
}

/** A report shows the calls of the user's code, and not the steps of Raft beneath them. */
function narrator({ timeScale, script }: Settings, context: ToolContext): (call: Applied) => void {
  const { listener } = context;
  const steps: NarratedStep[] = [];
  let originMs: number | undefined;
  listener?.hear({ timeScale, steps, waits: () => [] });
  return (call) => {
    if (listener === undefined) return;
    const [atUs, line] = [context.nowUs(), listener.line()];
    // The times of faults count from the start of the run. A script has times of its own.
    const runMs = script === undefined ? Math.round((atUs * timeScale) / 1_000) : 0;
    steps.push({
      atUs,
      atMs:
        call.type === 'Command' ? call.now - (originMs ??= call.now - runMs) : (steps.at(-1)?.atMs ?? runMs),
      line,
      step: line,
      sentIn: undefined,
      who: 'cluster',
      parts: () => describeCall(call),
      states: () => ({ before: openContents(call.before), after: openContents(call.after) }),
    });
  };
}
