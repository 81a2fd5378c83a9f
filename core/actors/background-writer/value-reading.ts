/**
 * Reads that return separated values or archived revisions, which may have to be fetched from the disk.
 *
 * A read takes effect when it is executed. It keeps the immutable state of that moment, and is answered from that state when the
 * values are loaded, whatever was written meanwhile. A page of archived revisions is fetched first, and then the value to which
 * it refers. Bytes from the disk are checked against the digest in the state. If they differ, the read is refused until the
 * record is repaired (`repair.ts`). The number of waiting reads is bounded, and so are their bytes: beyond that a client is told to try again.
 */

import { added, EMPTY_LIST } from '../../collections/list.js';
import {
  emptyRadixArray,
  radixDelete,
  radixForEach,
  radixGet,
  radixSet,
  type RadixArray,
} from '../../collections/radix-array.js';
import type { Page } from '../../collections/tree-node.js';
import { assert, present } from '../../machine/assert.js';
import { NOTHING } from '../../machine/refusals.js';
import type { GroupId, NodeId } from '../../machine/units.js';
import type { Stored } from '../../messages/disk.js';
import type { ReplyAddress } from '../../messages/execution.js';
import type { ReadOperation } from '../../operations/command.js';
import type { KeyVersion, ValueReference } from '../../operations/entries.js';
import type { Answer as PartitionAnswer } from '../../partition/contents.js';
import type { HistoryPage } from '../../partition/mvcc/archived-revisions.js';
import { recordsOfPage } from '../../partition/mvcc/block-pages.js';
import { isLeafPage } from '../../partition/paging/paged-maps.js';
import { answerRead } from '../../partition/execute.js';
import type { PartitionState } from '../../partition/partition.js';
import { isRecordOf, versionsIn } from '../../wire/records/history-records.js';
import { RETRY_CODEC } from '../../wire/records/retry-blocks.js';
import { answer, executed, overloaded, tryAgain } from '../answer.js';
import { damageRefusal, isDamaged } from '../damage.js';
import { whyFull } from '../mailbox.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import type { BackgroundWriter } from './state.js';
import { valueKey } from './value-records.js';
import { holdDurable } from './value-writer.js';
import {
  changeValues,
  isCleaning,
  knownValues,
  openStore,
  presentValues,
  type SendingWait,
  type ValueLoad,
  type ValueWait,
} from './values.js';

/** Values by the index of the entry that wrote them. */
type Values = RadixArray<Uint8Array>;

/** The values that were found in memory, and the references to the values that were not. */
export interface Gathered {
  readonly loaded: Values;
  readonly missing: readonly ValueReference[];
}

const NO_BYTES = new Uint8Array(0);
const NOTHING_LOADED: Values = emptyRadixArray();

/** Answers a read from a state of the group: now if all values that it shows are in memory, else when they have come. */
export function show(
  turn: Turn,
  own: BackgroundWriter,
  {
    group,
    operation,
    replyTo,
    image,
  }: {
    readonly group: GroupId;
    readonly operation: ReadOperation;
    readonly replyTo: ReplyAddress;
    readonly image: PartitionState;
  },
): void {
  const { given, loaded, missing } = tryToAnswer(own, group, operation, image, NOTHING_LOADED);
  if (missing.length === 0) return answer(turn, { group, replyTo }, executed(given, image.applied));
  const full =
    whyFull(turn, 'background-writer', own.values?.waitingReads ?? 0) ?? whyNoRoom(turn, own, missing);
  if (full !== undefined) {
    return answer(turn, { group, replyTo }, overloaded(groupView(turn, group), full));
  }
  if (presentValues(own, group).readableFrom > turn.durableWrite) {
    const reason = 'the snapshot that holds the value is not durable yet';
    return answer(turn, { group, replyTo }, tryAgain(groupView(turn, group), reason));
  }
  openStore(own).waitingReads += 1;
  const reservedBytes = reserve(own, missing);
  const wait = { group, missing: missing.length, loaded, operation, replyTo, image, reservedBytes };
  loadAll(turn, own, addWait(own, { type: 'Read', ...wait }), group, missing);
}

/** Why these values may not be loaded for a client now; undefined if they may. */
function whyNoRoom(
  { limits }: Turn,
  own: BackgroundWriter,
  missing: readonly ValueReference[],
): string | undefined {
  const reserved = own.values?.reservedBytes ?? 0;
  if (reserved === 0 || reserved + sizeOfAll(missing) <= limits.readValueBytes) return undefined;
  return `reads wait on this node for ${reserved} bytes from its disk, and no more fit into its memory; ${NOTHING.executed}: retry it later`;
}

function reserve(own: BackgroundWriter, missing: readonly ValueReference[]): number {
  const store = openStore(own);
  const bytes = sizeOfAll(missing);
  store.reservedBytes = (store.reservedBytes ?? 0) + bytes;
  return bytes;
}

function sizeOfAll(references: readonly ValueReference[]): number {
  return references.reduce((sum, { bytes }) => sum + bytes, 0);
}

interface Attempt extends Gathered {
  /** Valid only if no value is missing. */
  readonly given: PartitionAnswer;
}

/**
 * Tries to answer a read from the values in memory and the values already loaded for it (`before`). Also returns the references
 * that are still missing.
 */
function tryToAnswer(
  own: BackgroundWriter,
  group: GroupId,
  operation: ReadOperation,
  image: PartitionState,
  before: Values,
): Attempt {
  // Deduplicates the references: one block may hold the versions of many keys.
  let references: Map<number, ValueReference> | undefined;
  const held = knownValues(own, group)?.held;
  const bytesOf = (reference: ValueReference): Uint8Array | undefined => {
    const known = radixGet(before, reference.index);
    if (known !== undefined) return known;
    (references ??= new Map()).set(reference.index, reference);
    return held === undefined ? undefined : radixGet(held, reference.index)?.bytes;
  };
  const given = answerRead(image, operation, {
    valueOf: (reference) => bytesOf(reference) ?? NO_BYTES,
    versionsOf: (page) => versionsAtHand(image, page, bytesOf),
    retryCodec: RETRY_CODEC,
  });
  const { loaded, missing } = gather(own, group, references?.values() ?? EMPTY_LIST, before);
  return { given, loaded, missing };
}

/**
 * The versions of a history page; undefined if one of its records is not in memory. Calls `bytesOf` for every record, so that all
 * missing records are loaded together.
 */
function versionsAtHand(
  { blocks }: PartitionState,
  page: HistoryPage,
  bytesOf: (reference: ValueReference) => Uint8Array | undefined,
): readonly KeyVersion[] | undefined {
  const references = recordsOfPage(blocks, page);
  const records = new Map<number, Uint8Array>();
  for (const reference of references) {
    const bytes = bytesOf(reference);
    if (bytes !== undefined) records.set(reference.index, bytes);
  }
  if (records.size < references.length) return undefined;
  const versions = versionsIn(blocks, page, records);
  assert(versions.ok, () => (versions.ok ? '' : versions.reason));
  return versions.value;
}

/** Collects these values from memory and from earlier loads. The values found in memory count as recently used. */
export function gather(
  own: BackgroundWriter,
  group: GroupId,
  references: Iterable<ValueReference>,
  before: Values = NOTHING_LOADED,
): Gathered {
  let loaded = before;
  const missing: ValueReference[] = [];
  for (const reference of references) {
    const { index } = reference;
    const values = knownValues(own, group);
    const known = values === undefined ? undefined : radixGet(values.held, index);
    if (known === undefined) missing.push(reference);
    else {
      loaded = radixSet(loaded, index, known.bytes);
      if (known.type === 'Durable') holdDurable(own, group, index, known.bytes);
    }
  }
  return { loaded, missing };
}

/**
 * Starts to read the values of a snapshot's next chunk from the disk. Returns the number of the wait; undefined while the group's
 * values are not durable yet.
 */
export function loadForSending(
  turn: Turn,
  own: BackgroundWriter,
  group: GroupId,
  peer: NodeId,
  { loaded, missing }: Gathered,
): number | undefined {
  if (presentValues(own, group).readableFrom > turn.durableWrite) return undefined;
  const wait = addWait(own, { type: 'Sending', group, peer, missing: missing.length, loaded });
  loadAll(turn, own, wait, group, missing);
  return wait;
}

/** Fetches pages of keys for consensus, unless they are on their way already. */
export function loadPages(turn: Turn, own: BackgroundWriter, group: GroupId, pages: readonly Page[]): void {
  const { held, loading, readableFrom } = presentValues(own, group);
  for (const page of pages) {
    const bytes = radixGet(held, page.index)?.bytes;
    if (bytes !== undefined)
      send(turn, { to: 'consensus', type: 'PageLoaded', group, record: { page, bytes } });
    // If the group's new snapshot is not durable yet, skip the page. Consensus asks for it again when that write completes.
    if (bytes !== undefined || readableFrom > turn.durableWrite || isDamaged(turn, group, page)) continue;
    const under = radixGet(openStore(own).loads, radixGet(loading, page.index) ?? -1);
    if (under?.waits.some((wait) => waitOf(own, wait)?.type === 'Page') === true) continue;
    load(
      turn,
      own,
      addWait(own, { type: 'Page', group, missing: 1, loaded: NOTHING_LOADED, page }),
      group,
      page,
    );
  }
}

export function addWait(own: BackgroundWriter, wait: ValueWait): number {
  const store = openStore(own);
  const number = store.nextWait;
  store.nextWait = number + 1;
  store.waits = radixSet(store.waits, number, wait);
  return number;
}

export function waitOf({ values }: BackgroundWriter, number: number): ValueWait | undefined {
  return values === undefined ? undefined : radixGet(values.waits, number);
}

export function dropWait(own: BackgroundWriter, number: number): void {
  const store = openStore(own);
  const wait = radixGet(store.waits, number);
  if (wait?.type === 'Read') {
    store.waitingReads -= 1;
    store.reservedBytes = (store.reservedBytes ?? 0) - (wait.reservedBytes ?? 0);
  }
  store.waits = radixDelete(store.waits, number);
}

export function loadAll(
  turn: Turn,
  own: BackgroundWriter,
  wait: number,
  group: GroupId,
  missing: readonly ValueReference[],
): void {
  for (const reference of missing) load(turn, own, wait, group, reference);
}

/** Starts a disk read of a value, or joins the read that is already in progress for it. */
export function load(
  { outbox }: Turn,
  own: BackgroundWriter,
  wait: number,
  group: GroupId,
  reference: ValueReference,
): void {
  const store = openStore(own);
  const { loading, generation } = presentValues(own, group);
  const under = radixGet(loading, reference.index);
  if (under !== undefined) {
    const known = present(radixGet(store.loads, under), () => `the read ${under} of a value is unknown`);
    store.loads = radixSet(store.loads, under, { ...known, waits: [...known.waits, wait] });
    return;
  }
  const read = store.nextLoad;
  store.nextLoad = read + 1;
  store.loads = radixSet(store.loads, read, { group, reference, waits: [wait] });
  changeValues(own, group, (values) => {
    values.loading = radixSet(values.loading, reference.index, read);
  });
  const key = valueKey(group, generation, reference.index);
  outbox.reads = added(outbox.reads, { type: 'Read', read, key });
}

/**
 * Handles a completed disk read, and answers the client reads that now have all their values.
 *
 * @returns the waits of the snapshot transfers that now have all their values; or the `ValueLoad`, if the record is missing or
 * damaged.
 */
export function valueRead(
  turn: Turn,
  own: BackgroundWriter,
  read: number,
  value: Stored | undefined,
): readonly SendingWait[] | ValueLoad {
  const load = own.values === undefined ? undefined : radixGet(own.values.loads, read);
  if (load === undefined) return [];
  const { group, reference } = load;
  forgetLoad(own, read, group, reference);
  const waits = load.waits.filter((wait) => waitOf(own, wait) !== undefined);
  // No request waits for the value any more, so its record may be gone.
  if (waits.length === 0) return [];
  if (value?.type !== 'Value' || !isRecordOf(reference, value.bytes)) {
    for (const number of waits) failWait(turn, own, number, reference);
    return load;
  }
  if (!isLeafPage(reference)) holdDurable(own, group, reference.index, value.bytes);
  const ready: SendingWait[] = [];
  for (const number of waits) {
    const wait = withValue(own, number, reference, value.bytes);
    if (wait.missing > 0) continue;
    if (isCleaning(wait)) {
      // This makes consensus visit the group, and the cleaning of its blocks continues at the end of the turn.
      send(turn, { to: 'consensus', type: 'CheckTransfer', group });
      continue;
    }
    if (wait.type === 'Sending') {
      ready.push(wait);
      continue;
    }
    if (wait.type === 'Page') {
      dropWait(own, number);
      send(turn, {
        to: 'consensus',
        type: 'PageLoaded',
        group,
        record: { page: wait.page, bytes: value.bytes },
      });
      continue;
    }
    const { operation, replyTo, image } = wait;
    const { given, loaded, missing } = tryToAnswer(own, group, operation, image, wait.loaded);
    if (missing.length > 0) {
      // The loaded record is a page of archived revisions, and it refers to further records.
      const reservedBytes = (wait.reservedBytes ?? 0) + reserve(own, missing);
      const next = { ...wait, loaded, missing: missing.length, reservedBytes };
      openStore(own).waits = radixSet(openStore(own).waits, number, next);
      loadAll(turn, own, number, group, missing);
      continue;
    }
    dropWait(own, number);
    answer(turn, { group, replyTo }, executed(given, image.applied));
  }
  return ready;
}

/**
 * Handles a wait whose record is damaged. A client read is refused. The cleaning of blocks continues without the record. Snapshot
 * transfers and consensus ask for the record again later.
 */
function failWait(turn: Turn, own: BackgroundWriter, number: number, reference: ValueReference): void {
  const wait = waitOf(own, number);
  if (wait === undefined) return;
  if (isCleaning(wait)) {
    const store = openStore(own);
    store.waits = radixSet(store.waits, number, { ...wait, missing: wait.missing - 1 });
    return;
  }
  dropWait(own, number);
  if (wait.type === 'Read') answer(turn, wait, damageRefusal(turn, groupView(turn, wait.group), reference));
}

function forgetLoad(own: BackgroundWriter, read: number, group: GroupId, { index }: ValueReference): void {
  const store = openStore(own);
  store.loads = radixDelete(store.loads, read);
  changeValues(own, group, (values) => {
    values.loading = radixDelete(values.loading, index);
  });
}

function withValue(
  own: BackgroundWriter,
  number: number,
  { index }: ValueReference,
  bytes: Uint8Array,
): ValueWait {
  const store = openStore(own);
  const wait = present(waitOf(own, number), () => `nothing waits under the number ${number}`);
  const changed = { ...wait, missing: wait.missing - 1, loaded: radixSet(wait.loaded, index, bytes) };
  store.waits = radixSet(store.waits, number, changed);
  return changed;
}

/** Refuses the reads of a group that wait for values, after a received snapshot has replaced the state that they read. */
export function refuseReads(turn: Turn, own: BackgroundWriter, group: GroupId): void {
  if (own.values === undefined) return;
  radixForEach(own.values.waits, (wait, number) => {
    if ((wait.type === 'Sending' && !isCleaning(wait)) || wait.group !== group) return;
    dropWait(own, number);
    if (wait.type !== 'Read') return;
    const reason = 'a snapshot replaced the state that was to be read';
    answer(turn, { group, replyTo: wait.replyTo }, tryAgain(groupView(turn, group), reason));
  });
}
