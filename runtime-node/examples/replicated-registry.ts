/** A service registry on Raft. A host stays listed while it renews its session. Clients watch the read `hosts`. */

import * as fc from 'fast-check';
import { defineReplicated, entriesIn } from 'wavetank';

/** The bug: a renewal does not replace the timer of the one before. */
const PLANTED_BUG: boolean = true;

type Session = { key: string; until: number };
type Command =
  | { type: 'Renew'; id: string; service: string; address: string; ttlMs: number }
  | { type: 'Leave' | 'Expire'; id: string };
const anyId = fc.constantFrom('a', 'b', 'c');
const anyService = fc.constantFrom('web', 'mail');

/** Only a timer may send `Expire`. A schema of Zod or Valibot can check the other fields too. */
function validate(given: unknown): { value: Command } | { issues: { message: string }[] } {
  const value = given as Command | null;
  const isKnown = value?.type === 'Leave' || (value?.type === 'Renew' && !`${value.service}`.includes('/'));
  return isKnown ? { value } : { issues: [{ message: 'send Leave, or Renew for a service without "/"' }] };
}

export const system = defineReplicated({
  name: 'registry',
  // The key of an address is `service/id`, so the hosts of one service lie together.
  initial: { sessions: new Map<string, Session>(), addresses: new Map<string, string>() },
  schema: { '~standard': { version: 1, validate } },
  /** Replies whether the session was there. */
  apply({ sessions, addresses }, command: Command, { now, after, cancel }): boolean {
    const old = sessions.get(command.id);
    switch (command.type) {
      case 'Renew': {
        const { id, service, address, ttlMs } = command;
        const key = `${service}/${id}`;
        if (old !== undefined && old.key !== key) addresses.delete(old.key);
        // The same address again is no change, so a renewal wakes no watch.
        addresses.set(key, address);
        sessions.set(id, { key, until: now + ttlMs });
        // The timer stands still while the cluster has no leader, so an outage ends no session.
        after(ttlMs, { type: 'Expire', id }, PLANTED_BUG ? undefined : id);
        return old !== undefined;
      }
      case 'Leave':
      case 'Expire':
        cancel(command.id);
        if (old !== undefined) addresses.delete(old.key);
        return sessions.delete(command.id);
    }
  },
  reads: {
    hosts: ({ addresses }, service: string) =>
      entriesIn(addresses, { prefix: `${service}/` }).map(([, address]) => address),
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
    'each session has one address': ({ sessions, addresses }) => sessions.size === addresses.size,
  },
  eventually: { 'a session that is not renewed ends': ({ sessions }) => sessions.size === 0 },
});
