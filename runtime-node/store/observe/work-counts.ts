/**
 * Counts a node's steps (turns), disk syncs and batches of sent messages (frames). Unlike durations, these counts hardly depend
 * on other load on the computer.
 */

import type { WriteNumber } from '../../../core/machine/units.js';
import { threadOfAddress } from '../../../core/messages/thread-post.js';
import type { StoragePort, TransportPort } from '../../adapter/host/host.js';
import { counter, type MetricFamily } from '../../adapter/support/exposition.js';
import type { WorkCounts } from '../node-host.js';

/** @param synced is called when the durable position of the log advances. */
export function countingSyncs<Stored>(
  storage: StoragePort<Stored>,
  counts: WorkCounts,
  synced: (write: WriteNumber) => void,
): StoragePort<Stored> {
  let durable = 0;
  const count = (write: WriteNumber): void => {
    if (write <= durable) return;
    durable = write;
    counts.syncs += 1;
    synced(write);
  };
  return {
    start: (listener) =>
      storage.start({
        completed(write) {
          count(write);
          listener.completed(write);
        },
        ...(listener.partlyCompleted && {
          partlyCompleted(write, background) {
            count(write);
            listener.partlyCompleted?.(write, background);
          },
        }),
        failed: (write, reason) => listener.failed(write, reason),
      }),
    write: (persist) => storage.write(persist),
    read: (key) => storage.read(key),
  };
}

export function countingFrames<Message>(
  transport: TransportPort<Message>,
  counts: WorkCounts,
): TransportPort<Message> {
  return {
    start: (receive) => transport.start(receive),
    send(to, messages) {
      if (threadOfAddress(to) === undefined) counts.frames += 1;
      transport.send(to, messages);
    },
  };
}

export function workFamilies({ turns, syncs, frames }: Readonly<WorkCounts>): readonly MetricFamily[] {
  return [
    counter('wavetank_turns_total', 'Turns of the main thread.', turns),
    counter('wavetank_disk_syncs_total', 'Batches of writes that have become durable.', syncs),
    counter('wavetank_frames_sent_total', 'Batches of messages for other nodes.', frames),
  ];
}
