/** Permissions: how they are written (`keys:read,write:app/`), and what a list of them allows. */

/** The actions of each service. */
export const SERVICES = {
  keys: ['read', 'write', 'watch'],
  locks: ['read', 'write'],
  sequences: ['read', 'write', 'manage'],
  entities: ['read', 'write'],
  authorize: ['skip'],
  outboxes: ['read', 'write'],
  scripts: ['run'],
  holds: ['read', 'write'],
  machine: ['ask'],
  monitoring: ['read'],
  members: ['read', 'write'],
  permissions: ['read', 'write'],
  settings: ['write'],
  backups: ['read', 'write', 'restore'],
  retention: ['read', 'write', 'erase'],
  upgrades: ['read', 'write'],
} as const;

export type Service = keyof typeof SERVICES;
/** One action of one service. */
export type Action = { [S in Service]: `${S}:${(typeof SERVICES)[S][number]}` }[Service];

/** Who may use a route or a gRPC method. */
export type Rule =
  /** Anybody, without credentials. */
  | 'open'
  /** Any user. */
  | 'user'
  /** Any user; the permission of each operation is then checked for its names. */
  | 'data'
  | Action;

export interface Permission {
  readonly actions: readonly Action[];
  /** The permission covers the names that begin with this prefix. Empty for all names. */
  readonly prefix: string;
}

/** For each allowed action, the prefixes of the names on which it is allowed. */
export type Grants = ReadonlyMap<Action, readonly string[]>;

const WITH_PREFIX: readonly string[] = [
  'keys',
  'locks',
  'sequences',
  'entities',
  'authorize',
] satisfies Service[];

export const ALL_ACTIONS: readonly Action[] = Object.entries(SERVICES).flatMap(([service, actions]) =>
  actions.map((action) => `${service}:${action}` as Action),
);

/** Parses `SERVICE:ACTIONS[:PREFIX]`, or `*` for everything. @returns a description of the problem if the text is invalid. */
export function parsePermission(text: string): Permission | string {
  if (text === '*') return { actions: ALL_ACTIONS, prefix: '' };
  const wrong = (why: string): string => `${JSON.stringify(text)} is no permission: ${why}`;
  const [first = '', second = '', ...rest] = text.split(':');
  const [service, prefix] = [first.trim().toLowerCase(), rest.join(':')];
  if (!Object.hasOwn(SERVICES, service))
    return wrong(
      `write SERVICE:ACTIONS[:PREFIX] with one of the services ${Object.keys(SERVICES).join(', ')}`,
    );
  const known: readonly string[] = SERVICES[service as Service];
  const named = second.trim() === '*' ? known : second.split(',').map((name) => name.trim().toLowerCase());
  if (!named.every((action) => known.includes(action)))
    return wrong(`after "${service}:" come some of the actions ${known.join(',')}, or *`);
  if (rest.length > 0 && !WITH_PREFIX.includes(service))
    return wrong(`only ${WITH_PREFIX.join(', ')} take a prefix`);
  // An unset variable in a shell script must not grant everything.
  if (rest.length > 0 && prefix === '')
    return wrong('the prefix is empty: for all names, leave out the last colon');
  if (prefix.endsWith('*')) return wrong('a prefix is no pattern: leave out the *');
  if (!prefix.isWellFormed()) return wrong('the prefix is not valid Unicode');
  return { actions: named.map((action) => `${service}:${action}` as Action), prefix };
}

export function grantsOf(permissions: readonly Permission[]): Grants {
  const grants = new Map<Action, readonly string[]>();
  for (const { actions, prefix } of permissions)
    for (const action of actions) grants.set(action, [...(grants.get(action) ?? []), prefix]);
  return grants;
}

/** @param name a name or a prefix of names; undefined asks whether the action is allowed for any name. */
export function allows(grants: Grants, action: Action, name?: string): boolean {
  return grants.get(action)?.some((prefix) => name === undefined || name.startsWith(prefix)) === true;
}

/** Whether such requests change the cluster, and so are written to the audit log. */
export function isAudited(rule: Rule | undefined): rule is Action {
  return rule !== undefined && /:(write|restore|erase)$/.test(rule);
}
