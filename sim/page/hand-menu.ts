/** The buttons for manual stepping, in which the user chooses each step of a run, and the action of each button. */

import type { ScheduledStep } from '../scenario/schedule.js';
import { OBSTACLES, type MessageOption, type Option, type Options } from '../schedule/options.js';
import type { TakenStep } from '../story/facts.js';
import { oneLine, describeMs } from '../story/rows.js';
import { describeTimers } from '../story/step-words.js';
import { isSameData } from '../system/log-views.js';
import { briefFor } from '../system/plain-subject.js';
import { timersIn } from '../system/timers.js';
import { BARE, briefEvent, briefMessage } from '../trace/brief-words.js';
import { stateAt } from '../trace/timeline.js';
import type { Action } from './actions.js';
import type { HandButton, HandMenu, WaitingMessage } from './protocol.js';
import type { RunRecord } from './run.js';

/** The maximum numbers of messages and copies listed for each node, and of requests listed for the clients. */
export const MAX_LISTED = { messages: 30, copies: 10, requests: 16 } as const;

interface Past {
  readonly record: RunRecord;
  readonly taken: readonly TakenStep[];
  readonly dropped: ReadonlySet<number>;
}

export function handMenu(
  { own, overdue, messages, requests, waitUntilUs }: Options,
  past: Past,
): { readonly menu: HandMenu; readonly actions: ReadonlyMap<string, Action> } {
  const { timeline, endUs: nowUs } = past.record;
  const { subject } = timeline;
  const stateOf = (node: number): unknown => stateAt(timeline, node, timeline.moments.length);
  const actions = new Map<string, Action>();
  const offer = (key: string, text: string, action: Action): HandButton => {
    actions.set(key, action);
    return { key, text: oneLine(text) };
  };
  const asTaken = stepsAsTaken(past);
  const button = (key: string, text: string, { steps, obstacle }: Option): HandButton =>
    obstacle === undefined
      ? offer(key, text, {
          type: 'Take',
          atUs: steps[0].atUs,
          ...asTaken,
          steps: [...asTaken.steps, ...steps],
        })
      : { key, text: oneLine(text), obstacle: OBSTACLES[obstacle] };
  const waiting = (option: MessageOption): WaitingMessage => {
    const { from, to, sent, mayBeLost } = option;
    const text = oneLine(briefMessage(subject, sent.message, briefFor(stateOf(to))));
    return {
      from,
      ageMs: Math.round((nowUs - sent.sentUs) / 1_000),
      deliver: button(`deliver ${sent.serial} ${sent.isDelivered}`, text, option),
      lose: mayBeLost
        ? offer(`lose ${sent.serial}`, 'Lose', { type: 'Drop', atUs: nowUs, message: sent.serial })
        : undefined,
    };
  };

  const nodes = timeline.nodes.map((node) => {
    const inbox = messages.filter(({ to, sent }) => to === node && !past.dropped.has(sent.serial));
    const fresh = inbox.filter(({ sent }) => !sent.isDelivered);
    const listed = fresh
      .toReversed()
      .sort((a, b) => Number(a.obstacle !== undefined) - Number(b.obstacle !== undefined))
      .slice(0, MAX_LISTED.messages);
    const steps = own.filter((option) => option.steps[0].node === node);
    return {
      node,
      isDown: stateOf(node) === undefined,
      isOverdue: overdue.includes(node),
      buttons: steps.map((option) => {
        const text = describeStep(option.steps[0], stateOf(node), nowUs);
        return button(`${node} ${option.steps[0].type} ${'undone' in option.steps[0]}`, text, option);
      }),
      messages: listed.map(waiting),
      more: fresh.length - listed.length,
      copies: inbox
        .filter(({ sent }) => sent.isDelivered)
        .slice(-MAX_LISTED.copies)
        .reverse()
        .map(waiting),
    };
  });
  const menu: HandMenu = {
    nodes,
    requests: requests.slice(0, MAX_LISTED.requests).map(({ client, number, request, isOpen, targets }) => ({
      client,
      isOpen,
      text: oneLine(briefEvent(subject, { type: 'RequestReceived', token: 0, request }, BARE)),
      targets: targets.map((option) => {
        const { node } = option.steps[0];
        return button(`ask ${client} ${number} ${node}`, String(node), option);
      }),
    })),
    wait:
      waitUntilUs === undefined
        ? undefined
        : offer('wait', `Wait ${describeMs((waitUntilUs - nowUs) / 1_000)}`, {
            type: 'Wait',
            atUs: waitUntilUs,
          }),
  };
  return { menu, actions };
}

/**
 * Returns the edit that makes the schedule equal to the steps that were really taken. The executor inserts steps of its own, such
 * as overdue timers, with ids above all others. Those must be in the schedule before the user's next step is appended.
 */
function stepsAsTaken({ record, taken }: Past): { readonly keep: number; readonly steps: ScheduledStep[] } {
  const planned = record.timeline.trace.header.scenario.schedule?.steps ?? [];
  const steps = taken.map(({ step }) => step);
  const differs = steps.findIndex((step, place) => !isSameData(step, planned[place]));
  const keep = differs < 0 ? steps.length : differs;
  return { keep, steps: steps.slice(keep) };
}

function describeStep(step: ScheduledStep, state: unknown, nowUs: number): string {
  switch (step.type) {
    case 'Timer': {
      const timers = timersIn(state);
      const first = Math.min(...timers.map(({ at }) => at));
      const names = timers.filter(({ at }) => at === first).map(({ message, name }) => message ?? name);
      const inMs = Math.floor((step.atUs - nowUs) / 1_000);
      return `Fire ${describeTimers(names, briefFor(state))}${inMs > 1 ? ` in ${inMs} ms` : ''}`;
    }
    case 'Start':
      return 'Restart';
    case 'SwapDisk':
      return step.undone === undefined ? 'Restart with an empty disk' : 'Restart without its last write';
    case 'Clock':
      return `Wall clock +${step.addWallMs} ms`;
    case 'Sync':
      return 'Sync its writes';
    case 'Read':
      return 'Finish a read';
    default:
      return step.type;
  }
}
