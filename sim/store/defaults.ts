/** The simulator's tools with the store as their default system, as the public entry point exports them. */

import type { NodeState } from '../../core/node/state.js';
import { migrateTrace } from '../scenario/migrations/migrate.js';
import type { Scenario } from '../scenario/scenario.js';
import { parseScenario as parseAnyScenario, type Parsed, type Systems } from '../scenario/schema.js';
import {
  parseTrace as parseAnyTrace,
  walkTrace,
  type Parting,
  type Trace as AnyTrace,
} from '../trace/replay.js';
import { keyValueRules } from './schema.js';
import type { KeyValueScenario } from './settings.js';
import { nodeSubject } from './trace/node-subject.js';
// This import makes the entry point's type declarations include the store's requests among the types of trace events.
import './trace/request-events.js';

/** The result of a replay: how far it got, and the states of the nodes there. */
export interface Replay {
  /** The number of lines of the trace that were replayed. */
  readonly replayed: number;
  /** The state of each running node after the last replayed line, by node id. */
  readonly states: ReadonlyMap<number, NodeState>;
  /** Where and how the replay diverges from the trace; undefined if it matches. */
  readonly parted: Parting | undefined;
}

/** Replays a trace of the store up to and including line `to`, by default to its end. The result says where the replay differs. */
export function replayTrace(trace: Trace<Scenario>, to = Number.MAX_SAFE_INTEGER): Replay {
  const states = new Map<number, NodeState>();
  const { replayed, parted } = walkTrace(nodeSubject, trace, to, ({ line, after }) => {
    // The trace is of the store, so all its states are `NodeState`s.
    if (after === undefined) states.delete(line.node);
    else states.set(line.node, after as NodeState);
  });
  return { replayed, states, parted };
}

/** The record of a run: a header, and one line for each start, turn and crash of a node. By default it is of the store. */
export type Trace<Tried extends Scenario = KeyValueScenario> = AnyTrace<Tried>;

/** Reads a trace from its text. @throws Error that says which line is wrong, and how. */
export function parseTrace(text: string): Trace {
  const trace = parseAnyTrace(text);
  return migrateTrace(trace, STORE[trace.header.scenario.system]) as Trace;
}

const STORE: Systems = { 'key-value': keyValueRules };

/**
 * Checks a scenario that comes from outside.
 *
 * @param systems the systems that are known; by default the store alone.
 * @returns the scenario, or everything that is wrong with it: first the shape, and once that is right, the rules.
 */
export function parseScenario<Settings = unknown>(json: unknown, systems: Systems = STORE): Parsed<Settings> {
  return parseAnyScenario(json, systems);
}
