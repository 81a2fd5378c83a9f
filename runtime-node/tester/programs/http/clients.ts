/** `httpClients`: the built-in workload for an HTTP service, which runs as one more host. */

import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import type { ClientsPlan } from '../../../../sim/tester/processes/clients.js';
import { suggest } from '../../../../sim/scenario/shape.js';
import { reasonOf } from '../../../adapter/support/reason.js';
import { readLogin } from '../../comparison/login.js';
import { isPrefix, withPrefix } from '../../comparison/prefix.js';
import { RECORDED, requestsOfSeed } from '../../comparison/recorded-load.js';
import { DEFAULT_TRIALS, MAX_KEYS, type ComparisonOptions, type Target } from '../../comparison/settings.js';
import { withMockHeaders } from '../../requests/mocks.js';
import { readRequestFile } from '../../requests/read.js';
import { realPathOf } from '../loading-options.js';
import { codeAt, type Bundle } from '../loader/code.js';
import { isListOf, isRecordOf } from '../option-rules.js';
import { programOf, type Program } from '../program.js';
import { Driver } from './driver.js';
import { drawRequests, type RequestSource } from './requests.js';

type Requests = Readonly<Record<string, RequestSource>>;

/** The argument of `httpClients`. */
export interface HttpClientsOptions {
  /** The base URL, such as `http://server:3000`, where `server` is a key of `processes`. Given a list, each request draws one. */
  readonly url: string | readonly string[];
  /**
   * The requests, by name. The clients draw among them while the faults last. Afterwards each must get a status below 500 again,
   * and not 429 unless it expects that. Required unless `recorded` is given.
   */
  readonly requests?: Requests;
  /**
   * A file of recorded requests: a path from the working directory, or a file URL. Before the seeds run, they are overlapped and
   * interrupted, and their effects are compared with those in order. Without `requests`, the seeds send the recorded requests too.
   */
  readonly recorded?: string | URL;
  /** Is put before each recorded path that lacks it, such as `/api`. Or one for each recorded route, where `*` stands for all others. */
  readonly prefix?: string | Readonly<Record<string, string>>;
  /**
   * A login for all recorded requests, if the tests had a mock. `requests` are written like lines of the request file, and are sent
   * first. The recorded requests then get their cookies, and the `headers`, which can have links such as `Bearer {{token}}`.
   */
  readonly login?: {
    readonly requests?: readonly Readonly<Record<string, unknown>>[];
    readonly headers?: Readonly<Record<string, string>>;
  };
  /** With only recorded requests, the service counts as up if this path gets a status below 500. Default: a recorded GET, or else `/`. */
  readonly healthPath?: string;
  /** The recorded routes that are known not to replay, each with its reason. Any other makes the verdict `unknown`. */
  readonly notReplayed?: Readonly<Record<string, string>>;
  /**
   * Whether to compare overlapping and interrupted requests with those in order, before the seeds run. If it is given, `setup` and
   * `requests` are compared too. `trials` limits the comparison, by default to 2,000.
   */
  readonly compare?: boolean | { readonly trials?: number };
  /** The routes of outside services on which the comparison counts equal calls as one, such as `agent POST /drop`. */
  readonly idempotent?: readonly string[];
  /**
   * What the comparison leaves out: a table (`audit`, `billing.audit`), a column (`users.last_seen`), keys of Valkey (`cache:*`),
   * all data of a Valkey host or an outside service (`mail`), or the calls to one route (`payments POST /receipts`). `*` matches
   * any text. With several hosts of Postgres, the host comes first: `db.audit`.
   */
  readonly ignore?: readonly string[];
  /** Requests that each client sends first, in order. Each is repeated until it gets a status below 500. */
  readonly setup?: Requests;
  /** Sent last, when the service answers again and no other request is open. */
  readonly final?: Requests;
  /** How many clients send at once. Default 3. */
  readonly clients?: number;
  /** Whether a client has several open requests in some seeds: two, as from two tabs, or a burst. Default: true, unless `clients` is 1. */
  readonly overlap?: boolean;
  /** How often a request is retried after no answer, or after a status of 500 or above. Default 0. */
  readonly retries?: number;
  /** How long an attempt may take. Default: twice `paceMs`. */
  readonly timeoutMs?: number;
  /**
   * A status of 500 or above in a run without faults fails, unless the request expects it, the recording has it for that route, or
   * `notReplayed` lists the route. Requests that overlap may get 503.
   * `'allow'` says that the service may answer so anyway.
   */
  readonly serverErrors?: 'fail' | 'allow';
  /** The faults that may be injected on the clients' host. Default: `['network']`. */
  readonly faults?: readonly 'network'[];
}

const HERE = fileURLToPath(import.meta.url);
const RANGES = { clients: [1, 64], retries: [0, 20], timeoutMs: [1, 3_600_000] } as const;
const SERVER_ERRORS = ['fail', 'allow'];
const OF_RECORDED = ['prefix', 'login', 'healthPath', 'notReplayed'] as const;
const OF_COMPARISON = ['ignore', 'idempotent'] as const;
const OPTIONS = [
  'url',
  'requests',
  'recorded',
  ...OF_RECORDED,
  'compare',
  ...OF_COMPARISON,
  'setup',
  'final',
  'overlap',
  'serverErrors',
  'faults',
  ...Object.keys(RANGES),
];

const REMOVED = ['strict', 'failOn'];

const MAX_TRIALS = 10_000_000;

type Settled = Omit<HttpClientsOptions, 'login'> &
  Pick<ClientsPlan, 'waitsForStart'> &
  Pick<ComparisonOptions, 'recording' | 'login'>;

const givenOptions = new WeakMap<object, HttpClientsOptions>();
const optionsOf = new WeakMap<Bundle, Settled>();

/**
 * Concurrent HTTP clients, as a host for `processes`. A check's `exchanges` has each request with its answer, and `judge` gets their
 * history. The run fails unless the service answers again after the faults.
 *
 * @throws TypeError that says what is wrong with an option.
 */
export function httpClients(options: HttpClientsOptions): Program {
  return clientsHost(options, true);
}

/**
 * Like `httpClients`, for a tool that only checks whether a service starts. These clients begin at once, and the first exception
 * ends the run.
 */
export function clientsWithShortTimeout(options: HttpClientsOptions): Program {
  return clientsHost(options, false);
}

function clientsHost(options: HttpClientsOptions, waitsForStart: boolean): Program {
  const problem = problemWith({ ...options });
  if (problem !== undefined) throw new TypeError(`httpClients: ${problem}`);
  const code = codeAt(join(HERE, '..', `sender${extname(HERE)}`));
  const recording =
    options.recorded === undefined
      ? undefined
      : withPrefix(readRequestFile(realPathOf(options.recorded)), options.prefix);
  const login = options.login === undefined ? undefined : readLogin(options.login);
  givenOptions.set(code, options);
  optionsOf.set(code, { ...options, waitsForStart, recording, login });
  return programOf(code, { faults: options.faults ?? ['network'] });
}

export function clientOptionsOf({ bundle }: Program): HttpClientsOptions | undefined {
  return givenOptions.get(bundle);
}

/** The plan of the HTTP clients among the programs; undefined if no host has `httpClients`. @throws TypeError */
export function clientsAmong(
  processes: Readonly<Record<string, Program>>,
  paceMs: number,
  postgres: readonly number[],
): (ClientsPlan & { readonly comparison: ComparisonOptions }) | undefined {
  const names = Object.keys(processes);
  const [host, second] = Object.values(processes).filter(({ bundle }) => optionsOf.has(bundle));
  const options = host && optionsOf.get(host.bundle);
  if (host === undefined || options === undefined) return undefined;
  if (second !== undefined)
    throw new TypeError('only one host can have httpClients. Raise its `clients`, or give `url` a list');
  if (host.options.faults?.every((fault) => fault === 'network') !== true)
    throw new TypeError("httpClients: faults must be ['network'] or []");
  const node = Object.values(processes).indexOf(host) + 1;
  const targets = [options.url].flat().map((url): Target => {
    const { hostname, origin, pathname } = new URL(url);
    const others = names.filter((_, place) => place + 1 !== node);
    if (!others.includes(hostname))
      throw new TypeError(
        `httpClients: ${url} names no other host. In place of "${hostname}", write the key of the service in \`processes\`: ${others.join(', ')}`,
      );
    return { node: names.indexOf(hostname) + 1, origin, prefix: pathname.replace(/\/$/, '') };
  });
  const { clients = 3, retries = 0, timeoutMs = 2 * paceMs, setup = {}, requests, final = {} } = options;
  const { login, notReplayed = {}, compare, ignore = [] } = options;
  const stubs = Object.values(processes).flatMap((each) => each.options.recordedStubs ?? []);
  const recording = options.recording && withMockHeaders(options.recording, stubs);
  const replayed = requests === undefined ? recording : undefined;
  const named = {
    setup: Object.entries(setup),
    requests: Object.entries(requests ?? { [RECORDED]: [] }),
    final: Object.entries(final),
  };
  const settings = {
    node,
    targets,
    paceMs,
    retries,
    timeoutMs,
    recorded: replayed && { file: replayed, postgres, login, healthPath: options.healthPath, notReplayed },
    ...named,
  };
  const groups = new Map<string, 'setup' | 'requests' | 'final'>();
  for (const group of ['setup', 'requests', 'final'] as const)
    for (const [name] of named[group]) if (groups.get(name) !== 'requests') groups.set(name, group);
  const { serverErrors = 'fail', overlap = clients > 1, waitsForStart } = options;
  return {
    node,
    count: clients,
    groups,
    serverErrors,
    targets: targets.map((target) => target.node),
    overlaps: overlap,
    waitsForStart,
    ...(replayed && {
      epochOf: (seed) => requestsOfSeed(replayed, seed).findLast(({ atMs = -1 }) => atMs >= 0)?.atMs,
    }),
    comparison: {
      targets,
      timeoutMs,
      setup: named.setup,
      requests: named.requests,
      recording,
      login,
      notReplayed,
      sources: [
        ...(recording !== undefined && compare !== false ? (['recorded'] as const) : []),
        ...(requests !== undefined && (compare ?? false) !== false ? (['requests'] as const) : []),
      ],
      ignore,
      idempotent: options.idempotent ?? [],
      isBrief: !waitsForStart,
      trials: (typeof compare === 'object' ? compare.trials : undefined) ?? DEFAULT_TRIALS,
      maxKeys: MAX_KEYS,
    },
    start: (...run) => new Driver(settings, ...run).work(),
    poll: (...run) => new Driver(settings, ...run).poll(),
  };
}

function problemWith(options: HttpClientsOptions): string | undefined {
  const removed = REMOVED.filter((name) => Object.hasOwn(options, name)).map((name) => `\`${name}\``);
  if (removed.length > 0)
    return (
      `delete ${removed.join(' and ')} from its options. Since Wavetank 0.8.0, all that \`init\` asked for with ` +
      `${removed.length > 1 ? 'them' : 'that'} fails by default, and a warning cannot be raised to a failure`
    );
  const stray = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (stray !== undefined) return `there is no option "${stray}". ${suggest(stray, OPTIONS)}`;
  const urls = [options.url].flat();
  if (urls.length === 0 || !urls.every((url) => /^https?:\/\/[^@?#]+$/.test(url) && URL.canParse(url)))
    return `url is ${inspect(options.url)}, but must be like 'http://server:3000', without a query or a password`;
  for (const [name, [least, most]] of Object.entries(RANGES)) {
    const value = options[name as keyof typeof RANGES] ?? least;
    if (!Number.isInteger(value) || value < least || value > most)
      return `${name} is ${inspect(value)}, but must be a whole number from ${least} to ${most}`;
  }
  const { setup = {}, requests, final = {}, serverErrors = 'fail' } = options;
  if (typeof (options.overlap ?? true) !== 'boolean')
    return `overlap is ${inspect(options.overlap)}, but must be true or false`;
  if (!SERVER_ERRORS.includes(serverErrors))
    return `serverErrors is ${inspect(serverErrors)}, but must be 'fail' or 'allow'. Delete it, so that a status from 500 without a fault fails, or write 'allow'`;
  for (const [group, all] of Object.entries({ setup, requests, final })) {
    if (all === undefined && options.recorded !== undefined) continue;
    if (
      all === undefined ||
      Object(all) !== all ||
      Array.isArray(all) ||
      (group === 'requests' && Object.keys(all).length === 0)
    )
      return `${group} must have requests by name, such as { list: { path: '/items' } }`;
    for (const [name, source] of Object.entries(all)) {
      try {
        if (typeof source !== 'function')
          drawRequests(name, source, { client: 1, unique: '', random: () => 1, successes: new Map() });
      } catch (error) {
        return `${group}.${name}: ${reasonOf(error)}`;
      }
    }
  }
  return problemWithRecorded(options) ?? problemWithComparison(options);
}

function problemWithRecorded(options: HttpClientsOptions): string | undefined {
  const { recorded, prefix = '', healthPath, notReplayed = {} } = options;
  const idle = OF_RECORDED.find((name) => options[name] !== undefined);
  if (recorded === undefined && idle !== undefined)
    return `${idle} applies to recorded requests. Add \`recorded\`, or leave it out`;
  if (healthPath !== undefined && (typeof healthPath !== 'string' || !/^\/[^\s{}]*$/.test(healthPath)))
    return `healthPath is ${inspect(healthPath)}, but must be like '/health'`;
  if (healthPath !== undefined && options.requests !== undefined)
    return 'healthPath has no effect, because `requests` show whether the service is up. Leave it out';
  if (!isPrefix(prefix) && !isRecordOf(isPrefix)(prefix))
    return `prefix is ${inspect(prefix)}, but must be like '/api' or { '*': '/api', 'GET /health': '' }, without a slash at the end`;
  return isRecordOf((reason) => typeof reason === 'string' && reason.trim() !== '')(notReplayed)
    ? undefined
    : `notReplayed is ${inspect(notReplayed)}, but must have a reason for each route, such as { 'POST /photos': 'it needs S3' }`;
}

function problemWithComparison(options: HttpClientsOptions): string | undefined {
  const { recorded, compare, ignore = [], idempotent = [] } = options;
  const areNames = isListOf((name) => typeof name === 'string' && name.trim() !== '');
  if (
    recorded !== undefined &&
    !((typeof recorded === 'string' && recorded !== '') || String(recorded).startsWith('file:'))
  )
    return `recorded is ${inspect(recorded)}, but must be the path or URL of a file such as 'wavetank.requests.jsonl'`;
  const { trials = DEFAULT_TRIALS, ...strays } = Object(compare) as { readonly trials?: number };
  const isBudget =
    Number.isInteger(trials) && trials >= 1 && trials <= MAX_TRIALS && Object.keys(strays).length === 0;
  if (
    !['undefined', 'boolean', 'object'].includes(typeof compare) ||
    (compare as unknown) === null ||
    !isBudget
  )
    return `compare is ${inspect(compare)}, but must be true, false or { trials: N }, with a whole number from 1 to ${MAX_TRIALS}`;
  if (!areNames(ignore))
    return `ignore is ${inspect(ignore)}, but must be a list such as ['audit_log', 'users.last_seen', 'cache:*']`;
  if (!areNames(idempotent) || !idempotent.every((name) => /^\S+ [A-Z]+ \/\S*$/.test(name)))
    return `idempotent is ${inspect(idempotent)}, but must list hosts with their routes, such as ['agent POST /drop']`;
  const given = OF_COMPARISON.find((name) => options[name] !== undefined);
  return given !== undefined && recorded === undefined && compare === undefined
    ? `${given} is an option of the comparison, which is off. Add \`recorded\` or \`compare: true\``
    : undefined;
}
