/**
 * The table of endpoints. A row has everything about one endpoint: its method and path, its gRPC name, its permission,
 * whether it needs the admin key, and how it is read and answered. The REST and gRPC servers, the batch streams, the
 * access checks and the reference are all made from these rows.
 */

import { DATA_ROUTE } from '../../service/http/body.js';
import { ACCESS_ROUTES } from '../../service/security/access-routes.js';
import { needs, needsWithAdminKey, type RouteTable } from '../../service/security/routes.js';
import { leaveMessage, membershipMessage, routingMessage } from '../grpc/messages/cluster.js';
import { askEntityRoute, entityQueryRoute, readEntityRoute } from '../rest/entities.js';
import { joinedCallsRoute } from '../rest/joined-calls.js';
import * as members from '../rest/members.js';
import * as monitoring from '../rest/monitoring.js';
import * as retention from '../rest/retention.js';
import { subscriptionStreamRoute } from '../rest/subscription-stream.js';
import { eventSourceRoute, watchRoute } from '../rest/watch-route.js';
import { describeMembership } from '../service/cluster.js';
import { leave, LEAVE_STATUS } from '../service/leave.js';
import { routingMap } from '../service/routing.js';
import { BACKUP_ENDPOINTS } from './backups.js';
import { DATA_ENDPOINTS } from './data.js';
import { admin, type Endpoint, type GrpcMethod } from './endpoint.js';
import { PARTITIONING_ENDPOINTS } from './partitioning.js';
import * as outboxes from '../rest/outboxes.js';
import { mayStopRoute } from '../rest/may-stop.js';

export const ENDPOINTS: RouteTable<Endpoint> = {
  ...DATA_ENDPOINTS,
  ...PARTITIONING_ENDPOINTS,
  ...BACKUP_ENDPOINTS,
  ...ACCESS_ROUTES,

  'POST /v1/calls': { ...needs('data'), rest: joinedCallsRoute(DATA_ENDPOINTS) },
  'POST /v1/kv/watch': { grpc: '/KeyValuer/Watch', ...needs('data'), rest: watchRoute },
  'GET /v1/kv/watch': { ...needs('data'), rest: eventSourceRoute, options: { exposeHeadRoute: false } },
  'POST /v1/entities/:name/*': { ...needs('data'), rest: askEntityRoute, options: DATA_ROUTE },
  'GET /v1/entities/:name/*': { ...needs('data'), rest: readEntityRoute },
  'GET /v1/entity-events': { ...needs('data'), rest: entityQueryRoute('/v1/entity-events') },
  'POST /v1/entity-events': { ...needs('data'), rest: subscriptionStreamRoute },
  'GET /v1/entity-ids': { ...needs('data'), rest: entityQueryRoute('/v1/entity-ids') },
  'GET /v1/workflow-runs': { ...needs('data'), rest: entityQueryRoute('/v1/workflow-runs') },
  'GET /v1/workflow-run': { ...needs('data'), rest: entityQueryRoute('/v1/workflow-run') },
  'GET /v1/outboxes/stuck': { ...needs('outboxes:read'), rest: outboxes.stuckRoute },
  'POST /v1/outboxes/retry': { ...needsWithAdminKey('outboxes:write'), rest: outboxes.changeRoute('retry') },
  'POST /v1/outboxes/drop': { ...needsWithAdminKey('outboxes:write'), rest: outboxes.changeRoute('drop') },

  'GET /livez': { ...needs('open'), rest: monitoring.liveRoute },
  'GET /readyz': { ...needs('open'), rest: monitoring.readyRoute },
  'GET /v1/cluster/may-stop': { ...needs('open'), rest: mayStopRoute },
  'GET /': { ...needs('monitoring:read'), rest: monitoring.pageRoute },
  'GET /metrics': { ...needs('monitoring:read'), rest: monitoring.metricsRoute },
  'GET /v1/status': { ...needs('monitoring:read'), ...admin('query', (backend) => backend.status()) },
  'GET /v1/cluster/health': { ...needs('monitoring:read'), rest: monitoring.healthRoute },
  'GET /v1/dashboard/summary': { ...needs('monitoring:read'), ...admin('query', monitoring.summaryOf) },
  'GET /v1/dashboard/metrics': { ...needs('monitoring:read'), rest: monitoring.metricRowsRoute },

  'GET /v1/cluster/routing': {
    grpc: '/Cluster/GetRoutingMetadata',
    ...needs('user'),
    ...admin('query', routingMap, { message: routingMessage, dependsOnCaller: true }),
  },
  'GET /v1/cluster/membership': {
    grpc: '/Cluster/GetMembership',
    ...needs('members:read'),
    ...admin('query', describeMembership, { message: membershipMessage }),
  },
  'POST /v1/cluster/leave': {
    grpc: '/Cluster/Leave',
    ...needsWithAdminKey('members:write'),
    ...admin('query', leave, { status: ({ outcome }) => LEAVE_STATUS[outcome], message: leaveMessage }),
  },
  'GET /v1/cluster/members': { ...needs('members:read'), rest: members.listRoute },
  'POST /v1/cluster/change': { ...needsWithAdminKey('members:write'), rest: members.changeRoute },
  'POST /v1/cluster/transfer': { ...needsWithAdminKey('members:write'), rest: members.transferRoute },
  'GET /v1/cluster/upgrade': { ...needs('upgrades:read'), rest: members.upgradeRoute },
  'POST /v1/cluster/upgrade/finalize': {
    ...needsWithAdminKey('upgrades:write'),
    rest: members.finalizeRoute,
  },

  'GET /v1/retention': { ...needs('retention:read'), rest: retention.listRoute },
  'POST /v1/retention/set': { ...needsWithAdminKey('retention:write'), rest: retention.setRoute },
  'POST /v1/retention/remove': { ...needsWithAdminKey('retention:write'), rest: retention.removeRoute },
  'POST /v1/retention/compact': { ...needsWithAdminKey('retention:write'), rest: retention.compactRoute },
  'POST /v1/retention/erase': { ...needsWithAdminKey('retention:erase'), rest: retention.eraseRoute },
};

/** The streams and the standard services, which have no REST route. */
const GRPC_ONLY: Readonly<Record<string, GrpcMethod>> = {
  '/KeyValuer/GetByRangeStream': { ...needs('data'), operation: 'Scan' },
  '/KeyValuer/BatchClientKeyValueRequests': needs('data'),
  '/Locker/BatchClientLockRequests': needs('data'),
  '/grpc.health.v1.Health/Check': needs('open'),
  '/grpc.health.v1.Health/Watch': needs('user'),
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': needs('user'),
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': needs('user'),
};

/** All gRPC methods, by path. */
export const GRPC_METHODS: ReadonlyMap<string, GrpcMethod> = new Map([
  ...Object.values(ENDPOINTS).flatMap((row) => (row.grpc === undefined ? [] : [[row.grpc, row] as const])),
  ...Object.entries(GRPC_ONLY),
]);
