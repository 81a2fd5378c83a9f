import { expect, it } from 'vitest';
import { describeSweep } from '../../../runtime-node/service/sweep/sweep-text.js';
import { evidenceLines, findingsOfCounts, gapsInEvidence, warningsOf } from '../../../sim/sweep/evidence.js';
import { nameOf, sortFindings } from '../../../sim/system/findings/finding.js';
import { beginSweep } from '../../../sim/sweep/report.js';
import { verdictOf } from '../../../sim/sweep/verdict.js';
import {
  addOutcomes,
  MAX_DOUBTS,
  MAX_WARNINGS,
  type Outcome,
  type RequestCount,
} from '../../../sim/system/outcome.js';

function write(succeeded: number, status = '400', example = 'refused'): RequestCount {
  const count = { sent: 5, succeeded };
  const misses = { [status]: { count: 5 - succeeded, example } };
  return { ...count, underFaults: count, writesUnderFaults: count, misses };
}

function sweepWith(outcome: Outcome) {
  const plan = {
    version: '',
    system: 's',
    profile: 'all',
    from: 1,
    count: 1,
    shard: { index: 1, of: 1 },
    sometimes: [],
  };
  return { ...beginSweep(plan), verdicts: { valid: 1, invalid: 0, unknown: 0 }, ...outcome };
}

const verdictWith = (outcome: Outcome) => verdictOf(sweepWith(outcome));

it('says in its first line why a sweep of valid seeds is unknown', () => {
  expect(describeSweep(sweepWith({ requests: { spend: write(0) } }), () => '')).toMatch(
    /^unknown: 1 seed, 0 failed, 0 unknown; too few requests succeeded\n/,
  );
});

it('has no verdict if a write is always refused and no table of a query changes, but only warns of either', () => {
  const requests = { search: write(5), spend: write(0) };
  const refused = { requests, written: { debt: 1 } };
  const unwritten = { requests: { search: write(5) }, written: { debt: 0 } };

  expect([{ requests, written: { debt: 0 } }, refused, unwritten].map(verdictWith)).toEqual([
    'unknown',
    'valid',
    'valid',
  ]);
  expect(warningsOf(refused)).toEqual([expect.stringMatching(/^no request "spend" succeeded.*refused$/s)]);
  expect(warningsOf(unwritten)).toEqual([expect.stringContaining('no table of the query "debt"')]);
});

it('keeps the verdict of a report that does not say when its requests succeeded', () => {
  expect(verdictWith({ requests: { get: { sent: 5, succeeded: 0 } } })).toBe('valid');
});

it('shows a refusal before the timeouts that faults explain', () => {
  const sum = addOutcomes(
    ...[write(0, 'timeout', 'late'), write(0, 'timeout', 'late'), write(0, '401', 'who?')].map((put) => ({
      requests: { put },
    })),
  );

  expect(gapsInEvidence(sum)).toEqual([expect.stringMatching(/who\?$/)]);
});

it('leaves a property untested that had nothing to judge, unless silence is what it wants', () => {
  const findings = findingsOfCounts(
    { judged: { idle: 0, busy: 3, 'watch.logLine': 0 }, checked: { 'watch.logLine': true } },
    false,
  );

  expect(sortFindings(findings).untested.map(nameOf)).toEqual(['a check saw nothing: idle']);
});

it('leaves a final request untested that no run has sent, but not one that some runs have skipped', () => {
  const sorted = (sent: number) =>
    sortFindings(
      findingsOfCounts({ requests: { sum: { group: 'final', sent, succeeded: sent, skipped: 2 } } }, false),
    );

  expect(sorted(0).untested.map(nameOf)).toEqual(['a final request is never sent: sum']);
  expect(sorted(1)).toMatchObject({ untested: [], warnings: [expect.stringContaining('skipped in 2 runs')] });
});

it('adds up to the same lines in any order', () => {
  const runs: Outcome[] = [
    { requests: { put: write(1, '400', 'b') }, effects: { Crash: 2, Pause: 0 } },
    { requests: { put: write(2, '400', 'a') }, effects: { Lag: 4, Crash: 1 } },
  ];

  expect(evidenceLines(addOutcomes(...runs))).toEqual([
    '3 of 10 requests succeeded while the faults lasted: put 3 of 10',
    'faults that took effect: Lag 4, Crash 3',
  ]);
  expect(JSON.stringify(addOutcomes(...runs.toReversed()))).toBe(JSON.stringify(addOutcomes(...runs)));
});

it('names a family of faults that did nothing, and what is switched off', () => {
  expect(evidenceLines({ effects: { Crash: 1, Split: 0, Mute: 0 }, switchedOff: ['clock jumps'] })).toEqual([
    'faults that took effect: Crash 1; no fault of the network met a message',
    'faults that are switched off: clock jumps',
  ]);
  expect(evidenceLines({ effects: { Split: 0, Mute: 2 } })).toEqual(['faults that took effect: Mute 2']);
});

it('shows the statuses that were no success, and only the successes of a login', () => {
  const read = { ...write(2), statuses: { 404: 1, 503: 1 } };
  const run = { requests: { read, login: { sent: 9, succeeded: 1, group: 'setup' as const } } };

  expect(evidenceLines(addOutcomes(run, run))[0]).toMatch(
    /: read 4 of 10 \(404 × 2, 503 × 2\); in setup and final, login succeeded 2 times$/,
  );
});

it('warns of the doubts that no run has refuted, and keeps a bounded number in any order', () => {
  const many = Array.from({ length: 300 }, (_, n) => ({ doubts: { [`n${n}`]: 0 } }));
  const sum = addOutcomes(...many);

  expect(warningsOf(addOutcomes({ doubts: { a: 0, b: 0 } }, { doubts: { a: 1 } }))).toEqual(['b']);
  expect([Object.keys(sum.doubts ?? {}).length, warningsOf(sum).length]).toEqual([MAX_DOUBTS, MAX_WARNINGS]);
  expect(addOutcomes(...many.toReversed())).toEqual(sum);
});
