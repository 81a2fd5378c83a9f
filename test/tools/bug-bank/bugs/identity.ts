/** Mistakes in the identity check: which data folder may act as which member. */

import { bugsOf, edit, type Bug } from './bug.js';

const membership = bugsOf('membership');

const IDENTITY = 'core/actors/identity/state.ts';
const IDENTIFYING = 'core/actors/identity/identifying.ts';
const ENROLLING = 'core/actors/identity/enrolling.ts';
const PEERS = 'core/actors/identity/peers.ts';
const FOUNDING = 'core/replicated/founding.ts';
const MAIL = 'core/node/member-mail.ts';

export const IDENTITIES: readonly Bug[] = [
  membership(
    'answer-to-earlier-run-counts',
    'a founder whose folder was emptied believes late answers to its earlier run, and creates a second cluster',
    edit(IDENTIFYING, 'answer.run !== undefined && answer.run !== turn.incarnation', 'false'),
  ),
  membership(
    'rejoins-under-old-id',
    'a node that lost its storage comes back as the member that it was',
    edit(
      ENROLLING,
      'const node = rejoinedMember(nodeOfMember(known.node), version);',
      'const node = rejoinedMember(nodeOfMember(known.node), version) && known.node;',
    ),
  ),
  membership(
    'waiting-node-counted-on',
    'a member may be removed although one of the others has lost its data and cannot vote',
    edit(
      'core/actors/membership/admin-rules.ts',
      'surveyOf(node)?.isMuted === false',
      'surveyOf(node) !== undefined',
    ),
  ),
  membership(
    'progress-not-compared',
    'a node goes on from an older copy of its storage, although others have seen newer data of it',
    edit(
      IDENTIFYING,
      'same.some((answer) => answer.progress > progress)',
      'same.some((answer) => answer.progress < 0)',
    ),
  ),
  membership(
    'progress-not-told',
    'nobody is told how far the storage of a member is',
    edit(
      IDENTIFYING,
      "{ type: 'ProgressNote', member, progress }",
      "{ type: 'ProgressNote', member, progress: 0 }",
    ),
  ),
  membership(
    'nobody-awaited',
    'a node takes part before a majority has said how far they have seen it',
    edit(
      IDENTIFYING,
      '2 * voters.filter(isPresent).length > voters.length',
      'voters.filter(isPresent).length >= 0',
    ),
  ),
  membership(
    'founds-with-silent-peers',
    'a cluster is created although some of its nodes do not answer, and may hold its data',
    edit(
      IDENTIFYING,
      'if (other !== node && heard === undefined && needed.includes(other)) return undefined;',
      '',
    ),
  ),
  membership(
    'everybody-founds',
    'each node decides by itself who creates the cluster',
    edit(IDENTIFYING, 'if (needed[0] !== node) return undefined;', ''),
  ),
  membership(
    'folder-of-another-node-used',
    'a node speaks for the member whose data folder it was given',
    edit(IDENTITY, "phase: known.node !== node ? 'refused' : known", 'phase: known'),
  ),
  membership(
    'old-messages-taken',
    'a member takes what was meant for the one that its node was before',
    edit(MAIL, 'if (message.to !== self || nodeOfMember', 'if (nodeOfMember'),
    edit(MAIL, 'return self < FIRST_REJOINED_ID || isIdentityMessage(message) ? ', 'return self > 0 ? '),
  ),
  membership(
    'takes-part-too-early',
    'a node that has not found out who it is takes part all the same',
    edit(
      'core/node/events.ts',
      "if (turn.isMuted && mail.type !== 'SurveyAsk' && mail.type !== 'SurveyAnswer')",
      "if (turn.isMuted && mail.type === 'RosterNews')",
    ),
  ),
  membership(
    'folder-told-before-written',
    'others hear the id of a data folder before it is on the disk',
    edit(
      'core/actors/identity/identifying.ts',
      'if (outbox.changes.length === 0 && write - 1 <= durableWrite) sendAtOnce',
      'if (outbox.changes.length >= 0 && write > 0) sendAtOnce',
    ),
  ),
  membership(
    'other-cluster-heard',
    'a node handles the messages of a node of another cluster',
    edit(
      PEERS,
      'if (state.verified.includes(from) || from === state.node) return true;',
      'if (from > 0) return true;',
    ),
  ),
  membership(
    'other-cluster-addressed',
    'a node sends its data to a node of another cluster',
    edit(
      PEERS,
      'if (messages.every(isVerified)) return messages;',
      'if (messages.length > 0) return messages;',
    ),
  ),
  membership(
    'new-process-trusted',
    'what a peer has shown counts for the next process on its address',
    edit(PEERS, 'verified: state.verified.filter((other) => other !== node)', 'verified: state.verified'),
  ),
  membership(
    'founder-does-not-listen',
    'a node that needs no other founder creates a cluster before the running one can reach it',
    edit(
      'core/actors/identity/identifying.ts',
      'hasHeardAll || state.listensUntil === undefined ?',
      'hasHeardAll || true ?',
    ),
  ),
  membership(
    'founders-outgrown',
    'a cluster grows until the flags of its founders can create a second one',
    edit('core/raft/founders.ts', 'founders > 0 && 2 * founders <= members', 'founders > 0 && members < 0'),
  ),
  membership(
    'replaced-founders-found-again',
    'emptied founders that have heard of their cluster create a second one',
    edit(IDENTITY, ' && !hasMetCluster && ', ' && (hasMetCluster || !hasMetCluster) && '),
  ),
  membership(
    'joining-node-founds',
    'a node that is to join a cluster helps to create one',
    edit(IDENTITY, 'named.length > 0;', 'named.length >= 0;'),
  ),
  membership(
    'replicated-stranger-counts',
    'a replicated service takes the clock of a node of another cluster, and sends it entries',
    edit(
      FOUNDING,
      'const isStranger = isForeign(state.cluster, cluster);',
      'const isStranger = cluster < 0;',
    ),
  ),
  membership(
    'replicated-founders-found-again',
    'emptied founders of a replicated service that have heard of their cluster create a second one',
    edit(
      FOUNDING,
      'cluster === 0 && state.cluster === 0 && !mayFound(state)',
      'cluster < state.cluster - Infinity',
    ),
  ),
  membership(
    'leaving-voter-refuses',
    'a replaced node refuses clients although it still votes',
    edit(
      'core/actors/views.ts',
      '(!turn.isMuted && servesWhileLeaving(',
      '(turn.isMuted && servesWhileLeaving(',
    ),
  ),
  membership(
    'leaving-voter-dropped-early',
    'a group drops a replaced node that still votes in another group',
    edit(
      'core/placement/leaving.ts',
      'if (kept.length === 0) return roster;',
      'if (kept.length >= 0) return roster;',
    ),
  ),
  membership(
    'removed-node-abandons-sessions',
    'a removed node refuses the calls of its open transactions, whose locks then block others',
    edit(
      'core/actors/coordinator/coordinator.ts',
      'if (!isOwn && !servesClients(turn))',
      'if (!servesClients(turn))',
    ),
  ),
  membership(
    'removed-node-finds-no-leader',
    'a removed node waits for leaders that no longer talk to it',
    edit('core/actors/views.ts', ' || isLeaving(turn, stored)) return false;', ') return false;'),
  ),
];
