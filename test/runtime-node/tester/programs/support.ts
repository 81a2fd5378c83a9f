/** Programs from text, and runs of them with chosen faults. */

import { mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll } from 'vitest';
import {
  defineProcesses,
  program,
  type Fact,
  type Program,
  type ProgramOptions,
} from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem, type Report } from '../../../../sim/system/run.js';

export const ROOT = resolve(import.meta.dirname, '../../../..');

export interface Folder {
  readonly path: string;
  /** The text can use `note`, `reach`, `record` and `sleep` without an import. */
  write(text: string, name?: string): string;
  program(text: string, options?: ProgramOptions): Promise<Program>;
}

/** A folder that is removed after the tests of the calling file. */
export function useFolder(): Folder {
  const path = realpathSync(mkdtempSync(join(tmpdir(), 'wavetank-programs-')));
  symlinkSync(join(ROOT, 'node_modules'), join(path, 'node_modules'));
  afterAll(() => rmSync(path, { recursive: true }));
  const facts = JSON.stringify(join(ROOT, 'runtime-node/facts/index.ts'));
  let count = 0;
  function write(text: string, name = `program-${(count += 1)}.ts`): string {
    const imports = `import { note, reach, record } from ${facts}; import { setTimeout as sleep } from 'node:timers/promises';`;
    writeFileSync(join(path, name), `${imports} ${text}`);
    return join(path, name);
  }
  return { path, write, program: (text, options) => program(write(text), options) };
}

export interface Outcome extends Report {
  readonly facts: readonly Fact[];
  /** The `value` of each fact. */
  readonly values: readonly unknown[];
}

/** A run of 20 seconds on a quiet network. */
export async function runWith(
  processes: Record<string, Program>,
  faults: readonly Fault[] = [],
  seed = 1,
): Promise<Outcome> {
  const facts: Fact[] = [];
  const system = defineProcesses({
    name: 'test',
    processes,
    watch: () => ({ note: (fact) => void facts.push(fact) }),
  });
  const calm = chooseProfile(system, 'calm').storm(seed);
  const scenario = { ...calm, faults, calm: { ...calm.calm, atMs: 20_000 } };
  const report = await inOwnTask(() => runSystem(system, scenario));
  return { ...report, facts, values: facts.map((fact) => fact['value']) };
}

/** The values that the programs note. @throws Error when the run fails. */
export async function valuesOf(
  processes: Record<string, Program>,
  faults: readonly Fault[] = [],
  seed = 1,
): Promise<readonly unknown[]> {
  const { failure, values } = await runWith(processes, faults, seed);
  if (failure !== undefined) throw new Error(failure.detail);
  return values;
}
