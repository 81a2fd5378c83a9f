/** Mistakes in the identity check: which data folder may act as which member. */

import { bugsOf, edit, type Bug } from './bug.js';

const membership = bugsOf('membership');

const IDENTITY = 'core/actors/identity/state.ts';
const IDENTIFYING = 'core/actors/identity/identifying.ts';
const ENROLLING = 'core/actors/identity/enrolling.ts';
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
];
