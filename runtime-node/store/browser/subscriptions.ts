/**
 * All subscriptions of a client, on one connection: a browser opens only six to a host.
 *
 * Each subscription knows the last revision that it has received. When the subscriptions change or the connection ends, the next stream
 * begins at these revisions, so each event comes once. Only one stream is read at a time.
 */

import { followEvents, type EventPage, type PublishedEvent } from '../protocol/entity-pages.js';
import { MAX_SUBSCRIPTIONS, type StreamItem } from '../protocol/subscription-stream.js';
import { failure, isFinal, pause, refusal, type Nodes } from './requests.js';
import { openStream, type StreamEnd } from './stream.js';

export interface Wanted {
  readonly name: string;
  readonly id: string;
  readonly after: number | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Here `after` is the last revision in `pages`. */
interface Subscription extends Omit<Wanted, 'after'> {
  after: number | undefined;
  /** The pages that were received but not read yet. An error or an end is always the last one. */
  readonly pages: (EventPage | Error)[];
  /** The length of the text that has arrived since `pages` was last empty. */
  length: number;
  takenAt: number;
  isOver: boolean;
  /** Wakes the subscription's reader. Set only while the reader waits for the next page. */
  wake: (() => void) | undefined;
}

/** A subscription leaves the stream while its reader has this much unread text, or has read nothing for `IDLE_MS`. */
export const MAX_UNREAD_LENGTH: number = 1 << 20;
const IDLE_MS = 10_000;
/** The delay before a stream is opened, so that several changes of the subscriptions need only one new stream. */
const GATHER_MS = 20;
/** How long a stream stays open after a subscription has left it, or after its node could not serve one of the subscriptions. */
const LEAVE_MS = 1_000;
const PAUSE_MS = 200;

export function createSubscriptions(
  nodes: Nodes,
): (wanted: Wanted) => AsyncGenerator<PublishedEvent<unknown>, void> {
  const all = new Set<Subscription>();
  /** The subscriptions of the open stream. */
  let streamed = new Set<Subscription>();
  /** Replaces the open stream after about `ms` milliseconds. */
  let reopen: ((ms: number) => void) | undefined;
  let isRunning = false;

  const isWanted = ({ isOver, length, wake, takenAt }: Subscription): boolean =>
    !isOver && length < MAX_UNREAD_LENGTH && (wake !== undefined || performance.now() - takenAt < IDLE_MS);

  function give(subscription: Subscription, page: EventPage | Error): void {
    subscription.pages.push(page);
    if (page instanceof Error || page.isEnded || page.lost !== undefined) {
      subscription.isOver = true;
      streamed.delete(subscription);
    } else subscription.after = page.revision;
    subscription.wake?.();
  }

  function streamOnce(members: readonly Subscription[]): Promise<StreamEnd> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let closesAt = Infinity;
    /** When the node first answered, and when idle subscriptions were last looked for. */
    let heardAt: number | undefined;
    let checkedAt = performance.now();
    streamed = new Set(members);
    reopen = (ms) => {
      closesAt = Math.min(closesAt, performance.now() + ms);
      clearTimeout(timer);
      if (streamed.size === 0) return stream.close();
      // Give a stream time to deliver its first pages, however often the subscriptions change.
      if (heardAt !== undefined)
        timer = setTimeout(() => stream.close(), Math.max(closesAt, heardAt + PAUSE_MS) - performance.now());
    };

    function item({ subscription: place, ...page }: StreamItem, length: number): void {
      const subscription = members[place];
      if (subscription === undefined || !streamed.has(subscription)) return;
      if (!('status' in page)) {
        subscription.length += length;
        give(subscription, page);
        if (!subscription.isOver && !isWanted(subscription)) remove(subscription);
      } else if (isFinal(page.status)) give(subscription, refusal(page.status, page.message));
      else {
        // Moves the subscription to the end of the next request, where it does not delay the other subscriptions.
        if (all.delete(subscription)) all.add(subscription);
        stream.leave();
        reopen?.(LEAVE_MS);
      }
    }

    function heard(): void {
      const isFirst = heardAt === undefined;
      heardAt ??= performance.now();
      if (isFirst && closesAt < Infinity) reopen?.(Infinity);
      if (performance.now() - checkedAt < IDLE_MS) return;
      checkedAt = performance.now();
      for (const subscription of streamed) if (!isWanted(subscription)) remove(subscription);
    }

    const subscriptions = members.map(({ name, id, after }) => ({
      name,
      id,
      ...(after !== undefined && { after }),
    }));
    const stream = openStream(nodes, { subscriptions }, { item, heard });
    return stream.ended.then((end) => {
      clearTimeout(timer);
      reopen = undefined;
      if (end === 'broken' && streamed.size > 0) stream.leave();
      if (end instanceof Error) for (const subscription of streamed) give(subscription, end);
      streamed = new Set();
      return end;
    });
  }

  function remove(subscription: Subscription): void {
    if (streamed.delete(subscription)) reopen?.(LEAVE_MS);
  }

  async function run(): Promise<void> {
    isRunning = true;
    for (let end: StreamEnd = 'closed'; ;) {
      await pause(end === 'broken' ? PAUSE_MS * Math.random() : GATHER_MS);
      const members = [...all].filter(isWanted);
      if (members.length === 0) return void (isRunning = false);
      end = await streamOnce(members);
    }
  }

  /** Returns undefined if there is no page yet. */
  async function nextPage(subscription: Subscription): Promise<EventPage | undefined> {
    const { signal, pages } = subscription;
    if (signal?.aborted === true) throw failure('cancelled', 'cancelled by the caller');
    subscription.takenAt = performance.now();
    const page = pages.shift();
    if (page instanceof Error) throw page;
    if (page !== undefined) return page;
    subscription.length = 0;
    const woken = new Promise<void>((wake) => (subscription.wake = wake));
    if (!isRunning) void run();
    else if (!streamed.has(subscription)) reopen?.(0);
    await woken;
    subscription.wake = undefined;
    return undefined;
  }

  return async function* ({ after, ...wanted }) {
    if (after !== undefined && !(Number.isSafeInteger(after) && after >= -1))
      throw failure('invalidInput', 'after must be a revision, or -1 for the start');
    if (all.size === MAX_SUBSCRIPTIONS)
      throw failure(
        'invalidInput',
        `a client has ${MAX_SUBSCRIPTIONS} subscriptions at most: end some, with \`break\` or their signal`,
      );
    const subscription: Subscription = {
      ...wanted,
      after,
      pages: [],
      length: 0,
      takenAt: 0,
      isOver: false,
      wake: undefined,
    };
    const end = (): void => {
      all.delete(subscription);
      remove(subscription);
      wanted.signal?.removeEventListener('abort', end);
      subscription.wake?.();
    };
    all.add(subscription);
    wanted.signal?.addEventListener('abort', end);
    try {
      yield* followEvents(
        () => nextPage(subscription),
        after,
        (reason) => failure('historyUnavailable', reason),
      );
    } finally {
      end();
    }
  };
}
