/** A run of entities on the cluster: its clients and subscribers, the hosts that run effects, an operator who takes backups, and the checks. */

import { changedAttempts, idempotencyKeyOf, reportOf } from '../../../core/actors/entities/attempts.js';
import type { EffectAttempt } from '../../../core/actors/entities/courier-state.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import { RUN_LIMITS } from '../../../core/entities/run-limits.js';
import type { AttemptFailure } from '../../../core/machine/retries.js';
import { nodeId, type NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeState } from '../../../core/node/state.js';
import type { RunContext, RunHooks } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { startClients, type Clients } from '../../workload/clients.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { EPOCH_MS } from '../../world/clock.js';
import { ask } from '../../world/client-link.js';
import { callAt, failureBy } from '../../world/state.js';
import { createBackupOperator } from '../backups/operator.js';
import type { BackupModel } from '../backups/rules.js';
import { createKeyPages } from '../check/key-pages.js';
import type { NodeObserver } from '../check/node-observer.js';
import { keepsToDrift, wallSpreadOf } from '../leases.js';
import { hearOrder, spaceReport, toCommand } from '../members.js';
import { checkConvergence, describeReplicas, hashFinal, type NodeWorld } from '../replicas.js';
import { watchCommits } from './commits.js';
import { createEffectRules } from './effect-rules.js';
import { createFullNodes } from './full-nodes.js';
import { LONGEST_ATTEMPT_MS, spedUp } from './handlers.js';
import { entityLoad, type EntityCall } from './load.js';
import { checkTimestamps } from './restore-rules.js';
import { checkRestores } from './restores.js';
import { createEntityRules, type EntityRuleSettings } from './rules.js';
import type { EntityScenario } from './scenario.js';
import { createSubscribers, type Subscribers } from './subscribers.js';

const US_PER_MS = 1_000;
/** The share of an attempt's timeout that certainly passes in true time. The leader measures the timeout with its own clock. */
const CERTAIN_SHARE = 0.8;

export function beginOnCluster(
  scenario: EntityScenario,
  context: RunContext,
  settings: Pick<EntityRuleSettings, 'versions' | 'effects' | 'options'>,
): RunHooks<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> {
  const { seed } = scenario;
  const { versions } = settings;
  let cluster: NodeWorld;
  const rules = createEntityRules(
    {
      ...settings,
      effects: settings.effects.map((effect) => ({
        ...effect,
        timeoutMs: Math.min(effect.timeoutMs, LONGEST_ATTEMPT_MS),
      })),
      seed,
      speedUp: scenario.settings.speedUp,
      limits: { ...RUN_LIMITS, ...scenario.settings.internalLimits },
      usPerMs: US_PER_MS,
      areClocksSound: keepsToDrift(scenario),
      wallErrorMs: () => wallErrorOf(scenario, context.nowUs()),
      isCalm: () => cluster.calm,
      hosted: (entity) => spedUp(entity, scenario.settings.speedUp),
      actions: scenario.settings.operator ?? [],
      // On the cluster, the only such action is a transfer of leadership. Erasures, restores and deployments happen only in
      // simulations without it.
      perform: (type, key) =>
        callAt(cluster, cluster.nowUs, () => {
          const { group, node } = leaderOf(key);
          if (node === undefined) return;
          rules.operated(type, key);
          const admin = toCommand({ type: 'Transfer', group, node: (node % scenario.nodes) + 1 });
          ask(cluster, node, { admin }, () => undefined);
        }),
      tell(key, message, envelope, isAtOnce) {
        const drawn = nodeId(1 + drawBelow(streamOf(seed, 'operator'), scenario.nodes, Number(envelope.id)));
        const node = (isAtOnce ? leaderOf(key).node : undefined) ?? drawn;
        const call = { operation: { type: 'AskEntity', key, message, envelope }, isInternal: true } as const;
        callAt(cluster, cluster.nowUs, () => void ask(cluster, node, call, () => undefined));
      },
      later: (ms, call) => callAt(cluster, cluster.nowUs + ms * US_PER_MS, call),
    },
    context,
  );
  function leaderOf(key: string): { readonly group: number; readonly node: NodeId | undefined } {
    const { group = 1 } = rules.histories.of(key).at(-1)?.entry ?? {};
    const place = nodes.findIndex(
      ({ state }) => state && radixGet(state.groups, group)?.raft.role === 'leader',
    );
    return { group, node: place < 0 ? undefined : nodeId(place + 1) };
  }
  /** The time, from now, during which no leader can consider this new attempt of an effect to have timed out. */
  function certainMs({ key, id }: EffectAttempt): number {
    const item = rules.histories
      .of(key)
      .at(-1)
      ?.record.outbox?.find((each) => each.id === id);
    const { timeoutMs = 0, deadline = Infinity } = item ?? {};
    const nowUs = context.nowUs();
    const leftMs = deadline - EPOCH_MS - nowUs / US_PER_MS - 2 * wallErrorOf(scenario, nowUs);
    return keepsToDrift(scenario) ? CERTAIN_SHARE * Math.min(timeoutMs, leftMs) : 0;
  }
  const checkAttempt = createEffectRules(rules.histories, settings.effects);
  /** Runs the effects of a step, as the host of a node does. */
  const runEffects = (node: NodeId, before: NodeState, after: NodeState): void => {
    for (const { group, attempt } of changedAttempts(before.entities, after.entities).started) {
      const { effect, input } = attempt;
      const end = (outcome: Uint8Array | AttemptFailure): void =>
        void ask(cluster, node, reportOf(attempt, outcome), () => undefined);
      const key = idempotencyKeyOf(group, attempt);
      const isCurrent = ({ groups }: NodeState): boolean =>
        radixGet(groups, group)?.partition.applied === commits.applied.get(group);
      checkAttempt(attempt, key, isCurrent(before));
      // If the node has not applied all commits, it may be a deposed leader. The new leader cannot know of its attempt, so the
      // attempt is not guaranteed any time.
      rules.attempt(
        { effect, input, key, end },
        { ...attempt, ms: isCurrent(after) ? certainMs(attempt) : 0 },
      );
    }
  };
  const full =
    scenario.settings.full && createFullNodes(scenario.settings.full, scenario.settings, rules, context);
  const pages = createKeyPages();
  let subscribers: Subscribers | undefined;
  const commits = watchCommits(
    (commit) => {
      rules.committed(commit);
      subscribers?.committed(commit);
      full?.committed(cluster, commit);
      if (takesBackups || backups === undefined || commit.record.outbox === undefined) return;
      takesBackups = true;
      backups.start(cluster);
    },
    () => context.nowUs(),
    scenario.settings.tinyLimits?.includes('retryWindow') === true
      ? scenario.settings.node.retryWindow
      : undefined,
  );
  /**
   * Whether a node's timestamp clock has gone back, which happens when it drops a timestamp that is `maxClockErrorMs` ahead. A
   * message may then be handled at an earlier timestamp than it was sent.
   */
  let isTimeForgotten = false;
  const model: BackupModel = {
    committed: () =>
      Array.from({ length: scenario.settings.partitions + 1 }, (_, group) => commits.applied.get(group) ?? 0),
    check: (run) =>
      checkRestores(
        run,
        rules.histories,
        {
          versions,
          options: rules.operator.isDisturbed() ? {} : settings.options,
          outsideAt: rules.outsideAt,
        },
        !isTimeForgotten,
      ),
  };
  const backups =
    scenario.settings.backups === true ? createBackupOperator(scenario, model, context) : undefined;
  /**
   * Backups begin when an entity first sends a message or makes a call. Until then entities are like ordinary keys, whose backups
   * the store's own simulations test.
   */
  let takesBackups = false;
  let nodes: NodeWorld['nodes'] = [];
  let clients: Clients<EntityCall, true> | undefined;
  /**
   * The time and the applied indexes when the clients had finished. Timers may go on for ever, so the run waits only for the
   * timers and log entries that existed then.
   */
  let end: { readonly atUs: number; readonly applied: readonly (readonly [number, number])[] } | undefined;
  const hasApplied = (id: NodeId, group: number, index: number): boolean => {
    const state = nodes[id - 1]?.state;
    return state !== undefined && (radixGet(state.groups, group)?.partition.applied ?? 0) >= index;
  };
  const observer: NodeObserver = {
    started: (_node, _boot, { effects }) => pages.note(effects),
    stepped(node, before, _turn, step) {
      pages.note(step.effects);
      isTimeForgotten ||= step.state.clock.wall < before.clock.wall;
      commits.stepped(node, before, step.state);
      runEffects(node, before, step.state);
    },
    synced: () => undefined,
    crashed: () => undefined,
  };
  const watched = full?.watch(observer) ?? observer;
  return {
    observer: backups?.around(watched) ?? watched,
    orders: {
      toRequest: (wish) => ({ admin: toCommand(wish) }),
      hear: hearOrder,
      electorates: () => [Array.from({ length: scenario.nodes }, (_, i) => i + 1)],
    },
    reportSpace: spaceReport,
    startClients(world) {
      ({ nodes } = world);
      cluster = world;
      clients = startClients(world, scenario.workload, entityLoad(versions[0] ?? [], scenario, rules));
      subscribers = createSubscribers({
        world,
        histories: rules.histories,
        settings: scenario.settings.node,
        haveClientsFinished: () => clients?.unfinished === 0,
        reach: (feature) => context.reach(feature),
      });
    },
    unfinished: () =>
      (clients?.unfinished ?? 0) +
      Number(full?.unfinished() !== undefined) +
      (subscribers?.unfinished() ?? 0) +
      (takesBackups ? (backups?.unfinished() ?? 0) : 0),
    settled(healed) {
      end ??= { atUs: context.nowUs(), applied: [...commits.applied] };
      return (
        (rules.unfinished() ?? rules.awaitedTimer(end.atUs)) === undefined &&
        end.applied.every(([group, index]) => healed.every((id) => hasApplied(id, group, index)))
      );
    },
    describe: (healed) =>
      [
        rules.unfinished() ?? rules.awaitedTimer(end?.atUs ?? 0) ?? [],
        full?.unfinished() ?? [],
        describeReplicas(nodes, healed),
      ]
        .flat()
        .join('; '),
    judge() {
      const failure = failureBy(() => {
        checkConvergence(pages.wholeNodes(nodes));
        backups?.check();
        if (!isTimeForgotten) checkTimestamps(rules.histories);
      }, context.nowUs());
      return failure === undefined ? rules.judge() : { verdict: 'invalid', failure };
    },
    checked: () => rules.checked(),
    outcome: () => rules.outcome(),
    operations: () => ({
      asked: clients?.history.length ?? 0,
      answered: clients?.history.filter(({ answeredAt }) => answeredAt !== undefined).length ?? 0,
    }),
    finalHash: () => hashValue(pages.wholeNodes(nodes).map(({ state }) => hashFinal(state))),
  };
}

/** The maximum error of a wall clock at this time, from offsets, jumps and drift. */
function wallErrorOf(scenario: EntityScenario, nowUs: number): number {
  const drifts = scenario.faults.map((fault) => (fault.type === 'ClockDrift' ? fault.driftPpm : 0));
  const mostPpm = Math.max(scenario.clocks.maxDriftPpm, ...drifts);
  return wallSpreadOf(scenario) + Math.ceil((mostPpm * nowUs) / 1e9) + 1;
}
