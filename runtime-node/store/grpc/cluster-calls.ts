/** The unary calls about the cluster: members, placement, ranges, and the routing map (gRPC specification, section 5). */

import type { ApiBackend } from '../service/backend.js';
import type { IsWanted } from '../service/calls/batch.js';
import { describeMembership } from '../service/cluster.js';
import { leave } from '../service/leave.js';
import { describePlacement } from '../service/placement.js';
import { mergeRanges, rangeMap, registerRange, splitRange, unregisterRange } from '../service/ranges.js';
import { setReplicationFactor } from '../service/replication-factor.js';
import type { RequestReader } from '../service/request-reader.js';
import { routingMap } from '../service/routing.js';
import { readMessage, type Message } from './message-reader.js';

/**
 * Takes a request, and resolves to its answer; rejects only for a mistake of this program.
 *
 * @param isWanted whether somebody still waits for the answer.
 */
export type UnaryCall = (backend: ApiBackend, request: Message, isWanted?: IsWanted) => Promise<Message>;

export const CLUSTER_CALLS: Readonly<Record<string, UnaryCall>> = {
  '/Cluster/GetMembership': membership,
  '/Cluster/GetPlacement': placement,
  '/Cluster/Leave': async (backend) => {
    const left = await leave(backend);
    return { ...named({ ...left }), Outcome: LEAVE_OUTCOMES[left.outcome] };
  },
  '/Cluster/SetReplicationFactor': flat(setReplicationFactor),
  '/Cluster/GetRanges': async (backend, request) => {
    const { keySpaces, ...map } = rangeMap(backend, readMessage(request));
    return {
      ...named(map),
      KeySpaces: keySpaces.map(({ descriptors, ...space }) => ({
        ...named(space),
        Descriptors: rows(descriptors),
      })),
    };
  },
  '/Cluster/SplitRange': flat(splitRange),
  '/Cluster/MergeRanges': flat(mergeRanges),
  '/Cluster/GetRoutingMetadata': async (backend, request) => {
    const { leaders, keySpaces, ...map } = routingMap(backend, readMessage(request));
    const spaces = keySpaces.map(({ ranges, ...space }) => ({ ...named(space), Ranges: rows(ranges) }));
    return { ...named(map), KeySpaces: spaces, Leaders: rows(leaders) };
  },
  '/KeyValuer/RegisterKeyRange': flat(registerRange),
  '/KeyValuer/RemoveKeyRange': flat(unregisterRange),
};

/** A call whose answer has no lists. */
function flat(call: (backend: ApiBackend, reader: RequestReader) => Promise<object>): UnaryCall {
  return async (backend, request) => named({ ...(await call(backend, readMessage(request))) });
}

function rows(items: readonly object[]): readonly Message[] {
  return items.map((item) => named({ ...item }));
}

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

async function membership(backend: ApiBackend): Promise<Message> {
  const { members, localRole, ...rest } = await describeMembership(backend);
  return {
    ...named(rest),
    Members: members.map((member) => ({ ...named({ ...member }), Role: ROLES[member.role] })),
    LocalRole: ROLES[localRole],
  };
}

async function placement(backend: ApiBackend): Promise<Message> {
  const { partitions, ...rest } = await describePlacement(backend);
  return {
    ...named(rest),
    Partitions: partitions.map(({ replicas, ...partition }) => ({
      ...named(partition),
      Replicas: replicas.map(({ endpoint, role }) => ({ Endpoint: endpoint, Role: REPLICA_ROLES[role] })),
    })),
  };
}

/** The same fields by the names that gRPC has for them; null is left out. */
export function named(fields: Readonly<Record<string, unknown>>): Message {
  const present = Object.entries(fields).filter(([, value]) => value !== null);
  return Object.fromEntries(
    present.map(([name, value]) => [name.charAt(0).toUpperCase() + name.slice(1), value]),
  );
}
