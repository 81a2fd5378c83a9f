/**
 * Simulated subscribers to the events that entities publish. They read events page by page with the production code, pause, lose
 * connections and answers, and continue at other nodes. They start when the first event is published, so a system without events
 * has no subscribers.
 */

import type { EventPage } from '../../../core/entities/event-page.js';
import { FROM_THE_START, pageAfter, withEvents } from '../../../core/feed/entity-events.js';
import { isClientAnswer } from '../../../core/messages/admin.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import type { RunContext } from '../../system/system.js';
import { drawBelow, drawLogarithmic, streamOf } from '../../world/chance.js';
import { receiveRequest } from '../../world/turns.js';
import { callAt } from '../../world/state.js';
import type { NodeWorld } from '../replicas.js';
import type { NodeSettings } from '../settings.js';
import type { Commit } from './commits.js';
import type { Histories } from './histories.js';
import { checkPage, type PageRequest } from './subscription-rules.js';

export interface Subscribers {
  committed(commit: Commit): void;
  /** The number of subscribers that have not caught up since the last client finished. */
  unfinished(): number;
}

export interface SubscriberSurroundings extends Pick<RunContext, 'reach'> {
  readonly world: NodeWorld;
  readonly histories: Histories;
  readonly settings: NodeSettings;
  haveClientsFinished(): boolean;
}

const MS = 1_000;
const SUBSCRIBERS = 2;
const LONGEST_PAUSE_MS = 4_000;
const LONGEST_CALM_PAUSE_MS = 100;
/** The timeout for the reads of one round. Slow disks and links stay slow after the faults. */
const TIMEOUT_MS = 2_000;
const CALM_TIMEOUT_MS = 30_000;
/** One in this many answers is lost during the fault phase. */
const LOST_ONE_IN = 8;

export function createSubscribers(around: SubscriberSurroundings): Subscribers {
  const { world, histories } = around;
  const stream = streamOf(world.settings.seed, 'subscribers');
  let draws = 0;
  const below = (bound: number): number => drawBelow(stream, bound, (draws += 1));
  const oneOf = <T>(choices: readonly T[]): T => choices[below(choices.length)] as T;
  const later = (ms: number, call: () => void): void => callAt(world, world.nowUs + ms * MS, call);
  /** The keys of the entities that have published. */
  const publishers: string[] = [];
  let unfinished = 0;

  /** Subscribes from the newest revision, from the start, or from a revision that a read has returned. */
  function subscribe(): void {
    const key = oneOf(publishers);
    const living = histories.of(key).filter(({ record }) => record.state !== null);
    follow(key, oneOf([undefined, FROM_THE_START, living.at(-1)?.revision, oneOf(living)?.revision]));
  }

  function follow(key: string, after: number | undefined): void {
    const longestMs = world.calm ? LONGEST_CALM_PAUSE_MS : LONGEST_PAUSE_MS;
    later(drawLogarithmic(stream, 10, longestMs, (draws += 1)), () => {
      const request = { key, after, known: histories.of(key).length };
      const isLast = around.haveClientsFinished();
      readPage(request, (page) => {
        if (page !== undefined) checkPage(histories, around.settings, request, page);
        if (page === undefined || (!world.calm && below(LOST_ONE_IN) === 0)) {
          around.reach('a subscriber reconnects');
          return follow(key, after);
        }
        if (page.events.length > 0) around.reach('a subscriber gets events');
        if (page.isEnded) around.reach('a subscription ends');
        if (page.lost !== undefined) around.reach('a subscriber is too late');
        const isOver = page.isEnded === true || page.lost !== undefined;
        const isBehind = page.revision !== FROM_THE_START && page.revision < request.known - 1;
        if (isLast && (isOver || !isBehind)) unfinished -= 1;
        else if (isOver) subscribe();
        else follow(key, page.revision);
      });
    });
  }

  /**
   * Reads one page of events from a random node. Calls `end` once: with the page, or with undefined if the node refuses a read or
   * does not answer in time.
   */
  function readPage(
    { key, after }: PageRequest,
    end: (page: EventPage<Uint8Array> | undefined) => void,
  ): void {
    const healed = world.nodes.filter(({ calm }) => calm);
    const node = oneOf(healed.length > 0 ? healed : world.nodes);
    const reading = pageAfter(key, after);
    const goOn = (given: readonly (KeyValueOutcome | undefined)[]): void => {
      const next = reading.next(given);
      if (next.done === true) return end(withEvents(next.value));
      const outcomes: (KeyValueOutcome | undefined)[] = next.value.map(() => undefined);
      let open = next.value.length;
      const fail = (): void => {
        if (open <= 0) return;
        open = 0;
        end(undefined);
      };
      later(world.calm ? CALM_TIMEOUT_MS : TIMEOUT_MS, fail);
      next.value.forEach((operation, place) =>
        receiveRequest(world, node, { operation }, (answer) => {
          if (isClientAnswer(answer) && answer.code !== KeyValueCode.mustRetry)
            outcomes[place] = answer as KeyValueOutcome;
          else if (outcomes.length === 1) return fail();
          open -= 1;
          // Continue later, outside the step of the node.
          if (open === 0) later(0, () => goOn(outcomes));
        }),
      );
    };
    goOn([]);
  }

  return {
    committed({ key, record }) {
      if (record.events === undefined || publishers.includes(key) || publishers.push(key) > 1) return;
      unfinished = SUBSCRIBERS;
      for (let i = 0; i < SUBSCRIBERS; i += 1) subscribe();
    },
    unfinished: () => unfinished,
  };
}
