import { expect, it } from 'vitest';
import { ProcessBreadth, type BreadthPlan } from '../../../../sim/tester/processes/breadth.js';
import type { Attempt, HttpExchange } from '../../../../sim/tester/processes/clients.js';
import type { Notice } from '../../../../sim/tester/processes/protocol.js';
import { warningsOf } from '../../../../sim/sweep/evidence.js';

type Happening = (breadth: ProcessBreadth) => void;

const notice =
  (heard: object): Happening =>
  (breadth) =>
    breadth.hear('a', heard as Notice);
const open =
  (sentAtMs: number, atMs: number): Happening =>
  (breadth) =>
    breadth.exchanged({ sentAtMs, atMs } as HttpExchange);
const answer =
  (status: number, isSuccess = status < 300): Happening =>
  (breadth) =>
    breadth.attempted({ name: 'read', status, isSuccess } as Attempt);
const statements = (connections: string): readonly Happening[] =>
  connections
    .split('')
    .map((each) => notice({ type: 'Session', statement: { connection: each.charCodeAt(0) } }));

const START = notice({ type: 'Started' });
const WRITE = notice({ type: 'File' });
const OVERLAP = [open(0, 5), open(4, 6)];
const LONG = 'a'.repeat(20);

function warningsAfter(happenings: readonly Happening[], plan: Partial<BreadthPlan> = {}): readonly string[] {
  const breadth = new ProcessBreadth({ names: ['a'], paceMs: 1_000, ...plan }, undefined);
  for (const happen of happenings) happen(breadth);
  return warningsOf(breadth.outcome());
}

it.each<[string, readonly Happening[], Partial<BreadthPlan>?]>([
  ['no two requests', [open(0, 5), open(5, 6)]],
  ['one connection at a time', [...OVERLAP, ...statements(LONG)]],
  ['one connection at a time', [...OVERLAP, ...statements(`${LONG}bbabb`)]],
  ['a writes files', [WRITE], { chosenFaults: [['network']] }],
  ['404 only after a restart', [START, answer(200), START, answer(404)]],
  ['not in seconds', [], { paceMs: 2 }],
])('warns: %s', (words, happenings, plan) => {
  expect(warningsAfter(happenings, plan)).toEqual([expect.stringContaining(words)]);
});

it.each<[string, readonly Happening[], Partial<BreadthPlan>?]>([
  ['connections that take turns', [...OVERLAP, ...statements(`${LONG}babab`)]],
  ['a connection for each request', [...OVERLAP, ...statements('aabbccddeeffgg')]],
  ['files with the default faults', [WRITE]],
  ['files with kills', [WRITE], { chosenFaults: [['kill']] }],
  ['no files and no kills', [START], { chosenFaults: [['network']] }],
  ['a 404 that also comes without a restart', [START, answer(200), answer(404), START, answer(404)]],
  ['a 404 after a restart that lost nothing', [START, START, answer(200), answer(404)]],
  ['a 404 that the request expects', [START, answer(200), START, answer(404, true)]],
])('does not warn of %s', (_, happenings, plan) => {
  expect(warningsAfter(happenings, plan)).toEqual([]);
});
