/** Checks that a run is a function of its scenario, by running it again and comparing each input. */

import { mixNumber, mixWord } from '../../core/data/digest.js';
import type { Scenario } from '../scenario/scenario.js';
import { fingerprint } from '../system/fingerprint.js';
import { runListened, runSystem, type Report } from '../system/run.js';
import type { System } from '../system/system.js';
import { hashValue } from '../trace/state-hash.js';
import type { Observer } from '../world/state.js';
import type { SeedResult } from './report.js';

/** Runs a scenario. It runs `recheckPercent` percent of the seeds, evenly spread, a second time and compares the runs. */
export function runOnceOrTwice<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  recheckPercent: number,
): SeedResult {
  return withRecheck(system, scenario, runSystem(system, scenario), recheckPercent);
}

/** As `runOnceOrTwice`, for a caller that has made the first run already and passes its report. */
export function withRecheck<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  report: Report,
  recheckPercent: number,
): SeedResult {
  const rechecked = recheckPercent > 0 && scenario.seed % Math.ceil(100 / recheckPercent) === 0;
  return { report, rechecked, divergence: rechecked ? divergenceOf(system, scenario, report) : undefined };
}

/** Runs the scenario once more, and describes how that run differs from the first; undefined if it does not. */
export function divergenceOf<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  first: Report,
): string | undefined {
  const second = runListened(system, scenario, { skipsCounts: true });
  if (second.hash === first.hash && second.events === first.events && second.verdict === first.verdict) {
    return undefined;
  }
  return firstDivergence(system, scenario) ?? `two runs end with the hashes ${first.hash} and ${second.hash}`;
}

/** Describes the first input at which two runs differ; undefined if they do not. */
export function firstDivergence<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): string | undefined {
  const inputs: number[] = [];
  const outcomes: number[] = [];
  const inWords: (() => string)[] = [];
  runSystem(system, scenario, {
    observer: (nowUs) =>
      watch(nowUs, (input, outcome, words) => {
        inputs.push(input);
        outcomes.push(outcome);
        inWords.push(words);
      }),
  });
  let found: string | undefined;
  let place = 0;
  runSystem(system, scenario, {
    observer: (nowUs) =>
      watch(nowUs, (input, outcome, words) => {
        if (found === undefined) {
          if (inputs[place] !== input) found = `input ${place + 1} is another in the second run: ${words()}`;
          else if (outcomes[place] !== outcome) {
            found = `input ${place + 1} is the same in both runs, but the node does something else with it: ${words()}`;
          }
        }
        place += 1;
      }),
  });
  const missing = inWords[place];
  if (found !== undefined || missing === undefined) return found;
  return `input ${place + 1} of ${inputs.length} never comes in the second run: ${missing()}`;
}

/** `hashValue` is fast for large states, but refuses some values that a user's machine may hold. */
function hashAny(value: unknown): number {
  try {
    return hashValue(value);
  } catch {
    return fingerprint(value);
  }
}

const LONGEST_INPUT = 400;

function watch<S, M, Q, A, D>(
  nowUs: () => number,
  note: (input: number, outcome: number, words: () => string) => void,
): Observer<S, M, Q, A, D> {
  const see = (node: number, input: unknown, outcome: unknown): void => {
    const atMs = Math.floor(nowUs() / 1_000);
    const words = (): string => {
      const text = JSON.stringify(input, (_, value: unknown) =>
        value instanceof Uint8Array ? [...value] : value,
      );
      return `node ${node} at ${atMs} ms is given ${text.slice(0, LONGEST_INPUT)}`;
    };
    note(mixWord(mixNumber(mixNumber(0, nowUs()), node), hashAny(input)), hashAny(outcome), words);
  };
  return {
    started: (node, boot, step) => see(node, boot, [step.state, step.effects]),
    stepped: (node, _before, { now, entropy, events }, step) =>
      see(node, { now, entropy, events }, [step.state, step.effects]),
    synced: () => undefined,
    crashed: (node) => see(node, 'a crash', null),
  };
}
