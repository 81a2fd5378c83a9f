import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineEntity } from '../../../core/index.js';
import type { AnySystem } from '../../../sim/index.js';
import { MAX_PARTICIPANTS, participantsIn } from '../../../sim/page/participants.js';
import { positionOf } from '../../../sim/page/row-position.js';
import { MAX_FIELDS } from '../../../sim/page/shown-fields.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { allRowsOf } from '../../../sim/story/all-rows.js';
import { bareReport } from '../../../sim/story/report.js';
import { describeMs } from '../../../sim/story/rows.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { lastActions } from '../../../sim/system/hosts-form.js';
import { withoutFaults } from '../../../sim/system/run.js';
import { fileOf, view } from './viewing.js';

const counter = defineEntity({
  name: 'counter',
  initial: {
    ...Object.fromEntries(Array.from({ length: MAX_FIELDS + 3 }, (_, i) => [`f${i}`, [i]])),
    count: 0,
  },
  receive(state) {
    state.count += 1;
  },
  messages: fc.nat(),
  invariants: { 'is small': ({ count }) => count < 4 },
});

describe.each(['cluster', 'no-cluster'])('a failure of entities with the profile %s', (profile) => {
  function open() {
    const system = chooseProfile(entitySystem([counter]), profile);
    const storm = withoutFaults(system.storm(1));
    const scenario = { ...storm, settings: { ...storm.settings, speedUp: 100 } };
    const opened = view(fileOf(JSON.stringify(scenario)), system as unknown as AnySystem);
    const steps = opened.at({}).run.report?.rows.filter(({ step }) => step !== undefined) ?? [];
    const rows = [...new Map(steps.map((row) => [row.line, row])).values()];
    expect(rows.length).toBeGreaterThan(1);
    return { ...opened, rows, steps };
  }

  it("has the number and the time of a row in the player, and the entity's state beside it", () => {
    const { at, rows } = open();

    for (const row of rows) {
      const { place, run } = at(positionOf(row));

      expect(place).toMatch(new RegExp(`^Step ${row.step} of .*, ${describeMs(row.atMs)}$`));
      expect(run.selected?.fields.slice(MAX_FIELDS)).toMatchObject([{ text: '4 more' }]);
      expect(run.participants?.rows).toContainEqual(
        expect.objectContaining({ who: row.who, step: row.step }),
      );
    }
    const { selected } = at(positionOf(rows.at(-1) ?? expect.fail())).run;
    expect(selected?.fields.filter(({ isChanged }) => isChanged)).toMatchObject([
      { name: 'count', text: '4' },
    ]);
  });

  it('selects the chosen row, also if its line has later steps', () => {
    const { session, steps } = open();

    for (const row of steps) {
      const { run } = session.picture({
        position: positionOf(row),
        group: 1,
        node: 1,
        path: [],
      });
      expect(run?.selected?.title).toBe(`Step ${row.step}, on ${row.who}`);
    }
  });

  it('keeps its clock, words and states in an export', () => {
    const { session, at, rows } = open();

    const exported = view({ type: 'Exported', text: session.exported?.() ?? '' });

    for (const position of [{ n: 1 }, ...rows.map(positionOf)]) {
      const { place, words, run } = at(position);
      expect(exported.at(position)).toMatchObject({ place, words, run: { participants: run.participants } });
    }
  });
});

it('of many participants, those who acted last are listed', () => {
  const rows = Array.from({ length: 100 }, (_, step) => ({
    step,
    atMs: 0,
    who: `client ${step}`,
    parts: [],
  }));
  const report = { ...bareReport({ seed: 1, property: '', atMs: 0, detail: '' }, ''), rows };

  const listed = participantsIn(lastActions({ rows: allRowsOf(report), n: 49 }));

  expect(listed.more).toBe(50 - MAX_PARTICIPANTS);
  expect(listed.rows.at(-1)?.who).toBe('client 49');
});

it('the diagram tells a message on its way from a lost one', () => {
  const { at, act } = view({ type: 'Playground' });
  const unreceived = (atUs: number) =>
    at({ atUs }).run.diagram.arrows.filter(({ received }) => received === undefined);

  const healthy = unreceived(300_000);
  act(300_000, { type: 'Crash', node: 5 });

  expect(new Set(healthy.map(({ isLost }) => isLost))).toEqual(new Set([false]));
  expect(unreceived(3_000_000)).toContainEqual(expect.objectContaining({ to: 5, isLost: true }));
});
