/**
 * Turns a recorded run of programs into actions, such as requests and statements, from which the rows of a failure report are
 * chosen. Each protocol has its own reader.
 */

import { groupBy } from '../../../core/collections/group-by.js';
import { isPlainHttp } from '../protocols/http.js';
import { isRedis } from '../protocols/redis-calls.js';
import {
  isCall,
  placeOf,
  withFault,
  withRemark,
  type Action,
  type BrokenQuery,
  type ProgramRun,
} from './story/actions.js';
import type { RunFacts } from '../../story/facts.js';
import { showData } from '../../system/plain-subject.js';
import { stateBefore, type Timeline } from '../../trace/timeline.js';
import { framesIn } from '../../world/place.js';
import { apiAt, type Apis, type ApiWords } from './api-words.js';
import { inferOrigins } from './attribution.js';
import { connectionsOf, type RecordedConnection } from './connections.js';
import { HttpActions } from './http-actions.js';
import { readableLog } from './log-line.js';
import { joinParts, messageSteps, type MessageStep } from './message-actions.js';
import { PostgresSession } from './postgres-actions.js';
import { processEndOf } from './process-end.js';
import {
  isRunNotice,
  type HostState,
  type Origin,
  type RunNotice,
  type Segment,
  type StoryNotice,
} from './protocol.js';
import { actionAt, IN_STEP, whyLost, type RecordedRun } from './recorded-run.js';
import { redisActions, type SessionFault } from './redis-actions.js';
import { tableAccesses } from './sql-accesses.js';
import { topicOf } from './topic.js';
import { describeLoss, describeNotice, SERVICE_FAULT_EFFECTS } from './words.js';

export interface StoryPlan {
  readonly names: readonly string[];
  readonly background: readonly number[];
  readonly postgresHosts: readonly number[];
  readonly apis: Apis;
  readonly clients?: { readonly node: number } | undefined;
}

type Protocol = 'none' | 'http' | 'redis' | 'postgres' | 'smtp' | 'unread';

const NEXT_PLACE = 1e-6;
const KINDS: Partial<Record<RunNotice['type'], Action['kind']>> = {
  Started: 'start',
  Ended: 'end',
  GraceEnded: 'end',
  Log: 'log',
  File: 'file',
  Failed: 'failure',
};

export function readActions(plan: StoryPlan, timeline: Timeline, facts: RunFacts): ProgramRun {
  const { moments, trace } = timeline;
  const run: RecordedRun = {
    nameOf: (node) => plan.names[node - 1] ?? `node ${node}`,
    timeOf: (line) => moments[line - 1]?.line.at ?? 0,
    endUs: trace.header.failure?.atUs ?? moments.at(-1)?.line.at ?? 0,
    requestOf: (origin, line) => http.requestOf(origin, line),
  };
  const isInBackground = (...nodes: readonly number[]): boolean =>
    nodes.every((node) => plan.background.includes(node));
  const connections = connectionsOf(timeline);
  // Connections on which the clients' host sends Redis commands are not shown: the check `comparison` opens them to read the
  // stored keys.
  const isInspection = ({ client, toServer }: RecordedConnection): boolean =>
    client === plan.clients?.node && toServer.data.startsWith('*');
  const told = [...connections.values()].filter(
    (each) => !isInBackground(each.client, each.server) && !isInspection(each),
  );
  const protocols = new Map(told.map((each) => [each.id, protocolOf(plan, each)]));
  const speaking = (protocol: Protocol): readonly RecordedConnection[] =>
    told.filter(({ id }) => protocols.get(id) === protocol);

  const http = new HttpActions(run, plan.apis);
  http.readOrders(timeline);
  http.read(speaking('http'));
  const isUnread = ({ type, connection }: Segment, from: number, to: number): boolean =>
    type === 'Datagram'
      ? !isInBackground(from, to)
      : type !== 'Connect' && protocols.get(connection) === 'unread';
  const hasUnread =
    speaking('unread').length > 0 ||
    moments.some(({ effects }) =>
      effects.some((each) => each.type === 'Send' && (each.messages[0] as Segment).type === 'Datagram'),
    );
  const apiOf = (id: number): ApiWords | undefined => {
    const connection = connections.get(id);
    return connection && apiAt(plan.apis, connection.server, connection.port);
  };
  const sessions = new Map(speaking('postgres').map((each) => [each.id, new PostgresSession(run, each)]));
  const reader = new NoticeReader(plan, run, http, connections, sessions);
  reader.read(timeline, facts, hasUnread ? messageSteps(timeline, run.nameOf, isUnread, apiOf) : new Map());

  const actions = [
    ...http.actions,
    ...reader.actions,
    ...[...sessions.values()].flatMap((session) => session.finish()),
    ...redisActions(run, speaking('redis'), reader.faults),
    ...told.flatMap((each) => connectionActions(plan, run, each, protocols.get(each.id))),
  ].sort((a, b) => placeOf(a) - placeOf(b));
  // Commands that were sent in one write share a position. Give each its own.
  actions.forEach((action, i) => {
    const before = actions[i - 1]?.entry.place ?? 0;
    if (placeOf(action) <= before) action.entry = { ...action.entry, place: before + NEXT_PLACE };
  });
  labelRequests(actions);
  const { queries, reported } = reader;
  const clients = plan.clients && run.nameOf(plan.clients.node);
  const topic = topicOf(trace.header, {
    actions,
    sessions: [...sessions.values()],
    clients,
    queries,
    reported,
  });
  return { actions, queries, clients, topic };
}

function protocolOf({ postgresHosts, background }: StoryPlan, connection: RecordedConnection): Protocol {
  const [asked, answered] = [connection.toServer.data, connection.toClient.data];
  // If the client sent nothing, ignore an HTTP response too: servers answer an idle connection with 408.
  if (asked === '' && 'HTTP/1.'.startsWith(answered.slice(0, 'HTTP/1.'.length))) return 'none';
  if (postgresHosts.includes(connection.server)) return 'postgres';
  if (background.includes(connection.server) && answered.startsWith('220')) return 'smtp';
  if (isRedis(asked) || (connection.port === 6379 && asked.startsWith('*'))) return 'redis';
  return asked !== '' && isPlainHttp(asked, answered) ? 'http' : 'unread';
}

/** The rows for failed connections that no call's row shows. */
function connectionActions(
  { clients }: StoryPlan,
  run: RecordedRun,
  connection: RecordedConnection,
  protocol: Protocol | undefined,
): readonly Action[] {
  const { client, server, port, opener, openedIn, brokenIn, isAccepted, ends, toClient } = connection;
  const [host, peer] = [run.nameOf(client), run.nameOf(server)];
  const row = (place: number, text: string, origin?: Origin): readonly Action[] => [
    {
      ...actionAt(run, 'connection', place, host, host, text),
      peer,
      cause: run.requestOf(origin, openedIn),
      lines: origin?.lines ?? [],
      hasFailed: true,
    },
  ];
  if (client === clients?.node) return [];
  if (!isAccepted && brokenIn !== undefined)
    return row(brokenIn, `cannot connect to ${peer}:${port}: refused`, opener);
  if (!isAccepted && run.endUs - run.timeOf(openedIn) >= 1_000_000)
    return row(openedIn + IN_STEP.output, `cannot connect to ${peer}:${port}: no answer`, opener);
  if (protocol === 'smtp' && (/^[45]\d\d/m.test(toClient.data) || !/^354[^]*^250/m.test(toClient.data))) {
    const last = toClient.data.trimEnd().split('\r\n').at(-1);
    return row(
      toClient.sentIn(toClient.data.length - 1),
      `sends a mail to ${peer}, whose last answer is ${last}`,
      opener,
    );
  }
  const isLost = brokenIn ?? (ends.client?.how === 'fault' ? ends.client.line : undefined);
  return isLost !== undefined && (protocol === 'redis' || protocol === 'postgres')
    ? row(isLost, `loses its connection to ${peer}`).map((action) => ({
        ...action,
        entry: { ...action.entry, ...whyLost(run, connection) },
      }))
    : [];
}

/**
 * Labels the requests r1, r2 and so on, in their order. If the statements of a transaction name only one request as their cause,
 * all of them are attributed to that request.
 */
function labelRequests(actions: readonly Action[]): void {
  const transactions = groupBy(actions.filter(isCall), ({ transaction }) => transaction);
  for (const [name, statements] of transactions) {
    const causes = new Set(statements.flatMap(({ cause }) => cause ?? []));
    if (name !== undefined && causes.size === 1) for (const each of statements) [each.cause] = causes;
  }
  inferOrigins(actions);
  let count = 0;
  for (const { cause } of actions) if (cause?.label === '') cause.label = `r${(count += 1)}`;
  for (const action of actions) {
    if (action.cause !== undefined) action.entry = { ...action.entry, request: action.cause.label };
    const others = action.blockers?.map(({ cause, entry }) => cause?.label ?? entry.who).join(' and ');
    if (!others) continue;
    const { entry, title, sql } = action;
    action.entry =
      sql?.state?.type === 'Waiting' && sql.state.on === 'locks'
        ? { ...entry, parts: [`${title} … waits for a lock of ${others}`] }
        : withRemark(entry, 'mark', `it has waited for a lock of ${others}`);
  }
}

/** The data by which notices are alike. */
function valuesOfNotice(notice: RunNotice): string {
  if (notice.type === 'MailReceived') return showData([notice.mail.to, notice.mail.subject], MAX_SHAPE_CHARS);
  if (notice.type === 'ServiceRequestReceived') return `${notice.request.method} ${notice.request.path}`;
  return showData(notice, MAX_SHAPE_CHARS);
}

const MAX_SHAPE_CHARS = 200;

function messageOf(notice: RunNotice): string | undefined {
  if (notice.type === 'Log') return readableLog(notice.text);
  return notice.type === 'Failed' ? notice.detail.replace(/( \{)?\n.*/s, '') : undefined;
}

class NoticeReader {
  readonly actions: Action[] = [];
  readonly queries = new Map<string, BrokenQuery>();
  /** The properties that hosts have reported as broken. */
  readonly reported = new Set<string>();
  /** The faults that were injected into Redis sessions, by connection id. */
  readonly faults = new Map<number, SessionFault[]>();
  /** The connection of each database session, by host and session name. */
  readonly #accepted = new Map<string, number>();
  readonly #haveHeld = new Set<string>();
  readonly #mailed = new Set<number>();

  constructor(
    readonly plan: StoryPlan,
    readonly run: RecordedRun,
    readonly http: HttpActions,
    readonly connections: ReadonlyMap<number, RecordedConnection>,
    readonly sessions: ReadonlyMap<number, PostgresSession>,
  ) {}

  read(timeline: Timeline, { lostWrites }: RunFacts, messages: ReadonlyMap<number, MessageStep>): void {
    for (const { line, events, effects, after } of timeline.moments) {
      const { n, node } = line;
      const host = this.run.nameOf(node);
      const before = 'turn' in line ? undefined : (stateBefore(timeline, node, n) as HostState | undefined);
      const add = (kind: Action['kind'], text: string, more?: Pick<Action, 'end' | 'losesWrites'>): void =>
        void this.actions.push({ ...actionAt(this.run, kind, n, host, host, text), ...more });
      if ('crash' in line && before !== undefined) {
        const losses = describeLoss(before, (lostWrites?.get(n) ?? []).length > 0);
        add('end', ['loses power', ...losses].join('; '), {
          end: 'power cut',
          losesWrites: losses.length > 0,
        });
      }
      if (events.some(({ type }) => type === 'WriteFailed')) add('file', 'a write to the disk fails');
      const first = this.actions.length;
      const { notices = [] } = (after as HostState | undefined) ?? {};
      notices.forEach((notice, i) => {
        const previous = notices[i - 1];
        const place = n + IN_STEP.notices + (0.2 * i) / notices.length;
        if (isRunNotice(notice))
          this.#addAction(notice, node, place, previous?.type === 'Cause' ? previous.origin : undefined);
        else this.#explain(notice, host, place);
      });
      if (effects.some(({ type }) => type === 'Halt')) add('end', 'the host stops');
      const step = messages.get(n);
      if (step !== undefined) this.#join(step, first, n, host);
    }
  }

  /** Joins a step's actions and messages into one row, because their order shows how the program reacts to the messages. */
  #join({ gets, sends, sentIn }: MessageStep, first: number, line: number, host: string): void {
    const own = this.actions.splice(first).map(({ entry }) => entry);
    const joined = joinParts([...gets, ...own, ...sends]);
    const action = actionAt(this.run, 'messages', line, host, host, '');
    this.actions.push({
      ...action,
      values: joined.traits.plain ?? [],
      entry: { ...action.entry, sentIn, ...joined },
    });
  }

  #explain(notice: StoryNotice, host: string, place: number): void {
    const line = Math.floor(place);
    if (notice.type === 'Accepted') this.#name(host, notice.name, notice.connection);
    else if (notice.type === 'Checked') this.#check(notice, this.run.timeOf(line));
    else if (notice.type === 'Unanswered') this.http.readError(notice.trigger, notice.error, place);
    else if (notice.type === 'SessionProgress')
      this.sessions
        .get(notice.connection)
        ?.hear(notice, place, (name) => this.sessions.get(this.#accepted.get(`${host} ${name}`) ?? 0));
    else if (notice.type === 'SessionHit') {
      const { connection, fault } = notice;
      const session = this.sessions.get(connection);
      if (session !== undefined) session.hit(fault);
      else this.faults.set(connection, [...(this.faults.get(connection) ?? []), { ...fault, line }]);
    }
  }

  #name(host: string, name: string, connection: number): void {
    this.#accepted.set(`${host} ${name}`, connection);
    const session = this.sessions.get(connection);
    if (session !== undefined) session.name = name;
  }

  #check(
    { property, sql, holds, rows }: Extract<StoryNotice, { readonly type: 'Checked' }>,
    atUs: number,
  ): void {
    if (holds) this.#haveHeld.add(property);
    if (holds) this.queries.delete(property);
    else if (!this.queries.has(property))
      this.queries.set(property, {
        sinceUs: atUs,
        hasHeld: this.#haveHeld.has(property),
        accesses: tableAccesses(sql),
        rows,
      });
  }

  #addAction(notice: RunNotice, node: number, place: number, given: Origin | undefined): void {
    const { plan, run } = this;
    const host = run.nameOf(node);
    const isServer = plan.background.includes(node);
    if (notice.type === 'Failed') this.reported.add(notice.property);
    // A story notice has the same event as data.
    if (notice.type === 'Session' || (notice.type === 'Log' && node === plan.clients?.node)) return;
    // Skip these: the report already has the warnings and the failure of a query.
    if (notice.type === 'Warning' || (isServer && (notice.type === 'File' || notice.type === 'Failed')))
      return;
    const end = notice.type === 'Ended' ? processEndOf(notice.how) : undefined;
    if (end === 'failure') return;
    const origin = notice.type === 'MailReceived' ? this.#senderOf(given) : given;
    const cause = run.requestOf(origin, place);
    if (notice.type === 'ServiceFaultInjected') {
      const request = this.http.actions.findLast(
        (each) =>
          each.kind === 'request' && each.peer === host && placeOf(each) < place && each.cause === cause,
      );
      if (request !== undefined) {
        request.entry = withFault(request.entry, `${host} ${SERVICE_FAULT_EFFECTS[notice.kind]}`);
        return;
      }
    }
    const kind = KINDS[notice.type] ?? 'note';
    const message = messageOf(notice);
    const text = notice.type === 'Failed' ? `fails: ${message}` : describeNotice(notice);
    this.actions.push({
      ...actionAt(run, kind, place, host, host, text, {
        mayBeHeartbeat: kind === 'log',
        shapes: [message ?? valuesOfNotice(notice)],
      }),
      ...(end !== undefined && { end }),
      message,
      values: kind === 'end' ? [] : [message ?? text],
      ...(notice.type === 'Failed' && { thrownAt: framesIn(notice.detail) }),
      isRejection: notice.type === 'Failed' && notice.isRejection === true,
      isUnheard: notice.type === 'Failed' && notice.unheard !== undefined,
      cause,
      lines: origin?.way === 'call' || (kind === 'file' && origin !== undefined) ? origin.lines : [],
      accesses:
        kind === 'file' ? [{ store: 'files', name: host, reads: false, writes: true, where: {} }] : [],
      hasFailed:
        kind === 'failure' ||
        (kind === 'log' && /[Ee]rror|exception|rejection|fail|\bE[A-Z_]{4}/.test(message ?? '')),
    });
  }

  /**
   * The request and source lines that sent a mail. They are known only for the first mail on a connection, which is assumed to
   * come from the code that opened the connection.
   */
  #senderOf(origin: Origin | undefined): Origin | undefined {
    const { trigger } = origin ?? {};
    if (trigger === undefined || !('connection' in trigger) || this.#mailed.has(trigger.connection))
      return undefined;
    this.#mailed.add(trigger.connection);
    const opener = this.connections.get(trigger.connection)?.opener;
    return opener && { ...opener, way: 'call' };
  }
}
