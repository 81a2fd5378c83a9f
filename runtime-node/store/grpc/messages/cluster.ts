/** The gRPC messages about the cluster: members, placement, ranges and the routing map. */

import type { Membership } from '../../service/cluster.js';
import type { Left } from '../../service/leave.js';
import type { RoutingMap } from '../../service/routing.js';
import type { Message } from './reader.js';
import type { Placement, RangeMap } from '../../protocol/range-answers.js';

const LEAVE_OUTCOMES = {
  Committed: 0,
  NotAMember: 1,
  RefusedInsufficientVoters: 2,
  NotInitialized: 3,
  NoLeader: 4,
  Timeout: 5,
  RefusedDrainInProgress: 6,
  DrainTimedOut: 7,
} as const;

const ROLES = { Learner: 0, Voter: 1, Leaving: 2, NotMember: 3 } as const;
const REPLICA_ROLES = { Voter: 0, Learner: 1, Removing: 2 } as const;

export function leaveMessage(left: Left): Message {
  return { ...named(left), Outcome: LEAVE_OUTCOMES[left.outcome] };
}

export function membershipMessage({ members, localRole, ...rest }: Membership): Message {
  return {
    ...named(rest),
    Members: members.map((member) => ({ ...named(member), Role: ROLES[member.role] })),
    LocalRole: ROLES[localRole],
  };
}

export function placementMessage({ partitions, ...rest }: Placement): Message {
  return {
    ...named(rest),
    Partitions: partitions.map(({ replicas, ...partition }) => ({
      ...named(partition),
      Replicas: replicas.map(({ endpoint, role }) => ({ Endpoint: endpoint, Role: REPLICA_ROLES[role] })),
    })),
  };
}

export function rangeMapMessage({ keySpaces, ...map }: RangeMap): Message {
  const spaces = keySpaces.map(({ descriptors, ...space }) => ({
    ...named(space),
    Descriptors: descriptors.map(named),
  }));
  return { ...named(map), KeySpaces: spaces };
}

export function routingMessage({ leaders, keySpaces, ...map }: RoutingMap): Message {
  const spaces = keySpaces.map(({ ranges, ...space }) => ({ ...named(space), Ranges: ranges.map(named) }));
  return { ...named(map), KeySpaces: spaces, Leaders: leaders.map(named) };
}

/** Converts REST field names to gRPC names by capitalizing the first letter. Fields with the value null are left out. */
export function named(fields: object): Message {
  const present = Object.entries(fields).filter(([, value]) => value !== null);
  return Object.fromEntries(
    present.map(([name, value]) => [name.charAt(0).toUpperCase() + name.slice(1), value]),
  );
}
