/** What each REST route and gRPC method needs. What has no rule here is refused. */

import type { Action } from './permissions.js';

export type Rule =
  /** Anybody, without credentials. */
  | 'open'
  /** Any user. */
  | 'user'
  /** Any user; each operation is then checked by its names (`guarded-backend.ts`). */
  | 'data'
  | Action;

/** The first pattern that matches counts. */
type Rules = readonly (readonly [RegExp, Rule])[];

const GET_RULES: Rules = [
  [/^\/(livez|readyz)$/, 'open'],
  [/^\/v1\/(cluster\/routing|ranges|access\/self)$/, 'user'],
  [/^\/(metrics|v1\/status|v1\/cluster\/health|v1\/dashboard\/(summary|metrics))?$/, 'monitoring:read'],
  [/^\/v1\/cluster\/(membership|members|placement(\/report|\/plan)?)$/, 'members:read'],
  [/^\/v1\/ranges\/plan$/, 'members:read'],
  [/^\/v1\/cluster\//, 'upgrades:read'],
  [/^\/v1\/retention$/, 'retention:read'],
  [/^\/v1\/access$/, 'permissions:read'],
  [/^\/v1\/backups(\/|$)/, 'backups:read'],
  [/^\/v1\/(kv\/snapshot-floor|kv\/watch|entities\/:name\/\*)$/, 'data'],
];

const CHANGE_RULES: Rules = [
  [/^\/v1\/(kv|locks|sequences|entities)\//, 'data'],
  [/^\/v1\/ask$/, 'machine:ask'],
  [/^\/v1\/cluster\/(change|transfer|leave|placement\/move)$/, 'members:write'],
  [/^\/v1\/(cluster\/replication-factor$|ranges\/)/, 'settings:write'],
  [/^\/v1\/cluster\//, 'upgrades:write'],
  [/^\/v1\/retention\/erase$/, 'retention:erase'],
  [/^\/v1\/retention\//, 'retention:write'],
  [/^\/v1\/access\/reload$/, 'permissions:write'],
  [/^\/v1\/backups(\/|$)/, 'backups:write'],
  [/^\/v1\/restore(\/|$)/, 'backups:restore'],
];

const GRPC_RULES: Rules = [
  [/^\/KeyValuer\/(Register|Remove)KeyRange$/, 'settings:write'],
  [/^\/(KeyValuer|Locker|Sequencer)\//, 'data'],
  [/^\/Cluster\/Get(Ranges|RoutingMetadata)$/, 'user'],
  [/^\/Cluster\/Get(Membership|Placement)$/, 'members:read'],
  [/^\/Cluster\/Leave$/, 'members:write'],
  [/^\/Cluster\/(SetReplicationFactor|SplitRange|MergeRanges)$/, 'settings:write'],
  [/^\/Backups\/Restore/, 'backups:restore'],
  [/^\/Backups\/(Get|List)/, 'backups:read'],
  [/^\/Backups\//, 'backups:write'],
  [/^\/grpc\.health\.v1\.Health\/Check$/, 'open'],
  [/^\/grpc\.health\.v1\.Health\/Watch$/, 'user'],
  [/^\/grpc\.reflection\.v1(alpha)?\.ServerReflection\//, 'user'],
];

/** @param route as it was registered, not as the request spells it. */
export function ruleOfRoute(method: string, route: string): Rule | undefined {
  return ruleIn(method === 'GET' || method === 'HEAD' ? GET_RULES : CHANGE_RULES, route);
}

export function ruleOfMethod(path: string): Rule | undefined {
  return ruleIn(GRPC_RULES, path);
}

/** Whether such requests change the cluster, and so are written to the audit log. */
export function isAudited(rule: Rule | undefined): rule is Action {
  return rule !== undefined && /:(write|restore|erase)$/.test(rule);
}

function ruleIn(rules: Rules, path: string): Rule | undefined {
  return rules.find(([pattern]) => pattern.test(path))?.[1];
}
