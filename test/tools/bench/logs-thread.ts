/** A writing thread of the `logs` bench, and the group commit that both layouts use. */

import { randomBytes } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { isMainThread, parentPort, type MessagePort } from 'node:worker_threads';
import type { LogChange } from '../../../core/wal/record.js';
import { createLog, recoverLog, SEGMENT_BYTES } from '../../../runtime-node/adapter/storage/log-folder.js';
import { createLogWriter } from '../../../runtime-node/adapter/storage/log-writer.js';
import { openChannel } from '../../../runtime-node/store/threads/channel.js';

/** About what a put with a value of 256 bytes adds to the log. */
export const RECORD_BYTES = 320;
/** Later writes replace earlier ones, so old files of the log are removed, as after checkpoints. */
const KEYS_PER_THREAD = 16;

export type ToThread =
  /** Without a folder, the main thread has the log. */
  | { readonly type: 'Prepare'; readonly thread: number; readonly folder: string | undefined }
  | { readonly type: 'Run'; readonly outstanding: number; readonly ms: number }
  /** The thread's oldest write is durable. */
  | { readonly type: 'Durable' }
  | { readonly type: 'Close' };

export type FromThread = { readonly type: 'Write'; readonly change: LogChange } | Report;

export interface Report {
  readonly type: 'Report';
  readonly records: number;
  readonly syncs: number;
  /** The latency of each write, in milliseconds. */
  readonly latencies: readonly number[];
}

export interface GroupLog {
  /** All changes that arrive during one synced write share the next. */
  write(change: LogChange, durable: () => void): void;
  syncs(): number;
  close(): Promise<void>;
}

export async function openGroupLog(folder: string): Promise<GroupLog> {
  const id = randomBytes(16).toString('hex');
  await mkdir(folder);
  await createLog(folder, id, new Uint8Array(), SEGMENT_BYTES);
  const recovery = await recoverLog(folder, id);
  if (!recovery.ok) throw new Error(recovery.damage);
  const log = await createLogWriter({ folder, id, recovered: recovery.log, settle: () => Promise.resolve() });
  let waiting: { readonly change: LogChange; readonly durable: () => void }[] = [];
  let isDraining = false;
  let syncs = 0;

  async function drain(): Promise<void> {
    while (waiting.length > 0) {
      const writes = waiting;
      waiting = [];
      const changes = writes.map(({ change }) => change);
      await log.append(changes, 0);
      syncs += 1;
      for (const { durable } of writes) durable();
    }
    isDraining = false;
  }

  return {
    write(change, durable) {
      waiting.push({ change, durable });
      if (isDraining) return;
      isDraining = true;
      // As in a node, where the write comes from the turn that follows the events.
      setImmediate(() => void drain());
    },
    syncs: () => syncs,
    close: () => log.close(),
  };
}

/** Each thread has this many writes on their way, as a busy partition has: its records are spread over them. */
const MAX_WRITES = 4;

function serve(port: MessagePort): void {
  let log: GroupLog | undefined;
  let prefix = '';
  const sent: (() => void)[] = [];
  const channel = openChannel<FromThread, ToThread>(port, (message) => {
    if (message.type === 'Durable') sent.shift()?.();
    else void obey(message).then((report) => channel.send(report));
  });

  async function obey(order: Exclude<ToThread, { readonly type: 'Durable' }>): Promise<Report> {
    if (order.type === 'Run') return run(order.outstanding, performance.now() + order.ms);
    if (order.type === 'Close') await log?.close();
    else {
      prefix = `group/${order.thread}/segment/`;
      log = order.folder === undefined ? undefined : await openGroupLog(order.folder);
    }
    return { type: 'Report', records: 0, syncs: 0, latencies: [] };
  }

  function write(change: LogChange, durable: () => void): void {
    if (log !== undefined) return log.write(change, durable);
    sent.push(durable);
    channel.send({ type: 'Write', change });
  }

  async function run(outstanding: number, until: number): Promise<Report> {
    const writers = Math.min(outstanding, MAX_WRITES);
    const recordsInWrite = outstanding / writers;
    const value = randomBytes(recordsInWrite * RECORD_BYTES);
    const latencies: number[] = [];
    const syncsBefore = log?.syncs() ?? 0;
    let writes = 0;
    const keepWriting = async (): Promise<void> => {
      for (let startedAt = performance.now(); startedAt < until; startedAt = performance.now()) {
        const key = prefix + String(writes++ % KEYS_PER_THREAD);
        await new Promise<void>((durable) => write({ type: 'Put', key, value }, durable));
        latencies.push(performance.now() - startedAt);
      }
    };
    await Promise.all(Array.from({ length: writers }, keepWriting));
    const syncs = (log?.syncs() ?? 0) - syncsBefore;
    return { type: 'Report', records: writes * recordsInWrite, syncs, latencies };
  }
}

if (!isMainThread) serve(parentPort as MessagePort);
