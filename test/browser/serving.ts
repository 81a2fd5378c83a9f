import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { PAGE_URL } from './driving.js';

export const COMMAND: string = fileURLToPath(new URL('../cli/main.js', PAGE_URL));
export const EXAMPLES: URL = new URL('../../../runtime-node/examples/', PAGE_URL);

/** The folder of a user's project, with a copy of the examples. */
export async function projectWithExamples(): Promise<string> {
  const root = fileURLToPath(new URL('../../', EXAMPLES));
  const folder = join(await temporaryFolder(), 'project');
  cpSync(EXAMPLES, folder, { recursive: true, filter: (file) => !file.endsWith('tsconfig.json') });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules/wavetank'));
  for (const name of ['fast-check', 'pg', 'zod'])
    symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name));
  writeFileSync(join(folder, 'package.json'), '{"name":"project","type":"module"}');
  return folder;
}

/** Starts a command that serves the page. Gives what it has printed by then, and the address. */
export async function served(...args: string[]): Promise<{ said: string; url: string }> {
  return servedIn(await temporaryFolder(), ...args);
}

export function servedIn(cwd: string, ...args: string[]): Promise<{ said: string; url: string }> {
  const child = spawn(process.execPath, [COMMAND, ...args], { cwd });
  onTestFinished(() => void child.kill());
  let said = '';
  return new Promise((resolve, reject) => {
    child.on('exit', () => reject(new Error(said)));
    child.stderr.on('data', (text) => (said += String(text)));
    child.stdout.on('data', (text) => {
      said += String(text);
      const url = /^Open (http:\S+) /m.exec(said)?.[1];
      if (url !== undefined) resolve({ said, url });
    });
  });
}
