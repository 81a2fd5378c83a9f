/** Joins the simulated connection of one client to the real server, and carries out the faults of sessions. */

import { AT_COMMIT, type HostFaultOf, type StoryNotice } from '../../../sim/tester/processes/protocol.js';
import { describeHit } from '../../../sim/tester/processes/session-words.js';
import type { SessionFaultKind } from '../../../sim/scenario/fault.js';
import { nameOf } from '../../../sim/scenario/fault-kinds.js';
import type { Alarm } from '../programs/kernel/alarms.js';
import type { KernelBasics } from '../programs/kernel/basics.js';
import type { Connection } from '../programs/kernel/connection.js';
import type { Conversation, Observer } from './database.js';
import type { Link, Peer, Scheduler } from './scheduler.js';

type SessionFault = HostFaultOf<'SessionFault'>;

/** Linux's default keep-alive time. */
const KEEP_ALIVE_MS = 7_200_000;
const AT_STATEMENT: readonly SessionFaultKind[] = ['late statement', 'killed session'];

/** The session faults that wait for their trigger. Each is injected once. */
export class SessionFaults {
  /** The names of the faults that have taken effect. The host collects them after each step. */
  readonly faultEffects: string[] = [];
  #waiting: { readonly fault: SessionFault; spared: number }[] = [];

  begin(fault: SessionFault): void {
    this.#waiting.push({ fault, spared: fault.skip ?? 0 });
  }

  end(ended: SessionFault): void {
    this.#waiting = this.#waiting.filter(({ fault }) => JSON.stringify(fault) !== JSON.stringify(ended));
  }

  /** Takes the fault of one of these kinds that is due now, if any. */
  take(kinds: readonly SessionFaultKind[]): SessionFault | undefined {
    const place = this.#waiting.findIndex(
      (each) => kinds.includes(each.fault.kind) && (each.spared -= 1) < 0,
    );
    const fault = place < 0 ? undefined : this.#waiting.splice(place, 1)[0]?.fault;
    if (fault !== undefined) this.faultEffects.push(nameOf(fault));
    return fault;
  }
}

export interface SessionHost extends KernelBasics {
  readonly faults: SessionFaults;
  readonly sessions: Set<Session>;
  readonly isReading: boolean;
  explain(notice: StoryNotice): void;
}

export class Session implements Peer {
  readonly #link: Link;
  readonly #conversation: Conversation;
  /** The client is gone, or no longer receives the server's data. */
  #isCutOff = false;
  #hasEnded = { client: false, server: false };
  #keepAliveMs = KEEP_ALIVE_MS;
  #heldInput = '';
  #heldOutput = '';
  readonly #inputAlarm: Alarm = { at: undefined, fire: () => this.#releaseInput() };
  readonly #outputAlarm: Alarm = { at: undefined, fire: () => this.#releaseOutput() };
  readonly #probeAlarm: Alarm = { at: undefined, fire: () => this.#endInput() };

  constructor(
    readonly host: SessionHost,
    readonly connection: Connection,
    name: string,
    scheduler: Scheduler,
    observer: Observer,
  ) {
    const address = connection.ends.remoteAddress
      .split('.')
      .reduce((sum, part) => sum * 256 + Number(part), 0);
    this.#link = scheduler.connect(this, address);
    this.#conversation = observer.follow({ name, connection: connection.ends.id, link: this.#link });
    connection.keepAlive(KEEP_ALIVE_MS);
  }

  /** Forwards the client's data to the server. */
  read(): void {
    const { connection, host } = this;
    if (this.#isCutOff || this.#inputAlarm.at !== undefined || !host.isReading) return;
    if (connection.greeting !== undefined) this.#shakeHands(connection.greeting);
    let data = '';
    while (connection.unread.length > 0) data += connection.read();
    const conversation = this.#conversation;
    const kinds = [...AT_STATEMENT, ...(conversation.isCommit(data) ? (['late commit'] as const) : [])];
    const fault = data !== '' && conversation.isReady ? host.faults.take(kinds) : undefined;
    if (fault !== undefined && fault.kind !== 'killed session') {
      this.#heldInput = data;
      return this.#delay(this.#inputAlarm, fault);
    }
    if (data !== '') this.#pass(data);
    if (fault !== undefined) this.#kill(fault);
    if (connection.hasEnded || connection.error !== undefined) this.#endInput();
  }

  amend(data: string): string {
    return this.#conversation.amend?.(data) ?? data;
  }

  receive(data: string): void {
    const conversation = this.#conversation;
    const wasReady = conversation.isReady;
    const mayHaveCommitted = conversation.fromServer(data);
    // Data for a client that is cut off ends the session, because the client's host answers with a reset.
    if (this.#isCutOff) return this.#endInput();
    if (this.#outputAlarm.at !== undefined) return void (this.#heldOutput += data);
    const kinds: readonly SessionFaultKind[] = [
      ...(mayHaveCommitted ? AT_COMMIT : []),
      ...(conversation.isInTransaction ? (['vanished client'] as const) : []),
      'killed session',
    ];
    const fault = wasReady ? this.host.faults.take(kinds) : undefined;
    if (fault === undefined || fault.kind === 'killed session') this.connection.write(data);
    if (fault !== undefined) this.#applyFault(fault, data);
  }

  ended(): void {
    this.#hasEnded.server = true;
    this.host.sessions.delete(this);
    for (const alarm of [this.#inputAlarm, this.#probeAlarm]) this.host.alarms.clear(alarm);
    this.#conversation.ended();
    if (this.#outputAlarm.at === undefined) this.connection.close();
  }

  keepAlive(ms: number): void {
    this.connection.keepAlive((this.#keepAliveMs = ms));
  }

  /** Answers the simulated TLS handshake. TLS ends here, as at a proxy, so the real server gets the same bytes as without TLS. */
  #shakeHands(greeting: string): void {
    const { protocols } = (greeting.startsWith('{') ? JSON.parse(greeting) : {}) as {
      protocols?: readonly string[];
    };
    this.connection.greeting = undefined;
    this.connection.greet(JSON.stringify({ protocols: protocols?.slice(0, 1) }));
  }

  #applyFault(fault: SessionFault, answer: string): void {
    if (fault.kind === 'killed session') return this.#kill(fault);
    if (AT_COMMIT.includes(fault.kind))
      this.host.explain({ type: 'Withheld', connection: this.connection.ends.id, data: answer });
    if (fault.kind === 'late answer') {
      this.#heldOutput = answer;
      return this.#delay(this.#outputAlarm, fault);
    }
    this.#isCutOff = true;
    this.#tell(fault);
    if (fault.kind === 'no answer') this.connection.vanish();
    else this.connection.reset();
    if (fault.kind !== 'vanished client') return this.#endInput();
    this.host.alarms.set(this.#probeAlarm, this.host.now.monotonic + this.#keepAliveMs);
  }

  #kill(fault: SessionFault): void {
    this.#tell(fault);
    this.#conversation.kill();
  }

  #delay(alarm: Alarm, fault: SessionFault): void {
    this.#tell(fault);
    this.host.alarms.set(alarm, this.host.now.monotonic + (fault.lateMs ?? 0));
  }

  #tell(fault: SessionFault): void {
    this.#conversation.tell(describeHit(fault, 'its next statement'));
    this.host.explain({ type: 'SessionHit', connection: this.connection.ends.id, fault });
  }

  #pass(data: string): void {
    if (this.#hasEnded.client) return;
    this.#conversation.fromClient(data);
    this.#link.write(data);
  }

  #releaseInput(): void {
    this.#pass(this.#heldInput);
    this.#heldInput = '';
  }

  #releaseOutput(): void {
    this.connection.write(this.#heldOutput);
    this.#heldOutput = '';
    if (this.#hasEnded.server) this.connection.close();
  }

  #endInput(): void {
    if (!this.#hasEnded.client) this.#link.end();
    this.#hasEnded.client = true;
  }
}
