/**
 * Lists the steps with which a schedule could continue, for manual stepping in the viewer. `follow.ts` can execute every listed
 * step that has no obstacle.
 */

import type { Assumptions } from '../faults/assumptions.js';
import type { ScheduledStep, StepAction } from '../scenario/schedule.js';
import type { World } from '../world/state.js';
import type { ScheduledClients } from './clients.js';
import type { Mail, Waiting } from './mail.js';
import { nextEntropy, type ScheduledNode } from './node.js';

/** A run that has stopped after the last step of its schedule. */
export interface Standstill<S = unknown, M = unknown, Q = unknown, A = unknown, D = unknown> {
  readonly world: World<S, M, Q, A, D>;
  readonly nodes: readonly ScheduledNode<S, M, Q, A, D>[];
  readonly mail: Mail;
  readonly clients: ScheduledClients<Q, A> | undefined;
  readonly assumes: Assumptions;
  /** Whether the assumptions about clocks and disks allow a step. */
  readonly allows: (step: ScheduledStep) => boolean;
  /** The highest id of a step so far. */
  readonly lastId: number;
  /** Goes on with further steps, and stops again after them. */
  readonly resume: (steps: readonly ScheduledStep[]) => void;
}

export interface Options {
  /**
   * The steps that nodes can take without a message or request, such as a timer, a sync or a crash. A restart may be preceded by
   * a disk swap.
   */
  readonly own: readonly Option[];
  /** The nodes whose timer fires before they handle anything else. */
  readonly overdue: readonly number[];
  /** The messages that could be delivered, oldest first. */
  readonly messages: readonly MessageOption[];
  readonly requests: readonly RequestOption[];
  /** The time until which the run may wait without a step; undefined if the assumptions do not allow such a wait. */
  readonly waitUntilUs: number | undefined;
}

export interface Option {
  readonly steps: readonly [ScheduledStep, ...ScheduledStep[]];
  /** Why the steps cannot be taken now. */
  readonly obstacle: 'down' | 'order' | 'time' | 'maxDown' | undefined;
}

export const OBSTACLES: Readonly<Record<NonNullable<Option['obstacle']>, string>> = {
  down: 'The node is down.',
  order: 'An earlier message of this link must arrive first (assumes.linksKeepOrder).',
  time: 'The assumptions about delays or clocks do not let so much time pass before another step.',
  maxDown: 'No more nodes may be down now (assumes.maxDown). A node counts until one pace after its restart.',
};

export interface MessageOption extends Option, Waiting {
  readonly mayBeLost: boolean;
}

export interface RequestOption {
  readonly client: number;
  readonly number: number;
  readonly request: unknown;
  readonly isOpen: boolean;
  readonly targets: readonly Option[];
}

/** The time between two steps, unless links have a fixed delay. */
export const STEP_US = 1_000;

/**
 * Lists the possible next steps.
 *
 * @param id the id of the next step.
 * @param paceMs the length of a wait, and of a jump of a clock.
 */
export function optionsAt(standstill: Standstill, id: number, paceMs: number): Options {
  const { world, nodes, mail, clients, assumes, allows } = standstill;
  const linkUs = assumes.linkMs === undefined ? undefined : assumes.linkMs * 1_000;
  const nextUs = world.nowUs + (linkUs === undefined ? STEP_US : 0);
  const lastUs = latestStepUs(standstill);
  const entropy = nextEntropy(world.settings.seed, id);
  const option = (
    node: number,
    action: StepAction,
    atUs = nextUs,
    obstacle?: Option['obstacle'],
  ): Option => ({
    steps: [{ id, atUs, node, ...action }],
    obstacle:
      nodes[node - 1]?.isUp === false && action.type !== 'Start' && action.type !== 'SwapDisk'
        ? 'down'
        : (obstacle ?? (atUs > lastUs ? 'time' : undefined)),
  });

  const own = world.nodes.flatMap(({ id: node }, place): readonly Option[] => {
    const { isUp, dueUs, pendingWrites, openReads } = nodes[place] as Standstill['nodes'][number];
    if (!isUp) {
      const start = option(node, { type: 'Start', entropy });
      const swaps = [{}, { undone: 1 }].map((disk): Option => {
        const swap = { id: id + 1, atUs: nextUs, node, type: 'SwapDisk', ...disk } as const;
        return { ...start, steps: [swap, ...start.steps] };
      });
      return [start, ...swaps];
    }
    const mayStop = world.mayStop?.(node, 'only asks') !== false;
    return [
      dueUs < Infinity && option(node, { type: 'Timer', entropy }, Math.max(nextUs, dueUs)),
      pendingWrites > 0 && option(node, { type: 'Sync', left: 0, entropy }),
      openReads > 0 && option(node, { type: 'Read', place: 0, fails: false, entropy }),
      option(node, { type: 'Crash', lost: pendingWrites }, nextUs, mayStop ? undefined : 'maxDown'),
      option(node, { type: 'Clock', addWallMs: paceMs }),
    ].filter((each) => each !== false);
  });

  const owed = new Set([...mail.owed()].map(({ sent }) => sent));
  const messages = mail.kept().flatMap(({ from, to, type, list }) => {
    const deliverable = new Set(mail.deliverable({ from, node: to, message: type }, world.nowUs));
    return list.flatMap((sent): readonly MessageOption[] => {
      // Leave out a message that has missed its fixed delay, or that was delivered already and may not be repeated.
      const isOver = sent.isDelivered || sent.sentUs + (linkUs ?? Infinity) < world.nowUs;
      if (isOver && !deliverable.has(sent)) return [];
      const { sentBy, place } = sent;
      const delivery = option(
        to,
        { type: 'Deliver', from, message: type, sentBy, place, entropy },
        linkUs === undefined ? nextUs : sent.sentUs + linkUs,
        deliverable.has(sent) ? undefined : 'order',
      );
      return [{ ...delivery, from, to, type, sent, mayBeLost: !sent.isDelivered && !owed.has(sent) }];
    });
  });

  const waitUntilUs = world.nowUs + paceMs * 1_000;
  return {
    own: own.filter(({ steps }) => steps.every(allows)),
    overdue: nodes.flatMap(({ dueUs }, place) => (dueUs < nextUs ? place + 1 : [])),
    messages: messages.sort((a, b) => a.sent.serial - b.sent.serial),
    requests: (clients?.possible() ?? []).map(({ nodes: targets, ...asked }) => ({
      ...asked,
      targets: targets.map((node) =>
        option(node, { type: 'Ask', client: asked.client, number: asked.number, entropy }),
      ),
    })),
    waitUntilUs: waitUntilUs <= lastUs ? waitUntilUs : undefined,
  };
}

/**
 * The latest time that the next step may have. With a fixed link delay, no timer or message may be late. And drifting clocks must
 * stay within their assumed error.
 */
export function latestStepUs({
  world,
  nodes,
  mail,
  assumes: { linkMs, maxClockErrorMs },
}: Standstill): number {
  const { maxDriftPpm, maxWallOffsetMs } = world.settings.clocks;
  const driftsUs =
    maxClockErrorMs === undefined || maxDriftPpm === 0
      ? Infinity
      : ((maxClockErrorMs - maxWallOffsetMs) * 1e9) / maxDriftPpm;
  if (linkMs === undefined) return driftsUs;
  const first = [...mail.owed()].find(({ to }) => nodes[to - 1]?.isUp === true);
  const dueUs = Math.min(
    (first?.sent.sentUs ?? Infinity) + linkMs * 1_000,
    ...nodes.map((node) => node.dueUs),
  );
  return Math.min(driftsUs, Math.max(world.nowUs, dueUs));
}
