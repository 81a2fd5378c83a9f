/**
 * A model of one entity without the cluster, for exhaustive exploration. The cluster gives an entity its messages one at a time,
 * so only their order is left to explore: all sequences of a few sample messages, with timers that fire anywhere between them.
 *
 * A single node sends every sample and every timer to itself as a network message, so the explorer chooses which arrives next.
 * Each client request lets the entity handle one more message, which bounds the depth.
 */

import { fromBase64, toBase64 } from '../../../core/data/base64.js';
import type { Entity, TimeLimit } from '../../../core/machine/entity.js';
import { readStoredError } from '../../../core/entities/errors.js';
import { NO_ENTITY_RECORD, type EntityRecord, type EntityTimer } from '../../../core/entities/record.js';
import type { HostEffect, Machine } from '../../../core/machine/machine.js';
import { nodeId } from '../../../core/machine/units.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { beyondBound, skippedCheck } from '../../explore/system-checks.js';
import { changesIn } from '../../story/changes.js';
import type { CheckRunner } from '../../system/check-runner.js';
import { namesIn } from '../../system/checks.js';
import { AUTHORED } from '../../world/authored.js';
import { defineSystem } from '../../system/define.js';
import type { Form } from '../../system/forms.js';
import type { NarratedCall } from '../../system/narration.js';
import { subjectOf, unfold } from '../../system/plain-subject.js';
import type { HintedSystem } from '../../system/system.js';
import { show } from '../../trace/show.js';
import type { Moment } from '../../trace/subject.js';
import { EPOCH_MS } from '../../world/clock.js';
import { failureBy, PropertyBroken, type Failure } from '../../world/state.js';
import type { WorldChecks } from './application.js';
import { allowsMessage } from './caller-rules.js';
import { drawCaller } from './callers.js';
import { ENTITIES_FORM } from './form.js';
import {
  checkInvariants,
  drawMessage,
  handleChecked,
  invariantNames,
  isExcused,
  isolated,
  PURE,
  showCaller,
  showEncoded,
  SUCCEEDS,
  TERMINATES,
} from './handlers.js';
import { kindOfMessage } from './kinds.js';

interface Settings {
  /** The index of the explored entity type among those that define `messages`. */
  readonly entity: number;
  /** Each sample is a message in base64, optionally followed by a space and its caller. */
  readonly samples: readonly string[];
}

interface Handled {
  readonly record: EntityRecord;
  readonly broken: Failure | undefined;
}

interface Alone extends Handled {
  readonly entity: number;
  readonly allowed: number;
}

interface Mail {
  readonly message: Uint8Array;
  /** The number of the timer, or 0 for a sample. */
  readonly timer: number;
  readonly caller?: string;
  readonly text: string;
}

interface Options extends WorldChecks {
  readonly mayFail?: boolean;
  readonly timeLimit?: TimeLimit;
  readonly runner?: CheckRunner;
}

const DRAWS = 200;
const SAMPLES_OF_A_TYPE = 2;
const SAMPLES_WITHOUT_TYPE = 5;

/** Makes the system that `wavetank explore` runs for these entities. The seed chooses one entity type, and the samples of its messages. */
export function entityAbstraction(
  name: string,
  all: readonly Entity[],
  options: Options,
): HintedSystem<Settings, Alone, Mail, null, never, never> {
  const entities = all.filter(({ messages }) => messages !== undefined);
  const names = new Set([PURE, TERMINATES, SUCCEEDS, AUTHORED, ...entities.flatMap(invariantNames)]);
  const system = defineSystem<Settings, Alone, Mail, null, never, never>({
    name: `${name} without a cluster`,
    nodes: [1],
    settings(below): Settings {
      const entity = below('entity', entities.length);
      const seeds = Array.from({ length: DRAWS }, (_, i) => below(`sample ${i}`, 0x4000_0000));
      return { entity, samples: chooseSamples(entities[entity] as Entity, seeds, options) };
    },
    paceMs: () => 100,
    machine: ({ settings }) => alone(entities[settings.entity] as Entity, settings, options),
    clients: { ask: () => null },
    properties: ({ always }) =>
      [...names].map((property) =>
        always(
          property,
          ({ up }) =>
            up.find(({ state }) => state.broken?.property === property)?.state.broken?.detail ?? true,
        ),
      ),
    describe: {
      request: () => 'to take one more message',
      message: ({ text }) => text,
      state: ({ entity, record }) => showEncoded(entities[entity] as Entity, record.state, 600),
    },
  });
  const form: Form = {
    ...ENTITIES_FORM,
    isFromClient: () => false,
    narrate: (moment) => narrate(entities, moment, options),
  };
  return {
    ...system,
    subject: { ...subjectOf(system), form },
    machinesCheckedBy: (runner, scenario) =>
      entityAbstraction(name, all, { ...options, runner }).machineOf(scenario),
    leftOutOfExploration({ entity }) {
      const own = invariantNames(entities[entity] as Entity);
      const ofOthers = all.flatMap((other) => {
        const why = entities.includes(other) ? `another --seed may choose "${other.name}"` : undefined;
        return invariantNames(other).flatMap((name) => (own.includes(name) ? [] : skippedCheck(name, why)));
      });
      const ofAll = [...new Set(namesIn(options.always, options.eventually, options.atEnd))];
      return [
        ...ofOthers,
        ...ofAll.map((name) => skippedCheck(name)),
        ...namesIn(options.sometimes).map((name) => beyondBound(name)),
      ];
    },
  };
}

/**
 * Chooses messages that each change the state when they are handled in sequence, so that they fit together. Adds one message of
 * every other type.
 */
function chooseSamples(entity: Entity, seeds: readonly number[], options: Options): readonly string[] {
  const changing = new Map<string | undefined, Set<string>>();
  const first = new Map<string | undefined, string>();
  let record: EntityRecord = {
    ...NO_ENTITY_RECORD,
    version: entity.version,
    state: entity.codec.encode(entity.initial),
  };
  for (const seed of seeds) {
    const message = drawMessage(entity, record, seed);
    const caller = drawCaller(entity, seed + 1);
    const sample = toBase64(message) + (caller === undefined ? '' : ` ${caller}`);
    const kind = kindOfMessage(entity, message);
    // Group the samples only by a `type` field. Any other name that `kindOfMessage` finds may be mere data, such as a random
    // word.
    const type = kind.isType ? kind.name : undefined;
    const chosen = changing.get(type) ?? new Set();
    if (chosen.size === (type === undefined ? SAMPLES_WITHOUT_TYPE : SAMPLES_OF_A_TYPE)) continue;
    if (!first.has(type)) first.set(type, sample);
    const next = handle(entity, record, { message, caller }, undefined, options);
    if (next.broken === undefined && valuesEqual(next.record.state, record.state)) continue;
    changing.set(type, chosen.add(sample));
    if (next.broken?.property === TERMINATES) break;
    ({ record } = next);
  }
  return [...first].flatMap(([type, sample]) => [...(changing.get(type) ?? [sample])]);
}

function handle(
  entity: Entity,
  before: EntityRecord,
  { message, caller }: { readonly message: Uint8Array; readonly caller?: string | undefined },
  timer: EntityTimer | undefined,
  { mayFail = false, timeLimit, runner }: Options,
): Handled {
  let record = before;
  const broken = failureBy(() => {
    const input = { id: 'id-0', message, caller, timer, wallMs: EPOCH_MS, ids: '' };
    let isAllowed = true;
    const run = (): void => {
      isAllowed = allowsMessage(entity, before, input, mayFail);
      if (isAllowed) record = handleChecked(entity, before, input);
    };
    if (!isolated(timeLimit)(run)) {
      throw new PropertyBroken(TERMINATES, 'the handler does not return');
    }
    if (!isAllowed) return;
    const mistake = record.failure ?? record.error;
    if (mistake !== '' && readStoredError(mistake) !== 'refused by run' && !isExcused(mistake, mayFail))
      throw new PropertyBroken(SUCCEEDS, mistake);
    if (record.error === '' && record.state !== null)
      checkInvariants(entity, before, record, record.now, runner);
  }, 0);
  // Drop the fields about the last message, so that equal states are explored once.
  const { version, state, timers, timersSet, now, journal } = record;
  return {
    record: { ...NO_ENTITY_RECORD, version, state, timers, timersSet, now, ...(journal && { journal }) },
    broken,
  };
}

/** The explorer gives a node one event in each turn. */
function narrate(entities: readonly Entity[], moment: Moment, options: Options): readonly NarratedCall[] {
  const [event] = moment.events;
  const [before, after] = [moment.before as Alone, moment.after as Alone];
  if (event?.type !== 'MessageReceived' || after.allowed === before.allowed) return [];
  const entity = entities[before.entity] as Entity;
  const mail = event.message as Mail;
  const timer = before.record.timers.find(({ number }) => number === mail.timer);
  const stateIn = ({ record }: Alone): unknown => {
    const decoded = record.state === null ? undefined : entity.codec.decode(record.state);
    return decoded?.ok === true ? decoded.value : entity.initial;
  };
  const changes = (): readonly string[] =>
    changesIn(stateIn(before), stateIn(after), unfold, show).map((change) => change.text());
  return [
    {
      who: entity.name,
      parts: () => [`gets ${mail.text}`, ...changes()],
      states: () => ({ before: stateIn(before), after: stateIn(after) }),
      again: () => handle(entity, before.record, mail, timer, options),
    },
  ];
}

function alone(
  entity: Entity,
  settings: Settings,
  options: Options,
): Machine<Alone, Mail, null, never, never> {
  const send = (mail: Mail): HostEffect<Mail, never, never> => ({
    type: 'Send',
    to: nodeId(1),
    messages: [mail],
  });
  const mailOf = (message: Uint8Array, timer: number, caller?: string): Mail => ({
    message,
    timer,
    ...(caller && { caller }),
    text: `${timer === 0 ? '' : 'timer '}${showEncoded(entity, message)}${showCaller(caller)}`,
  });
  return {
    start: () => ({
      state: { entity: settings.entity, allowed: 0, record: NO_ENTITY_RECORD, broken: undefined },
      effects: settings.samples.map((sample) => {
        const [, message = '', caller] = /^(\S*)(?: (.*))?$/s.exec(sample) ?? [];
        return send(mailOf(fromBase64(message) ?? new Uint8Array(0), 0, caller));
      }),
    }),
    step(before, { events }) {
      let state = before;
      const effects: HostEffect<Mail, never, never>[] = [];
      for (const event of events) {
        if (event.type === 'RequestReceived') state = { ...state, allowed: state.allowed + 1 };
        if (event.type !== 'MessageReceived') continue;
        const { message: mail } = event;
        const timer = state.record.timers.find(({ number }) => number === mail.timer);
        if (mail.timer === 0 || state.allowed === 0) effects.push(send(mail));
        if (state.allowed === 0 || (mail.timer !== 0 && timer === undefined)) continue;
        state = {
          ...state,
          allowed: state.allowed - 1,
          ...handle(entity, state.record, mail, timer, options),
        };
      }
      for (const { number, message } of state.record.timers)
        if (number > before.record.timersSet) effects.push(send(mailOf(message, number)));
      return { state, effects };
    },
  };
}
