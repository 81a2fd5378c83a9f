/** Leases and timers continue across changes of leader, restarts and moves, and no read shows what has expired. */

import { describe, expect, it } from 'vitest';
import {
  dataCodec,
  defineEntity,
  KeyValueCode,
  type ClientAnswer,
  type ClientCall,
  type FullNodeOptions,
  type PageOutcome,
  type ScanOperation,
  type Timestamp,
} from '../../../core/index.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { MAX_EXPIRES_MS } from '../../../core/operations/key-value-command.js';
import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { acquire, call, commandsAfter, ephemeral, getLock, setFor } from './operations.js';
import { Ranged } from './ranging.js';
import { get, groupOf, set, startReadyCluster, textOf, type TestCluster } from './support.js';

const { got, doesNotExist } = KeyValueCode;
const DAY_MS = 86_400_000;
/** The factor that a drift of 5 percent adds. */
const DRIFT = 105 / 95;
const CLOCK_ERROR_MS = NODE_TUNING.maxClockErrorMs.default;

let token = 0;

function ask(cluster: TestCluster, request: ClientCall): ClientAnswer {
  token += 1;
  const { id } = cluster.leader();
  cluster.ask(id, token, request);
  cluster.settle();
  while (!cluster.node(id).answers.has(token)) cluster.pass(10);
  return cluster.node(id).answers.get(token) as ClientAnswer;
}

function askAll(cluster: TestCluster, requests: readonly ClientCall[]): void {
  const events = requests.map(
    (request) => ({ type: 'RequestReceived', token: (token += 1), request }) as const,
  );
  for (let at = 0; at < events.length; at += 500) {
    cluster.turn(cluster.leader().id, ...events.slice(at, at + 500));
    cluster.settle();
  }
}

function hasLeader(cluster: TestCluster): boolean {
  return cluster.ids.some((id) => cluster.node(id).group().role === 'leader');
}

/** Restarts these nodes, and gives the time until there is a leader again. */
function restart(cluster: TestCluster, ids: readonly number[]): number {
  const from = cluster.node(1).now;
  for (const id of ids) cluster.restart(id);
  while (!hasLeader(cluster)) cluster.pass(50);
  return cluster.node(1).now - from;
}

const alarm = defineEntity<{ rang: boolean }, number | 'ring' | 'ask', boolean>({
  name: 'alarm',
  initial: { rang: false },
  receive(state, message, { after, reply }) {
    if (typeof message === 'number') after(message, 'ring');
    if (message === 'ring') state.rang = true;
    reply(state.rang);
  },
});

function tell(message: number | 'ask'): ClientCall {
  return call({ type: 'AskEntity', key: entityKey('alarm', 'a'), message: dataCodec().encode(message) });
}

const KINDS = {
  key: [(ms: number) => setFor(ms, 'k'), (cluster: TestCluster) => ask(cluster, get('k')).code === got],
  lock: [
    (ms: number) => acquire('a', ms),
    (cluster: TestCluster) =>
      'owner' in ask(cluster, getLock()) && (ask(cluster, getLock()) as { owner: unknown }).owner !== null,
  ],
  timer: [tell, (cluster: TestCluster) => textOf(ask(cluster, tell('ask'))) === 'false'],
} as const;

describe.each(['key', 'lock', 'timer'] as const)('a %s of 30 s', (kind) => {
  const LIFE_MS = 30_000;
  const [arm, isAlive] = KINDS[kind];

  /** The lifetime, to within a second, if an event happens every eight seconds. */
  function lifeUnder(
    disturb: (cluster: TestCluster) => void,
    options: Partial<FullNodeOptions> = {},
  ): number {
    const cluster = startReadyCluster(3, { entities: { types: [alarm] }, ...options });
    const from = cluster.node(1).now;
    ask(cluster, arm(LIFE_MS));
    for (let seconds = 1; seconds < 90 && isAlive(cluster); seconds += 1) {
      cluster.pass(1_000);
      if (seconds % 8 === 0) disturb(cluster);
    }
    return cluster.node(1).now - from;
  }

  it('is not extended when its leader is cut off again and again', () => {
    const livedMs = lifeUnder((cluster) => {
      const { id } = cluster.leader();
      cluster.succeed(1, ({ from, to }) => from !== id && to !== id);
      cluster.pass(200);
    });

    // A key also ends when the clocks of a majority have passed its date by their allowed error.
    expect(livedMs).toBeGreaterThan(kind === 'key' ? LIFE_MS + CLOCK_ERROR_MS : LIFE_MS * DRIFT);
    expect(livedMs).toBeLessThan(LIFE_MS * DRIFT + 3_500);
  });

  it.each([{}, { snapshotEveryEntries: 2, keepEntries: 0 }])(
    'loses little more than the downtime when all nodes restart, with %j',
    (options) => {
      let lostMs = 0;

      const livedMs = lifeUnder((cluster) => (lostMs += restart(cluster, cluster.ids) + 1_500), options);

      expect(livedMs).toBeGreaterThan(LIFE_MS * DRIFT);
      expect(livedMs).toBeLessThan(LIFE_MS * DRIFT + 2_500 + lostMs);
      expect(livedMs).toBeLessThan(2 * LIFE_MS);
    },
  );
});

it('a key keeps what is left of its time to live when its range is split off', () => {
  const ranged = new Ranged();
  const from = ranged.cluster.node(1).now;
  ranged.fill(['1']);
  ranged.call(setFor(8_000, 'k/7'));
  ranged.cluster.pass(5_000);

  ranged.split('k/5');
  ranged.until(() => ranged.read('k/7') === doesNotExist);

  expect(ranged.ranges).toHaveLength(2);
  expect(ranged.cluster.node(1).now - from).toBeGreaterThan(8_000 + CLOCK_ERROR_MS);
  expect(ranged.cluster.node(1).now - from).toBeLessThan(8_000 * DRIFT + 1_000);
});

describe('ticks', () => {
  /** Lets the only node sleep from alarm to alarm. */
  function sleep(cluster: TestCluster, ms: number): void {
    const node = cluster.node(1);
    for (const until = node.now + ms; node.now < until;) {
      node.now = Math.min(until, Math.max(node.now + 1, node.timerAt));
      cluster.turn(1, { type: 'TimerFired' });
      cluster.settle();
    }
  }
  const QUIET = { quiesceAfterMs: 300, snapshotEveryEntries: 100_000 };

  it('are rare for a long lease, which may be longer than 32 bits', () => {
    const cluster = startReadyCluster(1, QUIET);
    ask(cluster, setFor(MAX_EXPIRES_MS, 'k'));
    sleep(cluster, 3_600_000);
    const { applied } = cluster.node(1).group();

    sleep(cluster, DAY_MS);

    expect(commandsAfter(cluster.node(1), applied).length).toBeCloseTo(DAY_MS / 500_000, -1);
    expect(ask(cluster, get('k')).code).toBe(got);
  });

  it('end with the last lease, and leave no marks', () => {
    const cluster = startReadyCluster(1, QUIET);
    const marks = (): number | undefined => groupOf(cluster.node(1).state, 1).partition.clock?.marks.length;
    for (let i = 0; i < 30; i += 1) {
      ask(cluster, setFor(5_000, `k${i}`));
      sleep(cluster, 2_000);
    }
    const most = marks();

    sleep(cluster, 10_000);
    const { applied } = cluster.node(1).group();
    sleep(cluster, DAY_MS);

    expect([most, marks()]).toEqual([30, 0]);
    expect(cluster.node(1).group().applied).toBe(applied);
  });
});

describe.each([
  ['persistent', (request: ClientCall): ClientCall => request],
  ['ephemeral', (request: ClientCall): ClientCall => ephemeral(request)],
] as const)('%s keys that have expired since the last sweep', (_, inSpace) => {
  const scan = (more: Partial<ScanOperation>): ClientCall =>
    inSpace(call({ type: 'Scan', prefix: 'k/', limit: 2, ...more }));

  /** The keys from k/3 on have expired 400 ms ago. Gives a time of before that, and one of after it. */
  function startExpired(count: number): { cluster: TestCluster; before: Timestamp; after: Timestamp } {
    const cluster = startReadyCluster(3, { expirySweepMs: 60_000 });
    const expiring = Array.from({ length: count }, (_, i) => setFor(950, `k/${3_000 + i}`));
    askAll(cluster, [set('k/1', 'v'), set('k/2', 'v'), set('k/9', 'v'), ...expiring].map(inSpace));
    const { at } = ask(cluster, scan({})) as PageOutcome;
    cluster.pass(1_450);
    const later = (ms: number): Timestamp => ({ ...at, wall: (at.wall + ms) as Timestamp['wall'] });
    return { cluster, before: later(900), after: later(1_200) };
  }

  it.each([5, 2_500])('are not on later pages, with %i of them', (count) => {
    const { cluster } = startExpired(count);

    const first = ask(cluster, scan({})) as PageOutcome;
    const last = ask(cluster, scan({ at: first.at, from: { key: `k/${2_999 + count}`, inclusive: true } }));

    expect(first).toMatchObject({ items: [{ key: 'k/1' }, { key: 'k/2' }], hasMore: true });
    expect(last).toMatchObject({ code: got, items: [{ key: 'k/9' }] });
  });

  it.each([[[]], [[set('other', 'v')]], [[acquire('a')]]])(
    'are absent at a time after their end, and present before it, after %j',
    (writes) => {
      const { cluster, before, after } = startExpired(5);
      askAll(cluster, writes.map(inSpace));

      const codes = [after, before].map(
        (at) => ask(cluster, inSpace(call({ type: 'Get', key: 'k/3004', at }))).code,
      );

      expect(codes).toEqual([doesNotExist, got]);
    },
  );
});
