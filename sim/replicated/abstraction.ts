/**
 * A replicated state machine without its cluster, for `wavetank explore`. The log gives it one command at a time, so only their
 * order is left to explore. A single node sends itself each choice as a message, and each client request allows one more.
 */

import { readValue, writeValue } from '../../core/data/tagged-json.js';
import type { Machine } from '../../core/machine/machine.js';
import { nodeId } from '../../core/machine/units.js';
import { closeContents, type OpenState } from '../../core/replicated/contents.js';
import { beyondBound, skippedCheck } from '../explore/system-checks.js';
import { CheckRunner } from '../system/check-runner.js';
import { namesIn } from '../system/checks.js';
import { defineSystem } from '../system/define.js';
import type { Form } from '../system/forms.js';
import { showData, subjectOf } from '../system/plain-subject.js';
import type { AnyHintedSystem, AnySystem } from '../system/system.js';
import type { NarratedCall } from '../system/narration.js';
import type { Moment } from '../trace/subject.js';
import { AUTHORED } from '../world/authored.js';
import { EPOCH_MS } from '../world/clock.js';
import { failureBy, type Failure } from '../world/state.js';
import { checkInvariants, invariantNamed } from './check-views.js';
import type { TestedCode } from './definition.js';
import { SEEDS } from '../workload/arbitrary.js';
import { drawCommand } from './draw.js';
import { REPLICATED_FORM } from './form.js';
import { followCall, PURE, REPLIES, SURVIVES, type AppliedCommand } from './model.js';
import { narratedCall } from './narrated-call.js';
import { applyAlone } from './script.js';
import { shown } from './words.js';

interface Alone {
  /** Encoded. */
  readonly state: string;
  readonly now: number;
  readonly allowed: number;
  readonly broken: Failure | undefined;
}

/** An encoded command, or the empty text for the passing of time. */
type Choice = string;

interface Settings {
  readonly choices: readonly Choice[];
}

const YEAR_MS = 365 * 86_400_000;
const DRAWS = 200;
const [SAMPLES_OF_A_TYPE, SAMPLES_WITHOUT_TYPE] = [2, 5];

export function replicatedAbstraction(
  code: TestedCode,
  runner: CheckRunner = new CheckRunner(),
): AnyHintedSystem {
  const { invariants, always, eventually, sometimes, atEnd } = code.definition;
  const names = [PURE, SURVIVES, REPLIES, AUTHORED, ...namesIn(invariants, always)];
  const first: Alone = {
    state: writeValue(code.definition.initial),
    now: EPOCH_MS,
    allowed: 0,
    broken: undefined,
  };
  const system = defineSystem<Settings, Alone, Choice, null, never, never>({
    name: `${code.name} without a cluster`,
    nodes: [1],
    settings: (below) => ({
      choices: chooseSamples(
        code,
        first,
        Array.from({ length: DRAWS }, (_, i) => below(`sample ${i}`, SEEDS)),
      ),
    }),
    paceMs: () => 100,
    machine: ({ settings }) => alone(code, first, settings.choices, runner),
    clients: { ask: () => null },
    properties: (make) =>
      names.map((name) =>
        make.always(
          name,
          ({ up }) => up.find(({ state }) => state.broken?.property === name)?.state.broken?.detail ?? true,
        ),
      ),
    describe: {
      request: () => 'to take one more command',
      message: (choice) => (choice === '' ? 'a year passes' : shown(readValue(choice))),
      state: ({ state }) => showData(readValue(state), 600),
      draw: ({ state }) => ({
        facts: Object.fromEntries(
          Object.entries(readValue(state) as OpenState).map(([name, value]) => [name, shown(value)]),
        ),
      }),
    },
  }) as unknown as AnySystem;
  const form: Form = {
    ...REPLICATED_FORM,
    narrate: (moment) => narrate(code, moment),
    checkOf: (property) => invariantNamed(code, property)?.holds,
  };
  return {
    ...system,
    subject: { ...subjectOf(system), form },
    machinesCheckedBy: (own, scenario) => replicatedAbstraction(code, own).machineOf(scenario),
    leftOutOfExploration: (settings) => [
      ...namesIn(eventually, atEnd).map((name) => skippedCheck(name)),
      ...[...namesIn(sometimes), ...usesOfContext(code, (settings as Settings).choices)].map((name) =>
        beyondBound(name),
      ),
    ],
  };
}

/** An exploration fires no timer, and has no caller. This names what the samples use of that, when they come twice in sequence. */
function usesOfContext(code: TestedCode, choices: readonly Choice[]): readonly string[] {
  const uses = new Set<string>();
  let contents = code.initial;
  for (const command of [...choices, ...choices].filter((choice) => choice !== '')) {
    const {
      after,
      asks = [],
      readsCaller,
    } = applyAlone(code, contents, { command, clientVersion: code.version, now: EPOCH_MS });
    if (asks.length > 0) uses.add('timers and effects');
    if (readsCaller === true) uses.add('callers');
    contents = after;
  }
  return [...uses];
}

function alone(
  code: TestedCode,
  first: Alone,
  choices: readonly Choice[],
  runner: CheckRunner,
): Machine<Alone, Choice, null, never, never> {
  const offer = (choice: Choice) => ({ type: 'Send', to: nodeId(1), messages: [choice] }) as const;
  return {
    start: () => ({ state: first, effects: choices.map(offer) }),
    step(before, { events }) {
      let state = before;
      for (const event of events) {
        if (event.type === 'RequestReceived') state = { ...state, allowed: state.allowed + 1 };
        else if (event.type === 'MessageReceived' && state.allowed > 0)
          state = { ...take(code, state, event.message, runner), allowed: state.allowed - 1 };
      }
      return {
        state,
        effects: events.flatMap((event) => (event.type === 'MessageReceived' ? offer(event.message) : [])),
      };
    },
  };
}

function take(code: TestedCode, before: Alone, command: Choice, runner?: CheckRunner): Alone {
  if (command === '') return { ...before, now: before.now + YEAR_MS };
  const plain = readValue(before.state) as OpenState;
  const call = callOf(code, plain, command, before.now);
  let { state } = before;
  const broken = failureBy(() => {
    state = followCall(code, plain, call).text;
    checkInvariants(code, call, runner);
  }, 0);
  return { ...before, state, broken };
}

function callOf(code: TestedCode, state: OpenState, command: Choice, now: number): AppliedCommand {
  return applyAlone(code, closeContents(state), { command, clientVersion: code.version, now });
}

/** The explorer gives a node one event in each turn. */
function narrate(code: TestedCode, { before, events: [event] }: Moment): readonly NarratedCall[] {
  if (event?.type !== 'MessageReceived') return [];
  const { state, now, allowed } = before as Alone;
  const command = event.message as Choice;
  if (allowed === 0) return [];
  if (command === '') return [{ who: 'cluster', parts: () => ['a year passes'] }];
  return [narratedCall(code, callOf(code, readValue(state) as OpenState, command, now))];
}

/** Chooses commands that each change the state when they come in sequence, so that they fit together, and one of every other `type`. */
function chooseSamples(code: TestedCode, first: Alone, seeds: readonly number[]): readonly Choice[] {
  const types = new Map<unknown, { readonly any: Choice; readonly changing: Set<Choice> }>();
  let state = first;
  for (const seed of seeds) {
    const command = drawCommand(code.definition, readValue(state.state) as OpenState, seed);
    const { type } = Object(command) as { readonly type?: unknown };
    const choice = writeValue(command);
    const known = types.get(type) ?? { any: choice, changing: new Set() };
    types.set(type, known);
    if (known.changing.size === (type === undefined ? SAMPLES_WITHOUT_TYPE : SAMPLES_OF_A_TYPE)) continue;
    const next = take(code, state, choice);
    if (next.broken !== undefined || next.state !== state.state) known.changing.add(choice);
    state = next;
  }
  const samples = [...types.values()].flatMap(({ any, changing }) =>
    changing.size === 0 ? [any] : [...changing],
  );
  return [...samples, ''];
}
