/**
 * Flips bits in the old data of several nodes, and reports them to each node some time later, as its scrubber would.
 *
 * A flip happens only if another node has a good copy. So every run must end without damage, and the usual rules check all answers.
 */

import { isStateKey } from '../../core/actors/background-writer/journal.js';
import { indexInKey, valueKey } from '../../core/actors/background-writer/value-records.js';
import { isStateUnusable } from '../../core/actors/damage.js';
import { equalBytes } from '../../core/data/equal-bytes.js';
import { radixGet } from '../../core/collections/radix-array.js';
import { COLD_PREFIX } from '../../core/machine/machine.js';
import { groupId, logIndex } from '../../core/machine/units.js';
import { hostRequest } from '../../core/messages/admin.js';
import { DAMAGED_CHUNK, type Stored } from '../../core/messages/disk.js';
import { FIRST_BLOCK, FIRST_LEAF_PAGE } from '../../core/partition/mvcc/archived-revisions.js';
import { flipBit } from '../../core/wal/flipped-bit.js';
import { drawBelow, streamOf } from '../world/chance.js';
import { flipAndCorrect, type Below } from '../world/disk-bytes.js';
import { rottenRecords } from '../world/disk.js';
import { countEffect } from '../world/fault-effects.js';
import { ask } from '../world/client-link.js';
import { crashNode } from '../world/crashes.js';
import { startNode } from '../world/turns.js';
import { callAt, nodesInUse, PropertyBroken } from '../world/state.js';
import type { NodeWorld } from './replicas.js';
import type { BitFlip, KeyValueScenario } from './settings.js';

type Node = NodeWorld['nodes'][number];

/** The interval of the scrubber, in election timeouts. Requests find many of the flips first. */
const SCRUB_EVERY = 3;

export function startBitFlips(world: NodeWorld, scenario: KeyValueScenario, flips: readonly BitFlip[]): void {
  for (const flip of flips) callAt(world, flip.atMs * 1_000, () => injectFlip(world, scenario, flip));
  scrub(world, SCRUB_EVERY * scenario.settings.node.electionTimeoutMs * 1_000);
}

/** Describes the damage that is not repaired; undefined for none. */
export function damageLeft(nodes: readonly Node[]): string | undefined {
  for (const { id, disk } of nodes) {
    const [key] = rottenRecords(disk).keys();
    if (key !== undefined) return `node ${id} has not repaired ${key}`;
  }
  return undefined;
}

function scrub(world: NodeWorld, everyUs: number): void {
  for (const { id, disk, state } of nodesInUse(world)) {
    const rotten = rottenRecords(disk);
    if (state === undefined || rotten.size === 0) continue;
    for (const [key, { written }] of rotten)
      if (written.type === 'Value') rotten.set(key, { written, read: undefined });
    ask(world, id, hostRequest({ type: 'ReportDamage', keys: [...rotten.keys()] }), () => undefined);
  }
  callAt(world, world.nowUs + everyUs, () => scrub(world, everyUs));
}

function injectFlip(world: NodeWorld, { seed, settings }: KeyValueScenario, flip: BitFlip): void {
  const node = nodesInUse(world).find(({ id }) => id === flip.node);
  if (node?.state === undefined || world.calm) return;
  const stream = streamOf(seed, 'fault', `bit flips of ${node.id}`);
  const below: Below = (n, salt) => drawBelow(stream, n, flip.atMs, salt);
  const records = [...node.disk.durable].filter(([key]) => kindOf(key) === flip.in);
  const [key, written] = records[below(records.length || 1, 0)] ?? [];
  if (key === undefined || written === undefined) return;
  const others = nodesInUse(world).filter((other) => other !== node);
  const isShared = (name: string): boolean =>
    kindOf(name) === 'value' || (kindOf(name) === 'block' && settings.node.hotRevisions === 1);
  const hasCopy = (other: Node): boolean =>
    isShared(key) ? hasGoodRecord(other, key, written) : hasGoodState(other, node, groupOf(key), isShared);
  if (flip.in !== 'log' && !others.some(hasCopy)) return;
  countEffect(world.felt, `bit flipped in a ${flip.in}`);
  // Mark a copy of the record as damaged. The node may write the original object again, and that write must count as intact.
  const marked = { ...written };
  node.disk.durable.set(key, marked);
  rottenRecords(node.disk).set(key, { written: marked, read: asRead(key, written, others, below) });
  if (!flip.restarts) return;
  crashNode(world, node.id);
  const damage = flip.in === 'log' ? flipAndCorrect(node.disk, isStateKey, below) : undefined;
  if (damage !== undefined)
    throw new PropertyBroken('a flipped bit in the log is corrected', `node ${node.id}: ${damage}`);
  startNode(world, node.id);
}

/**
 * The record that a node's state machine gets when it reads a damaged one; undefined if the read fails.
 *
 * A real host's checksum would catch every changed value, but the state machine's own digests must be tested too. So it gets the
 * bytes with the flipped bit until the scrubber has found them. If the same record is damaged on another node too, the read fails
 * on both nodes, because each may ask the other for a copy.
 */
function asRead(key: string, written: Stored, others: readonly Node[], below: Below): Stored | undefined {
  if (written.type !== 'Value') return written.type === 'SnapshotChunk' ? DAMAGED_CHUNK : written;
  let isAlone = true;
  for (const rotten of others.map(({ disk }) => rottenRecords(disk))) {
    for (const [name, known] of rotten) {
      if (!isSameRecord(key, name)) continue;
      rotten.set(name, { ...known, read: undefined });
      isAlone = false;
    }
  }
  const bytes = Uint8Array.from(written.bytes);
  flipBit(bytes, below(8 * bytes.length, 1));
  return isAlone ? { type: 'Value', bytes } : undefined;
}

function hasGoodRecord({ disk, state }: Node, key: string, written: Stored): boolean {
  const generation = state?.values && radixGet(state.values.groups, groupOf(key))?.generation;
  if (generation === undefined || written.type !== 'Value') return false;
  const own = valueKey(groupId(groupOf(key)), generation, logIndex(indexInKey(key)));
  const record = disk.durable.get(own);
  return record?.type === 'Value' && equalBytes(record.bytes, written.bytes) && !rottenRecords(disk).has(own);
}

/**
 * Whether `other` can repair a snapshot or a page of `node`. Such records differ from node to node, so `other` needs an intact
 * state of the whole group that reaches the commit index of `node`.
 */
function hasGoodState(other: Node, node: Node, group: number, isShared: (key: string) => boolean): boolean {
  const [theirs, own] = [other, node].map(({ state }) => state && radixGet(state.groups, group));
  if (theirs === undefined || own === undefined || isStateUnusable(theirs)) return false;
  return (
    Math.min(theirs.partition.applied, theirs.raft.durable.lastIndex) >= own.raft.commit &&
    [...rottenRecords(other.disk).keys()].every(
      (key) => kindOf(key) === 'log' || groupOf(key) !== group || isShared(key),
    )
  );
}

function kindOf(key: string): BitFlip['in'] {
  if (!key.startsWith(COLD_PREFIX)) return isStateKey(key) ? 'snapshot' : 'log';
  const index = indexInKey(key);
  return index >= FIRST_LEAF_PAGE ? 'page' : index >= FIRST_BLOCK ? 'block' : 'value';
}

function groupOf(key: string): number {
  return Number.parseInt(key.split('/')[1] ?? '', 16);
}

function isSameRecord(key: string, other: string): boolean {
  return (
    kindOf(key) === kindOf(other) && groupOf(key) === groupOf(other) && indexInKey(key) === indexInKey(other)
  );
}
