/** The commands that read a backup folder without a node. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { backupCommand } from '../../../runtime-node/cli/cluster/backup.js';
import { restoreCommand } from '../../../runtime-node/cli/cluster/restore.js';

async function run(name: string, store: string) {
  const [command, args] =
    name === 'restore' ? [restoreCommand(), ['--to', join(store, 'restored')]] : [backupCommand(), [name]];
  const printed = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const)
    vi.spyOn(process[stream], 'write').mockImplementation((text) => {
      printed[stream] += String(text);
      return true;
    });
  try {
    await command.parseAsync([...args, '--json', '--backup-store', store], { from: 'user' });
    return { ...printed, exitCode: process.exitCode ?? 0 };
  } finally {
    process.exitCode = undefined;
    vi.restoreAllMocks();
  }
}

it.each([
  ['list', 0],
  ['verify', 1],
  ['restore', 1],
])('%s warns about a missing folder, and answers as for an empty one', async (name, exitCode) => {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-backups-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));

  const empty = await run(name, folder);
  const missing = await run(name, join(folder, 'mistyped'));

  expect(empty.stderr).not.toContain('does not exist');
  expect(missing.stderr).toContain(`the folder ${join(folder, 'mistyped')} does not exist`);
  expect(missing).toMatchObject({ stdout: empty.stdout, exitCode });
});
