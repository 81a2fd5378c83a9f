/** A service registry on Raft. A host stays listed while it renews its session. Clients watch the read `hosts`. */

import * as fc from 'fast-check';
import { defineReplicated } from 'wavetank';

/** The bug: a renewal does not replace the timer of the one before. */
const PLANTED_BUG: boolean = true;

type Session = { service: string; address: string; until: number };
type Command =
  | { type: 'Renew'; id: string; service: string; address: string; ttlMs: number }
  | { type: 'Leave' | 'Expire'; id: string };
const anyId = fc.constantFrom('a', 'b', 'c');
const anyService = fc.constantFrom('web', 'mail');

/** Only a timer may send `Expire`. A schema of Zod or Valibot can check the other fields too. */
function validate(given: unknown): { value: Command } | { issues: { message: string }[] } {
  const value = given as Command | null;
  const isKnown = value?.type === 'Renew' || value?.type === 'Leave';
  return isKnown ? { value } : { issues: [{ message: 'the type of a command is Renew or Leave' }] };
}

export const system = defineReplicated({
  name: 'registry',
  initial: { sessions: new Map<string, Session>() },
  schema: { '~standard': { version: 1, validate } },
  /** Replies whether the session was there. */
  apply({ sessions }, command: Command, { now, after, cancel }): boolean {
    switch (command.type) {
      case 'Renew': {
        const { id, service, address, ttlMs } = command;
        const wasThere = sessions.has(id);
        sessions.set(id, { service, address, until: now + ttlMs });
        // The timer stands still while the cluster has no leader, so an outage ends no session.
        after(ttlMs, { type: 'Expire', id }, PLANTED_BUG ? undefined : id);
        return wasThere;
      }
      case 'Leave':
      case 'Expire':
        cancel(command.id);
        return sessions.delete(command.id);
    }
  },
  reads: {
    hosts: ({ sessions }, name: string) =>
      [...sessions.values()].filter(({ service }) => service === name).map(({ address }) => address),
  },

  // The rest is for the simulator: what clients send, and what must hold.
  commands: fc.oneof(
    fc.record({
      type: fc.constant('Renew'),
      id: anyId,
      service: anyService,
      address: fc.constantFrom('10.0.0.1:80', '10.0.0.2:80'),
      ttlMs: fc.constantFrom(1_000, 30_000),
    }),
    fc.record({ type: fc.constant('Leave'), id: anyId }),
  ),
  inputs: { hosts: anyService },
  always: {
    'no session expires early': (_, { before, command, now }) =>
      command.type !== 'Expire' || (before.sessions.get(command.id)?.until ?? 0) <= now,
  },
  eventually: { 'a session that is not renewed ends': ({ sessions }) => sessions.size === 0 },
});
