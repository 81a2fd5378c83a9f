/**
 * Takes the cut of a backup on a running node. The cut is one timestamp at which all partitions can be read consistently
 * (`core/backup/cut.ts`). This file sends the cut's requests, and pins the two snapshots of the storage (images) that the backup
 * reads.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import {
  answerCut,
  checkCapacity,
  cutTimedOut,
  followCut,
  needsLease,
  requestsOfCut,
  startCut,
  type Cut,
  type Images,
} from '../../../core/backup/cut.js';
import type { Manifest } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { recordOfBackup } from '../../../core/backup/taken.js';
import type { ImageName } from '../../../core/backup/task.js';
import type { Clocks } from '../../../core/machine/machine.js';
import { nodeId } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMachine } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { timeOfTurn } from '../../../core/node/turn.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { realEnvironment } from '../../adapter/host/environment.js';
import type { PinnedStorage, Storage } from '../../adapter/storage/open.js';
import { reasonOf } from '../../adapter/storage/trouble.js';
import type { Log } from '../../adapter/support/log.js';
import { createLease } from './lease.js';
import type { Surroundings } from './run-task.js';
import { cancelled } from './store.js';

export interface CutNode {
  readonly node: number;
  readonly partitions: number;
  readonly tuning?: { readonly meta?: boolean } | undefined;
  readonly storage: Pick<Storage<Stored>, 'pin'>;
  readonly log: Log;
  /** Sends a request to the node. Rejects with `HostStopped` if the node stops before it answers. */
  request(call: ClientCall): Promise<ClientAnswer>;
  /** Keeps all partitions on the main thread during the work. Absent on a node with one thread. */
  readonly onMainThread?: (<T>(work: () => Promise<T>) => Promise<T>) | undefined;
}

type Pin = PinnedStorage<Stored>;
type Load = NonNullable<Surroundings['load']>;

export interface Cutter {
  /** Wraps the machine, so that the cutter sees its steps. */
  around(machine: NodeMachine): NodeMachine;
  /** The node's newest state; undefined until the node has started. */
  state(): NodeState | undefined;
  /** The wall-clock time. If this node's clock is wrong, the time of the majority of nodes is returned. */
  nowMs(): number;
  /**
   * Takes a consistent cut of all partitions, and calls `use` with its storage snapshots (images), which can be read until `use`
   * ends. Calls must not overlap.
   */
  withCut<T>(signal: AbortSignal, use: (images: Images, load: Load) => Promise<T>): Promise<T>;
  /**
   * Records a backup in the cluster, so that it can be a parent. If the cluster takes no write, the backup is still valid, but the
   * next one is a full one.
   */
  record(backup: Manifest, parent: Manifest | undefined, signal: AbortSignal): Promise<void>;
}

const LOOK_EVERY_MS = 5;
const ASK_AGAIN_MS = 100;
const RECORD_ATTEMPTS = 10;
/**
 * The maximum number of concurrent requests that a backup sends to the partitions. A cluster may have thousands of partitions,
 * and the node must keep serving clients.
 */
const MAX_REQUESTS = 64;

export function createCutter(node: CutNode, timeoutMs: number): Cutter {
  const senses = realEnvironment();
  const lease = createLease(node);
  const options = { partitions: node.partitions, readsMap: node.tuning?.meta !== false };
  let state: NodeState | undefined;
  let now: Clocks | undefined;
  let cut: Cut | undefined;

  async function complete(own: Cut, signal: AbortSignal): Promise<Images> {
    let deadline = performance.now() + timeoutMs;
    const received = new Map<number, number>();
    const asking = new Set<number>();
    while (own.images === undefined) {
      if (signal.aborted) throw cancelled(signal);
      checkCapacity(own);
      if (needsLease(own)) lease.hold(own.state.identity?.member ?? nodeId(node.node));
      // Transferring a replica that this node lacks may take long, so the timeout counts from the transfer's last progress.
      for (const { group, chunks } of own.state.receiving) {
        if (chunks <= (received.get(group) ?? -1)) continue;
        received.set(group, chunks);
        deadline = performance.now() + timeoutMs;
      }
      if (performance.now() > deadline) throw cutTimedOut(own, timeoutMs);
      for (const request of requestsOfCut(own)) {
        if (asking.has(request.group) || asking.size === MAX_REQUESTS) continue;
        asking.add(request.group);
        const done = (): void => void asking.delete(request.group);
        const answered = (answer: ClientAnswer): void => {
          if (cut === own) answerCut(own, request, answer);
          if (answer.reason === undefined) done();
          else setTimeout(done, ASK_AGAIN_MS).unref();
        };
        node.request(request.call).then(answered).catch(done);
      }
      await sleep(LOOK_EVERY_MS);
    }
    return own.images;
  }

  return {
    around: (machine) => ({
      ...machine,
      start(boot) {
        const step = machine.start(boot);
        state = step.state;
        now = boot.now;
        return step;
      },
      step(before, turn) {
        const step = machine.step(before, turn);
        state = step.state;
        now = turn.now;
        if (cut !== undefined) followCut(cut, step, now);
        return step;
      },
    }),
    state: () => state,
    nowMs() {
      const shown = senses.clocks();
      return (state === undefined ? shown : timeOfTurn(state.time, shown)).wall;
    },
    async record(backup, parent, signal) {
      for (let attempt = 0; attempt < RECORD_ATTEMPTS; attempt += 1) {
        const operation = state && recordOfBackup(state, backup, parent);
        if (operation === undefined || signal.aborted) return;
        const answer = await node.request({ operation, isInternal: true }).catch(() => undefined);
        if (answer?.code === KeyValueCode.set) return;
        await sleep(ASK_AGAIN_MS);
      }
      node.log.warn(
        { event: 'backup-not-recorded', backup: backup.id },
        `the cluster did not confirm its record of the backup ${backup.id}. ` +
          'Without that record, no incremental backup can build on it: take a full backup when the cluster takes writes again',
      );
    },
    async withCut(signal, use) {
      const pins: Partial<Record<ImageName, Pin>> = {};
      const all: Pin[] = [];
      const load: Load = async (image, key) => {
        const record = await pins[image]?.read(key).catch((error: unknown) => {
          const message = `this node cannot read its record ${key}: ${reasonOf(error)}. Take the backup on another node`;
          throw new BackupError('IoError', message);
        });
        return record?.type === 'Value' ? record.bytes : undefined;
      };
      const takeImages = (): Promise<Images> => {
        if (state === undefined || now === undefined)
          throw new BackupError('PartitionCaptureFailed', 'this node is still starting: try again');
        cut = startCut(state, now, options, (image) => all.push((pins[image] = node.storage.pin())));
        return complete(cut, signal).finally(lease.release);
      };
      try {
        return await use(await (node.onMainThread?.(takeImages) ?? takeImages()), load);
      } finally {
        cut = undefined;
        await Promise.all(all.map((pin) => pin.release()));
      }
    },
  };
}
