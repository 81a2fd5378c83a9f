/** Builds the machine that the header of a recording names. A recording holds no code: that of users must be given. */

import { mixBytes } from '../../core/data/digest.js';
import type { AnyEntity, TimeLimit } from '../../core/machine/entity.js';
import { refusingBadRequests, RequestFailed } from '../../core/machine/bad-requests.js';
import type { Step, Turn } from '../../core/machine/machine.js';
import { nodeId } from '../../core/machine/units.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import { createNode } from '../../core/node/node.js';
import type { Decoded } from '../../core/data/decoded.js';
import { decodeFrame, encodeNodeMessage } from '../../core/wire/messages/node-message.js';
import type { AnySystem } from '../system/system.js';
import { keyValueSubject } from '../store/trace/key-value-subject.js';
import { showData, subjectOf } from '../trace/plain-subject.js';
import type { AnyEffect, AnyEvent, AnyMachine, SystemSubject } from '../trace/subject.js';
import type { Interruptions, RecordedMachine } from './format.js';
import { redactedSubject } from '../store/trace/redacted-subject.js';
import { REDACTED, type Outline, type RedactedOutcome } from '../store/trace/redaction.js';
import { reading, type Segment } from './segment.js';
import { hashAnyStep, hashNodeStep } from './step-hash.js';

export interface Player {
  readonly subject: SystemSubject;
  decode(frame: Uint8Array): Decoded<readonly unknown[]>;
  step(state: unknown, turn: Turn<AnyEvent>, extra: unknown): Step<unknown, AnyEffect>;
  hash(before: unknown, step: Step<unknown, AnyEffect>): number;
}

/** @throws Error when the code is not among `systems`. */
export function playerOf(
  { name, header: { machine, node } }: Segment,
  systems: readonly AnySystem[],
): Player {
  const missing = (what: string): never => {
    throw new Error(`${name} needs the code of ${what}: name the file that exports it with --system FILE`);
  };
  switch (machine.type) {
    case 'Redacted':
      return {
        subject: redactedSubject(),
        decode: () => ({ ok: false, reason: REDACTED }),
        step: applyOutcome,
        hash: () => 0,
      };
    case 'Node': {
      const known = systems.flatMap(({ entities = [] }) => entities);
      const types = machine.entities.map(
        (entity) => known.find((one) => one.name === entity) ?? missing(`the entity "${entity}"`),
      );
      return reading(name, () => nodePlayer(machine, types));
    }
    case 'System': {
      const system = systems.find((one) => one.name === machine.name);
      if (system?.deployment === undefined) return missing(`the system "${machine.name}"`);
      const { deployment } = system;
      const own: AnyMachine = reading(name, () =>
        refusingBadRequests(deployment.machine(nodeId(node), machine.nodes)),
      );
      return {
        subject: withBadRequests(subjectOf(system)),
        decode: (frame) => deployment.messageCodec.decode(frame),
        step: (state, turn) => own.step(state, turn),
        hash: (_, step) => hashAnyStep(step),
      };
    }
  }
}

function nodePlayer(
  { options }: Extract<RecordedMachine, { type: 'Node' }>,
  types: readonly AnyEntity[],
): Player {
  let counts: number[] = [];
  const timeLimit: TimeLimit = (_, batch) => {
    batch?.runFirst(counts.shift() ?? 0);
    return true;
  };
  const machine: AnyMachine = createNode(
    types.length === 0 ? options : { ...options, entities: { types, timeLimit } },
  );
  return {
    subject: { ...keyValueSubject, messageKey },
    decode: decodeFrame,
    hash: hashNodeStep,
    step(state, turn, interruptions: Interruptions = []) {
      counts = [...interruptions];
      return machine.step(state, turn);
    },
  };
}

/** A digest: real messages are large, and their text would take more time and memory than the replay. */
function messageKey(message: NodeMessage): string {
  const bytes = encodeNodeMessage(message);
  return [mixBytes(0, bytes), mixBytes(1, bytes)].join();
}

function applyOutcome(state: Outline, _: unknown, outcome: RedactedOutcome | undefined): RedactedOutcome {
  if (outcome === undefined) throw new Error(REDACTED);
  return { state: { ...state, ...outcome.state }, effects: outcome.effects };
}

/** Real clients send requests that the author's descriptions do not expect. */
function withBadRequests(subject: SystemSubject): SystemSubject {
  return {
    ...subject,
    describeEffect: (effect: AnyEffect) =>
      effect.type === 'Reply' && effect.answer instanceof RequestFailed
        ? `reply ${effect.token}: ${effect.answer.message}`
        : subject.describeEffect(effect),
    describeEvent(event) {
      try {
        return subject.describeEvent(event);
      } catch (error) {
        if (event.type !== 'RequestReceived') throw error;
        return `client request ${event.token}: ${showData(event.request, REQUEST_ROOM)}`;
      }
    },
  };
}

const REQUEST_ROOM = 160;
