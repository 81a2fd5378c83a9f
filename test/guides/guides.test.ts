/**
 * Runs the examples of the README and the guides, in order, and compares their output with the output shown.
 *
 * A `console` block holds commands after `$ `, each with its output. A command without output only has to succeed. A `ts` block
 * is a program, and `//=>` shows its output. One that begins with the name of a file (`// counter.ts`) is saved there, for the
 * commands below it. Blocks of other languages are not run: `sh` is for commands that take long or need another computer.
 */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { blocksOf, commandsIn, fileOf, isAsShown, resultsIn, type Block, type Command } from './blocks.js';
import { openWorkplace, type Workplace } from './workplace.js';
import { long } from '../support/tiers.js';

const PROJECT = dirname(createRequire(import.meta.url).resolve('wavetank/package.json'));
/**
 * The guides, each with the commands that must run before its first example. The pages on the client, transactions, scripts,
 * recipes and etcd have tests of their own.
 */
const GUIDES: readonly (readonly [guide: string, before: string | undefined])[] = [
  ['runtime-node/docs/getting-started.md', undefined],
  ['runtime-node/docs/entities.md', undefined],
  ['runtime-node/docs/applications.md', undefined],
  ['runtime-node/docs/effects.md', undefined],
  ['runtime-node/docs/workflows.md', undefined],
  ['runtime-node/docs/callers.md', undefined],
  ['runtime-node/docs/retries.md', undefined],
  ['runtime-node/docs/watches.md', 'npm start'],
  ['runtime-node/docs/retention.md', 'npm start'],
  ['runtime-node/docs/ranges-and-placement.md', undefined],
  ['runtime-node/docs/security.md', undefined],
  ['sim/docs/failures.md', undefined],
  ['sim/docs/faults.md', undefined],
  ['sim/docs/outside-services.md', undefined],
  ['sim/docs/simulator.md', undefined],
  ['sim/docs/store-profiles.md', undefined],
  ['sim/docs/testing.md', undefined],
  ['sim/docs/own-machine.md', undefined],
  ['sim/docs/roles.md', undefined],
  ['sim/docs/step-by-step.md', undefined],
  ['runtime-node/docs/replicated.md', undefined],
  ['runtime-node/docs/replicated-operations.md', undefined],
  ['sim/docs/costs.md', undefined],
  ['sim/docs/course.md', undefined],
  ['sim/docs/http-service.md', undefined],
  ['sim/docs/programs.md', undefined],
  ['sim/docs/traces.md', undefined],
  ['sim/docs/explorer.md', undefined],
  ['sim/docs/history-files.md', undefined],
];

describe('the examples of README.md', () => testExamples('README.md', undefined));
long.describe.each(GUIDES)('the examples of %s', testExamples);

function testExamples(guide: string, before: string | undefined): void {
  const blocks = blocksOf(readFileSync(join(PROJECT, guide), 'utf8'));
  const examples = blocks.filter(({ language }) => language === 'console' || language === 'ts');
  let workplace: Workplace;

  beforeAll(async () => {
    workplace = await openWorkplace();
    if (before !== undefined) await start(before);
  });
  afterAll(() => workplace.close());

  async function start(command: string): Promise<string> {
    const { output } = await workplace.start(command, /wavetank status|in another terminal/);
    return output;
  }

  async function printedBy(command: Command): Promise<string> {
    if (/^(npm start|npx wavetank (up|serve))\b/.test(command.text)) return start(command.text);
    const { code, output } = await workplace.run(command.text);
    if (command.shown === '') expect(code, `"${command.text}" printed ${output}`).toBe(0);
    // Whether a sweep shows its progress depends on the speed of the computer. The guides show only the final report.
    return output.replaceAll(
      /^(sweeping|shrinking) .*\n|^slow: .*\n( {2}.*\n){2}|^found: .* Its report follows\..*\n/gm,
      '',
    );
  }

  async function tryConsole(block: Block): Promise<void> {
    for (const command of commandsIn(block)) {
      const printed = await printedBy(command);
      if (command.shown === '' || isAsShown(command.shown, printed)) continue;
      expect(printed.trim(), `${guide}:${command.line}: ${command.text}`).toBe(command.shown);
    }
  }

  async function tryProgram(block: Block): Promise<void> {
    const file = fileOf(block);
    if (file !== undefined) return workplace.save(file, block.text);
    // A program that is killed at the time limit cannot print its own seed.
    const { seed = 1 } = fc.readConfigureGlobal();
    const { code, output } = await workplace.runProgram(block.text, seed);
    expect(code, `${guide}:${block.line} ended with ${code} (PROPERTY_SEED=${seed}): ${output}`).toBe(0);
    expect(output.trim().split('\n').filter(Boolean)).toEqual(resultsIn(block));
  }

  it.each(examples)('line $line', (block) =>
    block.language === 'ts' ? tryProgram(block) : tryConsole(block),
  );
}
