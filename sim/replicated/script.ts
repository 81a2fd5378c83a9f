/**
 * Shrinks a failure of the user's code. It needs no cluster, but only the commands in the order of the log, with their times.
 * Those that do not matter are removed on the model, and a single node gets the rest as a script.
 */

import { readValue } from '../../core/data/tagged-json.js';
import { EMPTY_AGENDA } from '../../core/replicated/agenda.js';
import { codeAt, runCommand, runMigration } from '../../core/replicated/code.js';
import { bytesOf, type Contents } from '../../core/replicated/contents.js';
import type { Applied } from '../../core/replicated/replica.js';
import { smooth } from '../faults/generic-profiles.js';
import type { Scenario } from '../scenario/scenario.js';
import { namesIn } from '../system/checks.js';
import { guardOutside } from '../system/impurity.js';
import { runListened, withoutFaults } from '../system/run.js';
import type { System } from '../system/system.js';
import { failureBy } from '../world/world.js';
import { checkInvariants } from './checks.js';
import type { TestedCode } from './definition.js';
import { followCall, withoutClocks, type AppliedCommand } from './model.js';
import { PACE_MS, READY_MS, type ScriptedCommand, type Settings } from './storms.js';

const MAX_TRIES = 2_000;
/** For all tries together. A command that the model follows counts once more for each KiB of the state. */
const MAX_WORK = 100_000;
const GAP_MS = 20;

/** Applies a command as a node does. Its timers and calls have no sequel. */
export function applyAlone(
  code: TestedCode,
  before: Contents,
  { command, clientVersion, now, caller }: ScriptedCommand,
): AppliedCommand {
  const { version, maxBytes } = code;
  const leader = { agenda: EMPTY_AGENDA, clockMs: 0, name: 'alone' };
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
  work: number;
}

function brokenBy(search: Search, calls: readonly Applied[]): string | undefined {
  const { newest, first, needsModel } = search;
  return failureBy(() => {
    let [state, contents] = [first.definition.initial, first.initial];
    for (const recorded of calls) {
      const code = codeAt(newest, recorded.version);
      const call =
        recorded.type === 'Command'
          ? applyAlone(code, contents, recorded)
          : migrateAlone(code, contents, recorded);
      if (needsModel) ({ state } = followCall(code, state, call));
      contents = call.after;
      search.work += 1 + ((needsModel ? bytesOf(contents) : contents.fields.length) >>> 10);
      checkInvariants(code, call);
    }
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

/** None if the failure needs the cluster, a timer or a result. */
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
  const invariants = [first, code].flatMap(({ definition }) =>
    namesIn(definition.always, definition.invariants),
  );
  const search = { newest: code, first, needsModel: !invariants.includes(failure.property), work: 0 };
  const fails = (calls: readonly Applied[]): boolean =>
    search.work < MAX_WORK && guardOutside(() => brokenBy(search, calls)) === failure.property;
  return fails(all)
    ? [
        scenarioOf(
          { ...scenario, settings: { ...scenario.settings, isUpgrade: first !== code } },
          fewest(all, fails),
          search.needsModel,
        ),
      ]
    : [];
}

function scenarioOf(
  scenario: Scenario<Settings>,
  calls: readonly Applied[],
  needsModel: boolean,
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
  const migration = calls.findIndex(({ type }) => type === 'Migration');
  const timeOf = (i: number): number => READY_MS * (migration >= 0 && i >= migration ? 2 : 1) + i * GAP_MS;
  const operations = script.map((__, i) => ({ client: 1, number: i + 1, atUs: 1_000 * timeOf(i), node: 1 }));
  const atMs = timeOf(script.length);
  return {
    ...quiet,
    nodes: 1,
    settings: {
      ...quiet.settings,
      ...(needsModel && quiet.settings.modelledCommands !== undefined && { modelledCommands: calls.length }),
      script,
      tuning: { electionTimeoutMs: PACE_MS / 2 },
    },
    workload: {
      ...quiet.workload,
      clients: 1,
      operationsPerClient: Math.max(1, script.length),
      skip: [],
      operations,
    },
    faults:
      migration < 0
        ? []
        : [{ type: 'Upgrade', atMs: timeOf(migration) - READY_MS, downMs: 1, node: 1, version: 1 }],
    calm: { ...quiet.calm, atMs },
    minimumMs: atMs,
  };
}
