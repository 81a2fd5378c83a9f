import { expect, it } from 'vitest';

import { clustersIn, viewMembers } from '../../../runtime-node/cli/cluster/member-view.js';
import type { NodeReport } from '../../../runtime-node/store/client/status-client.js';
import type { ServerStatus } from '../../../runtime-node/store/protocol/server-status.js';

interface Seen {
  readonly members: readonly number[];
  readonly connected: readonly number[];
  readonly version?: number;
  readonly cluster?: string;
}

function report(node: number, { members, connected, version = 1, cluster = 'ours' }: Seen): NodeReport {
  const status: Partial<ServerStatus> = {
    node,
    identity: { cluster, storage: '', phase: 'running', reason: '', missing: [] },
    membershipVersion: version,
    members: members.map((id) => ({
      node: id,
      address: '',
      role: 'voter',
      isConnected: connected.includes(id),
    })),
  };
  return { type: 'Reached', endpoint: `node-${node}`, status: status as ServerStatus };
}

function states(...reports: readonly NodeReport[]): Record<number, boolean> {
  return Object.fromEntries(viewMembers(reports).map(({ node, isConnected }) => [node, isConnected]));
}

it('the members are those of the newest list, and one connection suffices', () => {
  const behind = report(1, { members: [1, 2, 3], connected: [1, 3] });
  const ahead = report(2, { members: [1, 2, 3, 4], connected: [2], version: 2 });

  expect(states(behind, ahead)).toEqual({ 1: true, 2: true, 3: true, 4: false });
});

it('a node of another cluster does not stand for the member with its id', () => {
  const foreign = report(1, { members: [1], connected: [1], version: 0, cluster: 'other' });
  const member = report(2, { members: [1, 2, 3], connected: [2, 3] });

  expect(states(foreign, member)).toEqual({ 1: false, 2: true, 3: true });
  expect(clustersIn([foreign, member])).toEqual(['other', 'ours']);
});
