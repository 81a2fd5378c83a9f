/** Puts, gets or transactions of 10,000 keys: at a fixed rate whatever the answers do, or with a fixed number outstanding. */

import { setTimeout as sleep } from 'node:timers/promises';

import { SET_TWO_KEYS, VALUE, type Question, type Wire } from './service-task.js';

/** It has `perSecond` or `outstanding`, and ends after `seconds` or `count` requests. */
export interface Offer {
  readonly work: 'put' | 'get' | 'transaction';
  readonly perSecond?: number;
  readonly outstanding?: number;
  readonly seconds?: number;
  readonly count?: number;
  /** With it each request has a key of its own, and these are numbered from here on. */
  readonly firstNewKey?: number;
}

export interface Answers {
  readonly latenciesMs: readonly number[];
  readonly failed: number;
  /** How many of the latencies do not count for the rate, because their requests ended after the window. */
  readonly late?: number;
}

const KEYS = Array.from({ length: 10_000 }, (_, i) => `bench-${String(i).padStart(10, '0')}`);

/** Seven of eight such pairs are in two partitions. */
function setTwoKeys(place: number): Question {
  const other = (place + 1 + Math.floor(Math.random() * (KEYS.length - 1))) % KEYS.length;
  const parameters = { '@a': KEYS[place] as string, '@b': KEYS[other] as string, '@value': VALUE.toString() };
  return { type: 'script', script: SET_TWO_KEYS, parameters };
}

/** Resolves when every request has its answer. */
export function offerLoad(wire: Wire, offer: Offer): Promise<Answers> {
  const { work, perSecond, outstanding = 0, seconds = Infinity, count = Infinity, firstNewKey } = offer;
  const until = performance.now() + 1_000 * seconds;
  const latenciesMs: number[] = [];
  let asked = 0;
  let failed = 0;
  let isOffering = perSecond !== undefined;
  return new Promise((resolve) => {
    const endIfDone = (): void => {
      if (!isOffering && latenciesMs.length + failed === asked) resolve({ latenciesMs, failed });
    };
    const ask = (dueAt: number): void => {
      // A counted load begins with every key once, so that later gets find them all.
      const place = count < Infinity && asked < KEYS.length ? asked : Math.floor(Math.random() * KEYS.length);
      const key = firstNewKey === undefined ? (KEYS[place] as string) : `order-${1e9 + firstNewKey + asked}`;
      asked += 1;
      wire.ask(asked, work === 'transaction' ? setTwoKeys(place) : { type: work, key }, (isGood) => {
        const now = performance.now();
        if (isGood) latenciesMs.push(now - dueAt);
        else failed += 1;
        if (perSecond === undefined && now < until && asked < count) ask(now);
        endIfDone();
      });
    };
    const askAtRate = async (rate: number): Promise<void> => {
      for (
        let dueAt = performance.now();
        dueAt < until;
        dueAt -= (1_000 * Math.log(1 - Math.random())) / rate
      ) {
        while (dueAt > performance.now()) await sleep(dueAt - performance.now());
        ask(dueAt);
      }
      isOffering = false;
      endIfDone();
    };
    if (perSecond !== undefined) void askAtRate(perSecond);
    for (let worker = 0; worker < outstanding; worker += 1) ask(performance.now());
  });
}
