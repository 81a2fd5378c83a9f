import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';
import { temporaryFolder } from '../runtime-node/support/temporary-folder.js';
import { PAGE_URL } from './driving.js';

export const COMMAND: string = fileURLToPath(new URL('../cli/main.js', PAGE_URL));
export const EXAMPLES: URL = new URL('../../../runtime-node/examples/', PAGE_URL);

/** Starts a command that serves the page. Gives what it has printed by then, and the address. */
export async function served(...args: string[]): Promise<{ said: string; url: string }> {
  const child = spawn(process.execPath, [COMMAND, ...args], { cwd: await temporaryFolder() });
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
