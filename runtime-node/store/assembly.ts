/** The part of a node's start that `startServer` and `startEmbedded` share: its settings, its data folder, and its running machine. */

import '../adapter/host/digests.js';
import { fileKindOf, isStateKey, withDamagedChunks } from '../../core/actors/background-writer/journal.js';
import type { StoredRecord } from '../../core/machine/machine.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeMachine } from '../../core/node/host.js';
import type { NodeState } from '../../core/node/state.js';
import { checkNodeOptions, type ThreadedNodeOptions } from '../../core/settings/options.js';
import { executorInProcess, type Executor } from '../adapter/host/effect-executor.js';
import { watchOwnHeap } from '../adapter/host/heap-watch.js';
import { startHost, type StoragePort, type TransportPort } from '../adapter/host/host.js';
import { DatabaseDamaged } from '../adapter/storage/damage.js';
import { openScrubbedData, type OpenDataOptions, type ScrubbedData } from '../adapter/storage/open-data.js';
import type { Scrubber } from '../adapter/storage/scrubber.js';
import type { LiveHeap } from '../adapter/support/live-heap.js';
import type { Log } from '../adapter/support/log.js';
import type { OpenParts } from '../adapter/support/open-parts.js';
import { StartRefused } from '../adapter/support/start-refused.js';
import type { NodeHost, WorkCounts } from './node-host.js';
import { watchDamage } from './observe/damage-watch.js';
import { watchDisk, type DiskWatch } from './observe/disk-watch.js';
import { heapGuardOf } from './observe/heap-guard.js';
import { countingFrames, countingSyncs } from './observe/work-counts.js';
import { measureWriteStages } from './observe/write-stages.js';
import type { RangeService } from './ranges/service.js';
import { STORED_CODEC } from './threads/encoded-records.js';
import { refusingWhenUntrusted } from './untrusted.js';
import type { WatchService } from './watches/service.js';
import { isEffect, type AnyEffect } from '../../core/machine/effect.js';
import type { AnyEntity } from '../../core/machine/entity.js';
import type { ClientAnswer } from '../../core/operations/command.js';
import { createEffectRunner } from './effects/runner.js';
import { watchLackingCode } from './observe/lacking-code.js';

/** Validates the node's options. @param others problems that the caller has already found. @throws StartRefused if there is any problem. */
export function checkedOptions<Options extends ThreadedNodeOptions>(
  options: Options,
  others: readonly string[] = [],
): Options {
  const problems = [...checkNodeOptions(options), ...others];
  if (problems.length === 0) return options;
  throw new StartRefused(`the node's settings are not sound: ${problems.join('; ')}`);
}

/** @throws StartRefused when the folder cannot be used. */
export async function openNodeData(
  options: Omit<OpenDataOptions<Stored>, 'codec' | 'isState' | 'fileKindOf' | 'storesVersion'>,
  parts: OpenParts,
): Promise<ScrubbedData<Stored>> {
  const { storage, stored } = await openScrubbedData<Stored>(
    {
      ...options,
      codec: STORED_CODEC,
      isState: isStateKey,
      fileKindOf,
      storesVersion: true,
    },
    options.hasOthers ? 'from peers' : 'from memory',
  ).catch((error: unknown) => {
    if (error instanceof DatabaseDamaged)
      error.message += ` Before you restore, try \`wavetank recover ${error.folder}\`: it rebuilds a copy of the database, and verifies it.`;
    throw error;
  });
  parts.add('storage', () => storage.close());
  return { storage, stored: options.hasOthers ? withDamagedChunks(stored) : stored };
}

export interface Assembly {
  /** The node's state machine, with all wrappers that must see each step before the watch service does. */
  readonly machine: NodeMachine;
  /** An optional outer wrapper of the state machine, which is applied after that of the watch service. */
  readonly around?: ((machine: NodeMachine) => NodeMachine) | undefined;
  readonly storage: StoragePort<Stored>;
  readonly stored: readonly StoredRecord<Stored>[];
  /** The data folder, whose disk is checked for free space; undefined for a storage in memory. */
  readonly folder: string | undefined;
  readonly scrubber: (() => Scrubber | undefined) | undefined;
  readonly scrubBytesPerSecond: number;
  /** The setting `maxHeapPercent`, and the heaps of the worker threads. Undefined if the heap is not watched. */
  readonly heap: { readonly maxPercent: number; readonly workers: readonly LiveHeap[] } | undefined;
  readonly transport: TransportPort<NodeMessage>;
  readonly ranges: RangeService;
  readonly watches: WatchService;
  readonly log: Log;
  /** The entities and effects that the node hosts. */
  readonly hosted: readonly (AnyEntity | AnyEffect)[] | undefined;
  /** Runs the attempts of effects. By default they run in this process. */
  readonly executor?: Executor | undefined;
  /** Called with the new state after each step of the state machine. */
  readonly follow: (state: NodeState) => void;
  readonly onFatal: (reason: string) => void;
}

export interface AssembledNode {
  readonly host: NodeHost;
  readonly diskSpace: DiskWatch['space'];
}

/** Starts the machine, and connects it to the services that follow its state. */
export function assembleNode(assembly: Assembly, parts: OpenParts): AssembledNode {
  // No closure may refer to `assembly` or `stored`: it would keep all that was read from the disk in memory.
  const { storage, stored, folder, transport, ranges, watches, log, follow, onFatal } = assembly;
  const machine = watches.around(refusingWhenUntrusted(assembly.machine));
  const work: WorkCounts = { turns: 0, syncs: 0, frames: 0 };
  const stages = measureWriteStages();
  parts.add('observers', stages.stop);
  const hosted = (assembly.hosted ?? []).filter(isEffect);
  const types = (assembly.hosted ?? []).filter((part) => !isEffect(part));
  const effects = createEffectRunner({
    effects: hosted,
    executor: assembly.executor ?? executorInProcess(hosted),
    request: (call) => started.request(call) as Promise<ClientAnswer>,
    log,
  });
  const started: Omit<NodeHost, 'work' | 'stages' | 'effects' | 'types'> = startHost({
    machine: stages.around(assembly.around?.(machine) ?? machine),
    stored,
    storage: countingSyncs(storage, work, stages.synced),
    transport: countingFrames(transport, work),
    log,
    onFatal(reason) {
      watches.close();
      effects.stop();
      onFatal(reason);
    },
    watch(state) {
      work.turns += 1;
      follow(state);
      ranges.moves.follow(state);
      effects.follow(state);
    },
  });
  const scrubber = assembly.scrubber?.();
  const damage = scrubber && watchDamage(scrubber, assembly.scrubBytesPerSecond, started, log);
  parts.add('observers', damage?.stop);
  const heap = assembly.heap && watchOwnHeap(assembly.heap, heapGuardOf(started), log);
  parts.add('observers', heap?.stop);
  const host: NodeHost = {
    ...started,
    request(request, signal) {
      stages.requested();
      return started.request(request, signal);
    },
    work,
    stages: stages.family,
    effects,
    types,
    damage: damage?.status,
    heap: heap?.status,
  };
  parts.add('attempts', effects.finish);
  parts.add('observers', watchLackingCode(host, log));
  parts.add('host', host.stop);
  parts.add('host', effects.stop);
  const disk = folder === undefined ? undefined : watchDisk(folder, host, log);
  parts.add('observers', disk?.stop);
  return { host, diskSpace: () => disk?.space() };
}
