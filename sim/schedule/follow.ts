/**
 * Executes a scenario's schedule (an explicit list of steps), and then hands the nodes and clients over to the ordinary
 * simulation for the fault-free phase.
 *
 * Whatever the list says, the run is one that could really happen. A step that is not possible, or that the assumptions of the
 * system rule out, is left out. A node without steps counts as paused: before it handles anything else, its overdue timer fires.
 * If links lose nothing, the fault-free phase delivers the messages that no step has delivered. If links also have a fixed delay,
 * each such message arrives exactly when it is due.
 */

import type { Assumptions } from '../faults/assumptions.js';
import type { ScheduledStep, StepOf, StepSchedule } from '../scenario/schedule.js';
import { countEffect } from '../world/fault-effects.js';
import { setClock } from '../world/node-clocks.js';
import { departureOf, withDeparture } from '../world/departures.js';
import { sendMessage } from '../world/sending.js';
import { callAt, nodeOf, type World } from '../world/state.js';
import { allowsStep } from './assumptions.js';
import type { ScheduledClients } from './clients.js';
import { invariant } from './invariant.js';
import { createMail, nearestMessage, type ChooseMessage, type Sent } from './mail.js';
import { nextEntropy, ScheduledNode } from './node.js';
import type { Standstill } from './options.js';

/** In `Report.felt`, this counts the steps that were not possible. */
export const LEFT_OUT = 'step left out';

/** The hooks by which the shrinker and the browser viewer control and observe the execution of a schedule. */
export interface Trial {
  readonly choose: ChooseMessage;
  /**
   * If true, a timer step that is listed before its timer is due is left out. If false, the step is delayed until the timer is
   * due, and all later steps with it.
   */
  readonly keepsTimes: boolean;
  /** Collects the steps as they were taken. As a schedule, they give the same run. */
  readonly taken: ScheduledStep[];
  /** Collects the delivered messages, by the id of their step. */
  readonly messages: Map<number, unknown>;
  /** Collects the answers, by the id of the step that asked. */
  readonly answers?: Map<number, unknown>;
  /** If present, the run does not continue into the fault-free phase. It stops after its last step. */
  readonly pause?: (standstill: Standstill) => void;
}

export interface ScheduleRules<Request, Answer> {
  readonly assumes: Assumptions;
  readonly typeOf: (message: unknown) => string;
  readonly clients: ScheduledClients<Request, Answer> | undefined;
  readonly trial: Trial | undefined;
  /** Called after the last step. */
  readonly onEnd: () => void;
}

export function followSchedule<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  schedule: StepSchedule,
  { assumes, typeOf, clients, trial, onEnd }: ScheduleRules<Q, A>,
): void {
  type Node = ScheduledNode<S, M, Q, A, D>;
  let { steps } = schedule;
  const choose = trial?.choose ?? nearestMessage;
  const endUs = Math.min((world.settings.calm?.atMs ?? 0) * 1_000, world.branchUs ?? Infinity);
  const tickUs = (world.settings.host.timerTickMs ?? 0) * 1_000 || 1;
  const mail = createMail(world.nodes.length, typeOf, assumes);
  const linkUs = assumes.linkMs === undefined ? undefined : assumes.linkMs * 1_000;
  const messageOf = (step: StepOf<'Deliver'>): Sent | undefined =>
    choose(mail.deliverable(step, world.nowUs), step);
  const swapped = new Set<number>();
  let lastId = steps.reduce((most, { id }) => Math.max(most, id), 0);
  let currentId = 0;
  let delayUs = 0;
  const nodes = world.nodes.map(
    (own) =>
      new ScheduledNode(world, own, (send) => {
        for (const message of send.messages)
          mail.send(own.id, send.to, message, currentId, world.nowUs, departureOf(send));
      }),
  );

  const deliver = (node: Node, step: StepOf<'Deliver'>): boolean => {
    const sent = messageOf(step);
    if (sent === undefined) return false;
    const { message, sentBy, place } = sent;
    mail.deliver(step, sent);
    trial?.messages.set(step.id, message);
    if (sentBy !== step.sentBy || place !== step.place)
      trial?.taken.splice(-1, 1, { ...step, sentBy, place });
    const event = {
      type: 'MessageReceived',
      from: nodeOf(world, step.from).id,
      message: message as M,
    } as const;
    node.receive(withDeparture(event, sent.line), step);
    return true;
  };
  const perform = (node: Node, step: ScheduledStep): boolean => {
    switch (step.type) {
      case 'Deliver':
        return deliver(node, step);
      case 'Begin':
        return clients?.begin(step) === true;
      case 'Ask': {
        const asked = clients?.ask(step);
        if (asked === undefined) return false;
        const answered = (answer: A): void => {
          trial?.answers?.set(step.id, answer);
          asked.answered(answer);
        };
        node.ask(asked.request, answered, step);
        return true;
      }
      case 'FailSync':
        return node.failSync(step.lost, step);
      case 'Read':
        return node.finishRead(step.place, step.fails, step);
      case 'Crash':
        return node.crash(step.lost);
      case 'Timer':
        node.fireTimer(step);
        return true;
      case 'Sync':
        node.sync(step.left, step);
        return true;
      case 'Start':
        mail.excuse(step.node, world.nowUs - (linkUs ?? 0));
        node.start(step.version ?? 0, step);
        return true;
      case 'SwapDisk':
        swapped.add(step.node);
        node.swapDisk(step.undone);
        return true;
      case 'Clock':
        setClock(world, nodeOf(world, step.node), step);
        return true;
    }
  };
  const allows = (step: ScheduledStep): boolean => allowsStep(assumes, step, nodes.length, swapped);
  const isPossible = (node: Node, step: ScheduledStep): boolean => {
    if (!allows(step)) return false;
    if (step.type === 'Clock' || step.type === 'Begin') return true;
    if (step.type === 'Start' || step.type === 'SwapDisk') return !node.isUp;
    if (step.type === 'Timer') return node.dueUs <= world.nowUs;
    return step.type === 'Sync' ? node.canSync : node.isUp;
  };
  const take = (node: Node, step: ScheduledStep): void => {
    invariant(!world.calm, () => `Step ${step.id} of a schedule is taken in the calm`);
    currentId = step.id;
    // Record the step first, because a step that breaks a property throws.
    trial?.taken.push(step);
    if (isPossible(node, step) && perform(node, step)) {
      for (const listener of world.listeners) listener.stepTaken?.(step);
      return;
    }
    trial?.taken.pop();
    countEffect(world.felt, LEFT_OUT);
  };
  const fireOverdueTimer = (node: Node, step: ScheduledStep): void => {
    if (!('entropy' in step) || step.type === 'Timer' || step.waits === true) return;
    if (Math.ceil(node.dueUs / tickUs) * tickUs >= world.nowUs || !isPossible(node, step)) return;
    if (step.type === 'Deliver' && messageOf(step) === undefined) return;
    lastId += 1;
    take(node, {
      id: lastId,
      atUs: world.nowUs,
      node: step.node,
      type: 'Timer',
      entropy: nextEntropy(step.entropy, 1 + lastId),
    });
  };

  const goOn = (place: number): void => {
    const step = steps[place];
    if (step === undefined || step.atUs + delayUs >= endUs) return end(place);
    const node = nodes[step.node - 1] as Node;
    let atUs = Math.max(world.nowUs, step.atUs + delayUs);
    const waits =
      step.type === 'Timer' && trial?.keepsTimes !== true && node.dueUs > atUs && node.dueUs < endUs;
    const waitUs = waits ? node.dueUs - atUs : 0;
    atUs += waitUs;
    if (step.type === 'Deliver' && linkUs !== undefined) {
      const sent = messageOf(step);
      if (sent !== undefined) atUs = sent.sentUs + linkUs;
      if (atUs >= endUs - 1) return end(place);
    }
    if (deliversBefore(atUs, place)) return;
    delayUs += waitUs;
    callAt(world, atUs, () => {
      fireOverdueTimer(node, step);
      take(node, atUs === step.atUs ? step : { ...step, atUs });
      goOn(place + 1);
    });
  };
  /**
   * For reliable links with a fixed delay: if an undelivered message is due before `untilUs`, schedules its delivery, continues
   * afterwards with step `place`, and returns true.
   */
  const deliversBefore = (untilUs: number, place: number): boolean => {
    if (linkUs === undefined) return false;
    const [first] = mail.owed();
    if (first === undefined || first.sent.sentUs + linkUs >= untilUs) return false;
    const { from, to, type, sent } = first;
    callAt(world, sent.sentUs + linkUs, () => {
      const node = nodes[to - 1] as Node;
      lastId += 1;
      const { sentBy, place: among } = sent;
      const entropy = nextEntropy(sent.serial, lastId);
      const step = {
        id: lastId,
        atUs: world.nowUs,
        node: to,
        type: 'Deliver',
        from,
        message: type,
        sentBy,
        place: among,
        entropy,
      } as const;
      if (node.isUp) {
        fireOverdueTimer(node, step);
        take(node, step);
      } else mail.excuse(to, world.nowUs - linkUs);
      goOn(place);
    });
    return true;
  };
  const resume = (more: readonly ScheduledStep[]): void => {
    [steps, delayUs] = [more, 0];
    lastId = more.reduce((most, { id }) => Math.max(most, id), lastId);
    goOn(0);
  };
  const end = (place: number): void => {
    if (trial?.pause !== undefined) {
      const standstill: Standstill<S, M, Q, A, D> = {
        world,
        nodes,
        mail,
        clients,
        assumes,
        allows,
        lastId,
        resume,
      };
      return callAt(world, world.nowUs, () => trial.pause?.(standstill as Standstill));
    }
    if (deliversBefore(endUs - 1, place)) return;
    for (let i = place; i < steps.length; i += 1) countEffect(world.felt, LEFT_OUT);
    onEnd();
    // Hand over just before the fault-free phase begins, because that phase restarts the nodes that are down.
    callAt(world, endUs - 1, () => {
      for (const { id, state } of world.nodes)
        if (state === undefined) mail.excuse(id, world.nowUs - (linkUs ?? 0));
      for (const { from, to, sent } of mail.owed()) {
        const sentUs = linkUs === undefined ? world.nowUs : sent.sentUs;
        sendMessage(
          world,
          nodeOf(world, from).id,
          nodeOf(world, to).id,
          sent.message as M,
          sent.line,
          sentUs,
        );
      }
      for (const node of nodes) node.release();
      clients?.release();
    });
  };
  callAt(world, 0, () => {
    for (const node of nodes) node.start(0);
    goOn(0);
  });
}
