/** One node of a scheduled run. It keeps the world's node up to date, so that properties and observers see an ordinary run. */

import { finish, mixWord } from '../../core/data/digest.js';
import type { HostEffect, HostEvent, Read, Send, Step, StoredRecord } from '../../core/machine/machine.js';
import { monotonicMs, writeNumber } from '../../core/machine/units.js';
import type { TurnOptions } from '../scenario/schedule.js';
import { readClocks, whenMonotonic } from '../world/clock.js';
import { applyWrite } from '../world/disk.js';
import { swapDisk } from '../world/crashes.js';
import { resumeDisk } from '../world/disk-requests.js';
import { armTimer } from '../world/node-clocks.js';
import { arrive, beginBoot } from '../world/turns.js';
import { PropertyBroken, type SimNode, type World } from '../world/state.js';
import { performStep, stoppedNode, survivingRecords, syncWrites, type HostedNode } from './executor.js';
import { invariant } from './invariant.js';

/**
 * The maximum number of automatic syncs after one step; further writes stay pending. The limit is needed because a machine may
 * write again whenever a write completes.
 */
const MAX_SYNCS = 8;

/** Derives new entropy from the given one. It must differ, because machines may use it as a unique name. */
export function nextEntropy(entropy: number, salt: number): number {
  return finish(mixWord(mixWord(salt, entropy), salt)) >>> 0;
}

/** One node while a schedule is executed. A method that returns false has done nothing, because its step is not possible now. */
export class ScheduledNode<S, M, Q, A, D> {
  private hosted: HostedNode<S, M, D> = stoppedNode([]);
  private inbox: HostEvent<M, Q, D>[] = [];
  private reads: Read[] = [];
  private timerSetUs = 0;
  /** The contents of the disk before each of its changes. */
  private readonly copies: (readonly StoredRecord<D>[])[] = [];

  constructor(
    private readonly world: World<S, M, Q, A, D>,
    private readonly own: SimNode<S, M, Q, A, D>,
    private readonly send: (effect: Send<M>) => void,
  ) {}

  get isUp(): boolean {
    return this.hosted.state !== undefined;
  }

  /** When its timer is due; Infinity for never. */
  get dueUs(): number {
    const { timerAt } = this.hosted;
    if (timerAt === undefined) return Infinity;
    return Math.max(this.timerSetUs, whenMonotonic(this.own.clock, monotonicMs(timerAt)) ?? Infinity);
  }

  get canSync(): boolean {
    return this.hosted.pending.length > 0;
  }

  get pendingWrites(): number {
    return this.hosted.pending.length;
  }

  get openReads(): number {
    return this.reads.length;
  }

  /** Starts the node. Without `options`, the start gets the same random bits as in an ordinary run. */
  start(version: number, options?: TurnOptions): void {
    const { world, own } = this;
    invariant(!this.isUp, () => `A schedule starts node ${own.id}, which is up`);
    if (version !== own.version) Object.assign(own, { version, machine: world.machineOf(own.id, version) });
    const drawn = beginBoot(world, own);
    const boot = { ...drawn, entropy: options?.entropy ?? drawn.entropy };
    const step = own.machine.start(boot);
    own.state = step.state;
    world.observer.started(own.id, boot, step, version);
    this.perform(step, options ?? boot, 0);
  }

  receive(event: HostEvent<M, Q, D>, options: TurnOptions, syncs = 0): void {
    const { world, own, inbox: events } = this;
    const { entropy, bent = [] } = options;
    invariant(
      own.state === this.hosted.state,
      () => `A schedule and its world have different states of node ${own.id}`,
    );
    events.push(event);
    if (options.waits === true) return;
    this.inbox = [];
    world.events += events.length;
    const before = own.state as S;
    const plain = { now: readClocks(own.clock, world.nowUs), entropy, events };
    const turn = bent.length === 0 ? plain : { ...plain, bend: (point: string) => bent.includes(point) };
    const step = own.machine.step(before, turn);
    own.state = step.state;
    world.observer.stepped(own.id, before, turn, step, bent);
    this.perform(step, options, syncs);
  }

  ask(request: Q, answered: (answer: A) => void, options: TurnOptions): void {
    const token = (this.own.requests += 1);
    this.own.waiting.set(token, answered);
    this.receive({ type: 'RequestReceived', token, request }, options);
  }

  fireTimer(options: TurnOptions): void {
    this.hosted = { ...this.hosted, timerAt: undefined };
    this.receive({ type: 'TimerFired' }, options);
  }

  /** Makes all but the newest `left` pending writes durable, and at least one. Call it only if `canSync` is true. */
  sync(left: number, options: TurnOptions, syncs = 0): void {
    invariant(this.canSync, () => `A schedule syncs node ${this.own.id}, which has no pending write`);
    const count = Math.max(1, this.hosted.pending.length - left);
    this.showDurable(count);
    const { hosted, write, sends } = syncWrites(this.hosted, count);
    this.hosted = hosted;
    sends.forEach(this.send);
    this.receive({ type: 'WriteCompleted', write }, options, syncs);
  }

  failSync(lost: number, options: TurnOptions): boolean {
    const [first] = this.hosted.pending;
    if (first === undefined || !this.mayStop()) return false;
    this.hosted = { ...this.hosted, stored: this.loseWrites(lost), pending: [], held: undefined };
    this.own.mayHalt = true;
    this.receive({ type: 'WriteFailed', write: first.write, reason: 'sync failed' }, options);
    return true;
  }

  finishRead(place: number, fails: boolean, options: TurnOptions): boolean {
    if (this.reads.length === 0 || (fails && !this.mayStop())) return false;
    const [{ read, key }] = this.reads.splice(Math.min(place, this.reads.length - 1), 1) as [Read];
    this.own.mayHalt ||= fails;
    this.receive(
      fails
        ? { type: 'ReadFailed', read, reason: 'the disk gave nothing' }
        : { type: 'ReadCompleted', read, value: this.own.disk.durable.get(key) },
      options,
    );
    return true;
  }

  crash(lost: number): boolean {
    if (!this.mayStop()) return false;
    this.stop(lost);
    return true;
  }

  swapDisk(undone: number | undefined): void {
    const { copies, hosted } = this;
    const stored = undone === undefined ? [] : (copies[Math.max(0, copies.length - undone)] ?? hosted.stored);
    copies.push(hosted.stored);
    this.hosted = stoppedNode(stored);
    swapDisk(this.world, this.own.id, new Map(stored.map(({ key, value }) => [key, value])));
  }

  /** Hands the node, with its timer, inbox and pending disk operations, over to the ordinary simulation. */
  release(): void {
    const { world, own } = this;
    const { timerAt, pending, held = [], durableWrite = writeNumber(0) } = this.hosted;
    Object.assign(own, { timerAt, durableWrite, inbox: this.inbox });
    own.disk.pending = pending;
    own.heldSends.push(...held);
    own.stuckReads.push(...this.reads);
    own.waiting.clear();
    if (this.dueUs <= world.nowUs) {
      own.timerAt = undefined;
      own.inbox.push({ type: 'TimerFired' });
    }
    armTimer(world, own);
    resumeDisk(world, own);
    const last = own.inbox.pop();
    if (last !== undefined) arrive(world, own, last);
  }

  private mayStop(): boolean {
    return this.world.mayStop?.(this.own.id) !== false;
  }

  private perform(
    step: Step<S, HostEffect<M, A, D>>,
    { entropy, syncsLater }: TurnOptions,
    syncs: number,
  ): void {
    const { own, hosted: before } = this;
    const { hosted, outputs, halt } = performStep(before, step);
    this.hosted = hosted;
    if (hosted.timerAt !== before.timerAt) this.timerSetUs = this.world.nowUs;
    for (const effect of outputs) {
      if (effect.type === 'Send') this.send(effect);
      else if (effect.type === 'Read') this.reads.push(effect);
      else {
        own.waiting.get(effect.token)?.(effect.answer);
        own.waiting.delete(effect.token);
      }
    }
    if (halt !== undefined) {
      if (!own.mayHalt) throw new PropertyBroken('a node halted', `node ${own.id} halted: ${halt}`);
      this.stop(Infinity);
    } else if (hosted.pending !== before.pending && syncsLater !== true && syncs < MAX_SYNCS)
      this.sync(0, { entropy: nextEntropy(entropy, 1) }, syncs + 1);
  }

  private stop(lost: number): void {
    const { own } = this;
    own.state = undefined;
    own.requests = 0;
    own.waiting.clear();
    this.hosted = stoppedNode(this.loseWrites(lost));
    this.inbox = [];
    this.reads = [];
    this.world.observer.crashed(own.id);
  }

  private loseWrites(lost: number): readonly StoredRecord<D>[] {
    const kept = Math.max(0, this.hosted.pending.length - lost);
    this.showDurable(kept);
    return survivingRecords(this.hosted, kept);
  }

  private showDurable(count: number): void {
    const done = this.hosted.pending.slice(0, count);
    done.forEach(({ changes }, i) => {
      this.copies.push(survivingRecords(this.hosted, i));
      applyWrite(this.own.disk, changes);
    });
    this.world.observer.synced(this.own.id, done);
  }
}
