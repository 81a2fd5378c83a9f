/**
 * Records a simulated run as the steps of a schedule. Partitions, delays and pauses leave no step: they only decide when the
 * other steps happen.
 */

import type { HostEffect, HostEvent, Persist, Step } from '../../../core/machine/machine.js';
import type { Scenario } from '../../scenario/scenario.js';
import {
  MAX_STEPS,
  type MachineInput,
  type ScheduledStep,
  type StepAction,
} from '../../scenario/schedule.js';
import { nextEntropy } from '../../schedule/node.js';
import type { AnyRunListener } from '../../system/run-listener.js';
import { beginRun } from '../../system/run.js';
import type { AnySystem } from '../../system/system.js';
import type { AnyMachine } from '../../trace/any-machine.js';
import { nodeOf, type Attempt } from '../../world/state.js';

export interface Recording {
  /**
   * The recorded steps. A delivery does not name the step that sent its message yet (`sentBy` is -1). A later run fills that in,
   * by finding each of `messages` by its content.
   */
  readonly steps: readonly ScheduledStep[];
  readonly messages: ReadonlyMap<number, unknown>;
  readonly events: number;
}

type AnyStep = Step<unknown, HostEffect<unknown, unknown, unknown>>;
type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

/** The writes and reads that a node has issued since its start. */
interface DiskUse {
  readonly writes: Persist<unknown>[];
  readonly reads: number[];
  durable: number;
}

/**
 * Runs a scenario until `untilUs` and records its steps. If the scenario has a schedule already, only the steps after that
 * schedule are recorded, which are those of the fault-free phase.
 */
export function recordSteps(system: AnySystem, scenario: Scenario, untilUs: number): Recording {
  const steps: Mutable<ScheduledStep>[] = [];
  const messages = new Map<number, unknown>();
  const attempts = new Map<unknown, Attempt>();
  const asks = new Map<number, Attempt>();
  const disks = new Map<number, DiskUse>();
  const changedUs = Array.from({ length: scenario.nodes + 1 }, (): number[] => []);
  const firstId = (scenario.schedule?.steps ?? []).reduce((most, { id }) => Math.max(most, id), 0) + 1;
  const nextId = (): number => firstId + steps.length;
  const diskOf = (node: number): DiskUse => disks.get(node) as DiskUse;
  const unsynced = (node: number): number => diskOf(node).writes.length - diskOf(node).durable;
  const add = (node: number, action: StepAction): void =>
    void steps.push({ id: nextId(), atUs: world.nowUs, node, ...action });

  const inputOf = (node: number, event: HostEvent<unknown, unknown>): MachineInput => {
    const { writes, reads } = diskOf(node);
    switch (event.type) {
      case 'TimerFired':
        return { type: 'Timer' };
      case 'MessageReceived':
        messages.set(nextId(), event.message);
        return {
          type: 'Deliver',
          from: event.from,
          message: system.messageType?.(event.message) ?? '',
          sentBy: -1,
          place: 0,
        };
      case 'RequestReceived': {
        const attempt = attempts.get(nodeOf(world, node).waiting.get(event.token));
        if (attempt !== undefined) asks.set(nextId(), attempt);
        return { type: 'Ask', client: attempt?.client ?? 0, number: attempt?.number ?? 0 };
      }
      case 'WriteCompleted':
        return {
          type: 'Sync',
          left: writes.length - 1 - writes.findLastIndex(({ write }) => write === event.write),
        };
      case 'WriteFailed':
        return { type: 'FailSync', lost: unsynced(node) };
      case 'ReadCompleted':
      case 'ReadFailed': {
        const place = reads.indexOf(event.read);
        reads.splice(place, 1);
        return { type: 'Read', place, fails: event.type === 'ReadFailed' };
      }
    }
  };
  const noteEffects = (node: number, step: AnyStep): AnyStep => {
    for (const effect of step.effects) {
      if (effect.type === 'Read') diskOf(node).reads.push(effect.read);
      if (effect.type !== 'Persist') continue;
      diskOf(node).writes.push(effect);
      Object.assign(steps.at(-1) as object, { syncsLater: true });
    }
    return step;
  };
  // Wrap the machine, because an observer would miss the step in which it throws.
  const watch = (machine: AnyMachine, node: number, version: number): AnyMachine => ({
    ...(machine.mayWait && { mayWait: machine.mayWait.bind(machine) }),
    start(boot) {
      disks.set(node, { writes: [], reads: [], durable: 0 });
      add(node, { type: 'Start', entropy: boot.entropy, ...(version > 0 && { version }) });
      return noteEffects(node, machine.start(boot));
    },
    step(state, turn) {
      const { events, entropy, bend } = turn;
      events.forEach((event, i) =>
        add(node, {
          ...inputOf(node, event),
          ...(i < events.length - 1 ? { entropy: nextEntropy(entropy, -1 - i), waits: true } : { entropy }),
        }),
      );
      const bent = new Set<string>();
      const noteBend = (point: string): boolean => {
        if (bend?.(point) === true) Object.assign(steps.at(-1) as object, { bent: [...bent.add(point)] });
        return bent.has(point);
      };
      return noteEffects(node, machine.step(state, bend === undefined ? turn : { ...turn, bend: noteBend }));
    },
  });

  const listener: AnyRunListener = {
    operationBegun({ client, number, node }) {
      const last = hooks
        .history?.()
        .findLast((operation) => String(operation.client).startsWith(`${client}.`));
      add(node, {
        type: 'Begin',
        client,
        number,
        givesUp: last !== undefined && last.answeredAt === undefined,
      });
    },
    synced(node, writes) {
      const disk = diskOf(node);
      for (const write of writes.filter((each) => disk.writes.includes(each, disk.durable))) {
        disk.durable = disk.writes.lastIndexOf(write) + 1;
        changedUs[node]?.push(world.nowUs);
      }
    },
    crashed: (node) => add(node, { type: 'Crash', lost: unsynced(node) }),
    asked: (answered, attempt) => void attempts.set(answered, attempt),
    clockChanged: (node, change) => add(node, { type: 'Clock', ...change }),
    diskSwapped(node, copiedUs) {
      const times = changedUs[node] ?? [];
      add(node, {
        type: 'SwapDisk',
        ...(copiedUs !== undefined && { undone: times.filter((atUs) => atUs > copiedUs).length }),
      });
      times.push(world.nowUs);
    },
  };
  const { world, hooks, advance } = beginRun(system, scenario, { listeners: [listener], wrapMachine: watch });
  if (scenario.schedule !== undefined) advance(scenario.calm.atMs * 1_000 - 2);
  const first = steps.length;
  advance(untilUs, MAX_STEPS);
  return {
    steps: steps
      .slice(first, MAX_STEPS)
      .map((step) => (asks.get(step.id)?.isHeard === false ? { ...step, answerLost: true } : step)),
    messages,
    events: world.events,
  };
}
