/** The rules that all clients share, against nodes that are modelled in fake time. */

import { setMaxListeners } from 'node:events';
import { beforeEach, describe, expect, it } from 'vitest';

import { Attempts, isOver, Pacing, type Verdict } from '../../../../runtime-node/service/client/attempts.js';
import { useVirtualTimers, type VirtualTimers } from '../../adapter/support/virtual-timers.js';

let timers: VirtualTimers;
beforeEach(() => void (timers = useVirtualTimers()));

interface Model {
  /** When each attempt arrived. */
  readonly arrived: number[];
  aborted: number;
  send(done: (verdict: Verdict) => void): () => void;
}

/** @param answer gives the delay and the verdict of an attempt; undefined for silence. */
function node(answer: (number: number) => readonly [number, Verdict] | undefined): Model {
  const model: Model = {
    arrived: [],
    aborted: 0,
    send(done) {
      const [ms, verdict] = answer(model.arrived.push(performance.now()) - 1) ?? [1e9, 'failed'];
      const timer = setTimeout(done, ms, verdict);
      return () => {
        clearTimeout(timer);
        model.aborted += 1;
        done('failed');
      };
    },
  };
  return model;
}

/** It serves one call in each millisecond, and refuses what would wait for more than 50. */
function busyNode(): Model {
  let freeAt = 0;
  return node(() => {
    const now = performance.now();
    if (freeAt - now >= 50) return [1, 'overloaded'];
    freeAt = Math.max(freeAt, now) + 1;
    return [freeAt - now, 'final'];
  });
}

interface Ending {
  readonly type: 'served' | 'refused' | 'unknown';
  readonly ms: number;
}

/** A client with the loop of the real ones. */
function clientOf(...nodes: Model[]) {
  const pacing = new Pacing(nodes.length);
  async function call(
    timeoutMs: number,
    {
      goesFirst = false,
      mayRepeat = true,
      awaitsNewest = false,
      signal = undefined as AbortSignal | undefined,
    } = {},
  ): Promise<Ending> {
    const begunAt = performance.now();
    const attempts = new Attempts<Verdict>(pacing, { judge: (verdict) => verdict, goesFirst, awaitsNewest });
    const end = (type: Ending['type']): Ending => ({ type, ms: performance.now() - begunAt });
    const leftMs = (): number => begunAt + timeoutMs - performance.now();
    let isUnknown = false;
    for (let place = 0; (leftMs() > 0 || attempts.hasResult()) && signal?.aborted !== true;) {
      const { send } = nodes[place] as Model;
      const plan = { place, timeoutMs: leftMs(), patienceMs: timeoutMs / 4, mayRepeat, signal, send };
      const tried = await attempts.next(plan);
      if (tried.type === 'NoRoom') break;
      if (tried.type === 'Ended' && tried.result === 'final') return end('served');
      isUnknown ||= tried.type === 'Ended' ? tried.result === 'failed' : tried.isSent;
      if (tried.type === 'PassedOver') place = (place + 1) % nodes.length;
      if (tried.type === 'Ended' || !tried.isSent) await new Promise((done) => setTimeout(done, 20));
    }
    return end(isUnknown ? 'unknown' : 'refused');
  }
  /** Begins so many calls in every ten milliseconds. */
  async function offer(perTick: number, ms: number, timeoutMs: number): Promise<Promise<Ending>[]> {
    const calls: Promise<Ending>[] = [];
    for (let at = 0; at < ms; at += 10) {
      for (let i = 0; i < perTick; i += 1) calls.push(call(timeoutMs));
      await timers.advance(10);
    }
    return calls;
  }
  return { call, offer, pacing };
}

async function ended(calls: readonly Promise<Ending>[]): Promise<readonly Ending[]> {
  await timers.finish();
  return Promise.all(calls);
}

const share = (endings: readonly Ending[], type: Ending['type']): number =>
  endings.filter((one) => one.type === type).length / endings.length;

describe('a slow attempt', () => {
  const slow = (ms: number): Model => node(() => [ms, 'final']);

  it('gives its answer, although the next node has been asked', async () => {
    const nodes = [slow(400), slow(400), slow(400)];

    expect(await ended([clientOf(...nodes).call(1_000)])).toEqual([{ type: 'served', ms: 400 }]);
    expect(nodes.map(({ arrived, aborted }) => [arrived.length, aborted])).toEqual([
      [1, 0],
      [1, 0],
      [0, 0],
    ]);
  });

  it('waits for a second attempt that could take effect again', async () => {
    const { call } = clientOf(slow(300), slow(100));

    expect(await ended([call(1_000, { awaitsNewest: true })])).toEqual([{ type: 'served', ms: 350 }]);
  });

  it('at a frozen node costs one short wait, however many calls there are', async () => {
    const frozen = node(() => undefined);
    const { call } = clientOf(frozen, slow(1));

    const endings = await ended(Array.from({ length: 500 }, () => call(1_000)));

    expect(endings).toEqual(Array(500).fill({ type: 'served', ms: 251 }));
    expect(frozen.aborted).toBe(500);
  });

  it('is not repeated while its node answers in order', async () => {
    const other = slow(1);
    const { offer } = clientOf(
      node((number) => [Math.min(400, 2 * number), 'final']),
      other,
    );

    expect(share(await ended(await offer(1, 4_000, 1_000)), 'served')).toBe(1);
    expect(other.arrived).toEqual([]);
  });

  it('is repeated within a budget if others overtake it', async () => {
    const other = slow(1);
    const { offer } = clientOf(
      node((number) => (number % 2 === 0 ? [1, 'final'] : undefined)),
      other,
    );

    const calls = await offer(4, 3_000, 1_000);

    expect(other.arrived.length).toBeGreaterThan(calls.length / 100);
    expect(other.arrived.length).toBeLessThan(calls.length / 20);
    await ended(calls);
  });

  it.each([
    ['never got a connection', true, false],
    ['was sent', false, true],
  ])('that %s decides whether the outcome is known', async (_, wasHarmless, isInDoubt) => {
    const { send } = node(() => undefined);
    const rules = { judge: (verdict: Verdict) => verdict, wasHarmless: () => wasHarmless, goesFirst: false };
    const attempts = new Attempts(new Pacing(1), rules);
    const tried = attempts.next({ place: 0, timeoutMs: 1_000, patienceMs: 250, mayRepeat: true, send });
    await timers.advance(250);

    expect([await tried, attempts.giveUp()]).toMatchObject([{ isSent: true }, isInDoubt]);
  });

  it('keeps a bounded number of attempts open', async () => {
    const frozen = node(() => undefined);
    const attempts = new Attempts<Verdict>(Object.assign(new Pacing(1), { secondAttempts: 100 }), {
      judge: (verdict) => verdict,
      goesFirst: true,
    });

    for (let i = 0; i < 20; i += 1) {
      void attempts.next({ place: 0, timeoutMs: 1e6, patienceMs: 300, mayRepeat: true, send: frozen.send });
      await timers.advance(300);
    }

    expect([frozen.arrived.length, frozen.aborted]).toEqual([20, 18]);
  });
});

it('a call makes no further attempt when its timer has fired a little early', () => {
  expect([isOver(1, 0), isOver(1, 1), isOver(50, 1), isOver(NaN, 0)]).toEqual([false, true, false, true]);
});

describe('an overloaded node', () => {
  it('serves a burst whole if it fits into its timeout, and sees few needless attempts', async () => {
    const busy = busyNode();
    const { call } = clientOf(busy);

    const endings = await ended(Array.from({ length: 3_000 }, () => call(3_400)));

    expect(share(endings, 'served')).toBe(1);
    expect(busy.arrived.length).toBeLessThan(2.2 * 3_000);
  });

  it('serves a burst of slow calls whole, although they need most of their timeout', async () => {
    let running = 0;
    const limited = node(() => {
      if (running === 100) return [1, 'overloaded'];
      running += 1;
      setTimeout(() => (running -= 1), 2_000);
      return [2_000, 'final'];
    });
    const { call } = clientOf(limited);

    expect(
      share(await ended(Array.from({ length: 330 }, () => call(10_000, { mayRepeat: false }))), 'served'),
    ).toBe(1);
  });

  it('starves none of many callers that wait for their answers', async () => {
    const { call } = clientOf(busyNode());
    const loop = async (): Promise<Ending> => {
      let last: Ending = { type: 'served', ms: 0 };
      for (let i = 0; i < 5 && last.type === 'served'; i += 1) last = await call(1_000);
      return last;
    };

    expect(share(await ended(Array.from({ length: 600 }, loop)), 'served')).toBe(1);
  });

  it('keeps its rate, while the client refuses the rest at once; afterwards all succeeds', async () => {
    const busy = busyNode();
    const { offer, pacing } = clientOf(busy);

    const spike = await offer(30, 4_000, 1_000);
    const after = await offer(5, 1_000, 1_000);
    const [during, later] = [await ended(spike), await ended(after)];

    const refused = during.filter(({ type }) => type === 'refused');
    expect(share(during, 'served')).toBeGreaterThan(0.32);
    expect(share(during, 'unknown')).toBe(0);
    expect(refused.filter(({ ms }) => ms === 0).length).toBeGreaterThan(0.8 * refused.length);
    expect(busy.arrived.length).toBeLessThan(0.5 * during.length);
    expect(during.findLast(({ type }) => type === 'served')?.ms).toBeLessThan(500);
    expect(share(later.slice(50), 'served')).toBe(1);
    expect(pacing.windows).toMatchObject([{ underWay: 0, queued: { calls: 0, work: 0 } }]);
  });

  it('shares the calls that any node can take with the others', async () => {
    const { offer, pacing } = clientOf(busyNode(), busyNode());
    const spike = await offer(30, 1_000, 1_000);
    const [, other] = pacing.windows;
    const four = (isAcceptable: boolean) => [0, 0, 0, 0].map(() => pacing.withRoom(0, () => isAcceptable));
    expect([four(true), four(false)]).toEqual([
      [1, 1, 1, 1],
      [0, 0, 0, 0],
    ]);

    // The other node has no room either.
    for (let i = 0; i < 9; i += 1) other?.enter(performance.now(), 1);
    other?.leave(performance.now(), 1, 'overloaded');

    expect(four(true).sort((a, b) => a - b)).toEqual([0, 0, 1, 1]);
    await ended(spike);
  });

  it('gets a renewal before the calls that wait', async () => {
    const busy = busyNode();
    const { call, offer } = clientOf(busy);
    const spike = await offer(30, 1_000, 1_000);
    const before = busy.arrived.length;

    const renewal = call(1_000, { goesFirst: true });

    expect(busy.arrived).toHaveLength(before + 1);
    await ended([renewal, ...spike]);
  });

  it('gets no call that has too little time left for an answer', async () => {
    const refusing = node(() => [15, 'overloaded']);

    expect(await ended([clientOf(refusing).call(1_000)])).toMatchObject([{ type: 'refused' }]);
    expect(refusing.arrived.at(-1)).toBeLessThanOrEqual(900);
  });

  it('gets fewer calls even if it refuses nothing', async () => {
    let freeAt = 0;
    const old = node(() => [(freeAt = Math.max(freeAt, performance.now()) + 5) - performance.now(), 'final']);
    const { offer } = clientOf(old);

    const spike = await offer(8, 10_000, 1_000);

    expect(share((await ended(spike)).slice(-2_000), 'served')).toBeGreaterThan(0.1);
  });

  it('that freezes loses its waiting calls to the next node', async () => {
    const first = node((number) => (number < 50 ? [1, 'overloaded'] : undefined));
    const { call } = clientOf(
      first,
      node(() => [1, 'final']),
    );

    const endings = await ended(Array.from({ length: 50 }, () => call(1_000)));

    expect(share(endings, 'served')).toBe(1);
    expect(Math.max(...endings.map(({ ms }) => ms))).toBeLessThan(400);
  });

  it('is not sent the calls that are cancelled while they wait', async () => {
    const busy = busyNode();
    const { call } = clientOf(busy);
    const cancel = new AbortController();
    setMaxListeners(0, cancel.signal);
    const calls = Array.from({ length: 1_000 }, () => call(10_000, { signal: cancel.signal }));
    await timers.advance(100);
    const sent = busy.arrived.length;

    cancel.abort();

    expect(share(await ended(calls), 'refused')).toBeGreaterThan(0.7);
    expect(busy.arrived).toHaveLength(sent);
  });
});
