/** Describes the calls of a user's code, with what they changed. */

import { readValue } from '../../core/data/tagged-json.js';
import type { Ask } from '../../core/replicated/agenda.js';
import { bytesOf, openContents } from '../../core/replicated/contents.js';
import type { Outcome } from '../../core/replicated/protocol.js';
import type { Applied } from '../../core/replicated/replica.js';
import { inUnits } from '../scenario/wording.js';
import { changesIn } from '../story/changes.js';
import { atMost } from '../story/rows.js';
import { briefData, unfold } from '../system/plain-subject.js';
import { show } from '../trace/show.js';

const MAX_CHARS = 160;
const MAX_CHANGES = 8;
/** A comparison decodes both states, so the changes of a larger one are not listed. */
const MAX_COMPARED_BYTES = 1 << 20;

export function shown(value: unknown): string {
  return briefData(value, MAX_CHARS);
}

export function differences(before: unknown, after: unknown): readonly string[] {
  return atMost(
    changesIn(before, after, unfold, show).map((change) => change.text()),
    MAX_CHANGES,
    'changes',
  );
}

export function describeOutcome(outcome: Outcome): string {
  return outcome.type === 'Done' ? shown(outcome.value) : `refused (${outcome.reason})`;
}

export function describeCall(call: Applied): readonly string[] {
  const changes =
    bytesOf(call.after) > MAX_COMPARED_BYTES
      ? []
      : differences(openContents(call.before), openContents(call.after));
  if (call.type === 'Migration') return [`migrates from version ${call.from} to ${call.version}`, ...changes];
  const outcome = readValue(call.outcome) as Outcome;
  const by =
    call.readsCaller === true && call.caller !== undefined ? ` of ${shown(readValue(call.caller))}` : '';
  return [
    `applies ${call.ends === undefined ? '' : 'its own '}${shown(readValue(call.command))}${by}`,
    outcome.type === 'Done' ? `answers ${shown(outcome.value)}` : `refuses it (${outcome.reason})`,
    ...changes,
    ...atMost(
      (call.asks ?? []).map((ask) => describeAsk(ask, call.now)),
      MAX_CHANGES,
      'timers and calls',
    ),
  ];
}

function describeAsk(ask: Ask, now: number): string {
  if (ask.type === 'Cancel') return `cancels the timer "${ask.name}"`;
  if (ask.type === 'Call') return `calls ${ask.to} with ${shown(readValue(ask.input))}`;
  return `sets a timer for ${shown(readValue(ask.command))} in ${inUnits(ask.now - now)}`;
}
