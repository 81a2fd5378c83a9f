/** Folders for one test, which are removed after it. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { onTestFinished } from 'vitest';

export async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'wavetank-test-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
