/** Runs the command `wavetank` of this version or of a release. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';

import { ROOT } from '../tools/bug-bank/mutant.js';

export const CURRENT = join(ROOT, 'dist/runtime-node/cli/main.js');

export function run(args: readonly string[], program = CURRENT): Promise<{ code: unknown; text: string }> {
  return new Promise((resolve) =>
    execFile(process.execPath, [program, ...args], (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, text: stdout + stderr }),
    ),
  );
}
