/** Turns the events of a test run into the lines of a request file. It leaves out the requests to the tests' own mock servers. */

import { relative, resolve } from 'node:path';
import { many } from '../../../../sim/story/rows.js';
import { isRefusal, redirectOf } from '../../comparison/replay.js';
import { decoded, linkedRequests, type Exchange } from '../exchanges.js';
import { MAX_BODY_BYTES, type Line, type RequestLine, type StubResult } from '../format.js';
import { parsed } from '../links.js';
import { splitTableKey } from '../table-key.js';
import { listed } from '../text.js';
import { tablesOfCode } from './code-tables.js';
import { databaseOf, type RecordedDatabase } from './database.js';
import {
  LOCAL_HOST,
  MAX_TABLE_BYTES,
  MAX_TABLE_ROWS,
  MIGRATIONS,
  type AnswerEvent,
  type CallEvent,
  type DatabaseEvent,
  type Event,
  type Problem,
  type RequestEvent,
  type Variables,
} from './events.js';
import { outsideOf, type Outside } from './outside.js';
import { without } from './rows.js';
import { mostRows, tableChanges, usedTables, type Tables, type TableState } from './table-lines.js';

export interface Recording extends Pick<Outside, 'addresses' | 'unrecorded'> {
  readonly lines: readonly Line[];
  readonly notes: readonly string[];
  /** The variables that most requests ran with, beyond those of the user's shell. */
  readonly variables: Variables;
  readonly usesPostgres: boolean;
  readonly database?: RecordedDatabase | undefined;
  /** For each recorded table, the most rows that it had before a request. */
  readonly rowCounts: ReadonlyMap<string, number>;
  /** The ports and sockets at which the tests found no server. */
  readonly refused: readonly string[];
}

interface Seen {
  readonly request: RequestEvent;
  readonly variables: Variables;
  answer?: AnswerEvent;
  body?: { readonly base64?: string };
  tables?: Tables;
  database?: DatabaseEvent | undefined;
  /** Undefined if the write may have been that of a concurrent request or of a background job. */
  wrote: boolean | undefined;
  /** The tables that it has certainly written. */
  readonly targets: Set<string>;
  readonly calls: CallEvent[];
  readonly stubs: Record<string, StubResult>;
}

type Answered = Seen & { readonly answer: AnswerEvent };

/** A path such as `/trpc/user.update` names a procedure, although the router sees only a parameter. */
const PROCEDURE = /^(?:\/\w+)*\/\w*rpc\/[a-z][\w.,]*(?=\?|$)/i;

const PROBLEMS: Readonly<Record<Exclude<Problem, 'refused'>, (subjects: string) => string>> = {
  remote: (addresses) =>
    `the database at ${addresses} is not on this computer, so its tables were not read. The requests make their own rows. For more, run the tests with a local Postgres`,
  large: (tables) =>
    `these tables have more than ${MAX_TABLE_ROWS} rows or ${MAX_TABLE_BYTES >> 20} MiB, so their rows are not recorded. Run the tests on a smaller database: ${tables}`,
  hidden: (tables) =>
    `the tests' database user cannot read these tables, so their rows are not recorded. If the requests need them, add SQL that inserts them to \`schema\`: ${tables}`,
  unreadable: (errors) => `the tables before some requests could not be read: ${errors}`,
  undumped: (errors) =>
    `the schema of the tests was not copied, so the project's migrations must make it: ${errors}`,
  recorder: (errors) => `a fault of Wavetank's recorder has lost requests: ${errors}`,
};

/** @param code the texts of the service's own files. */
export function assemble(
  folder: string,
  threads: readonly (readonly Event[])[],
  code: readonly string[] = [],
): Recording {
  const events = threads.flat();
  const used = new Set(events.flatMap((event) => (event.type === 'uses' ? event.key : [])));
  const problems = events
    .filter((event) => event.type === 'problem')
    .filter(({ problem, subject }) => (problem !== 'large' && problem !== 'hidden') || used.has(subject));
  const subjects = (kind: string): readonly string[] =>
    [...new Set(problems.filter(({ problem }) => problem === kind).map(({ subject }) => subject))].sort();
  const seen = threads.map((thread) => requestsOf(folder, thread));
  const answered = seen.map((all) => all.filter((each): each is Answered => each.answer !== undefined));
  const ofService = serviceRequests(answered);
  const byFile = new Map<string, Answered[]>();
  const left = { others: [] as Answered[], large: [] as Answered[], unread: [] as Answered[] };
  for (const [thread, all] of answered.entries())
    for (const each of all) {
      const key = `${each.request.file}\0${thread}`;
      const hasBody = Number(each.request.headers['content-length'] ?? 0) > 0;
      if (!ofService.has(each)) left.others.push(each);
      else if (each.body !== undefined && each.body.base64 === undefined) left.large.push(each);
      else if (each.body === undefined && hasBody) left.unread.push(each);
      else if (byFile.has(key)) byFile.get(key)?.push(each);
      else byFile.set(key, [each]);
    }
  const kept = [...byFile.keys()].sort().flatMap((key) => byFile.get(key) ?? []);
  const database = databaseOf(kept, events, used);
  const ofCode = [...tablesOfCode(code, database?.definitions ?? [], used)].filter(
    (key) => !used.has(key) && !MIGRATIONS.test(key),
  );
  const unread = ofCode.filter((key) => !kept.some(({ tables }) => tables?.has(key) === true)).sort();
  for (const key of subjects('large')) used.delete(key);
  const copied = new Set([...used, ...ofCode]);
  const tablesBefore = new Map(seen.flatMap((all) => [...usedTables(all, copied)]));
  const usesPostgres = kept.some(({ answer }) => answer.usesDatabase);
  // What a GET writes too, such as a session, often depends on the time. A write to a view or a partition has another name in a replay.
  const aside = new Set(
    kept.flatMap(({ request, targets }) => (request.method === 'GET' ? [...targets] : [])),
  );
  const names = new Set([...used].map((key) => splitTableKey(key)[1]));
  const mustRepeat = (table: string): boolean => names.has(table) && !aside.has(table);
  const outside = outsideOf(threads, new Set([...ofService].map(({ request }) => request.port)));
  const changeTo = tableChanges();
  const lines = [...byFile.keys()].sort().flatMap((key): Line[] => {
    const all = byFile.get(key) ?? [];
    const requests = linkedRequests(all.map(exchangeOf));
    return [
      {
        sequence: relative(folder, resolve(folder, all[0]?.request.file ?? ''))
          .replaceAll('\\', '/')
          .replace(/^(?:.*node_modules.*)?$/, 'tests'),
      },
      ...all.flatMap((each, place) => {
        const answers = outside.answersTo(each.calls);
        const request = {
          ...withHost(requests[place] as RequestLine, each.request),
          ...effectsOf(each, usesPostgres, mustRepeat),
          ...(answers.length > 0 && { answers }),
          ...(Object.keys(each.stubs).length > 0 && { stubs: each.stubs }),
        };
        const tables = tablesBefore.get(each);
        return tables === undefined ? [request] : [{ tables: changeTo(tables) }, request];
      }),
    ];
  });
  const leftOut = (all: readonly Answered[], why: string): readonly string[] =>
    all.length === 0 ? [] : [`left out ${many(all.length, 'request')} ${why}: ${listed(all.map(labelOf))}`];
  const notes = [
    ...leftOut(
      left.others,
      'to servers that seem to be mocks, because they use no database or only the service calls them',
    ),
    ...leftOut(left.large, `with a body of more than ${MAX_BODY_BYTES >> 20} MiB`),
    ...leftOut(left.unread, 'whose body the service did not read'),
    ...Object.entries(PROBLEMS).flatMap(([kind, text]) =>
      subjects(kind).length === 0 || (kind === 'undumped' && database?.dump !== undefined)
        ? []
        : text(listed(subjects(kind))),
    ),
    ...(unread.length === 0
      ? []
      : [
          `the service's code queries these tables, but no request used them and they are large or protected, so they stay empty. If a background job needs one, add it with --table NAME: ${listed(unread)}`,
        ]),
    ...(kept.length > 0 && !usesPostgres
      ? [
          'no tables were read, because the service sent nothing to PGlite, or to Postgres through a socket of Node. The requests make their own rows',
        ]
      : []),
  ];
  const common = {
    ...outside,
    usesPostgres,
    database,
    refused: subjects('refused'),
    rowCounts: mostRows(kept.flatMap((each) => tablesBefore.get(each) ?? [])),
  };
  return kept.length === 0
    ? { ...common, lines, notes, variables: {} }
    : {
        ...common,
        lines: [...outside.lines, ...lines],
        notes: [...notes, ...outside.notes],
        variables: usualVariables(kept),
      };
}

function requestsOf(folder: string, events: readonly Event[]): readonly Seen[] {
  const requests = new Map<number, Seen>();
  const states = new Map<string, TableState>();
  const traced = new Set(
    events.flatMap((event) => (event.type === 'answer' && event.isTraced === true ? event.id : [])),
  );
  // A driver that loses contexts can still have that of the one request during which it has connected.
  const keepsContext = (id: number): boolean => traced.has(id) || traced.size > 1;
  let variables: Variables = {};
  let database: DatabaseEvent | undefined;
  for (const event of events) {
    const seen = 'id' in event ? requests.get(event.id) : undefined;
    if (event.type === 'variables') variables = event.values;
    else if (event.type === 'request')
      requests.set(event.id, {
        request: event,
        variables,
        wrote: false,
        targets: new Set(),
        calls: [],
        stubs: {},
      });
    else if (event.type === 'database') database = event;
    else if (event.type === 'call') requests.get(event.cause ?? 0)?.calls.push(event);
    else if (event.type === 'stub' && seen !== undefined)
      seen.stubs[`./${relative(folder, event.file).replaceAll('\\', '/')}#${event.keys}`] = event.result;
    else if (event.type === 'wrote')
      for (const each of event.ids.flatMap((id) => requests.get(id) ?? [])) {
        const isCertain = event.ids.length === 1 && (event.isTraced || !keepsContext(each.request.id));
        each.wrote ||= isCertain || undefined;
        if (isCertain && event.table !== undefined) each.targets.add(event.table);
      }
    else if (event.type === 'answer' && seen !== undefined) seen.answer = event;
    else if (event.type === 'body' && seen !== undefined) seen.body = event;
    else if (event.type === 'tables') {
      for (const { key, columns, isNew, remove, add } of event.deltas)
        states.set(key, {
          columns,
          rows: [...(isNew ? [] : without(states.get(key)?.rows ?? [], remove)), ...add],
        });
      const keys = new Set(event.keys);
      const read = [...states].filter(([key]) => keys.has(key));
      for (const each of event.ids.flatMap((id) => requests.get(id) ?? []))
        Object.assign(each, { database, tables: new Map([...(each.tables ?? []), ...read]) });
    }
  }
  return [...requests.values()];
}

/**
 * Picks the requests that went to the service, among all HTTP applications in the test run. An application is the service if one
 * of its requests used the database, and one of its requests came from a test and not from inside another application. If no
 * application used the database, only the second condition applies. A request to another instance of the service, with one of its
 * routes, counts too.
 */
function serviceRequests(threads: readonly (readonly Answered[])[]): ReadonlySet<Answered> {
  const apps = threads.flatMap((all) => {
    const byApp = new Map<number, Answered[]>();
    for (const each of all)
      byApp
        .set(each.answer.app, byApp.get(each.answer.app) ?? [])
        .get(each.answer.app)
        ?.push(each);
    return [...byApp.values()];
  });
  const outer = apps.filter((all) =>
    all.some(({ answer }) => answer.inside.every((app) => app === answer.app)),
  );
  // A job can send statements while its mock has an open request. So the context decides, in a thread that shows any.
  const users = new Set(
    threads.flatMap((all) => {
      const traced = all.filter(({ answer }) => answer.isTraced === true);
      return traced.length > 0 ? traced : all.filter(({ answer }) => answer.usesDatabase);
    }),
  );
  const withDatabase = outer.filter((all) => all.some((each) => users.has(each)));
  const routes = new Set(withDatabase.flat().map(labelOf));
  const isService = (all: readonly Answered[]): boolean =>
    withDatabase.length === 0 || all.some((each) => routes.has(labelOf(each)));
  return new Set(outer.filter(isService).flat());
}

function labelOf({ request, answer }: Answered): string {
  return `${request.method} ${answer.route ?? request.path.replace(/\?.*/s, '')}`;
}

function exchangeOf({ request, answer, body }: Answered): Exchange {
  const { method, path, headers, atMs } = request;
  return {
    method,
    path,
    headers,
    atMs,
    route: PROCEDURE.exec(path)?.[0] ?? answer.route,
    body: Buffer.from(body?.base64 ?? '', 'base64'),
    answer: { status: answer.status, headers: answer.headers, body: Buffer.from(answer.base64, 'base64') },
  };
}

/** Keeps the header `host` where the service may look at it: to choose a tenant, or to compare it with `origin`. */
function withHost(line: RequestLine, { headers: { host = '', origin } }: RequestEvent): RequestLine {
  const matters =
    /^[\w.:-]+$/.test(host) && (origin !== undefined || !LOCAL_HOST.test(host.replace(/:\d+$/, '')));
  return matters ? { ...line, headers: { ...line.headers, host } } : line;
}

/** What a replay of the request must repeat, beside its status. */
function effectsOf(
  { answer, wrote, targets }: Answered,
  usesPostgres: boolean,
  mustRepeat: (table: string) => boolean,
): Pick<RequestLine, 'wrote' | 'refused' | 'redirect'> {
  const { status, headers, base64 } = answer;
  const tables = [...targets].filter(mustRepeat).sort();
  const redirect = redirectOf(status, headers['location']?.[0]);
  return {
    ...(usesPostgres && wrote !== undefined && { wrote: tables.length > 0 ? tables : wrote }),
    ...(status < 400 &&
      isRefusal(parsed(decoded({ ...answer, body: Buffer.from(base64, 'base64') }))) && { refused: true }),
    ...(redirect !== undefined && { redirect }),
  };
}

function usualVariables(requests: readonly Seen[]): Variables {
  const counts = new Map<string, Map<string, number>>();
  for (const { variables } of requests)
    for (const [name, value] of Object.entries(variables)) {
      const values = counts.get(name) ?? new Map<string, number>();
      counts.set(name, values.set(value, (values.get(value) ?? 0) + 1));
    }
  return Object.fromEntries(
    [...counts].flatMap(([name, values]) => {
      const [value = ''] = [...values].sort(([, a], [, b]) => b - a)[0] ?? [];
      const uses = [...values.values()].reduce((sum, count) => sum + count);
      return 2 * uses >= requests.length ? [[name, value] as const] : [];
    }),
  );
}
