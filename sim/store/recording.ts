/** Replays the recordings of real nodes of the store. */

import { mixBytes } from '../../core/data/digest.js';
import type { HostedEntities, TimeLimit } from '../../core/machine/entity.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import { createNode } from '../../core/node/node.js';
import type { NodeOptions } from '../../core/settings/options.js';
import { decodeFrame, encodeNodeMessage } from '../../core/wire/messages/node-message.js';
import type { Interruptions, RecordedMachine } from '../recording/format.js';
import { openWith, type OpenedRecording, type RecordingOptions } from '../recording/open.js';
import { missingCode, systemPlayer, type Player } from '../recording/player.js';
import { reading, type RecordingFile, type Segment } from '../recording/segment.js';
import type { Stored } from '../scenario/migrations/stored.js';
import { formOfSubject } from '../system/form-of.js';
import type { Form } from '../system/forms.js';
import type { AnySystem } from '../system/system.js';
import type { AnyMachine } from '../trace/any-machine.js';
import { migrateNodeSettings } from './migrations/scenario.js';
import { stormScenario } from './storm.js';
import { keyValueSubject } from './trace/key-value-subject.js';
import { redactedSubject } from './trace/redacted-subject.js';
import { REDACTED, type Outline, type RedactedOutcome } from './trace/redaction.js';
import { hashNodeStep } from './trace/step-hash.js';

/**
 * Replays the files of a recording, and returns them as one trace. That takes about as much CPU time as the recorded steps took.
 *
 * @throws Error with the file, the cause and the remedy.
 */
export function openRecording(
  files: readonly RecordingFile[],
  options: RecordingOptions = {},
): OpenedRecording {
  return openWith(files, options, (segment) => playerOf(segment, options.systems ?? []), stormScenario(0));
}

function playerOf(segment: Segment, systems: readonly AnySystem[]): Player {
  const { machine } = segment.header;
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
        (entity) =>
          known.find((one) => one.name === entity) ?? missingCode(segment, `the entity "${entity}"`),
      );
      return reading(segment.name, () =>
        nodePlayer(machine, { types, effects: systems.flatMap(({ effects = [] }) => effects) }),
      );
    }
    case 'System':
      return systemPlayer(segment, machine, systems);
  }
}

/** A real host also reports its load and asks for the status, and does both with `admin` requests. */
const RECORDED_FORM: Form = {
  ...formOfSubject(keyValueSubject),
  isFromClient: (event) => event.type === 'RequestReceived' && !('admin' in Object(event.request)),
};

function nodePlayer(recorded: Extract<RecordedMachine, { type: 'Node' }>, hosted: HostedEntities): Player {
  const options = migrateNodeSettings(recorded.options as Stored) as unknown as Omit<NodeOptions, 'entities'>;
  let counts: Interruptions[number][] = [];
  const timeLimit: TimeLimit = (_, batch) => {
    const count = counts.shift() ?? 0;
    const [completed, cause] = typeof count === 'number' ? [count] : count;
    batch?.runFirst(completed);
    if (batch !== undefined) batch.cause = cause;
    return true;
  };
  const machine: AnyMachine = createNode(
    hosted.types.length === 0 ? options : { ...options, entities: { ...hosted, timeLimit } },
  );
  return {
    subject: { ...keyValueSubject, messageKey, form: RECORDED_FORM },
    decode: decodeFrame,
    hash: hashNodeStep,
    step(state, turn, interruptions: Interruptions = []) {
      counts = [...interruptions];
      return machine.step(state, turn);
    },
  };
}

/**
 * Identifies a message by a hash of its encoding. Real messages are large, and converting them to text would cost more than the
 * replay itself.
 */
function messageKey(message: NodeMessage): string {
  const bytes = encodeNodeMessage(message);
  return [mixBytes(0, bytes), mixBytes(1, bytes)].join();
}

export function applyOutcome(
  state: Outline,
  _: unknown,
  outcome: RedactedOutcome | undefined,
): RedactedOutcome {
  if (outcome === undefined) throw new Error(REDACTED);
  return { state: { ...state, ...outcome.state }, effects: outcome.effects };
}
