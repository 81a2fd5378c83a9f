/**
 * The faults of the network that a host carries out itself: its name lookups stall or fail, and its connections break as if a proxy had
 * ended them. Connections within the host never break.
 */

import type { HostFaultOf } from '../../../../sim/tester/processes/protocol.js';

type Break = HostFaultOf<'BreakConnection'>;
type Lookups = HostFaultOf<'FailLookups'>;

/** Where a connection breaks: after `bytes` bytes of a write. */
export interface Cut {
  readonly how: 'reset' | 'close';
  readonly bytes: number;
}

/** The part of a connection that a fault looks at. */
interface Connection {
  readonly ends: { readonly peer: number; readonly isClient: boolean; readonly isLocal: boolean };
  readonly writes: number;
  isIdle(): boolean;
  break(how: Cut['how']): void;
}

interface Active {
  readonly fault: Break;
  /** The number of writes that still pass before the next break. */
  writes: number;
  breaks: number;
  /** The connection that this fault broke last. */
  last?: Connection;
}

/**
 * When a fault breaks the replacement of a broken connection too, it first lets this many writes pass. One of the values is drawn
 * at random.
 */
const HANDSHAKE_WRITES = [0, 0, 1, 2];

export class NetworkFaults {
  /** The callbacks of stalled lookups, which are called when the stall ends. */
  readonly stalled = new Set<() => void>();
  /** The faults that have taken effect. The host collects them after each step. */
  readonly faultEffects: string[] = [];
  readonly #active: Active[] = [];
  readonly #lookups: Lookups[] = [];

  doLookups(how: Lookups['how']): boolean {
    return this.#lookups.some((fault) => fault.how === how);
  }

  begin(fault: Break | Lookups, connections: Iterable<Connection>): void {
    if (fault.type === 'FailLookups') return void this.#lookups.push(fault);
    const { how, skip = 0, again = 0, atByte } = fault;
    const active: Active = { fault, writes: skip, breaks: 1 + again };
    this.#active.push(active);
    if (atByte !== undefined) return;
    for (const connection of connections) {
      if (connection.ends.isLocal || !connection.isIdle()) continue;
      connection.break(how);
      this.faultEffects.push(fault.type);
      active.last = connection;
    }
    if (active.last === undefined) active.breaks = 0;
    else awaitHandshake(active, active.last);
  }

  /** Ends a fault. The fault may be unknown here, because a power cut makes the host forget its faults. */
  end(ended: Break | Lookups): void {
    const isBreak = ended.type === 'BreakConnection';
    const faults = isBreak ? this.#active.map(({ fault }) => fault) : this.#lookups;
    const place = faults.findIndex((fault) => JSON.stringify(fault) === JSON.stringify(ended));
    if (place >= 0) (isBreak ? this.#active : this.#lookups).splice(place, 1);
    if (!this.doLookups('stall')) for (const resume of this.stalled) resume();
  }

  /** Where the connection breaks in a write of this length, if it does. */
  cutOf(connection: Connection, length: number): Cut | undefined {
    if (connection.ends.isLocal) return undefined;
    for (const active of this.#active) {
      const { fault, last } = active;
      const { how, atByte = 0, sparedBytes = 0 } = fault;
      if (active.breaks === 0) continue;
      if (last !== undefined && !follows(connection, last)) continue;
      const spared = last === undefined && connection.writes === 0 ? sparedBytes : 0;
      if (length < spared || (active.writes -= 1) >= 0) continue;
      awaitHandshake(active, connection);
      this.faultEffects.push(fault.type);
      const places = length - spared + 1;
      return { how, bytes: spared + (((atByte % places) + places) % places) };
    }
    return undefined;
  }
}

function awaitHandshake(active: Active, broken: Connection): void {
  active.last = broken;
  active.breaks -= 1;
  active.writes =
    HANDSHAKE_WRITES.at(((active.fault.atByte ?? 0) + active.breaks) % HANDSHAKE_WRITES.length) ?? 0;
}

/** Whether a connection may be the one that replaces the broken one. */
function follows({ ends, writes }: Connection, broken: Connection): boolean {
  return (
    ends.peer === broken.ends.peer &&
    ends.isClient === broken.ends.isClient &&
    writes < HANDSHAKE_WRITES.length
  );
}

/**
 * Chooses where data is split in two. Half of the splits look for a place that parsers get wrong: inside a UTF-8 character, or
 * inside CR LF.
 */
export function splitPlace(data: string, random: () => number): number {
  const place = 1 + Math.floor(random() * (data.length - 1));
  if (random() < 0.5) return place;
  const rest = data.slice(place);
  const inCharacter = rest.search(/[\x80-\xbf]/);
  return place + (inCharacter >= 0 ? inCharacter : rest.indexOf('\r\n') + 1);
}
