/** The roster: the value of a reserved key, and part of messages. */

import { problemWithRoster, type Member, type Roster } from '../../placement/roster.js';
import type { Decoded } from '../../data/decoded.js';
import { decoded, encoded, malformed, positive } from '../fields.js';
import { called, either, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicitText } from '../schema/optional.js';
import { repeated } from '../schema/parts.js';

/** The bytes of a roster. Equal rosters give equal bytes. */
export function encodeRoster(roster: Roster): Uint8Array {
  return encoded(roster, ROSTER.write);
}

/** The roster that the bytes hold, or why they hold none; never throws. */
export function decodeRoster(bytes: Uint8Array): Decoded<Roster> {
  return decoded(bytes, 'a roster', ROSTER.read);
}

const MEMBER = message<Member>('Member', {
  node: unsigned(1, positive),
  address: text(2),
  role: called('Member.voter', either(3, 'learner', 'voter')),
  priority: unsigned(4),
  since: unsigned(5),
  storage: explicitText(6),
});

export const ROSTER = message<Roster>(
  'Roster',
  { version: unsigned(1), members: repeated(2, MEMBER), cluster: explicitText(3) },
  (reader, roster) => {
    const problem = problemWithRoster(roster);
    if (problem !== undefined) malformed(reader, `Roster.members: ${problem}`);
  },
);
