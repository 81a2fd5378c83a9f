/**
 * Logs the statements that the service sends to its databases and to outside services. Only one request runs at a time, so a
 * statement need not be matched to its request. Statements that the service sends while no request runs are learned as background
 * work, and are not logged.
 */

import type { HostStep, Segment } from '../../../sim/processes/protocol.js';
import { outsideDialect, postgresDialect, valkeyDialect, type Dialect, type Sent } from './dialects.js';
import { VALKEY_PORT } from './keys.js';
import type { Hosts } from './settings.js';

/** A statement with its connection. */
export interface Seen {
  readonly sent: Sent;
  readonly connection: number;
  readonly client: number;
  readonly server: number;
  readonly atUs: number;
  readonly source: string | undefined;
}

interface Flow {
  readonly dialect: Dialect;
  /** For each direction, the number of the last segment with data. */
  readonly last: { toClient: number; toServer: number };
  readonly open: Map<Sent, Seen>;
  readonly sources: { readonly offset: number; readonly line: string | undefined }[];
  isUsed: boolean;
  /** Whether the connection is in a statement or a transaction of background work. */
  isOfBackground: boolean;
  /** When a statement last left a transaction open; undefined outside one. */
  openUs?: number | undefined;
}

export class Traffic {
  /** The statements of requests, in the order in which they were sent. */
  log: Seen[] = [];
  /** When a statement of a request, or a write of background work, was last sent or answered. */
  activeUs = 0;
  /** While it is true, each statement counts as background work. */
  isLearning = false;
  /**
   * For each shape (the text of a statement without its values): the last background statement, and the longest interval between
   * two of them.
   */
  readonly background = new Map<string, { readonly last: Seen; readonly periodUs: number }>();
  /** `onSent` is called before the server gets a statement, and `onAnswered` before the service gets the answer. */
  onSent: ((seen: Seen) => void) | undefined;
  onAnswered: ((seen: Seen) => void) | undefined;
  readonly #flows = new Map<number, Flow>();

  /** @param onCommand is called with each command that the service sends to Valkey. */
  constructor(
    readonly hosts: Hosts,
    readonly onCommand: (server: number, words: readonly string[]) => void,
  ) {}

  see(node: number, { state, effects }: HostStep, nowUs: number): void {
    const sends = effects.flatMap((effect) =>
      effect.type === 'Send' ? effect.messages.map((segment) => ({ to: effect.to, segment })) : [],
    );
    // Register new connections before handling the notices of writes, because a client may write before its connection is open.
    for (const { to, segment } of sends)
      if (segment.type === 'Connect' && node !== this.hosts.clients) this.#open(to, segment);
    for (const notice of state.notices) {
      if (notice.type !== 'Source') continue;
      const { way, lines } = notice.origin;
      const flow = this.#flows.get(notice.connection);
      // For a write that a socket or timer event caused, `lines` points to the code that opened the connection. That is the right
      // source only for the connection's first statement.
      flow?.sources.push({
        offset: notice.offset,
        line: way === 'event' && flow.isUsed ? undefined : lines[0],
      });
    }
    for (const { to, segment } of sends) this.#follow(node, to, segment, nowUs);
  }

  /** Whether a Postgres session of a request has been idle inside a transaction since `sinceUs` or earlier. */
  hasOpenTransaction(sinceUs: number): boolean {
    return [...this.#flows.values()].some(
      ({ openUs = Infinity, isOfBackground }) => openUs <= sinceUs && !isOfBackground,
    );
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
        isUsed: false,
        isOfBackground: false,
      });
  }

  #follow(from: number, to: number, segment: Segment, nowUs: number): void {
    const { type, connection, toClient, sequence, data } = segment;
    const flow = this.#flows.get(connection);
    const direction = toClient ? 'toClient' : 'toServer';
    if (type === 'Reset' || (type === 'Close' && toClient)) this.#flows.delete(connection);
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
        const source = flow.sources[0]?.line;
        this.#sent(flow, {
          sent,
          connection,
          client: from,
          server: to,
          atUs: nowUs,
          source,
        });
      }
  }

  #sent(flow: Flow, seen: Seen): void {
    const { shape, isIdle, words } = seen.sent;
    if (words !== undefined) this.onCommand(seen.server, words);
    if (isIdle) return;
    flow.isUsed = true;
    const endsTransaction = /^(commit|end|rollback|exec)\b/i.test(shape);
    if (this.isLearning && !endsTransaction) {
      const { last = seen, periodUs = 0 } = this.background.get(shape) ?? {};
      this.background.set(shape, { last: seen, periodUs: Math.max(periodUs, seen.atUs - last.atUs) });
    }
    flow.isOfBackground ||= this.background.has(shape);
    if (flow.isOfBackground) return;
    flow.open.set(seen.sent, seen);
    this.log.push(seen);
    this.activeUs = seen.atUs;
    this.onSent?.(seen);
  }

  #answered(flow: Flow, sent: Sent, nowUs: number): void {
    const seen = flow.open.get(sent);
    flow.open.delete(sent);
    flow.openUs = sent.isInTransaction && sent.kind === 'sql' ? nowUs : undefined;
    flow.isOfBackground &&= sent.isInTransaction;
    // A background write counts as activity, except a Valkey command: it is not known whether that has changed anything.
    if (seen !== undefined || (sent.writes && sent.kind !== 'command')) this.activeUs = nowUs;
    if (seen !== undefined) this.onAnswered?.(seen);
  }

  #dialectFor(server: number, port: number): Dialect | undefined {
    const { names, postgres, outside } = this.hosts;
    const name = names[server - 1] ?? '';
    if (postgres.includes(server)) return postgresDialect();
    if (outside.includes(server)) return outsideDialect(name);
    return port === VALKEY_PORT ? valkeyDialect(name) : undefined;
  }
}
