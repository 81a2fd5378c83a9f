/**
 * The attempts of one call, for the clients of the store, of machines and of browsers. They must not feed an overload:
 *
 * - A slow attempt stays open while the next node is asked. Its answer is as good as a quick one.
 * - Such a second attempt is free only if the node is silent. A node that answers is only slow, and another one would pass the call
 *   on to it. So the call must have been overtaken by much younger ones, and these second attempts have a budget.
 * - An attempt waits for room at its node (`window.ts`).
 */

import { isTooLate, Window, type Sign } from './window.js';

/** `final` ends the call. `overloaded`: the node has refused it unexecuted, and says when to retry. */
export type Verdict = 'final' | 'overloaded' | 'failed';

export interface CallRules<Result> {
  judge(result: Result): Verdict;
  /** Whether an attempt that has `failed` certainly had no effect, for example because it never got a connection. */
  wasHarmless?(result: Result): boolean;
  /** The call needs no room: it keeps or ends earlier work, or it only waits for news. */
  readonly goesFirst: boolean;
  /** The node may keep the call until a lock is free. It then takes no room from other calls, and its time says nothing of the node. */
  readonly waits?: boolean;
  /** The commands in a batch. Default: 1. */
  readonly work?: number | undefined;
  /**
   * A second attempt would take effect again if it were executed after the call has ended. The call then waits for its newest
   * attempt, within that attempt's patience.
   */
  readonly awaitsNewest?: boolean;
}

export interface AttemptPlan<Result> {
  /** The index of the node. */
  readonly place: number;
  readonly timeoutMs: number;
  /** After this time the next node may be asked. */
  readonly patienceMs: number;
  /** If false, an attempt that was sent is never passed over. */
  readonly mayRepeat: boolean;
  /** The call is never refused at once, because its caller prefers to wait. */
  readonly isPatient?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Calls `done` once, asynchronously. It returns a function that ends the attempt, and calls `done` at once. */
  send(done: (result: Result) => void): (reason: string) => void;
}

export type Tried<Result> =
  /** A final result may be that of an earlier attempt. */
  | { readonly type: 'Ended'; readonly result: Result }
  /** Another node should be asked. A request that was sent may still be executed. */
  | {
      readonly type: 'PassedOver';
      readonly reason: string;
      readonly isSent: boolean;
      readonly isSilent: boolean;
    }
  /** The call was not sent, and none of its attempts is open. */
  | { readonly type: 'NoRoom'; readonly reason: string };

/** When a call that this client has refused itself is worth repeating. */
export const NO_ROOM_RETRY_MS: number = 100;

/** Timers count whole milliseconds, so one may fire a little before its deadline. */
export const EARLY_TIMER_MS: number = 5;

/** Whether a call has no time for a further attempt. One that begins at the deadline would only cost a connection. */
export function isOver(leftMs: number, attempts: number): boolean {
  return !(leftMs > (attempts === 0 ? 0 : EARLY_TIMER_MS));
}

const NO_ROOM = 'overloaded: this client has more calls for the node than it can serve in time';
const CANCELLED = 'cancelled by the caller';
/** Each final answer pays for this share of a second attempt. */
const SECOND_ATTEMPT_SHARE = 0.05;
const FIRST_SECOND_ATTEMPTS = 4;
/** As many as one request carries, so that all calls can leave a connection that is stuck. */
const MAX_SECOND_ATTEMPTS = 128;
/** How long a needless attempt stays open. Ending it would close its connection. */
const GRACE_MS = 1_000;
const SILENT_TOO_MS = 200;
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

/** What the calls of one client share. */
export class Pacing {
  readonly windows: readonly Window[];
  secondAttempts: number = FIRST_SECOND_ATTEMPTS;
  isClosed: boolean = false;
  private turn: number = 0;

  constructor(nodes: number) {
    this.windows = Array.from({ length: nodes }, () => new Window());
  }

  /** `first`, or if that node has no room, an acceptable one that has. If none has, they take turns. */
  withRoom(first: number, isAcceptable: (place: number) => boolean): number {
    const now = performance.now();
    const hasRoom = (place: number): boolean => this.windows[place]?.hasRoom(now) === true;
    if (hasRoom(first)) return first;
    const places = [...this.windows.keys()].filter((place) => place === first || isAcceptable(place));
    return places.find(hasRoom) ?? (places[(this.turn += 1) % places.length] as number);
  }

  payForSecondAttempt(): boolean {
    if (this.secondAttempts < 1) return false;
    this.secondAttempts -= 1;
    return true;
  }

  /** Ends all waits for room. */
  close(): void {
    this.isClosed = true;
    for (const window of this.windows) window.close();
  }
}

interface Open {
  /** Ends the attempt after this time at the latest. */
  endWithin(ms: number): void;
}

export class Attempts<Result> {
  /** The oldest first. */
  private open: Open[] = [];
  /** A final result that nobody has taken yet. */
  private kept: { readonly result: Result } | undefined;
  private waiter: ((tried: Tried<Result>) => void) | undefined;
  /** An attempt has ended that may have been executed. */
  private isInDoubt: boolean = false;
  /** That of the first attempt. */
  private timeoutMs: number | undefined;

  constructor(
    private readonly pacing: Pacing,
    private readonly rules: CallRules<Result>,
  ) {}

  /** Whether `next` has a final result at once. */
  hasResult(): boolean {
    return this.kept !== undefined;
  }

  /** Ends the open attempts. @returns whether any attempt may have been executed. */
  giveUp(): boolean {
    for (const open of [...this.open]) open.endWithin(0);
    return this.isInDoubt;
  }

  /** Makes the next attempt, unless an earlier one has ended the call meanwhile. */
  next(plan: AttemptPlan<Result>): Promise<Tried<Result>> {
    const window = this.pacing.windows[plan.place] as Window;
    const now = performance.now();
    const deadline = now + plan.timeoutMs;
    const isNew = this.timeoutMs === undefined && plan.isPatient !== true;
    const { work = 1 } = this.rules;
    const timeoutMs = (this.timeoutMs ??= plan.timeoutMs);
    return new Promise((resolve) => {
      this.waiter = resolve;
      if (this.kept !== undefined) return this.deliver();
      const { patienceMs, signal } = plan;
      const isHopeless = window.isOverloaded(now) && isTooLate(plan.timeoutMs, timeoutMs);
      const hasRoom = this.rules.goesFirst || (window.hasRoom(now) && !isHopeless);
      // An open attempt is a better hope than a place in a queue, or than a node that has trouble too.
      if (this.open.length > 0) {
        const isSilent = window.isSilent(now, Math.min(patienceMs, SILENT_TOO_MS));
        const reason = isSilent ? 'it is silent' : NO_ROOM;
        if (!hasRoom || ((isSilent || window.isOverloaded(now)) && !this.pacing.payForSecondAttempt()))
          return this.tell({ type: 'PassedOver', reason, isSent: false, isSilent: false });
      }
      if (this.rules.waits === true) return this.send(plan, window, now);
      if (hasRoom) {
        window.enter(now, work);
        return this.send(plan, window, now);
      }
      if (isHopeless) return this.tell({ type: 'NoRoom', reason: NO_ROOM });
      void window.wait({ work, deadline, timeoutMs, patienceMs, isNew, signal }).then((entry) => {
        if (entry === 'entered' && !this.pacing.isClosed && signal?.aborted !== true)
          return this.send(plan, window, now);
        if (entry === 'entered') window.leave(now, work, 'none');
        if (entry === 'refused') return this.tell({ type: 'NoRoom', reason: NO_ROOM });
        const reason = entry === 'silent' ? noAnswer(patienceMs) : CANCELLED;
        this.tell({ type: 'PassedOver', reason, isSent: false, isSilent: entry === 'silent' });
      });
    });
  }

  /** @param since when the call began to wait for this node. */
  private send(plan: AttemptPlan<Result>, window: Window, since: number): void {
    const deadline = since + plan.timeoutMs;
    const { pacing, rules, waiter } = this;
    const { patienceMs, signal } = plan;
    const startedAt = performance.now();
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isLate = false;

    const after = (ms: number, then: () => void): void => {
      clearTimeout(timer);
      timer = setTimeout(then, Math.min(ms, LONGEST_TIMEOUT_MS));
    };
    const expire = (): void => {
      isLate = true;
      giveUp(noAnswer(performance.now() - startedAt));
    };
    const watch = (now: number, ms: number = patienceMs): void =>
      plan.mayRepeat && ms < deadline - now ? after(ms, look) : after(deadline - now, expire);
    const look = (): void => {
      const now = performance.now();
      const isSilent = window.heardAt <= Math.max(since, now - patienceMs);
      const isStuck = window.hasOvertaken(startedAt) && !window.isOverloaded(now);
      if (isSilent) window.delayed(startedAt, now);
      if (this.kept === undefined && !isSilent && !(isStuck && pacing.payForSecondAttempt()))
        return watch(now);
      after(deadline - now, expire);
      if (this.kept !== undefined) return this.deliver();
      this.tell({ type: 'PassedOver', reason: noAnswer(now - startedAt), isSent: true, isSilent });
    };
    const cancelled = (): void => giveUp(CANCELLED);
    const own: Open = {
      endWithin: (ms) =>
        ms === 0 ? cancelled() : after(Math.min(ms, deadline - performance.now()), cancelled),
    };

    const giveUp = plan.send((result) => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancelled);
      const verdict = rules.judge(result);
      if (rules.waits !== true) window.leave(startedAt, rules.work ?? 1, signOf(verdict, isLate));
      const isHarmless =
        verdict === 'overloaded' || (verdict === 'failed' && rules.wasHarmless?.(result) === true);
      const isAwaited = this.waiter === waiter;
      this.isInDoubt ||= !isHarmless;
      const at = this.open.indexOf(own);
      // The call has ended without this attempt.
      if (at < 0) return;
      this.open.splice(at, 1);
      if (verdict === 'final') {
        pacing.secondAttempts = Math.min(MAX_SECOND_ATTEMPTS, pacing.secondAttempts + SECOND_ATTEMPT_SHARE);
        this.kept ??= { result };
      }
      if (this.kept === undefined) return isAwaited ? this.tell({ type: 'Ended', result }) : undefined;
      if (isAwaited || rules.awaitsNewest !== true) this.deliver();
    });
    this.open.push(own);
    // The silence of the node counts from the wait for room.
    watch(startedAt, patienceMs - (startedAt - Math.max(since, Math.min(startedAt, window.heardAt))));
    signal?.addEventListener('abort', cancelled);
    // The oldest attempt stays, because it is nearest to its answer.
    if (this.open.length > pacing.windows.length + 1) this.open[1]?.endWithin(0);
  }

  /** Ends the call with the kept result, if somebody waits for it. */
  private deliver(): void {
    const { kept, open } = this;
    if (kept === undefined || this.waiter === undefined) return;
    this.kept = undefined;
    if (open.length > 0) this.open = [];
    for (const needless of open) needless.endWithin(this.rules.awaitsNewest === true ? 0 : GRACE_MS);
    this.tell({ type: 'Ended', result: kept.result });
  }

  private tell(tried: Tried<Result>): void {
    const { waiter } = this;
    this.waiter = undefined;
    waiter?.(tried);
  }
}

function signOf(verdict: Verdict, isLate: boolean): Sign {
  if (verdict === 'failed') return isLate ? 'late' : 'none';
  return verdict === 'final' ? 'served' : verdict;
}

function noAnswer(ms: number): string {
  return `no answer within ${Math.round(ms)} ms`;
}
