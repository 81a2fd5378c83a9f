import { describe, expect, it } from 'vitest';

import { isOutvoted } from '../../../core/actors/damage.js';
import type { ClientCall } from '../../../core/operations/command.js';
import type { FullNodeOptions } from '../../../core/settings/options.js';
import { decodeNodeMessage, encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { newToken } from './kept-apart.js';
import { get, groupOf, set, startReadyCluster, textOf, type InFlight, type TestCluster } from './support.js';

type Filter = (one: InFlight) => boolean;

const COMPARING = { quiesceAfterMs: 500 };
const STALE: ClientCall = { operation: { type: 'Get', key: 'a', mode: 'stale' } };
const FEW_ENTRIES = {
  snapshotEveryEntries: 8,
  snapshotPercentOfRecords: 0,
  keepEntries: 0,
  maxKeepEntries: 0,
  // A spared follower would need a snapshot, and its digest would then not count.
  appendFallbackMs: 0,
};

const noCopies: Filter = ({ message }) => !/CopyAsk/.test(message.type);
const noNotes: Filter = ({ message }) => !/DigestNote/.test(message.type);
const apart =
  (id: number): Filter =>
  ({ from, to }) =>
    from !== id && to !== id;

function textAt(cluster: TestCluster, id: number, request: ClientCall, filter?: Filter) {
  const token = newToken();
  cluster.ask(id, token, request);
  for (let i = 0; i < 600 && !cluster.node(id).answers.has(token); i += 1) cluster.pass(10, filter);
  return textOf(cluster.node(id).answers.get(token));
}

function start(size = 3, options: Partial<FullNodeOptions> = {}) {
  const cluster = startReadyCluster(size, { ...COMPARING, ...options });
  textAt(cluster, 1, set('a', 'right'));
  cluster.pass(200);
  return cluster;
}

/** Restarts a node with another value in its log, as if its memory had changed the value before the checksum was made. */
function falsify(cluster: TestCluster, id: number, text = 'wrong') {
  const changed = (payload: Uint8Array) =>
    Uint8Array.from(Buffer.from(Buffer.from(payload).toString('latin1').replace('right', text), 'latin1'));
  const stored = cluster.node(id).stored.map(({ key, value }) => ({
    key,
    value:
      value.type === 'Segment'
        ? { ...value, entries: value.entries.map((entry) => ({ ...entry, payload: changed(entry.payload) })) }
        : value,
  }));
  cluster.restart(id, stored);
}

/** Restarts the others until this node leads. */
function elect(cluster: TestCluster, id: number, filter: Filter) {
  for (cluster.pass(3_000, filter); cluster.leader().id !== id; cluster.pass(3_000, filter))
    cluster.restart(cluster.leader().id);
}

const valuesIn = (cluster: TestCluster, filter?: Filter) =>
  cluster.ids.map((id) => textAt(cluster, id, STALE, filter));
const outvoted = (cluster: TestCluster) =>
  cluster.ids.filter((id) => isOutvoted(groupOf(cluster.node(id).state, 1)));

describe('a replica whose state differs', () => {
  it('gets the state of the majority, and keeps it after a restart', () => {
    const cluster = start();
    falsify(cluster, 2);
    cluster.pass(3_000, noNotes);
    expect(valuesIn(cluster, noNotes)).toEqual(['right', 'wrong', 'right']);

    textAt(cluster, 1, set('b', 'v'));
    cluster.pass(3_000, ({ message }) => {
      expect(decodeNodeMessage(encodeNodeMessage(message))).toEqual({ ok: true, value: message });
      return true;
    });
    cluster.restart(2);

    expect(valuesIn(cluster, noNotes)).toEqual(['right', 'right', 'right']);
  });

  it('is found while writes never pause', () => {
    const cluster = start(3, { quiesceAfterMs: 0 });
    falsify(cluster, 2);
    cluster.pass(3_000, noNotes);

    for (let i = 0; i < 30; i += 1) {
      textAt(cluster, 1, set('b', `${i}`));
      cluster.pass(100);
    }

    expect(valuesIn(cluster)).toEqual(['right', 'right', 'right']);
  });

  it('stops leading and serving, and still helps the others to commit', () => {
    const cluster = start();
    falsify(cluster, 2);
    elect(cluster, 2, noNotes);

    textAt(cluster, 1, set('b', 'v'), noCopies);
    cluster.pass(5_000, noCopies);

    expect(outvoted(cluster)).toEqual([2]);
    expect(textAt(cluster, 2, STALE, noCopies)).toBe('right');
    const { id } = cluster.leader();
    const twoNodes: Filter = (one) => noCopies(one) && apart(id === 1 ? 3 : 1)(one);
    textAt(cluster, id, set('c', 'later'), twoNodes);
    expect(textAt(cluster, 2, get('c'), twoNodes)).toBe('later');
  });

  it('is repaired by the one member of the majority that is left', () => {
    const cluster = start();
    falsify(cluster, 2);
    cluster.pass(3_000, noCopies);
    expect(outvoted(cluster)).toEqual([2]);

    cluster.pass(5_000, apart(1));

    expect(outvoted(cluster)).toEqual([]);
    expect(textAt(cluster, 2, get('a'), apart(1))).toBe('right');
  });

  it('goes on if the notes of the majority are older than its snapshot, because their copies might not fit', () => {
    const cluster = start(3, FEW_ENTRIES);
    falsify(cluster, 2);
    const late: InFlight[] = [];
    cluster.pass(3_000, (one) => noNotes(one) || late.push(one) < 0);
    for (let i = 0; i < 10; i += 1) textAt(cluster, 1, set('b', `${i}`), noNotes);
    cluster.pass(100, noNotes);

    cluster.network.push(...late);
    cluster.settle(noCopies);
    expect(outvoted(cluster)).toEqual([]);

    cluster.pass(3_000);
    expect(valuesIn(cluster)).toEqual(['right', 'right', 'right']);
  });
});

describe('nobody is outvoted', () => {
  it.each([
    ['among two replicas', 2, ['right', 'wrong']],
    ['among three different states', 3, ['right', 'wrong', 'other']],
    ['by two against two', 4, ['right', 'wrong', 'wrong', 'right']],
  ])('%s', (_, size, values) => {
    const cluster = start(size);
    values.forEach((text, i) => falsify(cluster, i + 1, text));

    cluster.pass(5_000);
    textAt(cluster, 1, set('b', 'v'));
    cluster.pass(3_000);

    expect(valuesIn(cluster)).toEqual(values);
    expect(textAt(cluster, 2, get('b'))).toBe('v');
  });

  it('by a wrong leader and the follower that has got its snapshot, also after restarts', () => {
    const cluster = start(3, FEW_ENTRIES);
    falsify(cluster, 2);
    elect(cluster, 2, apart(3));
    for (let i = 0; i < 20; i += 1) textAt(cluster, 2, set('b', `${i}`), apart(3));

    cluster.pass(5_000);
    expect(valuesIn(cluster)).toEqual(['right', 'wrong', 'wrong']);
    for (let i = 0; i < 20; i += 1) textAt(cluster, 2, set('b', `${i}`));
    for (const id of cluster.ids) cluster.restart(id);
    cluster.pass(5_000);

    expect(valuesIn(cluster)).toEqual(['right', 'wrong', 'wrong']);
  });
});

it('a copy counts again when all voters have had its digest', () => {
  const cluster = start();
  falsify(cluster, 2);
  cluster.pass(3_000);

  falsify(cluster, 3);
  cluster.pass(3_000);

  expect(valuesIn(cluster)).toEqual(['right', 'right', 'right']);
});
