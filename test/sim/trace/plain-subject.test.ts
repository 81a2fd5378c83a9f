import { beforeAll, describe, expect, it } from 'vitest';
import { parseTrace, recordSystem, runSystem } from '../../../sim/index.js';
import { buildTimeline, type Timeline } from '../store/trace/store-timeline.js';
import { reportAtEnd } from './report-at-end.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { command as debugCommand } from '../../../sim/trace/debugger.js';
import { openSession } from '../../../sim/trace/debugger/session.js';
import { toSpaceTime } from '../../../sim/trace/export/space-time.js';
import { formatTrace } from '../../../sim/trace/record.js';
import { chatterSystem, type State } from '../support/chatter.js';

const system = chatterSystem(9n);
const scenario = chooseProfile(system, 'lossy-network').storm(1);
let timeline: Timeline;

beforeAll(() => {
  const { report, lines } = recordSystem(system, scenario);
  expect(report).toEqual(runSystem(system, scenario));
  expect(report.failure?.property).toBe('node 1 says little');
  const header = { version: 'test', about: 'a test', scenario, failure: report.failure ?? null };
  timeline = buildTimeline(parseTrace(formatTrace(header, lines)), subjectOf(system));
});

describe('a trace of a system with values of every kind', () => {
  it('replays bit for bit', () => {
    expect(timeline.parted).toBeUndefined();
    expect(timeline.moments.length).toBe(timeline.trace.lines.length);
    expect(
      timeline.moments.some(({ line }) => 'turn' in line && line.saw.join().includes('{add: 3, to: [1]}')),
    ).toBe(true);
  });

  it('gives the debugger the fields of its states and the types of its messages', () => {
    let session = openSession(timeline);
    const ask = (text: string): string => {
      const answer = debugCommand(session, text);
      ({ session } = answer);
      return answer.lines.join('\n');
    };

    ask('break mood(1) == busy');
    expect(ask('continue')).toContain('breakpoint 1');
    // One turn may bring several messages.
    const { before, after } = timeline.moments[session.at - 1] as { before: State; after: State };
    expect([before.heard.size < 2, after.heard.size >= 2]).toEqual([true, true]);
    expect(ask('diff')).toContain('mood: "calm" -> "busy"');
    expect(ask('state 1 heard')).toMatch(/^heard: \{\d: \d+(, \d: \d+)+\}$/);
    expect(ask('break mood(1) == bsy')).toContain('expected one of calm, busy');
    expect(ask('break message Gossip to 1 and changed(1, heard)')).toContain('breakpoint 2');
  });

  it('is drawn, and its failure told', () => {
    expect(toSpaceTime(timeline)).toContain(' Gossip<');
    expect(reportAtEnd(timeline)).toMatch(/^node 1: \{heard: \{/m);
  });
});
