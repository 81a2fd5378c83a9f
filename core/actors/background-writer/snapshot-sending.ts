/**
 * Sending a snapshot, chunk by chunk, without stopping the group.
 *
 * Raft decides that a follower needs the snapshot. This file cuts it into chunks and sends them. The image is kept during the
 * transfer, and a chunk is encoded only when it is sent, so a step costs no more than the chunks that it sends. The window starts
 * at one chunk, and each answer grows it by one, up to its maximum.
 *
 * No chunk is resent on a timeout, because that would congest a slow link. Instead a small message asks the follower how much has
 * arrived. An ordered link delivers it after all earlier chunks, so the chunks that the answer does not count were lost, and
 * sending continues from there. In the same way a transfer resumes after a lost connection or a repeated offer of the snapshot,
 * and starts over after the follower has restarted.
 *
 * A chunk includes the values to which it refers. Values that are not in memory are read first, while the rest of the window is
 * in flight.
 *
 * A transfer ends with the leader's term, or when the follower has caught up with the log. A node sends a bounded number of
 * snapshots at a time, so a transfer to a silent follower gives way to another one.
 *
 * A _copy_ for a damaged replica (`consensus/state-copy.ts`) needs no leader. It ends when its receiver refuses it or stops
 * asking for it.
 */

import { listWith } from '../../collections/list.js';
import { emptyRadixArray, radixGet, radixSet } from '../../collections/radix-array.js';
import { mixBytes } from '../../data/digest.js';
import { present } from '../../machine/assert.js';
import { monotonicMs, type LogIndex, type NodeId } from '../../machine/units.js';
import type { CarriedValue, SnapshotAnswer, SnapshotChunk } from '../../messages/node-message.js';
import { COPY_TERM } from '../../messages/repair.js';
import type { ValueReference } from '../../operations/entries.js';
import { isLeafPage } from '../../partition/paging/paged-maps.js';
import type { PartitionState } from '../../partition/partition.js';
import type { Snapshot } from '../../raft/messages.js';
import { isSilent } from '../../raft/progress.js';
import type { Progress } from '../../raft/state.js';
import { referencesIn } from '../../wire/records/leaf-pages.js';
import { encodeChunk, FIRST_CHUNK, type Chunk, type ChunkPlace } from '../../wire/records/snapshot-chunk.js';
import { sendAtOnce } from '../outbox.js';
import { send, type GroupView, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { presentSnapshot, snapshotToSend } from './outline.js';
import type { BackgroundWriter, ChunkCut, SnapshotSending } from './state.js';
import { dropWait, gather, loadForSending, waitOf } from './value-reading.js';
import type { SendingWait } from './values.js';

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

const NO_BYTES = new Uint8Array(0);

/**
 * Starts or continues the transfer of the snapshot that Raft wants to send to a follower. Called at the end of the group's turn.
 *
 * @returns the index of the snapshot whose transfer continues, or of a newer snapshot that is sent in place of Raft's; otherwise
 * undefined.
 */
export function offerSnapshot(
  turn: Turn,
  own: BackgroundWriter,
  view: GroupView,
  peer: NodeId,
  snapshot: Snapshot<PartitionState>,
): LogIndex | undefined {
  const { group, term, log } = view.raft;
  const known = own.sending.find((one) => one.group === group && one.peer === peer);
  const goesOn =
    known !== undefined &&
    known.term === term &&
    // A newer snapshot is no reason to start over, as long as the log has all entries after the snapshot that is being sent.
    (known.snapshot.index === snapshot.index || known.snapshot.index >= log.baseIndex);
  if (goesOn) {
    change(own, known, (sending) => ask(turn, sending));
    return known.snapshot.index;
  }
  if (known !== undefined) end(own, known);
  if (!hasPlace(turn, own)) return undefined;
  const sent = snapshotToSend(view, snapshot);
  begin(turn, own, { group, peer, term, snapshot: sent });
  return sent === snapshot ? undefined : sent.index;
}

/** A replica asks for a copy of the present state, for the first time or again. */
export function sendCopy(turn: Turn, own: BackgroundWriter, view: GroupView, peer: NodeId): void {
  const { group, log } = view.raft;
  const known = own.sending.find((one) => one.group === group && one.peer === peer);
  if (known !== undefined) {
    if (turn.now.monotonic >= known.askAt) change(own, known, (sending) => ask(turn, sending));
  } else if (view.partition.applied >= log.baseIndex && hasPlace(turn, own))
    begin(turn, own, { group, peer, term: COPY_TERM, snapshot: presentSnapshot(view) });
}

function begin(
  turn: Turn,
  own: BackgroundWriter,
  what: Pick<SnapshotSending, 'group' | 'peer' | 'term' | 'snapshot'>,
): void {
  const begun: SnapshotSending = {
    ...what,
    cuts: radixSet(emptyRadixArray<ChunkCut>(), 0, { place: FIRST_CHUNK, digest: 0 }),
    lastCut: 0,
    acked: 0,
    sent: 0,
    window: 1,
    askAt: turn.now.monotonic,
    busy: false,
  };
  own.sending = listWith(own.sending, begun);
  change(own, begun, (sending) => sendChunks(turn, own, sending));
}

/** Whether another snapshot may be sent. If necessary, abandons a transfer to a silent or busy follower. */
function hasPlace(turn: Turn, own: BackgroundWriter): boolean {
  if (own.sending.length < turn.options.maxSnapshotsSending) return true;
  const waits = own.sending.find((sending) =>
    sending.term === COPY_TERM
      ? isAbandoned(turn, sending)
      : sending.busy || isLost(turn, progressOf(turn, sending)),
  );
  if (waits === undefined) return false;
  end(own, waits);
  return true;
}

function isAbandoned({ now, options }: Turn, { askAt }: SnapshotSending): boolean {
  return now.monotonic - askAt > 2 * options.electionTimeoutMs;
}

function progressOf(turn: Turn, { group, peer }: SnapshotSending): Progress | undefined {
  return groupView(turn, group).raft.peers.find((known) => known.peer === peer);
}

/** Whether the receiver of a snapshot is no longer a follower of this node, or has stopped answering. */
function isLost({ now, options }: Turn, progress: Progress | undefined): boolean {
  return progress === undefined || isSilent(progress, now.monotonic, options);
}

/** Handles a follower's report of how many chunks have arrived. Consensus must confirm that the transfer is not over. */
export function snapshotAnswered(
  turn: Turn,
  own: BackgroundWriter,
  from: NodeId,
  answer: SnapshotAnswer,
): void {
  const known = sendingOf(own, from, answer);
  if (known === undefined) return;
  if (known.term !== COPY_TERM) send(turn, { to: 'consensus', type: 'SnapshotAnswered', from, answer });
  else if (answer.busy) end(own, known);
  else snapshotConfirmed(turn, own, from, answer);
}

function sendingOf(
  { sending }: BackgroundWriter,
  from: NodeId,
  { group, term, index, snapshotTerm }: SnapshotAnswer,
): SnapshotSending | undefined {
  const known = sending.find((one) => one.group === group && one.peer === from);
  if (known === undefined || known.term !== term) return undefined;
  return known.snapshot.index === index && known.snapshot.term === snapshotTerm ? known : undefined;
}

export function snapshotConfirmed(
  turn: Turn,
  own: BackgroundWriter,
  from: NodeId,
  answer: SnapshotAnswer,
): void {
  const known = sendingOf(own, from, answer);
  if (known === undefined) return;
  const { group, index } = answer;
  change(own, known, (sending) => {
    // The follower has chunks from an earlier, abandoned transfer of this snapshot. Resume from there.
    if (answer.chunks > sending.lastCut && !cutUpTo(turn, sending, answer.chunks)) return;
    sending.busy = answer.busy;
    if (answer.busy) {
      sending.acked = 0;
      sending.sent = 0;
      return;
    }
    const moved = answer.chunks > sending.acked;
    if (!moved && !answer.asked) return;
    if (moved && known.term !== COPY_TERM)
      send(turn, { to: 'consensus', type: 'SnapshotMoved', group, peer: from, index });
    sending.window = answer.asked ? 1 : Math.min(sending.window + 1, turn.options.maxInflightChunks);
    sending.acked = answer.chunks;
    sending.sent = answer.asked ? answer.chunks : Math.max(sending.sent, answer.chunks);
    sendChunks(turn, own, sending);
  });
}

/**
 * Ends the group's obsolete transfers, and asks the receivers of stalled transfers how much has arrived. Called at the end of the
 * group's turn, and so at every heartbeat.
 */
export function checkSending(turn: Turn, own: BackgroundWriter, { raft }: GroupView): void {
  for (const sending of own.sending) {
    if (sending.group !== raft.group) continue;
    if (sending.term === COPY_TERM) {
      if (isAbandoned(turn, sending)) end(own, sending);
      continue;
    }
    const progress = raft.peers.find(({ peer }) => peer === sending.peer);
    const over =
      raft.role !== 'leader' ||
      raft.term !== sending.term ||
      progress === undefined ||
      progress.mode === 'replicate';
    if (over) end(own, sending);
    else if (turn.now.monotonic >= sending.askAt && !isLost(turn, progress)) {
      change(own, sending, (changed) => ask(turn, changed));
    }
  }
}

/** Sends chunks until the window is full. */
function sendChunks(turn: Turn, own: BackgroundWriter, sending: Mutable<SnapshotSending>): void {
  while (sending.sent < sending.acked + sending.window) {
    const cut = cutAt(sending, sending.sent);
    if (cut.place.in === 'end') break;
    const { bytes, next, references } = cutOff(turn, sending, cut.place);
    const values = valuesFor(turn, own, sending, references);
    if (values === undefined) break;
    const digest = mixBytes(cut.digest, bytes);
    const part = { number: sending.sent, bytes, digest, last: next.in === 'end' };
    say(turn, sending, values.length === 0 ? part : { ...part, values });
    sending.sent += 1;
    if (sending.sent > sending.lastCut) {
      sending.cuts = radixSet(sending.cuts, sending.sent, { place: next, digest });
      sending.lastCut = sending.sent;
    }
  }
  postponeAsking(turn, sending);
}

/** Encodes the chunk that begins at `from`. The separated values to which the chunk refers are sent with it, and count towards its size. */
function cutOff(
  turn: Turn,
  { snapshot }: SnapshotSending,
  from: ChunkPlace,
): Chunk & { readonly references: readonly ValueReference[] } {
  const references: ValueReference[] = [];
  const chunk = encodeChunk(snapshot.state, from, turn.options.snapshotChunkBytes, (reference) => {
    references.push(reference);
    return reference.bytes + (isLeafPage(reference) ? reference.referredBytes : 0);
  });
  return { ...chunk, references };
}

/** The values that a chunk comes with; undefined while some of them are still to be read from the disk. */
function valuesFor(
  turn: Turn,
  own: BackgroundWriter,
  sending: Mutable<SnapshotSending>,
  references: readonly ValueReference[],
): readonly CarriedValue[] | undefined {
  const { group, peer } = sending;
  const wait = sending.wait === undefined ? undefined : waitOf(own, sending.wait);
  if (wait !== undefined && wait.missing > 0) return undefined;
  const values: CarriedValue[] = [];
  const lacking: ValueReference[] = [];
  let { loaded } = gather(own, group, references);
  const all = [...references];
  for (const reference of all) {
    const { index } = reference;
    const bytes = radixGet(loaded, index) ?? (wait === undefined ? undefined : radixGet(wait.loaded, index));
    if (bytes === undefined) lacking.push(reference);
    else values.push({ index, bytes });
    if (bytes === undefined || !isLeafPage(reference)) continue;
    const inner = present(
      referencesIn({ page: reference, bytes }),
      () => `group ${group}: page ${index} cannot be read`,
    );
    ({ loaded } = gather(own, group, inner, loaded));
    all.push(...inner);
  }
  forgetWait(own, sending);
  if (lacking.length === 0) return values;
  let known = loaded;
  for (const { index, bytes } of values) known = radixSet(known, index, bytes);
  const number = loadForSending(turn, own, group, peer, { loaded: known, missing: lacking });
  if (number !== undefined) sending.wait = number;
  return undefined;
}

function forgetWait(own: BackgroundWriter, sending: Mutable<SnapshotSending>): void {
  if (sending.wait === undefined) return;
  dropWait(own, sending.wait);
  delete sending.wait;
}

/** Resumes a transfer whose values have been read, if it still waits for them. */
export function valuesLoaded(turn: Turn, own: BackgroundWriter, { group, peer }: SendingWait): void {
  const known = own.sending.find((one) => one.group === group && one.peer === peer);
  if (known === undefined) return;
  const { raft } = groupView(turn, group);
  if (known.term !== COPY_TERM && (raft.role !== 'leader' || raft.term !== known.term)) return;
  change(own, known, (sending) => sendChunks(turn, own, sending));
}

/**
 * Encodes the snapshot up to this chunk number, without sending, to find where each chunk begins. Returns false if `chunksCutPerTurn` was
 * reached first, or the snapshot has fewer chunks.
 */
function cutUpTo(turn: Turn, sending: Mutable<SnapshotSending>, chunks: number): boolean {
  for (let made = 0; made < turn.limits.chunksCutPerTurn && sending.lastCut < chunks; made += 1) {
    const cut = cutAt(sending, sending.lastCut);
    // A follower of another version may cut chunks differently. Its chunks are then useless, and it gets the whole snapshot.
    if (cut.place.in === 'end') return false;
    const { bytes, next } = cutOff(turn, sending, cut.place);
    const digest = mixBytes(cut.digest, bytes);
    sending.lastCut += 1;
    sending.cuts = radixSet(sending.cuts, sending.lastCut, { place: next, digest });
  }
  return sending.lastCut >= chunks;
}

function cutAt({ cuts, peer }: SnapshotSending, number: number): ChunkCut {
  return present(radixGet(cuts, number), () => `chunk ${number} to node ${peer} was never reached`);
}

function ask(turn: Turn, sending: Mutable<SnapshotSending>): void {
  say(turn, sending, { number: sending.sent, bytes: NO_BYTES, digest: 0, last: false });
  postponeAsking(turn, sending);
}

function postponeAsking(turn: Turn, sending: Mutable<SnapshotSending>): void {
  sending.askAt = monotonicMs(turn.now.monotonic + 2 * turn.options.heartbeatIntervalMs);
}

function say(
  turn: Turn,
  { group, peer, term, snapshot }: SnapshotSending,
  part: Pick<SnapshotChunk, 'number' | 'bytes' | 'digest' | 'last' | 'values'>,
): void {
  const { index, term: snapshotTerm, config } = snapshot;
  sendAtOnce(turn, peer, { type: 'SnapshotChunk', group, term, index, snapshotTerm, config, ...part });
}

function change(
  own: BackgroundWriter,
  known: SnapshotSending,
  how: (sending: Mutable<SnapshotSending>) => void,
): void {
  const changed = { ...known };
  how(changed);
  own.sending = own.sending.map((one) => (one === known ? changed : one));
}

export function endTransfers(own: BackgroundWriter, isOver: (sending: SnapshotSending) => boolean): void {
  for (const sending of own.sending) if (isOver(sending)) end(own, sending);
}

function end(own: BackgroundWriter, sending: SnapshotSending): void {
  if (sending.wait !== undefined) dropWait(own, sending.wait);
  own.sending = own.sending.filter((one) => one !== sending);
}
