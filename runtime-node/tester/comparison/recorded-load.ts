/**
 * The workload of a sweep's seeds if `httpClients` has only recorded requests. Each seed picks one recorded sequence and a
 * request at which to begin, and loads the tables that were recorded before that request. Each client then sends the rest of the
 * sequence in a loop, and fills the links (`{{…}}`) in the requests from its own earlier answers.
 */

import type { HostWorld } from '../../../sim/tester/processes/clients.js';
import { finding, type Finding } from '../../../sim/system/findings/finding.js';
import { drawOne, streamOf } from '../../../sim/world/chance.js';
import type { Prepared } from '../programs/http/requests.js';
import type { Result } from '../programs/http/sender.js';
import type { RecordedRequest, RequestFile } from '../requests/format.js';
import { fillLinks, type Answer } from '../requests/links.js';
import { structureOf } from './json.js';
import { headersAfter, loggedIn, type Headers, type Login } from './login.js';
import { Questions, StateError } from './questions.js';
import { shouldWrite, wasAccepted } from './replay.js';
import { routeOf } from './routes.js';
import { runScript, type Script } from './script.js';
import { LOGIN, withOtherKey } from './steps.js';
import { Tables } from './tables.js';

/** The name that all recorded requests have in reports and in the `watch` option of `defineProcesses`. */
export const RECORDED = 'recorded';

/** The maximum number of answers that a client keeps to fill the links (`{{…}}`) of its later requests. */
const MAX_ANSWERS = 200;

/** The classes of SQLSTATE for wrong data, a violated constraint, a wrong statement and an error of PL/pgSQL. */
const PERMANENT_CLASSES = new Set(['22', '23', '42', 'P0']);

const UNIQUE_FIELDS = /("(?:e-?mail|user_?name|slug|sku)"\s*:\s*")([^"\\]+)/gi;

type Wire = Prepared['wire'];

export interface Recording {
  readonly file: RequestFile;
  readonly postgres: readonly number[];
  readonly login: Login | undefined;
  readonly healthPath: string | undefined;
  readonly notReplayed: Readonly<Record<string, string>>;
}

interface Client {
  sent: number;
  readonly answers: Answer[];
  /** The answers of the login that is in progress, and the headers of one that has ended. */
  loginAnswers: readonly Answer[];
  login: Headers | undefined;
}

/** Picks the recorded requests that a seed sends. Only the recorded tables of the first request are loaded. */
export function requestsOfSeed({ sequences }: RequestFile, seed: number): readonly RecordedRequest[] {
  const writing = sequences.filter(({ requests }) => requests.some(shouldWrite));
  const stream = streamOf(seed, 'recorded sequence');
  const { requests } = drawOne(stream, writing.length > 0 ? writing : sequences, 0);
  const starts = requests.flatMap((request, place) =>
    request.tables !== undefined && shouldWrite(request) ? place : [],
  );
  // Half of the seeds begin with the first request, because later requests may need a login session that is not stored in any
  // table.
  return requests.slice(drawOne(stream, [0, drawOne(stream, starts.length > 0 ? starts : [0], 1)], 2));
}

/** The recorded GET requests without a login or an id. They work whatever rows the tables have. */
export function plainRequests({ sequences }: RequestFile): readonly RecordedRequest[] {
  return sequences
    .flatMap(({ requests }) => requests)
    .filter(
      (each) =>
        each.method === 'GET' &&
        wasAccepted(each) &&
        !Object.keys(each.headers).some((name) => LOGIN.test(name)) &&
        !/\{\{|\/[^/]*\d[^/]*$/.test(each.path),
    );
}

export class RecordedLoad {
  /** Whether the service has answered a request of `check`. Then its migrations have run, and the tables can be loaded. */
  hasAnswered = false;
  readonly #requests: readonly RecordedRequest[];
  readonly #questions: Questions;
  readonly #clients = new Map<number, Client>();
  readonly #unloaded: Set<number>;
  #isLoading = false;
  #loadedValues: ReadonlySet<unknown> | undefined;

  constructor(
    readonly recording: Recording,
    seed: number,
    readonly world: HostWorld,
    readonly report: (finding: Finding) => void,
  ) {
    this.#requests = requestsOfSeed(recording.file, seed);
    this.#questions = new Questions(world);
    this.#unloaded = new Set(this.#requests[0]?.tables === undefined ? [] : recording.postgres);
  }

  /** Returns whether the probe (data that a host reports to the simulator) answers a query that loads the tables, and handles it if so. */
  hear(probe: unknown): boolean {
    return this.#questions.hear(probe);
  }

  /** Whether the recorded tables are loaded. If not, the call starts an attempt to load them, unless one is in progress. */
  isLoaded(): boolean {
    if (this.#unloaded.size > 0 && !this.#isLoading) {
      this.#isLoading = true;
      runScript(this.world, this.#load(), () => (this.#isLoading = false));
    }
    return this.#unloaded.size === 0;
  }

  /** The next request of a client. If the previous request got no answer, it is returned again. */
  next(client: number): Prepared {
    const own = this.#clients.get(client) ?? { sent: 0, answers: [], loginAnswers: [], login: undefined };
    this.#clients.set(client, own);
    const ofLogin = this.#nextOfLogin(own);
    if (ofLogin !== undefined) return ofLogin;
    const { sent } = own;
    const request = this.#requests[sent % this.#requests.length] as RecordedRequest;
    const round = Math.floor(sent / this.#requests.length);
    const hear = (result: Result): void => {
      if (result.status === undefined || own.sent !== sent) return;
      own.sent += 1;
      // A restart or a recorded logout may have ended the session.
      if (own.sent % this.#requests.length === 0 && result.status !== request.status) own.login = undefined;
      if (result.status < 400 && own.answers.push({ ...result, name: request.name }) > MAX_ANSWERS)
        own.answers.shift();
    };
    // A service accepts a unique value, such as a user name, only once, so some rounds send new values. But a new user has no
    // rows in the tables, so client 1 and half of the other clients' rounds keep the recorded values.
    const isVaried = client > 1 && round % 2 === 0;
    const vary = (wire: Wire): Wire =>
      withOtherKey(
        { wire: this.#withNewNames(wire, `c${client}r${round}`), expected: undefined },
        1 + ((client * 31 + round) % 255),
      ).wire;
    const adapt = (wire: Wire): Wire => {
      const varied = isVaried ? vary(wire) : wire;
      return { ...varied, headers: loggedIn(varied.headers, request.status, own.login) };
    };
    const route = routeOf(request);
    const recorded = { route, isKnown: (status: number | undefined) => this.#isKnown(route, status) };
    return { ...preparedOf(request, own.answers, adapt), hear, recorded };
  }

  #isKnown(route: string, status: number | undefined): boolean {
    const { file, notReplayed } = this.recording;
    if (status === undefined || status < 500) return false;
    return (
      Object.hasOwn(notReplayed, route) ||
      file.sequences.some(({ requests }) =>
        requests.some((each) => each.status === status && routeOf(each) === route),
      )
    );
  }

  /** Undefined once the client has logged in. A login that has failed begins again. */
  #nextOfLogin(own: Client): Prepared | undefined {
    const { login } = this.recording;
    if (login === undefined || own.login !== undefined) return undefined;
    if (own.loginAnswers.length === login.requests.length) {
      const headers = headersAfter(login, own.loginAnswers);
      own.loginAnswers = [];
      if (typeof headers !== 'string') return void (own.login = headers);
    }
    const before = own.loginAnswers;
    const request = login.requests[before.length];
    if (request === undefined) return undefined;
    const hear = (result: Result): void => {
      if (own.loginAnswers === before) own.loginAnswers = [...before, { ...result, name: request.name }];
    };
    return { ...preparedOf(request, before), hear };
  }

  /**
   * A request that checks whether the service answers. An arbitrary recorded request could always get the status 500, if other
   * requests have changed the rows that it needs. So without `healthPath` this picks a plain request, or else `GET /`.
   */
  check(): Prepared {
    const { file, healthPath } = this.recording;
    const [plain] = healthPath === undefined ? plainRequests(file) : [];
    const request = plain ?? { method: 'GET', path: healthPath ?? '/', headers: {} };
    return {
      ...preparedOf(request, []),
      hear: ({ status }) => void (this.hasAnswered ||= status !== undefined),
    };
  }

  #withNewNames(wire: Wire, prefix: string): Wire {
    this.#loadedValues ??= new Set(
      (this.#requests[0]?.tables?.read() ?? []).flatMap(({ rows }) => rows.flatMap(Object.values)),
    );
    const body = wire.body.replace(UNIQUE_FIELDS, (whole, start: string, value: string) =>
      this.#loadedValues?.has(value) === true ? whole : start + prefix + value,
    );
    return { ...wire, body };
  }

  *#load(): Script {
    for (const node of this.#unloaded) {
      try {
        yield* new Tables(this.#questions, node, '').load(this.#requests[0]?.tables?.read() ?? []);
      } catch (error) {
        if (!(error instanceof StateError)) throw error;
        // Only an error in the data or the schema is permanent. Other errors come from injected faults, so the next attempt may
        // succeed.
        if (!PERMANENT_CLASSES.has(error.sqlState?.slice(0, 2) ?? '')) return;
        this.report(
          finding(
            'the recorded tables are not loaded',
            `the recorded tables cannot be loaded: ${error.message}. Record the requests again`,
          ),
        );
      }
      this.#unloaded.delete(node);
    }
  }
}

function preparedOf(
  recorded: Omit<RecordedRequest, 'line'>,
  answers: readonly Answer[],
  vary = (wire: Wire): Wire => wire,
): Prepared {
  const { method, path, headers, body } = vary(fillLinks(recorded, answers));
  const { status = 200 } = recorded;
  return {
    request: {
      name: RECORDED,
      method,
      path,
      headers,
      ...(body !== '' && { body: structureOf(Buffer.from(body, 'latin1').toString()) }),
    },
    key: '',
    expected: status >= 300 && status < 400 ? [status] : undefined,
    wire: { method, path, headers, body },
  };
}
