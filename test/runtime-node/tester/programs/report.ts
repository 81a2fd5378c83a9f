import { execFileSync } from 'node:child_process';

/** Runs `systems/report.ts` in a process of its own. */
export function report(...args: string[]): unknown {
  const script = 'dist/test/runtime-node/tester/programs/systems/report.js';
  return JSON.parse(execFileSync(process.execPath, ['--expose-gc', script, ...args], { encoding: 'utf8' }));
}
