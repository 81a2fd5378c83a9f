/** `wavetank up` that is stopped while its nodes are starting. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, it } from 'vitest';

import { freePorts } from '../support/free-ports.js';

const MAIN = join(import.meta.dirname, '../../dist/runtime-node/cli/main.js');

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'wavetank-up-'));
});

afterEach(() => rmSync(folder, { recursive: true, force: true }));

function childrenOf(pid: number): readonly number[] {
  return execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/).map(Number))
    .filter(([, parent]) => parent === pid)
    .map(([child]) => child as number);
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

it.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
  'ends its nodes on %s right after its start',
  async (signal) => {
    const [port] = await freePorts(1);
    const args = ['up', '--nodes', '1', '--client-port', String(port), '--data', folder];
    const up = spawn(process.execPath, [MAIN, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
    await once(up.stdout, 'data');
    const nodes = childrenOf(up.pid as number);
    up.stdout.resume();

    up.kill(signal);
    await once(up, 'exit');

    expect(nodes).toHaveLength(1);
    expect(nodes.filter(isRunning)).toEqual([]);
  },
);
