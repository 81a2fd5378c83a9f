import { describe, expect, it } from 'vitest';
import type { Actor } from '../../../core/index.js';
import type { Cluster, Fault } from '../../../sim/index.js';
import { briefData, plainSubject } from '../../../sim/system/plain-subject.js';
import type { Makers } from '../../../sim/system/properties.js';
import { briefEffect, briefMessage } from '../../../sim/trace/brief-words.js';
import { quiet, storyOf, systemOf, type Note } from './systems.js';

interface Own {
  log: number[];
  beats: number;
  heardAt: number;
}
type State = { readonly actors: { readonly one: Own } };

/** Node 1 copies each value to the others once. It answers wrongly to `wrong`. */
function copier(wrong: number): Actor<Own, Note, number, number> {
  return {
    initial: { log: [], beats: 0, heardAt: 0 },
    start: (_own, { after }) => after(20, { to: 'one', type: 'Tick' }),
    request(own, value, token, { reply, sendToNode, nodes }) {
      own.log.push(value);
      for (const to of nodes.slice(1)) sendToNode(to, { to: 'one', type: 'Copy', value });
      reply(token, value === wrong ? -1 : value);
    },
    receive(own, { type, value = 0 }, { after, now }) {
      own.heardAt = now.monotonic;
      if (type === 'Copy') return void own.log.push(value);
      own.beats += 1;
      after(20, { to: 'one', type: 'Tick' });
    },
  };
}

const isLevel = ({ up }: Cluster<State, never>): boolean =>
  new Set(up.map(({ state }) => state.actors.one.log.join())).size === 1;
const isolation: Fault = { type: 'Isolate', atMs: 150, untilMs: 250, target: { node: 3 } };

describe('where a story leads', () => {
  it('to the wrong answer, though the run goes on', () => {
    const system = systemOf(copier(1_002));

    const { focus, run, text } = storyOf(system, quiet(system, [100, 200, 300]));

    expect(focus).toMatch(/^201 ms node 1 is asked 1002;.* answers -1.* \^ the wrong answer/);
    expect(text).toMatch(/^left out +\d+ steps after the marked one/m);
    expect(run).not.toContain('1003');
  });

  it('to the step that breaks an invariant', () => {
    const system = systemOf(copier(0), {
      properties: ({ always }: Makers<State, never>) => [
        always('short', ({ up }) => up.every(({ id, state }) => id !== 2 || state.actors.one.log.length < 2)),
      ],
    });

    expect(storyOf(system, quiet(system, [100, 200])).focus).toMatch(/202 ms node 2 gets Copy/);
  });

  it('to the step after which the nodes never agree again, without blaming it', () => {
    const system = systemOf(copier(0), {
      properties: ({ eventually }: Makers<State, never>) => [eventually('level', isLevel)],
    });

    const { run, report } = storyOf(system, quiet(system, [100, 200, 300], { faults: [isolation] }));

    const since = report.rows.find(({ atMs, who }) => atMs === 201 && who === 'node 1');
    expect(since?.parts.join()).toContain('to 2, 3 (never arrives at 3)');
    expect(report.waits[0]).toContain(`has been false since step ${since?.step};`);
    expect(run).not.toContain(' ^ ');
    expect(run).toContain('log: [1001] → [1001, 1003]');
    expect(run).toMatch(/1300 ms +the calm begins/);
    expect(report.detail.join()).toContain('"level" does not hold');
    expect(report.waits.join()).toContain('node 3 repeats: timer Tick');
  });

  it('to the last start of a silent node, and the request that it does not answer', () => {
    const system = systemOf<{ isLate: boolean }>({
      initial: { isLate: false },
      start: (own, { incarnation }) => void (own.isLate = incarnation === '2.2'),
      request: (own, value, token, { reply }) => void (own.isLate || reply(token, value)),
    });
    const crash: Fault = { type: 'Crash', atMs: 50, untilMs: 60, target: { node: 2 } };
    const scenario = quiet(system, [100], { faults: [crash] });
    const workload = { ...scenario.workload, clients: 3, finalRequests: 'answers and reads' } as const;

    const { run, text } = storyOf(system, {
      ...scenario,
      workload,
      calm: { ...scenario.calm, limitMs: 20_000 },
    });

    expect(run).toMatch(/node 2 is asked \d+$/m);
    expect(run).not.toContain(' ^ ');
    expect(run).toMatch(/60 ms node 2 restarts .*isLate: false → true/);
    expect(text).toMatch(/node 2 has not answered \d+ \(step \d+\)/);
    expect(text).toMatch(/node 1 has been idle for \d+ ms, since step \d+, and has no timer/);
  });
});

describe('what a story tells', () => {
  const system = systemOf(copier(1_003));
  const storyWith = (...faults: Fault[]) => storyOf(system, quiet(system, [100, 200, 300], { faults }));

  it('a fault when it begins and ends, with the messages that it cut', () => {
    const { run } = storyWith(isolation);

    expect(run).toMatch(
      /150 ms FAULT +node 3 is cut off from the other nodes, for 100 ms; lost meanwhile: 1 Copy\n[^]*250 ms FAULT +no longer/,
    );
  });

  it('a fault that waits for a step at the time of that step, and what the restart lost', () => {
    const atStep = { node: 2, kind: 'gets Copy', nth: 2 };

    const { run } = storyWith({ type: 'Crash', atMs: 0, untilMs: 10, target: { node: 2 }, atStep });

    expect(run).toMatch(
      /202 ms FAULT +node 2 crashes and is down for 10 ms, when node 2 gets Copy for the 2nd time/,
    );
    expect(run).toMatch(/212 ms node 2 restarts with nothing on its disk; log: \[1001, 1002\] → \[\]/);
  });

  it('a message that is overtaken', () => {
    const { run } = storyWith({ type: 'SlowLink', atMs: 100, untilMs: 110, from: 1, to: 2, delayMs: 150 });

    expect(run).toMatch(
      /value: 1001\} from 1 \(step \d+, overtaken by a later one, sent 151 ms ago\); log: \[1002\] → \[1002, 1001\]/,
    );
  });

  it('a message that is late, though all others are too', () => {
    const slow = [2, 3].map((to): Fault => ({
      type: 'SlowLink',
      atMs: 0,
      untilMs: 400,
      from: 1,
      to,
      delayMs: 50,
    }));

    expect(storyWith(...slow).run).toMatch(
      /gets Copy \{value: 1001\} from 1 \(step \d+, late, sent 51 ms ago\)/,
    );
  });

  it('which message of a schedule is late', () => {
    const asked = { type: 'Ask', node: 1, client: 1, entropy: 0 } as const;
    const copy = { type: 'Deliver', from: 1, message: 'Copy', sentBy: 1, place: 0, entropy: 0 } as const;
    const steps = [
      { ...asked, id: 1, atUs: 1_000, number: 1 },
      { ...copy, id: 2, atUs: 2_000, node: 2 },
      { ...copy, id: 3, atUs: 15_000, node: 3 },
      { ...asked, id: 4, atUs: 16_000, number: 3 },
    ];

    const { run } = storyOf(system, quiet(system, [], { schedule: { steps, judgeEarly: true } }));

    expect(run.match(/(?<=gets Copy .* from 1 )\(.*?\)/g)).toEqual([
      '(step 4)',
      '(step 4, late, sent 14 ms ago)',
    ]);
  });

  it('the type of a message first, also where it is the last field of a long one', () => {
    const long = systemOf<object>({
      initial: {},
      start: (_own, { sendToNode }) =>
        sendToNode(1, { value: 1, ...{ text: '}'.repeat(200) }, to: 'one', type: 'Long' }),
      receive: () => undefined,
      request: (_own, _value, token, { reply }) => reply(token, -1),
    });

    expect(storyOf(long, quiet(long, [100])).run).toMatch(/gets Long \{value: 1, text: "\}+… from 2/);
  });

  it('no field that the author hides, and which of those names no state has', () => {
    const hiding = systemOf(copier(1_002), { describe: { hide: ['heardAt', 'beets'] } });

    const { run, text } = storyOf(hiding, quiet(hiding, [100, 200]));

    expect(run).toMatch(/gets Copy.*; log: \[\] → \[1001\]\n/);
    expect(run).not.toContain('heardAt');
    expect(text).toContain('changes of heardAt, beets (describe.hide; no state of this run has beets)');
    expect(() => storyOf(systemOf(copier(0), { describe: { hide: 'beats' } }), quiet(hiding, []))).toThrow(
      'must be an array',
    );
  });

  it('a message that is repeated', () => {
    const chances = { lossChance: 0, duplicateChance: 1_000_000, corruptChance: 0, maxDelayUs: 1_000 };

    const { run } = storyWith({ type: 'Squall', atMs: 100, untilMs: 110, ...chances });

    expect(run).toMatch(/\(step \d+, a second copy, sent 1 ms ago\); log: \[1001\] → \[1001, 1001\]/);
  });

  it('every step of a short run once, and which step sent a message', () => {
    const { rows } = storyWith().report;
    const asked = rows.find(({ parts }) => parts[0] === 'is asked 1001')?.step ?? 0;

    const steps = rows.flatMap(({ step = 0, folded = [] }) => [step, ...folded]);
    expect(steps.sort((a, b) => a - b)).toEqual(Array.from({ length: 52 }, (_, i) => i + 4));
    expect(
      rows.filter(({ sentIn }) => sentIn?.includes(asked)).map(({ who, parts }) => `${who} ${parts[0]}`),
    ).toEqual([2, 3].map((node) => `node ${node} gets Copy {value: 1001} from 1 (step ${asked})`));
  });

  it('a timer by its name, and of a restart neither its timers nor the name of the new run', () => {
    const timed = systemOf<{ isOver: boolean }, 'lease'>({
      initial: { isOver: false },
      start: (_own, { setTimer }) => setTimer('lease', 50),
      timeout: (own) => void (own.isOver = true),
      request: (_own, _value, token, { reply }) => reply(token, -1),
    });
    const crash: Fault = { type: 'Crash', atMs: 20, untilMs: 30, target: { node: 1 } };

    const { run } = storyOf(timed, quiet(timed, [100], { faults: [crash] }));

    expect(run).toContain('node 1 restarts with nothing on its disk\n');
    expect(run).toContain('80 ms node 1 timer "lease"; isOver: false → true\n');
  });

  it('what timers change, where nothing is asked or written', () => {
    const counting = systemOf(copier(0), {
      properties: ({ always }: Makers<State, never>) => [
        always('few', ({ up }) => up.every(({ state }) => state.actors.one.beats < 9)),
      ],
    });

    expect(storyOf(counting, quiet(counting, [])).focus).toContain('beats: 8 → 9');
  });

  it('a step that changes nothing, if its message is lost without a fault', () => {
    const pinging = systemOf<object>({
      initial: {},
      start: (_own, { sendToNode, nodes }) =>
        nodes.slice(2).forEach((to) => sendToNode(to, { to: 'one', type: 'Ping' })),
      receive: () => undefined,
      request: (_own, _value, token, { reply }) => reply(token, -1),
    });
    const interventions = [{ type: 'Lose', atUs: 0, from: 2, to: 3, nth: 1 }] as const;

    const { run } = storyOf(pinging, quiet(pinging, [100], { interventions }));

    expect(run.match(/node \d starts.*/g)).toEqual([
      'node 1 starts; sends Ping to 3',
      'node 2 starts; sends Ping to 3 (never arrives)',
      'node 3 starts; sends Ping to 3',
    ]);
  });

  it('states and messages in the words of the author, and the fields that those lack', () => {
    const described = systemOf(copier(1_002), {
      describe: {
        state: ({ actors }: State) => `${actors.one.log.length} long`,
        message: ({ value }: Note) => `copy of ${value}`,
      },
    });

    expect(storyOf(described, quiet(described, [100, 200])).run).toMatch(
      /gets copy of 1001 from 1 \(step \d+\); is now 1 long; heardAt[^;]*\n/,
    );
  });

  it('the scripted losses and delays that go on in the calm', () => {
    const copying = systemOf(copier(0), {
      properties: ({ eventually }: Makers<State, never>) => [eventually('level', isLevel)],
    });
    const scenario = quiet(copying, [100, 200, 300], { calm: { atMs: 150, heal: 'all', limitMs: 2_000 } });
    const calmWith = (changes: Partial<typeof scenario>): string | undefined =>
      /the calm begins: (.*)/.exec(storyOf(copying, { ...scenario, ...changes }).run)?.[1];
    const losingAt = (atUs: number) => [{ type: 'Lose', atUs, from: 1, to: 3, nth: 1 }] as const;
    const list = [
      { from: 1, to: 3, kind: 'message', nth: 2, arriveUs: [] },
      { from: 1, to: 0, kind: 'Answer', nth: 3, arriveUs: [50_000] },
    ];

    expect(calmWith({ interventions: losingAt(0) })).toBe('no more faults, and new messages arrive');
    expect(calmWith({ interventions: losingAt(160_000) })).toMatch(/still loses 1 message$/);
    expect(calmWith({ network: { ...scenario.network, decisions: { delayUs: 1_000, list } } })).toBe(
      'the faults end, but the scenario still loses 1 message and delays 1 message',
    );
  });

  it('the node that is not healed', () => {
    const calm = { atMs: 50, heal: 'quorum', limitMs: 5_000 } as const;
    const scenario = quiet(system, [100, 200, 300], { calm });
    const stories = [1, 2, 3].map((seed) => storyOf(system, { ...scenario, seed }).run);

    expect(stories.join('\n')).toMatch(/50 ms +the calm begins: the faults end, but node \d stays \w+/);
  });
});

it('a long run has a short story, which keeps an early step that undoes something', () => {
  const { receive, ...rest } = copier(1_150);
  const system = systemOf<Own>({
    ...rest,
    receive(own, note, context) {
      if (note.value === 1_020) own.log.pop();
      else receive?.(own, note, context);
    },
  });
  const askedMs = Array.from({ length: 150 }, (_, i) => 10 * i);

  const { report, run, text } = storyOf(system, quiet(system, askedMs));

  expect(report.verbose.rows).toHaveLength(40);
  expect(run).toContain('log: loses [18] 1019');
  expect(run).toContain('answers -1');
  expect(run).not.toContain('beats');
  expect(text).toMatch(/^left out +\d{3} steps/m);
});

it('types stand in front of nested records, and the address of the only actor is left out', () => {
  const value = { to: 'me', a: { b: 1, type: 'B' }, c: '{type: "C"}', d: { type: 'D' }, type: 'A' };

  expect(briefData(value, 100, { actor: 'me' })).toBe('A {a: B {b: 1}, c: "{type: \\"C\\"}", d: D}');
});

it("a user's own description is never reworded, also if it looks like ours", () => {
  const text = 'reply 1: {to: "me", type: "A"}';
  const subject = plainSubject(
    { machineOf: () => expect.fail(), leads: () => false },
    { describe: { answer: () => text } },
  );
  const brief = { actor: 'me', isBare: true };

  expect(briefEffect(subject, { type: 'Reply', token: 1, answer: 0 }, brief)).toBe(text);
  expect(briefMessage({ ...subject, describeMessage: () => text }, 0, brief)).toBe(text);
});

it('some seeds of a sweep have cuts that lose the messages in flight', () => {
  const system = systemOf(copier(0));

  const drawn = Array.from({ length: 20 }, (_, seed) => system.storm(seed).network.cutsLoseInFlight);

  expect(new Set(drawn)).toEqual(new Set([true, undefined]));
});
