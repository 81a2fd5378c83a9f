/**
 * Logs the statements that the service sends to its databases and to outside services, each with the request that has caused it.
 * Of the statements of background jobs, only those that find or do work are logged.
 */

import { createHash } from 'node:crypto';
import type { HostStep, Segment } from '../../../sim/tester/processes/protocol.js';
import type { Result } from '../programs/http/sender.js';
import { outsideDialect, postgresDialect, valkeyDialect, type Dialect, type Sent } from './dialects.js';
import { VALKEY_PORT } from './keys.js';
import { Polls } from './polls.js';
import { Senders } from './senders.js';
import type { Hosts } from './settings.js';

/** After its answer, a request still owns what it has caused, until it pauses longer than this. The rest is a background job. */
export const LATE_MS = 50;

/** An HTTP request that was sent to the service. `result` and `answeredUs` are set when it ends. */
export interface Pending {
  readonly sentUs: number;
  result?: Result;
  answeredUs?: number;
  /** When one of its statements was last sent or answered. */
  activeUs?: number;
}

/** A statement with its connection. */
export interface Seen {
  readonly sent: Sent;
  /** Its name in trials. */
  readonly shape: string;
  /** Undefined for a statement of a job. */
  readonly request: Pending | undefined;
  readonly connection: number;
  readonly client: number;
  readonly server: number;
  readonly atUs: number;
  readonly lines: readonly string[];
}

interface Flow {
  readonly dialect: Dialect;
  /** For each direction, the number of the last segment with data. */
  readonly last: { toClient: number; toServer: number };
  readonly open: Map<Sent, Seen>;
  readonly sources: { readonly offset: number; readonly lines: readonly string[] }[];
  /** The lines that have opened the connection. A pool does that for its first statement. */
  opener: readonly string[];
  isUsed: boolean;
  /** Whether a job has done work in the open transaction. */
  hasWork: boolean;
  /** When a statement of a request last left a transaction open; undefined outside one. */
  openUs?: number | undefined;
}

export class Traffic {
  /** A statement of a request is logged when it is sent, and one of a job when it is answered. */
  log: Seen[] = [];
  /** When a statement was last sent or answered, other than a poll. */
  activeUs = 0;
  /** While it is true, the statements of jobs are learned as polls. */
  isLearning = false;
  polls: Polls = new Polls();
  /** The hosts that have sent a statement: the servers and their workers. */
  readonly programs = new Set<number>();
  /** In the tour: the source lines that the present request has run, those that have run without a request, and the files in use. */
  readonly ran = { forRequest: new Set<string>(), forJob: new Set<string>(), files: new Set<string>() };
  readonly #flows = new Map<number, Flow>();
  readonly #senders: Senders<Pending>;
  readonly #givenUp = new WeakSet<Flow>();
  readonly #flowOf = new WeakMap<Seen, Flow>();
  #listener: { readonly event: 'sent' | 'answered'; readonly hear: (seen: Seen) => void } | undefined;

  /** @param onCommand is called with each command that the service sends to Valkey. */
  constructor(
    readonly hosts: Hosts,
    requestOf: (client: number) => Pending | undefined,
    readonly onCommand: (server: number, words: readonly string[]) => void,
  ) {
    this.#senders = new Senders(requestOf);
  }

  /** Sets the one listener, or removes it. It is called before the server gets a logged statement, or before the service gets its answer. */
  listen(event?: 'sent' | 'answered', hear?: (seen: Seen) => void): void {
    this.#listener = event && hear && { event, hear };
  }

  /** Whether the service has closed the connection of this statement. */
  isGivenUp(seen: Seen): boolean {
    return this.#givenUp.has(this.#flowOf.get(seen) as Flow);
  }

  see(node: number, { state, effects, writes = [] }: HostStep, nowUs: number): void {
    for (const write of writes) this.#senders.add(write);
    const sends = effects.flatMap((effect) =>
      effect.type === 'Send' ? effect.messages.map((segment) => ({ to: effect.to, segment })) : [],
    );
    // Register new connections before handling the notices of writes, because a client may write before its connection is open.
    for (const { to, segment } of sends)
      if (segment.type === 'Connect' && node !== this.hosts.clients) this.#open(to, segment);
    for (const notice of state.notices) {
      if (notice.type === 'Ran')
        for (const list of ['forRequest', 'forJob', 'files'] as const)
          for (const each of notice[list]) this.ran[list].add(each);
      if (notice.type !== 'Source') continue;
      const { way, lines } = notice.origin;
      const flow = this.#flows.get(notice.connection);
      // For a write that a socket or timer event caused, `lines` points to the code that opened the connection. That is the right
      // source only for the connection's first statement.
      if (flow === undefined) continue;
      if (notice.offset < 0) flow.opener = lines;
      const isKnown = way !== 'event' && lines.length > 0;
      flow.sources.push({ offset: notice.offset, lines: isKnown ? lines : flow.isUsed ? [] : flow.opener });
    }
    for (const { to, segment } of sends) this.#follow(node, to, segment, nowUs);
  }

  /** Whether a Postgres session of a request has been idle inside a transaction since `sinceUs` or earlier. */
  hasOpenTransaction(sinceUs: number): boolean {
    return [...this.#flows.values()].some(({ openUs = Infinity }) => openUs <= sinceUs);
  }

  #open(server: number, { connection, toPort }: Segment): void {
    const dialect = this.#flows.has(connection) ? undefined : this.#dialectFor(server, toPort);
    const last = { toClient: 0, toServer: 0 };
    if (dialect !== undefined)
      this.#flows.set(connection, {
        dialect,
        last,
        open: new Map(),
        sources: [],
        opener: [],
        isUsed: false,
        hasWork: false,
      });
  }

  #follow(from: number, to: number, segment: Segment, nowUs: number): void {
    const { type, connection, toClient, sequence, data } = segment;
    const flow = this.#flows.get(connection);
    const direction = toClient ? 'toClient' : 'toServer';
    if (flow !== undefined && (type === 'Reset' || type === 'Close')) {
      if (!toClient) this.#givenUp.add(flow);
      if (type === 'Reset' || toClient) this.#flows.delete(connection);
    }
    if (flow === undefined || type !== 'Data' || sequence <= flow.last[direction]) return;
    flow.last[direction] = sequence;
    if (toClient) for (const sent of flow.dialect.fromServer(data)) this.#answered(flow, sent, nowUs);
    else
      for (const sent of flow.dialect.fromClient(data)) {
        flow.sources.splice(
          0,
          Math.max(
            0,
            flow.sources.findLastIndex(({ offset }) => offset <= sent.offset),
          ),
        );
        this.#sent(flow, {
          sent,
          shape: shapeOf(sent),
          request: this.#requestOf(connection, sent, nowUs),
          connection,
          client: from,
          server: to,
          atUs: nowUs,
          lines: flow.sources[0]?.lines ?? [],
        });
      }
  }

  #requestOf(connection: number, { offset }: Sent, nowUs: number): Pending | undefined {
    const request = this.#senders.at(connection, offset);
    const { answeredUs = nowUs, activeUs = 0 } = request ?? {};
    return nowUs - Math.max(answeredUs, activeUs) <= LATE_MS * 1_000 ? request : undefined;
  }

  #sent(flow: Flow, seen: Seen): void {
    const { sent, request, atUs } = seen;
    if (sent.words !== undefined) this.onCommand(seen.server, sent.words);
    flow.open.set(sent, seen);
    if (sent.isIdle) return;
    flow.isUsed = true;
    this.programs.add(seen.client);
    this.#flowOf.set(seen, flow);
    if (request === undefined) return;
    this.log.push(seen);
    this.activeUs = request.activeUs = atUs;
    if (this.#listener?.event === 'sent') this.#listener.hear(seen);
  }

  #answered(flow: Flow, sent: Sent, nowUs: number): void {
    const seen = flow.open.get(sent);
    if (seen === undefined) return;
    flow.open.delete(sent);
    const { request } = seen;
    flow.openUs = sent.isInTransaction && sent.kind === 'sql' && request !== undefined ? nowUs : undefined;
    if (sent.isIdle) return;
    if (request !== undefined) this.activeUs = request.activeUs = nowUs;
    else if (!this.#logsOfJob(flow, seen, nowUs)) return;
    if (this.#listener?.event === 'answered') this.#listener.hear(seen);
  }

  #logsOfJob(flow: Flow, seen: Seen, nowUs: number): boolean {
    const { sent, shape, server, atUs } = seen;
    const isCommit = sent.commits && !sent.writes;
    if (this.isLearning) this.polls.learn(shape, sent, server, atUs);
    // Once a job has found work, a read that finds nothing may decide what it does next.
    const isOther = !isCommit && !this.polls.has(shape);
    const isWork = !this.isLearning && (isCommit ? flow.hasWork : this.polls.isWork(shape, sent));
    flow.hasWork = sent.isInTransaction && (flow.hasWork || (isWork && sent.writes));
    const follows =
      isOther && this.log.at(-1)?.request === undefined && nowUs - this.activeUs <= LATE_MS * 1_000;
    if (isOther || (isWork && (sent.writes || isCommit))) this.activeUs = nowUs;
    if (isWork || follows) this.log.push(seen);
    return isWork || follows;
  }

  #dialectFor(server: number, port: number): Dialect | undefined {
    const { names, postgres, outside } = this.hosts;
    const name = names[server - 1] ?? '';
    if (postgres.includes(server)) return postgresDialect();
    if (outside.includes(server)) return outsideDialect(name);
    return port === VALKEY_PORT ? valkeyDialect(name) : undefined;
  }
}

/** The scripts of a queue all use the same keys, so their hashes tell them apart. */
function shapeOf({ shape, words: [name = '', script = ''] = [] }: Sent): string {
  if (!/^eval/i.test(name)) return shape;
  const hash = /^evalsha/i.test(name) ? script : createHash('sha1').update(script, 'latin1').digest('hex');
  return `${shape} ${hash.slice(0, 8)}`;
}
