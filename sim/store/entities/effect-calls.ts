/**
 * The calls of effects in a run without the cluster. They follow the leader's queues, backoff, attempts and deadlines
 * (`core/machine/retries.ts`). In a long outage, the attempts that would all fail are skipped.
 */

import { messageOf } from '../../../core/actors/entities/attempts.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { LOST, type Outgoing } from '../../../core/entities/record.js';
import type { Effect } from '../../../core/machine/effect.js';
import {
  DEFAULT_CONCURRENCY,
  optionsOfEffect,
  pauseAfter,
  whyGivenUp,
  type AttemptFailure,
} from '../../../core/machine/retries.js';
import { plainEnvelope, type Envelope } from '../../../core/operations/entity-command.js';
import type { EntityRules } from './rules.js';

export interface EffectHost {
  readonly effects: readonly Effect[];
  readonly rules: EntityRules;
  /** The current time as the entities see it. */
  now(): number;
  later(ms: number, call: () => void): void;
  /**
   * The length of a long outage of an outside service: longer than every deadline so far, but limited by the time that the run
   * has left.
   */
  longOutageMs(): number;
  /** Sends the outcome of a call to the entity that made it. */
  tell(key: string, message: Uint8Array, envelope: Envelope): void;
}

export interface EffectCalls {
  begin(key: string, item: Outgoing): void;
  /** Updates a call whose deadline may have changed. */
  change(item: Outgoing): void;
  /** Drops the calls that were erased, or lost in a restore. Attempts that are already running still reach the fake services. */
  drop(isLost: (id: string) => boolean): void;
  isIdle(): boolean;
}

interface EffectCall {
  readonly key: string;
  item: Outgoing;
  failures: number;
  error: string | undefined;
  phase: 'queued' | 'running' | 'waiting' | 'stuck' | 'over';
  /** A counter that distinguishes the timers of the current phase from those of earlier phases. */
  turn: number;
  round: number;
}

interface Queue {
  running: number;
  round: number;
  waiting: EffectCall[];
}

/** A call with more failures than this counts as stuck, unless it has a deadline, or a limit of at most `MAX_ATTEMPTS` attempts. */
export const MAX_FAILURES = 16;
const MAX_ATTEMPTS = 1_000;

export function createEffectCalls(host: EffectHost): EffectCalls {
  const { effects, rules } = host;
  const calls = new Map<string, EffectCall>();
  const queues = new Map<string, Queue>();

  function queueOf({ item: { to } }: EffectCall): Queue {
    if (!queues.has(to)) queues.set(to, { running: 0, round: 0, waiting: [] });
    return queues.get(to) as Queue;
  }

  function enter(call: EffectCall, phase: EffectCall['phase'], ms: number, then: () => void): void {
    const queue = queueOf(call);
    if (call.phase === 'queued') queue.waiting = queue.waiting.filter((other) => other !== call);
    queue.running += Number(phase === 'running') - Number(call.phase === 'running');
    call.phase = phase;
    const turn = (call.turn += 1);
    if (phase === 'over') calls.delete(call.item.id);
    if (ms !== Infinity) host.later(Math.max(0, ms), () => call.turn === turn && then());
  }

  const leftMs = ({ item }: EffectCall): number => (item.deadline ?? Infinity) - host.now();

  function conclude(call: EffectCall, { message, envelope }: ReturnType<typeof messageOf>): void {
    enter(call, 'over', Infinity, () => undefined);
    host.tell(call.key, message, envelope);
  }

  function hasEnded(call: EffectCall): boolean {
    const { item } = call;
    const reason = whyGivenUp(item, optionsOfEffect(effects, item.to), call, host.now());
    if (reason !== undefined)
      conclude(call, { message: utf8Bytes(reason), envelope: plainEnvelope('unknown', item.id) });
    return reason !== undefined;
  }

  function dispatch(call: EffectCall): void {
    if (hasEnded(call)) return;
    const queue = queueOf(call);
    enter(call, 'queued', leftMs(call), () => dispatch(call));
    call.round = 1 + (queue.waiting.findLast(({ key }) => key === call.key)?.round ?? queue.round);
    queue.waiting.splice(queue.waiting.findLastIndex(({ round }) => round <= call.round) + 1, 0, call);
    serve(call);
  }

  function serve(of: EffectCall): void {
    const queue = queueOf(of);
    const { concurrency = DEFAULT_CONCURRENCY } = optionsOfEffect(effects, of.item.to);
    for (
      let [call] = queue.waiting;
      call !== undefined && queue.running < concurrency;
      [call] = queue.waiting
    ) {
      queue.round = call.round;
      if (!hasEnded(call)) attempt(call);
    }
  }

  function attempt(call: EffectCall): void {
    const { id, to: effect, message: input, timeoutMs = 0, key = id } = call.item;
    let downUntil = 0;
    const end = (outcome: Uint8Array | AttemptFailure): void => {
      if (call.turn !== turn) return;
      const report = messageOf(id, outcome);
      if (report.envelope.kind !== 'attempt') conclude(call, report);
      else backOff(call, (outcome as AttemptFailure).reason, report.envelope.pauseMs, downUntil);
      serve(call);
    };
    const ms = Math.min(timeoutMs, leftMs(call));
    enter(call, 'running', ms, () => end({ reason: 'the attempt has timed out' }));
    const { turn } = call;
    const { attempts = Infinity } = optionsOfEffect(effects, effect);
    const isLong = rules.attempt(
      {
        effect,
        input,
        key,
        end,
        mayMeetLongOutage: attempts <= MAX_ATTEMPTS ? attempts : true,
      },
      { key: call.key, id, ms },
    );
    if (isLong) downUntil = host.now() + host.longOutageMs();
  }

  function backOff(call: EffectCall, reason: string, pauseMs: number | undefined, downUntil: number): void {
    const options = optionsOfEffect(effects, call.item.to);
    const { attempts = Infinity } = options;
    const ms = Math.max(pauseMs ?? pauseAfter(call.failures, options), downUntil - host.now());
    call.failures += 1;
    call.error = reason;
    const isHopeless = call.failures > MAX_FAILURES && attempts > MAX_ATTEMPTS;
    if (isHopeless && leftMs(call) === Infinity) {
      enter(call, 'stuck', Infinity, () => undefined);
      return rules.stuck(call.key, call.item.id, reason);
    }
    const waitMs = call.failures >= attempts ? 0 : Math.min(isHopeless ? Infinity : ms, leftMs(call));
    enter(call, 'waiting', waitMs, () => dispatch(call));
  }

  return {
    isIdle: () => [...calls.values()].every(({ phase }) => phase === 'stuck'),
    drop(isLost) {
      const lost = [...calls.values()].filter(({ item }) => isLost(item.id));
      for (const call of lost) enter(call, 'over', Infinity, () => undefined);
      for (const call of lost) serve(call);
    },
    begin(key, item) {
      const call: EffectCall = {
        key,
        item,
        failures: 0,
        error: undefined,
        phase: 'waiting',
        turn: 0,
        round: 0,
      };
      calls.set(item.id, call);
      dispatch(call);
    },
    change(item) {
      const call = calls.get(item.id);
      if (call === undefined || item.deadline === undefined || item.deadline > host.now()) return;
      call.item = item;
      const { stopMs } = item.deadline === LOST ? optionsOfEffect(effects, item.to) : {};
      if (call.phase !== 'running' || item.next === null) dispatch(call);
      else if (stopMs !== undefined) enter(call, 'waiting', stopMs, () => dispatch(call));
      else return;
      serve(call);
    },
  };
}
