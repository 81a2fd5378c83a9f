/** Mistakes in the rules that save turns and messages. */

import { bugsOf, edit, type Bug } from './bug.js';

const CLOSE = 'core/node/close.ts';
const WAITING = 'core/node/waiting-events.ts';

const GATHERING = 'core/placement/gathering.ts';

const bug = bugsOf('node');
const placementBug = bugsOf('placement');

export const TURNS: readonly Bug[] = [
  bug(
    'host-acknowledges-early',
    'the host sends an acknowledgement when the write before its entries is durable',
    edit(CLOSE, 'outbox.heldMessages), lastWrite)', 'outbox.heldMessages), turn.before.lastWrite)'),
  ),
  bug(
    'own-write-waits',
    'the end of a write waits although it completes a majority',
    edit(WAITING, '({ match }) => match) > raft.commit;', '({ match }) => match) > raft.log.lastIndex;'),
  ),
  bug(
    'held-message-waits',
    'the end of a write waits although the node holds messages for it',
    edit(WAITING, ' || first.onlyAppends !== true', ''),
  ),
  bug(
    'first-acknowledgement-waits',
    'an acknowledgement waits although its entries are not committed',
    edit(WAITING, 'hasAll && index <= raft.commit', 'hasAll && index <= raft.log.lastIndex'),
  ),
  bug(
    'window-waits',
    'an acknowledgement waits although it opens the window for further entries',
    edit(WAITING, 'progress.next > raft.log.lastIndex', 'true'),
  ),
  bug(
    'confirmation-waits',
    'the answer to a heartbeat waits although reads need it',
    edit(WAITING, ' && fifoPeek(raft.readRounds) === undefined', ''),
  ),
  bug(
    'read-fallback-unset',
    'a leader that asks only some followers for a read sets no timer to ask the others',
    edit('core/raft/state.ts', 'readFallbackAt(raft) ?? Infinity', 'Infinity'),
  ),
  bug(
    'spared-beyond-retry-window',
    'the requests of a spared follower are refused as too old',
    edit('core/settings/options.ts', 'full.retryWindow < LEAST_WINDOW_TO_SPARE', 'false'),
  ),
  placementBug(
    'leaders-oscillate',
    'leaders come together whenever their former node is not busy',
    edit(GATHERING, 'fitsOneNode([own, ...others])', 'fitsOneNode([own])'),
  ),
  placementBug(
    'leaders-spread-in-vain',
    'leaders spread although no other node has a core to spare',
    edit(GATHERING, ' && others.some(canTakeLeaders)', ''),
  ),
];
