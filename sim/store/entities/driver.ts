/**
 * Drives a simulation of entities that has no Raft cluster (`without-cluster.ts`). It does what the leaders and servers would do:
 * it delivers messages, fires timers and calls effects, with random delays.
 */

import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { outboxChanges } from '../../../core/entities/outbox-changes.js';
import { isRepeatedLater } from '../../../core/entities/handle.js';
import type { EntityTimer, Outgoing } from '../../../core/entities/record.js';
import { pauseAfter } from '../../../core/machine/retries.js';
import { nodeId } from '../../../core/machine/units.js';
import type { RequestId } from '../../../core/operations/command.js';
import { plainEnvelope, type Envelope } from '../../../core/operations/entity-command.js';
import type { RunContext, RunHooks } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { startClients, type Clients } from '../../workload/clients.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { EPOCH_MS } from '../../world/clock.js';
import { ask } from '../../world/client-link.js';
import { callAt, type World } from '../../world/state.js';
import type { Commit } from './commits.js';
import type { HostAction } from './operator.js';
import { createAsks } from './load.js';
import { createDeadlines } from './deadlines.js';
import { createEffectCalls, MAX_FAILURES } from './effect-calls.js';
import { createEntityRules, type EntityRuleSettings } from './rules.js';
import { createShortRestore } from './short-restore.js';
import type { EntityScenario } from './scenario.js';
import type { HandlerAnswer, HandlerRequest, Handlers, HandlerStep } from './without-cluster.js';

type Hooks = RunHooks<Handlers, never, HandlerRequest, HandlerAnswer, never>;
type Asked = Pick<HandlerRequest, 'key' | 'message' | 'envelope' | 'caller' | 'action'>;

/** The maximum number of timers of an entity that still fire after the last client has finished. */
const LAST_TIMERS = 100;
const NO_BYTES = new Uint8Array(0);

export function beginWithoutCluster(
  scenario: EntityScenario,
  context: RunContext,
  settings: Pick<EntityRuleSettings, 'versions' | 'effects' | 'options'>,
): Hooks {
  const { seed, calm, workload } = scenario;
  const { versions } = settings;
  const stream = streamOf(seed, 'deliveries');
  let world: World<Handlers, never, HandlerRequest, HandlerAnswer, never>;
  let clients: Clients<Asked, true> | undefined;
  const later = (ms: number, call: () => void): void => callAt(world, world.nowUs + ms, call);
  const rules = createEntityRules(
    {
      ...settings,
      seed,
      speedUp: 1,
      usPerMs: 1,
      areClocksSound: true,
      wallErrorMs: () => 0,
      isCalm: () => world.calm,
      later,
      hosted: (entity) => entity,
      actions: scenario.settings.operator ?? [],
      tell: (key, message, envelope, isAtOnce) =>
        submit(isAtOnce ? 0 : delayMs(), { key, message, envelope }, () => undefined),
      perform,
    },
    context,
  );
  const deadlines = createDeadlines((feature) => context.reach(feature));
  const effectCalls = createEffectCalls({
    effects: settings.effects,
    rules,
    later,
    now: () => EPOCH_MS + world.nowUs,
    longOutageMs: () => Math.min(deadlines.longestMs() + paceMs, Math.floor((endUs - world.nowUs) / 4)),
    tell: (key, message, envelope) => submit(delayMs(), { key, message, envelope }, () => undefined),
  });
  const drawAsk = createAsks(versions[0] ?? [], scenario, rules);
  const paceMs = workload.thinkMs * 1_000;
  const endUs = (calm.atMs + calm.limitMs) * 1_000;
  /** The queue of messages for each sender and target. The first one is in flight. */
  const lines = new Map<string, Outgoing[]>();
  const delivered = new Map<string, readonly string[]>();
  /** The numbers of the timers that are scheduled to fire, by entity key. */
  const timers = new Map<string, Set<number>>();
  const lastTimers = new Map<string, number>();
  let draws = 0;
  let busy = 0;
  let asked = 0;
  /** The commits that have led to the entities' current records. `backup` is a copy of the list from the time of the last backup. */
  let commits: Commit[] = [];
  let backup: readonly Commit[] = [];
  let restores = 0;
  const shortRestore = createShortRestore(scenario.settings.restoreFrom);
  let isDeployed = false;
  /** By the key of a workflow: the time from which it runs code with an injected bug. */
  const bugs = new Map<string, number>();

  /**
   * Builds the request that makes an entity handle a message. The newest version of the code is used after half of the clients'
   * operations, or earlier if the operator deploys it.
   */
  function requestOf({ key, message, envelope, caller, action }: Asked): HandlerRequest {
    const isNew = isDeployed || asked * 2 > workload.clients * workload.operationsPerClient;
    const version = isNew ? versions.length - 1 : 0;
    const failsAfter = bugs.get(key);
    return {
      key,
      message,
      ...(envelope && { envelope }),
      ...(caller && { caller }),
      now: EPOCH_MS + world.nowUs,
      version,
      delivered: delivered.get(key) ?? [],
      ...(action && { action }),
      ...(restores > 0 && { restores }),
      ...(failsAfter !== undefined && { failsAfter }),
    };
  }

  function perform(type: HostAction, key: string): void {
    const message = NO_BYTES;
    if (type === 'erase')
      return submit(0, { key, message, envelope: plainEnvelope(type, '') }, () => undefined);
    if (type === 'back up' || type === 'restore')
      return submit(0, { key, message, action: type }, () => undefined);
    rules.operated(type, key);
    if (type === 'deploy a bug') return void bugs.set(key, EPOCH_MS + world.nowUs);
    bugs.delete(key);
    isDeployed = true;
  }

  /**
   * Goes back to the backup. Then sets the restored timers and sends the undelivered messages again, as the first leader of a
   * restored cluster does.
   */
  function restore(): void {
    restores += 1;
    commits = [...backup];
    rules.restore(commits);
    effectCalls.drop(() => true);
    for (const each of [lines, delivered, timers]) each.clear();
    for (const [key, history] of rules.histories.all) {
      const { timers: set = [], outbox = [] } = history.at(-1)?.record ?? {};
      const armed = set.filter((timer) => arm(key, timer, false));
      if (armed.length > 0) timers.set(key, new Set(armed.map(({ number }) => number)));
      for (const item of outbox) {
        const { kind, id, to, result } = item;
        if (result !== undefined) handleKept(key, id, 0);
        else if (kind === 'effect' || rules.line(key, to).some((other) => other.id === id)) post(key, item);
        else if (kind !== 'call') delivered.set(key, [...(delivered.get(key) ?? []), id]);
      }
    }
  }

  function post(key: string, item: Outgoing): void {
    if (item.kind === 'effect') return effectCalls.begin(key, item);
    const name = `${key.length}:${key}${item.to}`;
    const line = lines.get(name) ?? [];
    lines.set(name, line);
    if (line.push(item) === 1) deliver(key, line, 0);
  }

  /** Half of the delays are short. The others are long enough for clients' messages to come in between. */
  function delayMs(): number {
    draws += 1;
    return drawBelow(stream, drawBelow(stream, 2, draws, 1) === 0 ? 20 : Math.min(paceMs, 1 << 30), draws);
  }

  function submit(ms: number, message: Asked, then: (reason: string) => void): void {
    if (rules.operator.hasGivenUp()) return;
    const since = restores;
    busy += 1;
    later(ms, () => {
      if (since !== restores) return void (busy -= 1);
      if (message.action === undefined && shortRestore.takesBackup())
        ask(
          world,
          nodeId(1),
          requestOf({ key: message.key, message: NO_BYTES, action: 'back up' }),
          () => undefined,
        );
      ask(world, nodeId(1), requestOf(message), (reason) => {
        busy -= 1;
        if (since === restores) then(reason);
      });
    });
  }

  function deliver(from: string, line: Outgoing[], failures: number): void {
    const [item] = line;
    if (item === undefined || failures === MAX_FAILURES) return;
    const { kind, id, to, message, call } = item;
    const envelope = {
      kind,
      id: call ?? id,
      from,
      channel: 0,
      previous: '',
      sentAt: ZERO_TIMESTAMP,
    } as Envelope;
    submit(delayMs(), { key: to, message, envelope }, (reason) => {
      if (reason !== '') rules.stuck(from, id, reason);
      else if (line.shift()?.kind !== 'call') delivered.set(from, [...(delivered.get(from) ?? []), id]);
      deliver(from, line, reason === '' ? 0 : failures + 1);
    });
  }

  /** Retries, with backoff, the handling of a call's result. The entity has stored the result because its handler failed on it. */
  function handleKept(key: string, id: string, failures: number): void {
    const message = { key, message: NO_BYTES, envelope: plainEnvelope('kept', id) };
    submit(pauseAfter(failures), message, (reason) => {
      if (reason !== '' && failures < MAX_FAILURES) handleKept(key, id, failures + 1);
    });
  }

  /**
   * Schedules a timer, and returns whether it will fire within the run. A timer that was set by another timer (`isChained`) fires
   * late, so that a short period does not fill the run.
   */
  function arm(key: string, { number, delayMs: ms, dueAt }: EntityTimer, isChained: boolean): boolean {
    const waitMs = Math.max(ms, dueAt - EPOCH_MS - world.nowUs, isChained && ms > 0 ? paceMs : 0) + delayMs();
    const count = clients?.unfinished === 0 ? (lastTimers.get(key) ?? 0) + 1 : 0;
    if (ms > 0 || dueAt > EPOCH_MS + world.nowUs || !isChained) lastTimers.set(key, count);
    if (count > LAST_TIMERS || world.nowUs + waitMs >= endUs) return false;
    const since = restores;
    later(
      waitMs,
      () =>
        since === restores &&
        timers.get(key)?.has(number) === true &&
        submit(0, { key, message: number }, () => undefined),
    );
    return true;
  }

  function stepped({ request, before, record, refusal, code }: HandlerStep): void {
    const { key, message, caller, delivered: gone, action } = request;
    const isErasure = request.envelope?.kind === 'erase';
    if (action !== undefined || isErasure) rules.operated(action ?? 'erase', key);
    if (action === 'back up') return void (backup = [...commits]);
    if (action === 'restore') return restore();
    if (refusal !== undefined) return rules.refused({ key, message: message as Uint8Array, caller }, refusal);
    if (isRepeatedLater(record)) return rules.failed(key, before, record);
    const revision = rules.histories.of(key).length;
    const commit = {
      key,
      requestId: `${key}:${revision}:${restores}` as RequestId,
      revision,
      record,
      value: null,
      proposedAtUs: world.nowUs,
      isErasure,
      ...(code && { code }),
    };
    commits.push(commit);
    rules.committed(commit);
    if (gone.length > 0) delivered.set(key, delivered.get(key)?.filter((id) => !gone.includes(id)) ?? []);
    const armed = record.timers.filter((timer) =>
      timer.number > before.timersSet
        ? arm(key, timer, record.timer !== 0)
        : timers.get(key)?.has(timer.number),
    );
    if (armed.length === 0) timers.delete(key);
    else timers.set(key, new Set(armed.map(({ number }) => number)));
    if (!rules.operator.isDisturbed())
      deadlines.committed(rules.histories.codeOf(key, record), before, record);
    const { added, changed, removed } = outboxChanges(before.outbox, record.outbox);
    if (isErasure) effectCalls.drop((id) => removed.some((item) => item.id === id));
    for (const item of changed) {
      if (item.result === undefined) effectCalls.change(item);
      else if (item.id === record.envelope?.id) handleKept(key, item.id, 0);
    }
    for (const item of added) post(key, item);
    const isOfClient = record.timer === 0 && record.envelope === undefined;
    if (!isOfClient && added.some(({ kind }) => kind === 'effect') && shortRestore.restores())
      perform('restore', key);
  }

  return {
    observer: {
      started: () => undefined,
      stepped: (_node, _before, _turn, { notices = [] }) =>
        (notices as readonly HandlerStep[]).forEach(stepped),
      synced: () => undefined,
      crashed: () => undefined,
    },
    startClients(started) {
      world = started;
      clients = startClients<Handlers, never, HandlerRequest, HandlerAnswer, never, Asked, true>(
        world,
        workload,
        {
          mayAskAgain: false,
          draw(client, number) {
            asked += 1;
            const { key, admitted: message, caller } = drawAsk(client, number);
            return { key, input: { key, message, ...(caller && { caller }) } };
          },
          toRequest: ({ input }) => requestOf(input),
          hear: () => true,
        },
      );
    },
    unfinished: () => clients?.unfinished ?? 0,
    settled: () =>
      rules.operator.hasGivenUp() ||
      (busy === 0 && effectCalls.isIdle() && timers.size === 0 && rules.unfinished() === undefined),
    describe: () => rules.unfinished() ?? 'messages or timers go on',
    explainStall: () => rules.stall(),
    judge: () => rules.judge(),
    checked: () => rules.checked(),
    outcome: () => rules.outcome(),
    operations: () => ({ asked, answered: clients?.history.filter(({ output }) => output).length ?? 0 }),
    finalHash: () => hashValue(world.nodes[0]?.state?.records),
  };
}
