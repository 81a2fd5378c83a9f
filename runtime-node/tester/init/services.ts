/** The servers that a service needs, as far as the packages and files of its project show them. */

import { dependenciesOf, indirectDependencies } from './packages.js';
import type { Project } from './project.js';
import type { Variables } from './saved-variables.js';
import { namesInText, prismaSource, SERVERS, variablesFor, type Kind } from './variables.js';

export interface Service {
  /** The function of `wavetank/processes` that creates this server. */
  readonly maker: 'postgres' | 'redis' | 'valkey' | 'mailServer';
  readonly host: string;
  /** The variables by which the service reaches this server. */
  readonly env: Variables;
  /** A description of the evidence. */
  readonly why: string;
  /** Whether the service certainly needs this server. If false, the trial run must confirm that. */
  readonly isCertain: boolean;
}

export type Services = Readonly<Partial<Record<Kind, Service | undefined>>>;

/** The clients of each protocol. */
const CLIENTS: Readonly<Record<Kind, RegExp>> = {
  postgres:
    /^(pg|postgres|pg-promise|slonik|pg-boss|graphile-worker|@prisma\/adapter-pg|@fastify\/postgres|@mikro-orm\/postgresql)$/,
  redis: /^(redis|ioredis|iovalkey|@redis\/client|@fastify\/redis|@keyv\/redis|bull|bullmq|bee-queue)$/,
  mail: /^(nodemailer|emailjs)$/,
};
/** Queue libraries whose Lua scripts need more than the Redis model supports. */
const QUEUES = /^(bull|bullmq|bee-queue)$/;
const UNMODELLED = /^(mysql2?|mongodb|mongoose|amqplib|kafkajs|nats)$/;
const OTHER_DATABASES = {
  SQLite: /^(?:(?:better-)?sqlite3?|@libsql\/client)$/,
  MongoDB: /^mongo(?:db|ose)$/,
  MySQL: /^(?:mysql2?|mariadb)$/,
  'SQL Server': /^(?:mssql|sqlserver)$/,
};

export const WITHOUT_COMPARISON =
  'The comparison reads only Postgres, Valkey and Redis. With data in files or SQLite, the seeds still find crashes and hangs, and check your own `always`. Another server needs a model as a host';

/** The names of host variables that identify the kind of server unambiguously. */
const HOSTS: Readonly<Record<Kind, RegExp>> = {
  postgres: /(^|_)(POSTGRES(QL)?|PG)_?HOST$/,
  redis: /(REDIS|VALKEY)_HOST$/,
  mail: /(SMTP|MAIL)_HOST$/,
};
const IMAGES: Readonly<Record<Kind, RegExp>> = {
  postgres: /postgres|postgis|pgvector|timescale/,
  redis: /redis|valkey/,
  mail: /mailhog|mailpit|maildev|mailcatcher|smtp/,
};
const USUAL: Readonly<Record<Kind, Pick<Service, 'maker' | 'host'> & { readonly names: readonly string[] }>> =
  {
    // Postgres drivers read `PGHOST` and `PGUSER` themselves.
    postgres: { maker: 'postgres', host: 'db', names: ['DATABASE_URL', 'PGHOST', 'PGUSER'] },
    redis: { maker: 'redis', host: 'redis', names: ['REDIS_URL'] },
    mail: { maker: 'mailServer', host: 'mail', names: ['SMTP_HOST', 'SMTP_PORT'] },
  };

export function guessServices(project: Project): Services {
  const direct = dependenciesOf(project.manifest);
  const indirect = [...indirectDependencies(project.folder, project.manifest)];
  const saved = Object.entries({ ...project.examples, ...project.own });

  function guess(kind: Kind): Service | undefined {
    const client = direct.find((name) => CLIENTS[kind].test(name));
    if (client !== undefined) return serviceFor(project, kind, client);
    if (kind === 'postgres' && project.tested?.database !== undefined)
      return serviceFor(project, kind, 'the statements of the tests');
    if (kind === 'postgres' && prismaSource(project) !== undefined)
      return serviceFor(project, kind, 'the Prisma schema');
    const [brought, through] = indirect.find(([name]) => CLIENTS[kind].test(name)) ?? [];
    const hint =
      saved.find(
        ([name, value]) => SERVERS[kind].scheme.test(value) || (value !== '' && HOSTS[kind].test(name)),
      )?.[0] ?? (IMAGES[kind].test(project.compose.images.join()) ? 'the compose file' : undefined);
    const why = brought === undefined ? hint : `${brought} of ${through}`;
    // For Redis and SMTP, an indirect dependency alone is not enough: many frameworks include clients that stay unused.
    return why === undefined || (kind !== 'postgres' && hint === undefined)
      ? undefined
      : { ...serviceFor(project, kind, why), isCertain: false };
  }

  return { postgres: guess('postgres'), redis: guess('redis'), mail: guess('mail') };
}

/** @param read the variables that the service has read in a run. */
export function serviceFor(project: Project, kind: Kind, why: string, read: readonly string[] = []): Service {
  const { maker, host, names } = USUAL[kind];
  const { code, settings, own, examples, entry, manifest } = project;
  const named = [
    ...namesInText(`${code} ${settings}`),
    ...Object.keys({ ...own, ...examples, ...entry.start.env }),
    ...read,
  ];
  const env = variablesFor(project, kind, host, named);
  const hasAddress = Object.values(env).some((value) => value.includes(host));
  const hasQueue = kind === 'redis' && dependenciesOf(manifest).some((name) => QUEUES.test(name));
  return {
    maker: hasQueue ? 'valkey' : maker,
    host,
    env: hasAddress
      ? env
      : {
          ...variablesFor(project, kind, host, [
            ...names,
            ...(project.tested?.database ? ['PGDATABASE'] : []),
          ]),
          ...env,
        },
    why,
    isCertain: true,
  };
}

export function describeService({ maker, host, why, env }: Service): string {
  const what = {
    postgres: 'your installed Postgres',
    redis: 'a model',
    valkey: 'your installed Valkey or Redis',
    mailServer: 'a mail server',
  }[maker];
  return `${what} on the host "${host}", for ${why}, in ${Object.keys(env).join(', ')}`;
}

/** Names the databases of a project without Postgres that cannot be compared. */
export function otherDatabasesOf({ manifest, settings }: Project): readonly string[] {
  const names = [...dependenciesOf(manifest), ...(settings.match(/(?<=\bprovider *= *")\w+/g) ?? [])];
  if (names.some((name) => CLIENTS.postgres.test(name) || name === 'postgresql')) return [];
  return Object.entries(OTHER_DATABASES).flatMap(([database, client]) =>
    names.some((name) => client.test(name)) ? database : [],
  );
}

export function notesOnServices({ manifest }: Project): readonly string[] {
  return dependenciesOf(manifest)
    .filter((name) => UNMODELLED.test(name))
    .map(
      (name) =>
        `${name} reaches no real server: if the service uses it, add a model as a host, or use \`replace\``,
    );
}
