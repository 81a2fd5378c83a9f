/** The endpoints for key ranges and placement. The embedded node calls them without HTTP. */

import { needs, needsWithAdminKey, type RouteTable } from '../../service/security/routes.js';
import { named, placementMessage, rangeMapMessage } from '../grpc/messages/cluster.js';
import { describeAnswer, moveReplica, statusOf } from '../service/cluster.js';
import { reportPlacement } from '../service/placement-report.js';
import { describePlacement, type PlacementBackend } from '../service/placement.js';
import {
  mergeRanges,
  planRanges,
  rangeMap,
  registerRange,
  splitRange,
  unregisterRange,
} from '../service/ranges.js';
import { setReplicationFactor } from '../service/replication-factor.js';
import { admin, type AdminHandlers, type Endpoint } from './endpoint.js';

const CHANGE = {
  status: ({ success, status }: { readonly success: boolean; readonly status: string }): number =>
    success ? 200 : status === 'InvalidInput' ? 400 : 409,
  message: named,
};

export const PARTITIONING_ENDPOINTS: RouteTable<Endpoint & AdminHandlers<PlacementBackend>> = {
  'GET /v1/ranges': {
    grpc: '/Cluster/GetRanges',
    ...needs('user'),
    ...admin('query', rangeMap, { message: rangeMapMessage, dependsOnCaller: true }),
  },
  'GET /v1/ranges/plan': {
    ...needs('members:read'),
    ...admin('query', planRanges, { status: CHANGE.status }),
  },
  'POST /v1/ranges/register': {
    grpc: '/KeyValuer/RegisterKeyRange',
    ...needsWithAdminKey('settings:write'),
    ...admin('body', registerRange, CHANGE),
  },
  'POST /v1/ranges/unregister': {
    grpc: '/KeyValuer/RemoveKeyRange',
    ...needsWithAdminKey('settings:write'),
    ...admin('body', unregisterRange, CHANGE),
  },
  'POST /v1/ranges/split': {
    grpc: '/Cluster/SplitRange',
    ...needsWithAdminKey('settings:write'),
    ...admin('body', splitRange, CHANGE),
  },
  'POST /v1/ranges/merge': {
    grpc: '/Cluster/MergeRanges',
    ...needsWithAdminKey('settings:write'),
    ...admin('query', mergeRanges, CHANGE),
  },
  'GET /v1/cluster/placement': {
    grpc: '/Cluster/GetPlacement',
    ...needs('members:read'),
    ...admin('query', describePlacement, { message: placementMessage }),
  },
  'GET /v1/cluster/placement/report': { ...needs('members:read'), ...report(false) },
  'GET /v1/cluster/placement/plan': { ...needs('members:read'), ...report(true) },
  'POST /v1/cluster/placement/move': {
    ...needsWithAdminKey('members:write'),
    ...admin('body', moveReplica, { status: statusOf }),
  },
  'POST /v1/cluster/replication-factor': {
    grpc: '/Cluster/SetReplicationFactor',
    ...needsWithAdminKey('settings:write'),
    ...admin('body', setReplicationFactor, {
      status: ({ success }) => (success ? 200 : 409),
      message: named,
    }),
  },
};

function report(isDryRun: boolean): AdminHandlers<PlacementBackend> {
  return admin(
    'query',
    async (backend: PlacementBackend) => {
      const answer = await reportPlacement(backend, isDryRun);
      return 'outcome' in answer ? describeAnswer(answer) : answer;
    },
    { status: (answer) => ('outcome' in answer ? statusOf(answer) : 200) },
  );
}
