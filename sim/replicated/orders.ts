/** The simulated operator of a replicated state machine, and which disks a fault may take. */

import { progressOf } from '../../core/replicated/marks.js';
import type { Answer, Request } from '../../core/replicated/protocol.js';
import { restoreOwnRecords, type Stored } from '../../core/replicated/records.js';
import { nodeOf, type RosterMember } from '../../core/replicated/roster.js';
import type { ReplicatedState } from '../../core/replicated/state.js';
import type { Orders } from '../faults/operator.js';

export function simulatedMember(node: number, role: RosterMember['role'] = 'voter'): RosterMember {
  return { node, address: `node-${node}`, role };
}

type Disk = ReadonlyMap<string, Stored>;

/** @param states the last state of each node, also of one that is down. */
export function createOrders(
  states: Map<number, ReplicatedState>,
  diskOf: (node: number) => Disk | undefined,
): Orders<Request, Answer> {
  /** The members of older copies. They run until they hear of it. */
  const outdated = new Set<number>();
  return {
    toRequest: (wish) =>
      wish.type === 'Change'
        ? {
            change: {
              add: wish.add.map(({ node, role }) => simulatedMember(node, role)),
              promote: wish.promote,
              remove: wish.remove,
            },
          }
        : { handOver: true },
    hear: ({ type }) => (type === 'Retry' ? 'again' : type === 'Refused' ? 'refused' : 'done'),
    electorates(wishes) {
      const known = [...states.values()].filter(
        ({ raft, replica }) =>
          raft.durable.lastIndex > 1 && replica !== undefined && !outdated.has(raft.self),
      );
      if (known.length === 0) return [[0]];
      const withData = (member: number): number =>
        known.some(({ raft }) => raft.self === member) ? nodeOf(member) : 0;
      // A node that lags needs a majority of the configuration that it knows, so all of those count.
      const agreed = known
        .flatMap(({ raft: { configs, commit } }) =>
          configs.filter((_, i) => (configs[i + 1]?.index ?? Infinity) > commit),
        )
        .flatMap(({ config: { voters, outgoing } }) => [voters, outgoing])
        .map((voters) => voters.map(withData));
      const leaving = wishes.flatMap((wish) => (wish.type === 'Change' ? wish.remove : []));
      return [...agreed, ...agreed.map((voters) => voters.filter((node) => !leaving.includes(node)))].filter(
        (voters) => voters.length > 0,
      );
    },
    forgets(node, records) {
      if (records.size > 0) {
        const others = [...states.keys()].filter((other) => other !== node);
        const member = noticedMember(records as Disk, others.map(diskOf));
        if (member === undefined || !states.has(node)) return false;
        outdated.add(member);
      }
      return states.delete(node);
    },
  };
}

/** The member of an older copy, if all these disks show that it has written more. */
function noticedMember(copy: Disk, others: readonly (Disk | undefined)[]): number | undefined {
  const stored = [...copy].map(([key, value]) => ({ key, value })).sort((a, b) => (a.key < b.key ? -1 : 1));
  const { self, image, nextRecord } = restoreOwnRecords(stored);
  const progress = progressOf(image, nextRecord);
  const knowsMore = (disk: Disk | undefined): boolean => {
    const record = disk?.get('marks');
    return (
      record?.type === 'Marks' &&
      record.marks.some(({ member, reached }) => member === self?.member && reached > progress)
    );
  };
  return others.every(knowsMore) ? self?.member : undefined;
}
