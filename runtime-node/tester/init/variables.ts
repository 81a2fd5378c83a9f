/**
 * Guesses the meaning of a variable from its name and from the form of a value that the project has for it, and chooses its value
 * for the test.
 */

import type { Project } from './project.js';
import type { Variables } from './saved-variables.js';

/** The servers that `init` can add. */
export const KINDS = ['postgres', 'redis', 'mail'] as const;
export type Kind = (typeof KINDS)[number];

interface Server {
  readonly port: number;
  readonly scheme: RegExp;
  /** The pattern that identifies this server in the name of an environment variable. */
  readonly word: string;
  readonly url: (address: string, login: Readonly<Record<'user' | 'name', string>>) => string;
}

export const SERVERS: Readonly<Record<Kind, Server>> = {
  postgres: {
    port: 5432,
    scheme: /^postgres(ql)?:\/\//,
    word: 'DATABASE|DB|POSTGRES(?:QL)?|PG(?:SQL)?|TYPEORM',
    url: (address, { user, name }) =>
      `postgres://${encodeURIComponent(user)}@${address}/${encodeURIComponent(name)}`,
  },
  redis: {
    port: 6379,
    scheme: /^rediss?:\/\//,
    word: 'REDIS|VALKEY',
    url: (address) => `redis://${address}`,
  },
  mail: {
    port: 25,
    scheme: /^smtps?:\/\//,
    word: 'SMTP|E?MAIL(?:ER)?',
    url: (address) => `smtp://${address}`,
  },
};

/** The host in the recorded addresses of the tests. */
export const ANY_HOST = 'host';
/** The variables by which a service chooses its settings. */
export const STAGE = /^(?:NODE_(?:CONFIG_)?ENV|(?:APP_)?ENV(?:IRONMENT)?|STAGE)$/;

const PARTS =
  'UR[LI]|DSN|CONNECTION_?(?:STRING|UR[LI])|HOST(?:NAME)?|PORT|USER(?:NAME)?|PASS(?:WORD)?|NAME|DATABASE|DB';
/** Matches the variables of other databases, whose names may also contain `DB` or `DATABASE`. */
const NO_POSTGRES = /REDIS|VALKEY|MONGO|MYSQL|MARIA|MSSQL|SQLITE|DYNAMO|INFLUX|COUCH|CLICKHOUSE|GEOIP/;
const SECRET = /SECRET|PASS(WORD|PHRASE)?(_|$)|TOKEN|KEY(S|_|$)|SALT|PEPPER|CREDENTIAL|DSN/;
/** A service that can use several databases has a variable that chooses one. */
const CHOOSES_DATABASE = new RegExp(
  `(^|_)(${SERVERS.postgres.word})_?(CLIENT|DIALECT|TYPE|DRIVER|ENGINE|CONNECTION|VENDOR|ADAPTER|PROVIDER)$`,
);
const POSTGRES_NAMES = ['postgres', 'postgresql', 'pg', 'pgsql'];
const OTHER_DATABASE = /^(better-)?(sqlite|mysql|mariadb|mssql)\d?$/;
/** The dummy value for secrets. It has 32 characters, which many services require. */
const PLACEHOLDER = 'only-for-this-test-0123456789abc';

export function namesInText(text: string): readonly string[] {
  return [...new Set(text.match(/\b[A-Z][A-Z\d_]{2,80}\b/g))];
}

/** A saved value that shows the variable's form. A developer's own is preferred to an example. */
function savedValue({ own, examples }: Project, name: string): string {
  return own[name] || (examples[name] ?? '');
}

/** The variables of a Prisma data source for Postgres. Undefined without such a source. */
export function prismaSource({ settings }: Project): readonly string[] | undefined {
  const source = /^datasource \w+ *\{[^}]*"postgres(ql)?"[^}]*\}/m.exec(settings)?.[0];
  return source === undefined ? undefined : namesInText(source);
}

/**
 * Picks the variables among `names` that select this kind of server or hold its address, and gives them values that lead to the
 * simulated host.
 */
export function variablesFor(
  project: Project,
  kind: Kind,
  host: string,
  names: readonly string[],
): Variables {
  const { port, scheme, word, url } = SERVERS[kind];
  const pattern = new RegExp(
    `(?:^|_)(?:${word})_?(?:(?:SERVER|DIRECT|WRITE|READ|MASTER|PRIMARY|REPLICA)_)?(${PARTS})$`,
  );
  const { database: login = { user: 'postgres', name: 'postgres' }, addresses = {} } = project.tested ?? {};
  const ofPrisma = prismaSource(project) ?? [];
  const valueOf = (name: string): string | undefined => {
    const saved = savedValue(project, name);
    const part = kind === 'postgres' && NO_POSTGRES.test(name) ? undefined : pattern.exec(name)?.[1];
    const address = `${host}:${port}`;
    if (scheme.test(addresses[name] ?? '')) return addresses[name]?.replace(`${ANY_HOST}:${port}`, address);
    if (scheme.test(saved) || (kind === 'postgres' && ofPrisma.includes(name))) return url(address, login);
    if (kind === 'postgres' && CHOOSES_DATABASE.test(name)) return postgresNameFor(project, name);
    if (isSwitch(kind, name)) return /^[01]$/.test(saved) ? '1' : 'true';
    // Skip a variable whose name does not refer to this server, or whose value is a URL with another scheme.
    if (part === undefined || /^(\w[\w+]*:\/\/|file:)/.test(saved)) return undefined;
    if (/^(UR|DSN|CONN)/.test(part))
      return /^[\w.-]+:\d+$/.test(saved) ? address : /^[\w.-]+$/.test(saved) ? host : url(address, login);
    if (part.startsWith('HOST')) return /:\d+$/.test(saved) ? address : host;
    if (part === 'PORT') return String(port);
    // The mail server offers a login and takes any, and a client refuses to send an empty one.
    if (kind === 'mail' && part.startsWith('USER')) return 'test@example.com';
    if (kind === 'mail' && part.startsWith('PASS')) return PLACEHOLDER;
    // What remains is a user, password or database name. Postgres takes any password, and the other servers need none of them.
    if (kind !== 'postgres') return undefined;
    return part.startsWith('PASS')
      ? 'postgres'
      : part.startsWith('USER')
        ? (addresses[name] ?? login.user)
        : login.name;
  };
  return Object.fromEntries(
    names.flatMap((name) => {
      const value = /^[A-Z]\w*$/.test(name) ? valueOf(name) : undefined;
      return value === undefined ? [] : [[name, value]];
    }),
  );
}

function isSwitch(kind: Kind, name: string): boolean {
  const { word } = SERVERS[kind];
  return new RegExp(`^((?:${word})_ENABLED?|(ENABLE|USE)_(?:${word}))$`).test(name);
}

/** Whether the variable is a flag that enables the use of this server, and the developer's own settings leave it off. */
export function isSwitchedOff({ own }: Project, kind: Kind, name: string): boolean {
  return isSwitch(kind, name) && !/^(1|true|yes|on)$/i.test(own[name] ?? '');
}

/**
 * The project's name for Postgres in a variable that chooses the database. Undefined unless a saved value shows that the variable
 * does so.
 */
function postgresNameFor(project: Project, name: string): string | undefined {
  const { compose, code, settings } = project;
  const saved = savedValue(project, name);
  // Collect every value of the variable, because a project may have a compose file for each database.
  const values = [saved, ...compose.environments.map((each) => each[name] ?? '')];
  const known = values.find((value) => POSTGRES_NAMES.includes(value));
  if (known !== undefined || !values.some((value) => OTHER_DATABASE.test(value))) return known;
  // A variable such as `DB_CLIENT` usually holds the name of the driver's package, so `pg` is tried first.
  const names = name.endsWith('CLIENT') ? ['pg', ...POSTGRES_NAMES] : POSTGRES_NAMES;
  return names.find((each) => new RegExp(`['"]${each}['"]`).test(`${code} ${settings}`)) ?? names[0];
}

/** Whether the service may take its own port from this variable. */
export function isOwnPort(name: string): boolean {
  const others = [...KINDS.map((kind) => SERVERS[kind].word), NO_POSTGRES.source].join('|');
  return (
    /^([A-Z\d_]+_)?PORT$/.test(name) &&
    !new RegExp(
      `(^|_)(${others}|CACHE|QUEUE|AMQP|RABBIT(MQ)?|KAFKA|S3|MINIO|LDAP|IMAP|PROXY|METRICS|PROMETHEUS|OTEL|DEBUG|GRPC|HTTPS|SSL|CLIENT|FRONTEND)_`,
    ).test(name)
  );
}

/** Whether the variable holds a Redis user or password. The test must not set it, because its Redis has no password and refuses a login. */
export function isRedisLogin(name: string): boolean {
  return new RegExp(`(^|_)(${SERVERS.redis.word})_?(USER(NAME)?|PASS(WORD)?)$`).test(name);
}

/** A value for a variable that the service lacks: a placeholder for a secret, or else the project's example. */
export function exampleValue({ examples }: Project, name: string): string | undefined {
  const example = examples[name] ?? '';
  if (SECRET.test(name) && !/^(\d{1,6}[a-z]{0,7}|true|false)$/.test(example))
    return /_(UR[LI]|DSN|FILE|PATH)$|^DSN$/.test(name) ? undefined : PLACEHOLDER;
  // Do not copy an example that is a URL with credentials, or that refers to another variable.
  return example === '' || /\/\/[^/]*@|\$[\w{]/.test(example) ? undefined : example;
}

/** Whether this text occurs only in a private file such as `.env`, so that it must not be written to a file that is committed. */
export function isPrivate(
  { ownText, code, settings, composeText, examples }: Project,
  text: string,
): boolean {
  const has = (all: string): boolean => all.toLowerCase().includes(text.toLowerCase());
  return has(ownText) && ![code, settings, composeText, ...Object.values(examples)].some(has);
}

export function isSecret(name: string): boolean {
  return SECRET.test(name);
}
