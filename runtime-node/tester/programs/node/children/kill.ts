/** `process.kill`. A host has the main process, its children and the supervisor. */

import { networkError } from '../../kernel/basics.js';
import { coded, wrongType } from '../arguments.js';
import { deliverSignal, PARENT_PID, SIGNALS, STOPPING } from '../builtins/signals.js';
import { current, type Process } from '../process.js';
import { Child, groupOf } from './child.js';
import { tableOf } from './table.js';

export function kill(given: number | string, name: string | number = 'SIGTERM'): true {
  const sender = current();
  const pid = Number(given);
  if (!Number.isInteger(pid)) throw wrongType('pid', 'number', given);
  const signal = typeof name === 'number' ? SIGNALS[name - 1] : SIGNALS.find((each) => each === name);
  if (signal === undefined && name !== 0)
    throw typeof name === 'number'
      ? networkError('EINVAL', 'kill')
      : coded(TypeError, 'ERR_UNKNOWN_SIGNAL', `Unknown signal: ${name}`);
  const targets = targetsOf(sender, pid);
  if (targets.length === 0 && pid !== PARENT_PID) throw networkError('ESRCH', 'kill');
  if (signal === undefined) return true;
  if (pid === PARENT_PID) throw networkError('EPERM', 'kill');
  for (const target of targets) sendSignal(sender, target, signal);
  // `step` throws if the signal has ended the sender.
  sender.step();
  return true;
}

export function sendSignal(sender: Process, target: Process, signal: string): void {
  const isOwn = target === sender.mainThread;
  if (STOPPING.test(signal) && target.emitter.listenerCount(signal) === 0 && (isOwn || !target.isChild))
    sender.refuse(
      `process.kill with ${signal}`,
      'Only a child can be stopped, by another process. Use the fault `pause`.',
    );
  const deliver = (): void =>
    target instanceof Child ? target.signal(signal) : deliverSignal(target, signal);
  if (isOwn) deliver();
  else if (sender.end === undefined) tableOf(sender).inTime(sender, deliver);
}

/** The processes that `kill(pid)` signals, with the sender last. A pid of 0 or below means a process group. */
function targetsOf(sender: Process, pid: number): readonly Process[] {
  const table = tableOf(sender);
  const own = sender.mainThread;
  // A worker thread has its own pid.
  if (Math.abs(pid) === sender.pid && sender !== own) return [own];
  const others = [...table.all().filter(({ isReaped }) => !isReaped), table.main() ?? own].filter(
    (each) => each !== own,
  );
  const group = pid === 0 ? groupOf(own) : -pid;
  return [...others, own].filter((each) => (pid > 0 ? each.pid === pid : groupOf(each) === group));
}
