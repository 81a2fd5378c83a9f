/** The end and the state of a process that a test has started. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';

export function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

/** Returns the exit code when the process is gone. */
export async function endProcess(child: ChildProcess, signal: NodeJS.Signals): Promise<number | null> {
  if (!hasEnded(child)) {
    child.kill(signal);
    await once(child, 'exit');
  }
  return child.exitCode;
}

/** On Linux, this lists the threads of a running process. They tell a loop from a deadlock. */
export function describeProcess(child: ChildProcess): string {
  if (hasEnded(child)) return `ended with ${child.exitCode ?? child.signalCode}`;
  const tasks = `/proc/${child.pid}/task`;
  try {
    return ['runs', ...readdirSync(tasks).map((id) => describeThread(`${tasks}/${id}`))].join('\n  ');
  } catch (error) {
    return `runs, but its threads cannot be read: ${String(error)}`;
  }
}

function describeThread(folder: string): string {
  const stat = readFileSync(`${folder}/stat`, 'utf8');
  const nameEnd = stat.lastIndexOf(')') + 1;
  const fields = stat.slice(nameEnd + 1).split(' ');
  const ticks = Number(fields[11]) + Number(fields[12]);
  return `${stat.slice(0, nameEnd)}: state ${fields[0]}, ${ticks} CPU ticks, in ${readFileSync(`${folder}/wchan`, 'utf8')}`;
}
