/** The rules that must hold between nodes of an earlier release and of the current code. */

import { radixForEach, radixGet, radixSet } from '../../../core/collections/radix-array.js';
import { sha256 } from '../../../core/collections/sha256.js';
import type { Step } from '../../../core/machine/machine.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import { isUpgradePending, PREVIOUS_VERSION } from '../../../core/versions/cluster-version.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeEffect } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import {
  decodeChunk,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
  wholeState,
} from '../../../core/wire/records/snapshot-chunk.js';
import { encodeStored } from '../../../core/wire/records/stored.js';
import { createKeyPages } from '../../../sim/store/check/key-pages.js';
import type { RunContext } from '../../../sim/system/system.js';
import { PropertyBroken, type Observer } from '../../../sim/world/state.js';
import { COMPATIBLE, isOfRelease, readable, type Release } from './release.js';

export interface UpgradeRules {
  readonly observer: Observer<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;
  /** The state with partitions that our functions can read, and all keys in memory. It also compares them with those of other replicas. */
  whole(node: NodeId, state: NodeState): NodeState;
}

export const REACHED = {
  downgrade: 'the release starts on a folder that the current code has written',
  snapshotUp: 'the current code installs a snapshot of the release',
  snapshotDown: 'the release installs a snapshot of the current code',
  converted: 'the current code applies entries of an older release again',
  finalized: 'the upgrade is finalized',
  removed: 'dead entries are removed after the upgrade',
  pages: 'the current code pages out keys',
} as const;

/** Whole states are compared at every index that is a multiple of this, and at the end. */
const COMPARED_EVERY = 8;
const ONE_CHUNK = 1 << 30;

export function createUpgradeRules(release: Release, context: RunContext): UpgradeRules {
  const pages = createKeyPages();
  const pagesOfRelease = release.createKeyPages?.();
  /** By group and index. */
  const digests = new Map<string, number>();
  const contents = new Map<string, string>();
  const running = new Map<number, NodeState>();
  const appliedByRelease = new Set<string>();
  const writtenByCurrent = new Set<number>();

  /** Which keys are on the disk differs between replicas. All else is the same, byte for byte. */
  function bytesOf(state: NodeState, partition: PartitionState): Uint8Array {
    const [loader, encode] = isOfRelease(state)
      ? [pagesOfRelease, release.encodeChunk]
      : [pages, encodeChunk];
    const whole =
      loader === undefined ? partition : { ...loader.whole(partition), paged: { written: 0, saved: 0 } };
    return encode(whole, FIRST_CHUNK, ONE_CHUNK).bytes;
  }

  function compare<Value>(
    known: Map<string, Value>,
    node: NodeId,
    group: number,
    index: number,
    value: Value,
  ): void {
    const place = `group ${group} at index ${index}`;
    if ((known.get(place) ?? value) !== value)
      throw new PropertyBroken(
        'replicas agree',
        `node ${node} has another state of ${place} than another replica had`,
      );
    known.set(place, value);
  }

  function checkStep(
    node: NodeId,
    before: NodeState | undefined,
    { state, effects }: Step<NodeState, NodeEffect>,
  ): void {
    running.set(node, state);
    pages.note(effects);
    pagesOfRelease?.note(effects);
    if (!isOfRelease(state) && isUpgradePending(state) && release.newestVersion === PREVIOUS_VERSION) {
      for (const effect of effects) {
        if (effect.type !== 'Persist') continue;
        writtenByCurrent.add(node);
        for (const change of effect.changes)
          if (change.type === 'Put') checkOldFormat(release, node, change.value);
      }
    }
    if (state.groups === before?.groups) return;
    radixForEach(state.groups, ({ raft, partition }, group) => {
      const known = before && radixGet(before.groups, group)?.partition;
      if (known === partition) return;
      const { applied, digest, paged } = partition;
      const place = `${group} ${applied}`;
      if (isOfRelease(state)) appliedByRelease.add(place);
      else if (known !== undefined && applied > 0 && appliedByRelease.has(place))
        context.reach(REACHED.converted);
      compare(digests, node, group, applied, digest);
      const isInstalled = known !== undefined && known.applied < raft.log.baseIndex;
      if (isInstalled) noteSnapshot(state, running.get(raft.leader));
      if (paged !== undefined && !isOfRelease(state)) context.reach(REACHED.pages);
      if (partition.removed !== undefined) context.reach(REACHED.removed);
      if (known?.applied !== applied && (applied % COMPARED_EVERY === 0 || isInstalled))
        compare(contents, node, group, applied, sha256(bytesOf(state, partition)));
    });
  }

  function noteSnapshot(receiver: NodeState, sender: NodeState | undefined): void {
    if (sender === undefined || isOfRelease(sender) === isOfRelease(receiver)) return;
    context.reach(isOfRelease(receiver) ? REACHED.snapshotDown : REACHED.snapshotUp);
  }

  return {
    observer: {
      started(node, _boot, step) {
        if (isOfRelease(step.state) && writtenByCurrent.has(node)) context.reach(REACHED.downgrade);
        checkStep(node, undefined, step);
      },
      stepped: (node, before, _turn, step) => checkStep(node, before, step),
      synced: () => undefined,
      crashed: (node) => void running.delete(node),
    },
    whole(node, state) {
      let { groups } = state;
      radixForEach(state.groups, (known, group) => {
        const bytes = bytesOf(state, known.partition);
        compare(contents, node, group, known.partition.applied, sha256(bytes));
        const partition = wholeState(
          readable(decodeChunk(NO_CHUNKS, bytes), 'this version'),
        ) as PartitionState;
        groups = radixSet(groups, group, { ...known, partition });
      });
      return { ...state, groups };
    },
  };
}

/** The release skips fields that it does not know. So it must read the record, and write the same bytes again. */
function checkOldFormat(release: Release, node: NodeId, stored: Stored): void {
  const same = (what: string, written: Uint8Array, again: Uint8Array): void => {
    if (written.length === again.length && written.every((byte, at) => byte === again[at])) return;
    throw new PropertyBroken(
      COMPATIBLE,
      `node ${node} stores ${what} with fields that the release does not know`,
    );
  };
  const bytes = encodeStored(stored);
  same(`a ${stored.type}`, bytes, release.encodeStored(readable(release.decodeStored(bytes), 'the release')));
  if (stored.type !== 'Segment') return;
  for (const { payload } of stored.entries) {
    if (payload.length > 0)
      same(
        'a command',
        payload,
        release.encodeCommand(readable(release.decodeCommand(payload), 'the release')),
      );
  }
}
