/** Messages in doubt, on the disk of a real node whose two partitions end at different times. */

import { describe, expect, it } from 'vitest';

import { dataCodec, defineEntity, nodeId, type Result } from '../../../core/index.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { mapIn } from '../../../core/placement/partition-map.js';
import { routeKey } from '../../../core/placement/routing.js';
import { MAX_MESSAGE_TEXT } from '../../../core/recovery/entity-messages.js';
import { planRecovery } from '../../../core/recovery/plan.js';
import { startReadyCluster, type TestNode } from '../node/support.js';
import { perform, type Disk } from './simulated-disks.js';

type Message =
  | { use: 'send' | 'call' | 'note'; to?: string; text?: string; inRow?: boolean }
  | { result: Result<undefined> };

let isBroken = false;
const box = defineEntity<{ count: number }, Message>({
  name: 'box',
  initial: { count: 0 },
  receive(state, message, { id, send, call }) {
    state.count += 1;
    if ('result' in message) return;
    const { use, to = '', text = 'x' } = message;
    if (use === 'note' && isBroken) throw new Error('broken');
    // These take the places in the record.
    for (let i = 0; message.inRow && i < 8; i += 1) send(box.of(id), { use: 'note' });
    if (use === 'send') send(box.of(to), { use: 'note', text });
    if (use === 'call') call(box.of(to), { use: 'note', text }, {});
  },
});

const idsIn = (group: number, count: number) =>
  Array.from({ length: 3 * count + 20 }, (_, i) => `e${i}`)
    .filter((id) => routeKey(mapIn(2), entityKey('box', id)) === group)
    .slice(0, count);
const [SENDER = '', TARGET = ''] = [...idsIn(1, 1), ...idsIn(2, 1)];

function start(options: object) {
  isBroken = false;
  const cluster = startReadyCluster(3, { partitions: 2, meta: true, entities: { types: [box] }, ...options });
  let token = 0;
  const tell = (id: string, message: Message) => {
    const operation = {
      type: 'AskEntity',
      key: entityKey('box', id),
      message: dataCodec().encode(message),
    } as const;
    cluster.ask(1, (token += 1), { operation });
  };
  const pass = (ms = 3_000) => cluster.pass(ms);
  const disk = () => cluster.node(1).stored;
  return {
    tell,
    pass,
    disk,
    /** Only node 1 is left. @param behind partitions, and the earlier disk from which they come. */
    recover(behind: Record<number, TestNode['stored']>, nodes = [1]) {
      const groupOf = (key: string) => Number(/\/0*(\d+)\//.exec(key)?.[1]);
      const folders = nodes.map((node) => {
        const all = [
          ...cluster.node(node).stored.filter(({ key }) => behind[groupOf(key)] === undefined),
          ...Object.entries(behind).flatMap(([group, old]) =>
            old.filter(({ key }) => groupOf(key) === Number(group)),
          ),
        ].sort((a, b) => (a.key < b.key ? -1 : 1));
        const records = new Map(all.map(({ key, value }) => [key, value]));
        const stored = all.filter(({ value }) => value.type !== 'Value');
        return {
          name: `n${node}`,
          cluster: 'c',
          node,
          partitions: 2,
          voters: [1, 2, 3].map(nodeId),
          stored,
          records,
        } as Disk;
      });
      return perform(planRecovery(folders, { tuning: cluster.node(1).options, skip: 0, isAtomic: false }))
        .report;
    },
  };
}

const doubt = (fate: string, text = 'x') => ({
  fate,
  id: expect.any(String),
  from: `box/${SENDER}`,
  to: `box/${TARGET}`,
  message: JSON.stringify({ use: 'note', text }).slice(0, MAX_MESSAGE_TEXT),
});

describe.each([
  ['in memory', {}],
  [
    'in pages and separated values',
    { separateValuesFrom: 64, hotRevisions: 1, snapshotEveryEntries: 10, maxKeyBytesInMemory: 0 },
  ],
])('with histories %s', (_, options) => {
  it.each([
    ['send', false],
    ['call', false],
    ['send', true],
    ['call', true],
  ] as const)('a %s is in doubt exactly when only one side has lost it (in a row: %s)', (use, inRow) => {
    const { tell, pass, disk, recover } = start(options);
    tell(SENDER, { use, to: TARGET, text: 'early' });
    pass();
    const before = disk();
    const text = 'y'.repeat(2 * MAX_MESSAGE_TEXT);
    tell(SENDER, { use, to: TARGET, text, inRow });
    for (let i = 0; i < 40; i += 1) {
      for (const id of [SENDER, TARGET]) tell(id, { use: 'note' });
      pass(10);
    }
    pass();

    expect(recover({ 1: before })).toMatchObject({
      messages: [doubt('unsent', text)],
      uncheckedEntities: [],
    });
    expect(recover({ 2: before })).toMatchObject({
      messages: [doubt('unhandled', text)],
      uncheckedEntities: [],
    });
    expect(recover({ 1: before, 2: before }).messages).toEqual([]);
    expect(recover({}).messages).toEqual([]);
    expect(recover({}, [1, 2])).toMatchObject({ isComplete: true, messages: [] });
  });
});

it('a message that is still in its outbox is not in doubt, unless it is a call whose result is lost', () => {
  const { tell, pass, disk, recover } = start({});
  isBroken = true;
  for (const use of ['send', 'call'] as const) tell(SENDER, { use, to: TARGET });
  pass();
  const stuck = disk();
  expect(recover({}).messages).toEqual([]);
  isBroken = false;
  // The next attempt has the time of this revision, which is lost.
  tell(SENDER, { use: 'note' });
  for (let waited = 0; recover({ 2: stuck }).messages.length === 0 && waited < 20_000; waited += 100)
    pass(100);
  const answering = disk();
  pass();

  expect(recover({ 1: stuck, 2: answering }).messages).toEqual([]);
  expect(recover({ 1: stuck }).messages).toEqual([doubt('unanswered')]);
});

it('the entities are named whose history is removed', () => {
  const { tell, pass, disk, recover } = start({
    persistentRevisionRetentionCount: 1,
    persistentRevisionCleanupMs: 1_000,
    hotRevisions: 1,
  });
  const before = disk();
  for (let i = 0; i < 40; i += 1) tell(SENDER, { use: 'send', to: TARGET });
  pass(10_000);

  expect(recover({ 2: before }).uncheckedEntities).toEqual([`box/${SENDER}`]);
});

it('each of more entities than are loaded at once is checked once', () => {
  const { tell, pass, disk, recover } = start({});
  const before = disk();
  const targets = idsIn(2, 1_100);
  for (const [i, to] of targets.entries()) {
    tell(SENDER, { use: 'send', to });
    if (i % 20 === 0) pass(10);
  }
  pass();

  expect(recover({ 1: before }).messages.map(({ to }) => to)).toEqual(targets.map((id) => `box/${id}`));
});
