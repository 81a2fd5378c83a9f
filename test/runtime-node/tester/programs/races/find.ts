/** Sweeps programs with a known race. Each calls `broken` when its bug shows. With `FIXED` it is the corrected program, which must pass. */

import { describe, expect, it } from 'vitest';
import { defineProcesses, type ProgramOptions } from '../../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../../runtime-node/adapter/support/own-task.js';
import { runSystem, type Report } from '../../../../../sim/system/run.js';
import { useFolder, type Folder } from '../support.js';

interface Race extends Pick<ProgramOptions, 'files' | 'faults'> {
  readonly text: string;
  /** The hosts. Each gets its name as `ROLE`. */
  readonly roles?: readonly string[];
  /** It looks like a race, but has no bug. */
  readonly isCorrect?: boolean;
}

const SEEDS = 20;
const PRELUDE = `import fs from 'node:fs'; import fsp from 'node:fs/promises'; import net from 'node:net'; import http from 'node:http';
const { ROLE, FIXED } = process.env, SERVER = 'server', PORT = 80, BASE = 'http://server';
const broken = (text) => note({ broken: text });
const isJson = (text) => { try { JSON.parse(text); return true; } catch { return false; } };
`;

export function findRaces(races: Readonly<Record<string, Race>>): void {
  const folder = useFolder();
  describe.for(Object.entries(races))('%s', ([, { isCorrect, ...race }]) => {
    if (isCorrect !== true) {
      it(`is found within ${SEEDS} seeds`, async () => {
        expect(await firstFailure(folder, race, '')).toMatchObject({ property: 'the race' });
      });
    }

    it('passes in its correct form', async () => {
      expect(await firstFailure(folder, race, '1')).toBeUndefined();
    });
  });
}

async function firstFailure(
  folder: Folder,
  { text, roles = ['client'], ...options }: Race,
  FIXED: string,
): Promise<Report['failure'] | string> {
  const code = await folder.program(PRELUDE + text, options);
  const system = defineProcesses<{ broken?: string }>({
    name: 'race',
    processes: Object.fromEntries(roles.map((ROLE) => [ROLE, code.with({ env: { ROLE, FIXED } })])),
    watch: () => ({ note: ({ broken }) => broken && `the race: ${broken}` }),
  });
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { verdict, failure } = await inOwnTask(() => runSystem(system, system.storm(seed)));
    if (verdict !== 'valid') return failure ?? verdict;
  }
  return undefined;
}
