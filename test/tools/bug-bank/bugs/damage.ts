/** Mistakes in the repair of damaged records and states. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const REPAIR = 'core/actors/background-writer/repair.ts';
const COPY = 'core/actors/consensus/state-copy.ts';
const DAMAGE = 'core/actors/damage.ts';
const BITS = 'core/wal/flipped-bit.ts';

const bug = bugsOf('durability');

export const DAMAGE_REPAIR: readonly Bug[] = [
  bug(
    'damage-not-asked-for',
    'a replica never asks for a damaged record',
    edit(
      REPAIR,
      'if (peer !== view.raft.self) sendAtOnce(turn, peer, repairMessage(ask));',
      'if (peer < 0) sendAtOnce(turn, peer, repairMessage(ask));',
    ),
  ),
  bug(
    'stop-counts-on-lost-state',
    'a node may stop although another one waits for a copy of its state',
    edit('core/actors/membership/may-stop.ts', '!damagedGroups.includes(group)', 'damagedGroups.length >= 0'),
  ),
  bug(
    'repair-not-compared',
    'a replica stores whatever a peer gives for a record',
    edit(
      REPAIR,
      "isComparable && isGood(reference, { type: 'Value', bytes })",
      'isComparable && bytes.length > 0',
    ),
  ),
  bug(
    'repair-of-removed-record',
    'a late answer brings a removed record back',
    edit('core/actors/background-writer/value-writer.ts', 'forgetDamage(own, group, next.index);', ''),
  ),
  bug(
    'no-copy-for-lacked-record',
    'a replica waits for a record that no peer has in that form',
    edit(DAMAGE, 'failures >= FAILURES_BEFORE_COPY && lackedBy !== undefined', 'failures < 0'),
  ),
  bug(
    'lost-state-leads',
    'a replica without a state campaigns',
    edit(
      DAMAGE,
      'return view.partition.applied < view.raft.commit && needsCopy(turn, view);',
      'return false;',
    ),
  ),
  bug(
    'lost-roster-leads',
    'a node without the state of the meta partition leads others',
    edit(DAMAGE, 'meta !== undefined && isStateUnusable(meta)', 'false'),
  ),
  bug(
    'lost-state-answers',
    'a replica without a state answers reads',
    edit(
      'core/actors/views.ts',
      'return view.raft.group !== META_GROUP && isStateUnusable(view);',
      'return false;',
    ),
    edit(
      'core/actors/consensus/consensus.ts',
      'hasGroup(turn, group) && isStateUnusable(groupBefore(turn, group))',
      'false',
    ),
  ),
  bug(
    'copy-only-from-leader',
    'only a leader gives a copy of its state',
    edit(COPY, 'if (isStateUnusable(opened) || partition', "if (raft.role !== 'leader' || partition"),
  ),
  bug(
    'older-copy-not-installed',
    'a copy that is no newer replaces the snapshot, but not the state',
    edit(COPY, 'opened.isReplaced = raft.snapshot?.state === copy.state;', ''),
  ),
  bug(
    'transfer-to-lost-state',
    'a leader waits for a replica that will not campaign',
    edit(COPY, 'if (raft.transfer?.target === from) raft.transfer = undefined;', ''),
  ),
  bug(
    'damaged-snapshot-stays',
    'an idle replica gives up the checkpoint that replaces a damaged one',
    edit(
      'core/actors/background-writer/checkpoint.ts',
      '?? 0) > writing.state.applied',
      '?? 0) >= writing.state.applied',
    ),
  ),
  bug(
    'correction-not-confirmed',
    'the CRC alone decides which bit of the log has flipped',
    edit(BITS, 'sumOfWords([payload]) !== wordAt(file, start + 12)', 'false'),
  ),
  bug(
    'wrong-bit-corrected',
    'the correction of the log flips the neighbouring bit',
    edit(BITS, '(difference | 0)) return bit;', '(difference | 0)) return bit ^ 1;'),
  ),
].map((one) => under('damage', one));
