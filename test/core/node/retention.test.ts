/** Retention policies, compaction at an operator's request, and erasure, on one node. */

import { describe, expect, it } from 'vitest';

import { hostRequest } from '../../../core/messages/admin.js';
import {
  KeyValueCode,
  revision,
  SetFlag,
  type ClientAnswer,
  type ClientCall,
  type NodeOptions,
  type Operation,
} from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { stillApplyingRetention, stillCheckpointing } from '../../../core/node/compaction.js';
import { RETENTION_POLICIES_KEY } from '../../../core/operations/hold-command.js';
import { encodePolicies, nextBorder, type RetentionPolicy } from '../../../core/partition/mvcc/policies.js';
import { ask as begin, coldKeys, newToken, pass } from './kept-apart.js';
import { call } from './operations.js';
import { groupOf, set, startNode, startReadyNode, type TestNode } from './support.js';
import { long } from '../../support/tiers.js';

const CLEANUP_MS = 1_000;
const OPTIONS = { meta: true, partitions: 1, persistentRevisionCleanupMs: CLEANUP_MS };
const KEEP_ALL = { keepRevisions: 0, keepMs: 0, removeAfterMs: 0 };
const SECRET = 'a secret '.repeat(100);

function start(options: Partial<NodeOptions> = {}): TestNode {
  const node = startReadyNode({ ...OPTIONS, ...options });
  pass(node, 3_000);
  return node;
}

function ask(node: TestNode, request: ClientCall): ClientAnswer {
  const token = begin(node, request);
  pass(node, 0);
  if (!node.answers.has(token)) pass(node, 500);
  return node.answers.get(token) as ClientAnswer;
}

function internally(node: TestNode, operation: Operation): ClientAnswer {
  return ask(node, { operation, isInternal: true });
}

function setPolicies(
  node: TestNode,
  ...policies: readonly (Partial<RetentionPolicy> & { prefix: string })[]
): ClientAnswer {
  const value = encodePolicies(policies.map((policy) => ({ ...KEEP_ALL, ...policy })));
  const unconditionally = { flags: SetFlag.noRevision, compareRevision: revision(0), compareValue: null };
  return internally(node, { type: 'Set', key: RETENTION_POLICIES_KEY, value, ...unconditionally });
}

function writeAndDelete(node: TestNode, ...keys: readonly string[]): void {
  for (const key of keys) {
    ask(node, set(key, SECRET));
    ask(node, call({ type: 'Delete', key }));
  }
}

function fateOf(node: TestNode, key: string): string {
  const entry = mapGet(groupOf(node.state, 1).partition.keys, key);
  return entry === undefined ? 'removed' : entry.history.length === 0 ? 'stripped' : 'kept';
}

function hasFirstRevision(node: TestNode, key: string): boolean {
  return ask(node, call({ type: 'Get', key, revision: revision(0) })).code === KeyValueCode.got;
}

function compact(node: TestNode, step: 'retention' | 'checkpoints'): void {
  node.turn({ type: 'RequestReceived', token: newToken(), request: hostRequest({ type: 'Compact', step }) });
}

describe('retention policies', () => {
  it.each([{}, { maxKeyBytesInMemory: 0 }])(
    'decide by the longest prefix what stays of dead keys, with %j',
    (options) => {
      const node = start({ ...options, persistentRevisionRetentionCount: 1 });
      setPolicies(node, { prefix: 'a/', removeAfterMs: 1 }, { prefix: 'a/keep/' }, { prefix: 'c' });
      const keys = ['a', 'a/1', 'a/keep/1', 'a/keep0', 'a0', 'c/1', 'd'];
      writeAndDelete(node, ...keys);

      pass(node, 4 * CLEANUP_MS);

      expect(keys.filter((key) => hasFirstRevision(node, key))).toEqual(['a/keep/1', 'c/1']);
      expect(groupOf(node.state, 1).partition.keys.size).toBe(5);
    },
  );

  it('do not end the past of other prefixes', () => {
    const node = start();
    setPolicies(node, { prefix: 'a/', removeAfterMs: 1 }, { prefix: 'a/keep/' });
    const { lastModified: at } = ask(node, set('b/1', 'v')) as ClientAnswer & { lastModified: never };
    writeAndDelete(node, 'a/1');

    pass(node, 4 * CLEANUP_MS);

    for (const past of [{ at }, { revision: revision(0) }])
      expect(
        ['a/2', 'a/keep/1', 'b/2'].map((key) => ask(node, call({ type: 'Get', key, ...past })).code),
      ).toEqual([KeyValueCode.errored, KeyValueCode.doesNotExist, KeyValueCode.doesNotExist]);
  });

  it('decide which keys lose old revisions', () => {
    const node = start();
    const keys = ['a/1', 'b/1', 'c/1', 'a/22', 'b/22'];
    for (let i = 0; i < 60; i += 1) for (const key of keys) ask(node, set(key, `${i}`));

    setPolicies(node, { prefix: 'a/', keepRevisions: 1 }, { prefix: 'c/', keepMs: 1 });
    pass(node, 2 * CLEANUP_MS);

    expect(keys.filter((key) => hasFirstRevision(node, key))).toEqual(['b/1', 'b/22']);
  });

  it('apply to a partition that has been idle, and after a restart', () => {
    const node = start({ persistentRevisionRetentionCount: 1 });
    writeAndDelete(node, 'a/1');
    pass(node, 4 * CLEANUP_MS);
    expect(fateOf(node, 'a/1')).toBe('stripped');

    setPolicies(node, { prefix: 'a/', removeAfterMs: 1 });
    pass(node, 10);
    expect(fateOf(node, 'a/1')).toBe('removed');

    const again = startNode({ options: node.options, stored: node.stored, now: node.now });
    pass(again, 3_000);
    expect(again.state.membership.retention?.policies).toEqual([
      { ...KEEP_ALL, prefix: 'a/', removeAfterMs: 1 },
    ]);
  });

  it('have a border after the last name of a prefix, also if that ends in the highest character', () => {
    const policies = ['', 'a\uffff', '\uffff'].map((prefix) => ({ ...KEEP_ALL, prefix }));

    expect(['', 'a\uffffz', 'b', '\uffff'].map((name) => nextBorder(policies, name))).toEqual([
      'a\uffff',
      'b',
      '\uffff',
      undefined,
    ]);
  });
});

describe('the records of dead keys', () => {
  const SEPARATED = { separateValuesFrom: 100, maxValueBytesInMemory: 0 };

  long.it('leave an idle partition also when they are more than one write drops', () => {
    const node = start({ ...SEPARATED, persistentRevisionRetentionCount: 1, snapshotEveryValueBytes: 8 });
    const keys = Array.from({ length: 3_000 }, (_, i) => `k/${i}`);
    for (const requests of [
      keys.map((key) => set(key, SECRET)),
      keys.map((key) => call({ type: 'Delete', key })),
    ]) {
      node.turn(
        ...requests.map((request) => ({ type: 'RequestReceived', token: newToken(), request }) as const),
      );
      pass(node, 0);
    }
    expect(coldKeys(node).length).toBe(3_000);

    pass(node, 4 * CLEANUP_MS);

    expect(coldKeys(node).length).toBe(0);
  });

  it('leave at once in a compaction, also while writes are refused for lack of space', () => {
    const node = start({ ...SEPARATED, persistentRevisionCleanupMs: 3_600_000 });
    writeAndDelete(node, 'a/1', 'b/1');
    const report = { type: 'ReportSpace', freeBytes: 1, totalBytes: 2 ** 40 } as const;
    node.turn({ type: 'RequestReceived', token: newToken(), request: { admin: report } });
    expect(ask(node, set('c', 'v')).reason).toContain('wavetank compact');
    expect(setPolicies(node, { prefix: 'a/', keepRevisions: 1 }).code).toBe(KeyValueCode.set);
    pass(node, 10);

    compact(node, 'retention');
    expect(stillApplyingRetention(node.state)).toEqual([1]);
    pass(node, 200);
    const before = node.state;
    expect([stillApplyingRetention(before), stillCheckpointing(before, before)]).toEqual([[], [1]]);
    compact(node, 'checkpoints');
    pass(node, 200);

    expect(stillCheckpointing(before, node.state)).toEqual([]);
    expect([fateOf(node, 'a/1'), fateOf(node, 'b/1'), coldKeys(node).length]).toEqual([
      'stripped',
      'kept',
      1,
    ]);
  });
});

describe('erasing a key', () => {
  const ERASE = { type: 'Delete', key: 'k', erases: true } as const;

  it('deletes it, then removes all its values from state, log and disk, and its revisions continue', () => {
    const node = start({ separateValuesFrom: 100, maxValueBytesInMemory: 0 });
    for (let i = 0; i < 40; i += 1) ask(node, set('k', SECRET));

    const codes = [internally(node, ERASE).code, internally(node, ERASE).code];
    pass(node, 200);

    expect(codes).toEqual([KeyValueCode.deleted, KeyValueCode.doesNotExist]);
    const { log } = groupOf(node.state, 1).raft;
    expect([coldKeys(node), log.lastIndex - log.baseIndex, hasFirstRevision(node, 'k')]).toEqual([
      [],
      0,
      false,
    ]);
    expect(ask(node, set('k', 'new'))).toMatchObject({ revision: 41 });
  });

  it('changes nothing while a hold protects it', () => {
    const node = start();
    const { lastModified: timestamp } = ask(node, set('k', 'v')) as ClientAnswer & { lastModified: never };
    const held = ask(node, call({ type: 'AcquireHold', holder: 'h', timestamp, leaseMs: 60_000 }));
    expect(held.family).toBe('hold');

    expect(internally(node, ERASE).code).toBe(KeyValueCode.errored);
    expect(ask(node, call({ type: 'Delete', key: 'k' })).code).toBe(KeyValueCode.deleted);
    expect(internally(node, ERASE).code).toBe(KeyValueCode.errored);
    expect(hasFirstRevision(node, 'k')).toBe(true);
  });

  it('is refused to a client', () => {
    expect(ask(start(), call(ERASE)).code).toBe(KeyValueCode.invalidInput);
  });
});
