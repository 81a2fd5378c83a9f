/** Builds the machine that the header of a recording names. A recording holds no code, so a user's code must be supplied. */

import type { Decoded } from '../../core/data/decoded.js';
import { refusingBadRequests, RequestFailed } from '../../core/machine/bad-requests.js';
import { withListsByEntry } from '../../core/machine/list-layout.js';
import type { Step, Turn } from '../../core/machine/machine.js';
import { nodeId } from '../../core/machine/units.js';
import type { Interrupted } from '../../core/replicated/time-limits.js';
import { showData, subjectOf } from '../system/plain-subject.js';
import type { AnySystem } from '../system/system.js';
import type { AnyEffect, AnyEvent, AnyMachine } from '../trace/any-machine.js';
import { briefEffect, briefEvent, describer } from '../trace/brief-words.js';
import { labelOf } from '../trace/host-words.js';
import type { SystemSubject } from '../trace/subject.js';
import type { RecordedMachine } from './format.js';
import { reading, type Segment } from './segment.js';
import { hashAnyStep } from './step-hash.js';

export interface Player {
  readonly subject: SystemSubject;
  decode(frame: Uint8Array): Decoded<readonly unknown[]>;
  step(state: unknown, turn: Turn<AnyEvent>, extra: unknown): Step<unknown, AnyEffect>;
  hash(before: unknown, step: Step<unknown, AnyEffect>): number;
}

/** @throws Error that names the code which a recording needs. */
export function missingCode({ name }: Segment, what: string): never {
  throw new Error(`${name} needs the code of ${what}: name the file that exports it with --system FILE`);
}

const BEFORE_LISTS_BY_ENTRY = /^0\.[0-4]\./;

/** The player for a user's machine. @throws Error when its code is not among `systems`. */
export function systemPlayer(
  segment: Segment,
  machine: Extract<RecordedMachine, { type: 'System' }>,
  systems: readonly AnySystem[],
): Player {
  const system = systems.find((one) => one.name === machine.name);
  if (system?.deployment === undefined) return missingCode(segment, `the system "${machine.name}"`);
  const { deployment } = system;
  const given = reading(segment.name, () => deployment.machine(nodeId(segment.header.node), machine.nodes));
  const hasWholeLists = machine.hasWholeLists === true || BEFORE_LISTS_BY_ENTRY.test(segment.header.version);
  const own: AnyMachine = refusingBadRequests(hasWholeLists ? given : withListsByEntry(given));
  return {
    subject: withBadRequests(subjectOf(system)),
    decode: (frame) => deployment.messageCodec.decode(frame),
    step(state, turn, interruptions: Interrupted['interruptions']) {
      const given: typeof turn & Interrupted =
        interruptions === undefined ? turn : { ...turn, interruptions };
      return own.step(state, given);
    },
    hash: (_, step) => hashAnyStep(step),
  };
}

/**
 * Wraps a trace adapter so that it tolerates malformed requests. Real clients send those, and the author's `describe` functions
 * may throw for them.
 */
function withBadRequests(subject: SystemSubject): SystemSubject {
  return {
    ...subject,
    describeEffect: describer((effect: AnyEffect, brief) => {
      if (effect.type === 'Reply' && effect.answer instanceof RequestFailed)
        return (brief?.isBare === true ? '' : labelOf(effect)) + effect.answer.message;
      return brief === undefined ? subject.describeEffect(effect) : briefEffect(subject, effect, brief);
    }),
    describeEvent: describer((event: AnyEvent, brief) => {
      try {
        return brief === undefined ? subject.describeEvent(event) : briefEvent(subject, event, brief);
      } catch (error) {
        if (event.type !== 'RequestReceived') throw error;
        return (brief?.isBare === true ? '' : labelOf(event)) + showData(event.request, MAX_REQUEST_CHARS);
      }
    }),
  };
}

const MAX_REQUEST_CHARS = 160;
