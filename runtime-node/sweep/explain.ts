/** What a sweep does with its failure: it shrinks it, and says what is left and what to run next. */

import { shrinkRun } from '../../sim/shrink/run.js';
import { describeShrunk } from '../../sim/shrink/story.js';
import { SAME_TWICE } from '../../sim/sweep/report.js';
import { writeScenario, writeTrace, type Finding } from './failure-files.js';
import { quoted } from '../support/quoted.js';
import { againByFile, shrinkOf, type Tried } from './reproduce.js';
import type { AnySystem } from '../../sim/system/system.js';

/**
 * Writes the scenario and the trace of the failure, and those of the shrunk one. Undefined when it cannot be shrunk.
 *
 * @param name of the files, without an ending.
 */
export function explainFailure(
  { failure, scenario }: Finding,
  system: AnySystem,
  tried: Tried,
  name: string,
  seconds = Infinity,
): string | undefined {
  if (seconds === 0 || failure.verdict !== 'invalid' || failure.property === SAME_TWICE) return undefined;
  writeScenario(`${name}.json`, scenario);
  if (process.stderr.isTTY) process.stderr.write(`shrinking ${name}.json\n`);
  const deadline = performance.now() + seconds * 1_000;
  const shrunk = shrinkRun(
    system,
    scenario,
    seconds === Infinity ? {} : { shouldStop: () => performance.now() > deadline },
  );
  if (shrunk === undefined) return undefined;
  const small = smallNameOf(name);
  writeScenario(`${small}.json`, shrunk.scenario);
  const { line, tell } = writeTrace(`${small}.jsonl`, shrunk.scenario, system, tried.system);
  return [
    `scenario   ${name}.json (run it again: ${againByFile(`${name}.json`, failure, tried)})`,
    writeTrace(`${name}.jsonl`, scenario, system, tried.system).line,
    '',
    `shrunk     ${small}.json`,
    line,
    describeShrunk(shrunk, system.subject?.names),
    '',
    ...tell(),
    `why        npx wavetank why ${quoted(`${small}.jsonl`)}`,
    `shrink     ${shrinkOf(`${small}.json`, tried)}`,
    `test a fix ${againByFile(`${small}.json`, failure, tried)}`,
  ].join('\n');
}

export function smallNameOf(name: string): string {
  return `${name}-small`;
}
