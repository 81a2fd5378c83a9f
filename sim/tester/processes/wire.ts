/** Derives from the segments of a run how many HTTP requests succeeded, and which ports refused every connection. */

import { isSuccessful } from './clients.js';
import type { HostStep, Segment } from './protocol.js';

const REQUEST = /^(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) \//;
const ANSWER = /^HTTP\/1\.[01] (101|[2-5]\d\d)/;
/** This many bytes are enough to match both patterns. */
const START_BYTES = 12;
const LOOPBACK = /^(127\.|::1$)/;

export class Wire {
  readonly requests = { sent: 0, succeeded: 0 };
  /** The answers that were not successes, by their status. */
  readonly misses: Record<string, { readonly count: number; readonly example: string }> = {};
  hasData = false;
  /**
   * For each direction of a connection: the sequence number of its newest segment, and that segment's data if it is too short to
   * tell whether an HTTP message begins. The key is the connection's id, negated for the direction to the client.
   */
  readonly #streams = new Map<
    number,
    { readonly sequence: number; readonly start: string; readonly begunAtMs: number }
  >();
  readonly #ports = new Map<string, { readonly node: number; readonly port: number; isOpen: boolean }>();
  readonly #listening = new Map<number, NonNullable<HostStep['listening']>>();

  constructor(
    readonly names: readonly string[],
    readonly describeHost: (node: number, sentAtMs?: number) => string,
  ) {}

  see(node: number, { effects, listening }: HostStep, nowMs: number): void {
    if (listening !== undefined) this.#listening.set(node, listening);
    for (const effect of effects) {
      if (effect.type !== 'Send') continue;
      for (const segment of effect.messages) {
        if (segment.type === 'Data') this.#count(node, segment, nowMs);
        else if (segment.type === 'Datagram') this.hasData = true;
        else if (segment.type === 'Connect') this.#port(effect.to, segment.toPort);
        else if (segment.type === 'Accept') this.#port(node, segment.fromPort).isOpen = true;
      }
    }
  }

  isAsked(node: number): boolean {
    return [...this.#ports.values()].some((port) => port.node === node);
  }

  /** Whether others have tried to connect to this host, and none has succeeded. */
  isUnreachable(node: number): boolean {
    const asked = [...this.#ports.values()].filter((port) => port.node === node);
    return asked.length > 0 && !asked.some(({ isOpen }) => isOpen);
  }

  /** Returns an explanation and a remedy for each port that clients have tried, but that has never accepted a connection. */
  closedPorts(): readonly string[] {
    return [...this.#ports.values()].flatMap(({ node, port, isOpen }) => {
      const listening = this.#listening.get(node);
      if (isOpen || listening === undefined) return [];
      const name = this.names[node - 1];
      const ports = [...new Set(listening.map((each) => each.port))].filter((each) => each > 0);
      if (listening.some((each) => each.port === port && LOOPBACK.test(each.address)))
        return `${name} listens on port ${port} only for localhost, which other hosts cannot reach. Let it listen on 0.0.0.0, or give its program the option expose: [${port}].`;
      return ports.length === 0
        ? `${name} listens on no port, so port ${port} refuses connections. Its program must be the file that calls \`listen\`.`
        : `${name} listens on port ${ports.join(' and ')}, not on ${port}. Change the port in the URL, or set it in \`env\` of the program.`;
    });
  }

  #port(node: number, port: number): { isOpen: boolean } {
    const known = this.#ports.get(`${node}:${port}`) ?? { node, port, isOpen: false };
    this.#ports.set(`${node}:${port}`, known);
    return known;
  }

  #count(node: number, { connection, toClient, sequence, data }: Segment, nowMs: number): void {
    this.hasData = true;
    const key = toClient ? -connection : connection;
    const { sequence: newest = 0, start = '', begunAtMs = 0 } = this.#streams.get(key) ?? {};
    if (sequence <= newest) return;
    const pattern = toClient ? ANSWER : REQUEST;
    const [head, status] = pattern.exec(data) ?? (start === '' ? null : pattern.exec(start + data)) ?? [];
    const begins = head !== undefined;
    if (status === undefined) this.requests.sent += Number(begins);
    else if (isSuccessful(Number(status))) this.requests.succeeded += 1;
    else {
      const sentAtMs = this.#streams.get(connection)?.begunAtMs;
      const { count = 0, example = `an answer is HTTP ${status}\n${this.describeHost(node, sentAtMs)}` } =
        this.misses[status] ?? {};
      this.misses[status] = { count: count + 1, example };
    }
    this.#streams.set(key, {
      sequence,
      start: begins || data.length >= START_BYTES ? '' : data,
      begunAtMs: begins ? nowMs : begunAtMs,
    });
  }
}
