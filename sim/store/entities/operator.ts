/**
 * Performs the actions of `operator-plan.ts` as the workflow runs reach their steps.
 *
 * Most actions may legitimately break the user's properties: for example, a terminated run does not clean up. We say that they
 * **disturb** the application. After the first such action, only Wavetank's own guarantees are checked. A message that is lost,
 * or that leaves its run unchanged, disturbs nothing. A restore disturbs only until its lost calls are made again (`lost-calls.ts`).
 */

import { dataCodec } from '../../../core/data/codec.js';
import type { EntityRecord, Outgoing } from '../../../core/entities/record.js';
import { parseEntityKey } from '../../../core/operations/entity-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import type { ActionType, OperatorAction } from './operator-plan.js';
import type { KnownRun } from './run-ledger.js';

const MESSAGES = {
  cancel: { cancel: 'the simulator has cancelled it' },
  'cancel again': { cancel: 'the simulator has cancelled it again', again: true },
  terminate: { terminate: 'the simulator has terminated it' },
  resume: { resume: true },
};

/** The operator's actions that are not messages to a workflow, such as a backup or a deployment. */
export type HostAction = Exclude<ActionType, keyof typeof MESSAGES>;

function isMessage(type: ActionType): type is keyof typeof MESSAGES {
  return type in MESSAGES;
}

export interface OperatorHost {
  /** Sends a message to a workflow without delay. It may be lost. @returns the id of the message's envelope. */
  command(key: string, message: Uint8Array): string;
  perform(type: HostAction, key: string): void;
  hasLostCalls(): boolean;
}

export interface Operator {
  /** Called for each commit, before it is checked, to notice when an operator's message has changed a workflow's state. */
  notice(before: EntityRecord, record: EntityRecord): void;
  /** Called for each message to a run. @param status the run's status after the message. */
  handled(key: string, status: KnownRun['status'] | undefined): void;
  /** Called when a workflow has failed to handle an operator's message. The next planned action for it is then taken. */
  refused(key: string): void;
  sent(item: Outgoing): void;
  /** Terminates a run, apart from the plan. */
  terminate(key: string): void;
  /**
   * Whether a leadership transfer is planned for this workflow. Its effects then answer slowly, so that a call is likely to be
   * open during the transfer.
   */
  changesLeader(key: string): boolean;
  isDisturbed(): boolean;
  /**
   * Whether the simulation has stopped waiting for the application to become idle. After an operator has interfered it may never
   * do so, and the wait ends after `MAX_MESSAGES_SENT` messages.
   */
  hasGivenUp(): boolean;
  /** By type: how many actions were taken. */
  counts(): Readonly<Record<string, number>>;
}

interface PlannedRun {
  readonly left: OperatorAction[];
  readonly changesLeader: boolean;
  messages: number;
}

const HARMLESS: readonly ActionType[] = ['back up', 'restore', 'deploy', 'transfer leadership'];
/**
 * Once the operator has interfered, a workflow is terminated after this number of messages, because a parent may restart a
 * terminated child for ever.
 */
export const MAX_MESSAGES_OF_RUN = 200;
const MAX_MESSAGES_SENT = 3_000;

export function createOperator(actions: readonly OperatorAction[], host: OperatorHost): Operator {
  const runs = new Map<string, PlannedRun>();
  const ids = new Map<string, number>();
  const counts: Record<string, number> = {};
  const commands = new Set<string>();
  let hasInterfered = false;
  let sent = 0;
  const hasGivenUp = (): boolean => sent > MAX_MESSAGES_SENT;
  const isDisturbed = (): boolean => hasInterfered || hasGivenUp() || host.hasLostCalls();

  function runOf(key: string): PlannedRun {
    const known = runs.get(key);
    if (known !== undefined) return known;
    const { name } = parseEntityKey(key);
    const number = (ids.get(name) ?? 0) + 1;
    ids.set(name, number);
    const left = actions.filter(({ workflow, run }) => workflow === name && run === number);
    const run = { left, messages: 0, changesLeader: left.some(({ type }) => type === 'transfer leadership') };
    runs.set(key, run);
    return run;
  }

  function take(type: ActionType, key: string): void {
    counts[type] = (counts[type] ?? 0) + 1;
    if (isMessage(type)) return void commands.add(host.command(key, dataCodec().encode(MESSAGES[type])));
    hasInterfered ||= !HARMLESS.includes(type);
    host.perform(type, key);
  }

  function goOn(key: string, hasStopped: boolean): void {
    const { left, messages } = runOf(key);
    for (let [next] = left; next !== undefined && (hasStopped || next.step <= messages); [next] = left) {
      left.shift();
      take(next.type, key);
      // The next action waits until the run has handled this one.
      if (isMessage(next.type) || next.type === 'erase') return;
    }
  }

  return {
    changesLeader: (key) => runs.get(key)?.changesLeader === true,
    isDisturbed,
    hasGivenUp,
    counts: () => counts,
    notice(before, { envelope, state }) {
      const isOwn = envelope?.kind === 'send' && envelope.from === '' && commands.has(envelope.id);
      hasInterfered ||= isOwn && !valuesEqual(before.state, state);
    },
    terminate: (key) => take('terminate', key),
    refused: (key) => goOn(key, true),
    sent({ kind, to }) {
      if (isDisturbed()) sent += 1;
      if (actions.length > 0 && kind !== 'effect' && !runs.has(to)) goOn(to, false);
    },
    handled(key, status) {
      if (actions.length === 0) return;
      const run = runOf(key);
      run.messages += 1;
      if (isDisturbed() && status === 'running' && run.messages % MAX_MESSAGES_OF_RUN === 0)
        take('terminate', key);
      else goOn(key, status !== undefined && status !== 'running');
    },
  };
}
