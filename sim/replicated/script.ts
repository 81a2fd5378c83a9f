/**
 * Shrinks a failure of the user's code. It needs no cluster, but only the commands in the order of the log, with their times.
 * Those that do not matter are removed on the model, and a single node gets the rest as a script. Before each command, the
 * clocks jump to its time, and the due timers fire.
 */

import { readValue } from '../../core/data/tagged-json.js';
import { dueTimer, EMPTY_AGENDA, withAsk, withoutItem, type Agenda } from '../../core/replicated/agenda.js';
import { codeAt, runCommand, runMigration, versionsAfter } from '../../core/replicated/code.js';
import { bytesOf, type Contents } from '../../core/replicated/contents.js';
import { BATCH_PREFIX, type Applied } from '../../core/replicated/replica.js';
import { lastRequestOf } from '../../core/replicated/sessions.js';
import type { ReplicatedState } from '../../core/replicated/state.js';
import { smooth } from '../faults/generic-profiles.js';
import type { Scenario } from '../scenario/scenario.js';
import { namesIn } from '../system/checks.js';
import { guardOutside } from '../system/impurity.js';
import { runListened, withoutFaults } from '../system/run.js';
import type { System } from '../system/system.js';
import { failureBy } from '../world/state.js';
import { checkInvariants } from './check-views.js';
import type { TestedCode } from './definition.js';
import { checkLimits, WITHIN_LIMITS } from './limit-check.js';
import { followCall, withoutClocks, type AppliedCommand } from './model.js';
import { PACE_MS, READY_MS, type ScriptedCommand, type Settings } from './storms.js';

const MAX_TRIES = 2_000;
/** For all tries together. A command that the model follows counts once more for each KiB of the state. */
const MAX_WORK = 100_000;
/** Of the only client. */
const SESSION = `${BATCH_PREFIX}1`;
const GAP_MS = 20;
/** A leader looks at its timers once in a heartbeat. */
const GAP_FOR_TIMERS_MS = PACE_MS;
/** Timers may set each other for ever. */
const MAX_TIMERS_IN_GAP = 100;

/** Applies a command as a node does. @param ends the timer that the command is for. */
export function applyAlone(
  code: TestedCode,
  before: Contents,
  { command, clientVersion, now, caller }: ScriptedCommand,
  agenda: Agenda = EMPTY_AGENDA,
  ends?: string,
): AppliedCommand {
  const { version, maxBytes } = code;
  const leader = { agenda, clockMs: now, name: 'alone' };
  const {
    contents: after,
    outcome,
    readsCaller,
    changes,
  } = runCommand(withoutClocks(code), before, readValue(command), {
    caller,
    leader,
    now,
    version: clientVersion,
    isOwn: ends !== undefined,
    maxBytes,
    isForDebugger: false,
  });
  return {
    type: 'Command',
    index: 0,
    place: 0,
    session: undefined,
    before,
    after,
    version,
    clientVersion,
    command,
    now,
    outcome,
    caller,
    leader,
    readsCaller,
    asks: changes?.asks ?? [],
    ends,
  };
}

function migrateAlone(
  code: TestedCode,
  before: Contents,
  call: Applied & { readonly type: 'Migration' },
): Applied {
  const result = runMigration(withoutClocks(code), before, call.from);
  return { ...call, before, after: 'reason' in result ? before : result.contents };
}

interface Search {
  readonly newest: TestedCode;
  readonly first: TestedCode;
  /** False if one of the user's invariants is broken. */
  readonly needsModel: boolean;
  readonly hasTimers: boolean;
  readonly isAtLimit: boolean;
  work: number;
}

function brokenBy(search: Search, calls: readonly Applied[]): string | undefined {
  const { newest, first, needsModel } = search;
  return failureBy(() => {
    let [state, contents] = [first.definition.initial, first.initial];
    let code = first;
    let agenda = EMPTY_AGENDA;
    const follow = (call: Applied): void => {
      if (needsModel) ({ state } = followCall(code, state, call));
      contents = call.after;
      if (call.type === 'Command') agenda = (call.asks ?? []).reduce(withAsk, agenda);
      search.work += 1 + ((needsModel ? bytesOf(contents) : contents.fields.length) >>> 10);
      checkInvariants(code, call);
      if (search.isAtLimit && call.type === 'Command') checkLimits(code, call);
    };
    const fireTimers = (now: number, before: number): void => {
      for (let i = 0; i < MAX_TIMERS_IN_GAP; i += 1) {
        const timer = dueTimer(agenda, { clockMs: before, now: before });
        if (timer === undefined) return;
        agenda = withoutItem(agenda, timer.id);
        const own = { command: timer.command, clientVersion: timer.version, now: Math.max(now, timer.now) };
        follow(applyAlone(code, contents, own, agenda, timer.id));
      }
    };
    for (const recorded of calls) {
      if (recorded.type === 'Command') fireTimers(recorded.now, recorded.now);
      code = codeAt(newest, recorded.version);
      follow(
        recorded.type === 'Command'
          ? applyAlone(code, contents, recorded, agenda)
          : migrateAlone(code, contents, recorded),
      );
    }
    fireTimers(0, Number.MAX_SAFE_INTEGER);
  }, 0)?.property;
}

function fewest(all: readonly Applied[], fails: (calls: readonly Applied[]) => boolean): readonly Applied[] {
  let [calls, tries] = [all, 0];
  for (let size = all.length; size > 0;) {
    const { length } = calls;
    for (let end = length; end > 0 && tries < MAX_TRIES; end -= size, tries += 1) {
      const fewer = calls.filter(({ type }, i) => type === 'Migration' || i < end - size || i >= end);
      if (fails(fewer)) calls = fewer;
    }
    if (size > 1 || calls.length === length) size >>>= 1;
  }
  return calls;
}

/** None if the failure needs the cluster, or the result of an effect. */
export function scriptedStorms<S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  code: TestedCode,
  scenario: Scenario<Settings>,
): readonly Scenario<Settings>[] {
  const all: Applied[] = [];
  const note = ({ notices = [] }: { readonly notices?: readonly unknown[] }): void => {
    const known = all.at(-1)?.index ?? 0;
    all.push(
      ...(notices as readonly Applied[]).filter(
        (call) => call.index > known && (call.type === 'Migration' || call.ends === undefined),
      ),
    );
  };
  const { failure } = runListened(system, scenario, {
    listeners: [{ stepped: (_node, _before, _turn, step) => note(step) }],
  });
  const [begun] = all;
  if (begun === undefined || failure === undefined) return [];
  const first = codeAt(code, begun.type === 'Migration' ? begun.from : begun.version);
  const versions = versionsAfter(code, first.version - 1);
  const invariants = versions.flatMap(({ definition }) => namesIn(definition.always, definition.invariants));
  const hasTimers = all.some(
    (call) => call.type === 'Command' && call.asks?.some(({ type }) => type === 'Timer'),
  );
  const search = {
    newest: code,
    first,
    needsModel: !invariants.includes(failure.property),
    hasTimers,
    isAtLimit: failure.property === WITHIN_LIMITS,
    work: 0,
  };
  const fails = (calls: readonly Applied[]): boolean =>
    search.work < MAX_WORK && guardOutside(() => brokenBy(search, calls)) === failure.property;
  return fails(all)
    ? [
        scenarioOf(
          {
            ...scenario,
            settings: {
              ...scenario.settings,
              isUpgrade: first !== code,
              ...(scenario.settings.upgrades !== undefined && { upgrades: Math.max(1, versions.length - 1) }),
            },
          },
          fewest(all, fails),
          search,
        ),
      ]
    : [];
}

function scenarioOf(
  scenario: Scenario<Settings>,
  calls: readonly Applied[],
  { needsModel, hasTimers }: Search,
): Scenario<Settings> {
  const { spares: _, ...quiet } = smooth(withoutFaults(scenario));
  const script = calls.flatMap((call) =>
    call.type === 'Command'
      ? {
          command: call.command,
          clientVersion: call.clientVersion,
          now: call.now,
          ...(call.caller && { caller: call.caller }),
        }
      : [],
  );
  // For each migration, the number of commands before it.
  const migrations = calls
    .flatMap(({ type }, i) => (type === 'Migration' ? i : []))
    .map((i, before) => i - before);
  const gapMs = hasTimers ? GAP_FOR_TIMERS_MS : GAP_MS;
  const timeOf = (i: number): number =>
    READY_MS * (1 + migrations.filter((at) => at <= i).length) + i * gapMs;
  const operations = script.map((__, i) => ({ client: 1, number: i + 1, atUs: 1_000 * timeOf(i), node: 1 }));
  const atMs = timeOf(script.length);
  return {
    ...quiet,
    nodes: 1,
    settings: {
      ...quiet.settings,
      ...(needsModel && quiet.settings.modelledCommands !== undefined && { modelledCommands: calls.length }),
      script,
      ...(hasTimers && { hasScriptedClock: true }),
      tuning: { electionTimeoutMs: PACE_MS / 2 },
    },
    workload: {
      ...quiet.workload,
      clients: 1,
      operationsPerClient: Math.max(1, script.length),
      skip: [],
      operations,
    },
    faults: migrations.map((at, i) => ({
      type: 'Upgrade',
      atMs: READY_MS * (1 + i) + at * gapMs,
      downMs: 1,
      node: 1,
      version: i + 1,
    })),
    calm: { ...quiet.calm, atMs },
    minimumMs: atMs,
  };
}

/** The time of the first command that this node has not applied, or else of the last one. */
export function timeOfNext({ replica }: ReplicatedState, script: Settings['script']): number | undefined {
  const done = replica && lastRequestOf(replica.sessions, SESSION)?.number;
  return (script?.[done ?? 0] ?? script?.at(-1))?.now;
}

export function withClock(state: ReplicatedState, ms: number, at: number): ReplicatedState {
  const { lead } = state;
  return lead?.clock === undefined
    ? state
    : { ...state, lead: { ...lead, clock: { ...lead.clock, ms, at } } };
}
