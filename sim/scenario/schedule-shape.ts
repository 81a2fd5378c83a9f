/** Checks a schedule that comes from outside. */

import { count, microseconds, milliseconds } from './fault-shapes.js';
import type { Scenario } from './scenario.js';
import { MAX_STEPS, type ScheduledStep } from './schedule.js';
import type { Problem, RecordShape, Shape } from './shape.js';

type Fields = RecordShape['fields'];

const truth = (about: string): Shape => ({ type: 'truth', about });

function step(about: string, fields: Fields, optional: Fields = {}): RecordShape {
  const common = {
    id: count('The number of the step.', 1, 1_000_000_000),
    atUs: microseconds('When it happens, in microseconds.'),
    node: count('Its node.', 1),
  };
  return {
    type: 'record',
    about,
    fields: { ...common, ...fields, ...optional },
    optional: Object.keys(optional),
  };
}

function turn(about: string, fields: Fields, optional: Fields = {}): RecordShape {
  return step(
    about,
    { ...fields, entropy: count('The random bits of the turn.', 0, 0xffff_ffff) },
    {
      ...optional,
      bent: {
        type: 'list',
        about: 'The buggify points that are taken.',
        of: { type: 'text', about: 'A point.' },
      },
      waits: truth("The event waits for the node's next turn."),
      syncsLater: truth('What the turn writes needs a Sync step.'),
    },
  );
}

const operation = { client: count('The client.', 1), number: count('The number of its operation.', 1) };
const given: Fields = { operation: { type: 'text', about: 'The operation, in place of a drawn one.' } };
const left = count('The number of writes that stay pending.');
const lost = count('The number of pending writes that are lost.');

const STEPS: Readonly<Record<ScheduledStep['type'], RecordShape>> = {
  Start: turn('A node starts again.', {}, { version: count('The version of its machine.') }),
  Timer: turn('Its timer fires.', {}),
  Deliver: turn('A message arrives.', {
    from: count('The sender.', 1),
    message: { type: 'text', about: 'The type of the message.' },
    sentBy: count('The step that sent it; 0 for the first start.'),
    place: count("Which of that step's messages of this link and type, from 0."),
  }),
  Ask: turn('A request arrives.', operation, {
    ...given,
    answerLost: truth('The client does not get the answer.'),
  }),
  Sync: turn('Writes become durable.', { left }),
  FailSync: turn('A sync fails.', { lost }),
  Read: turn('A read of the disk ends.', {
    place: count('Which open read, from 0.'),
    fails: truth('It fails.'),
  }),
  Begin: step(
    'A client begins an operation.',
    { ...operation, givesUp: truth('It gives up its open one.') },
    given,
  ),
  Crash: step('A node crashes.', { lost }),
  SwapDisk: step(
    'A node gets an empty or older disk.',
    {},
    { undone: count('The number of changes that are undone.') },
  ),
  Clock: step(
    'The clocks of a node change.',
    {},
    {
      driftPpm: count('Their new drift, in parts per million.', -999_999, 1_000_000_000),
      frozen: truth('They stand still.'),
      addWallMs: count('The jump of the wall clock, in milliseconds.', -1e12, 1e12),
      addMonotonicMs: milliseconds('The jump of the monotonic clock.'),
    },
  ),
};

const TAGGED_STEPS = Object.fromEntries(
  Object.entries(STEPS).map(([type, shape]): [string, RecordShape] => [
    type,
    {
      ...shape,
      fields: { type: { type: 'choice', about: 'The kind of step.', of: [type] }, ...shape.fields },
    },
  ]),
);

export const stepsShape: Shape = {
  type: 'list',
  about: 'The steps, in order.',
  most: MAX_STEPS,
  of: { type: 'tagged', about: 'A step.', by: 'type', of: TAGGED_STEPS },
};

export const scheduleShape: Shape = {
  type: 'record',
  about: 'Every step before the fault-free phase. The shrinker writes it.',
  fields: {
    steps: stepsShape,
    judgeEarly: truth('The history is judged after the last step too.'),
  },
  optional: ['judgeEarly'],
};

/**
 * Checks a schedule against the rest of its scenario, such as that its nodes and clients exist. The schedule must already have
 * passed `scheduleShape`.
 */
export function checkSchedule(
  { schedule, nodes, workload, calm, faults, interventions = [] }: Scenario,
  { versions, hasSchedules }: { readonly versions: number; readonly hasSchedules?: boolean },
): readonly Problem[] {
  if (schedule === undefined) return [];
  const problems: Problem[] = [];
  const refuse = (path: string, seen: string | number, expected: string, advice: string): void =>
    void problems.push({ path, seen: String(seen), expected, advice });
  if (hasSchedules !== true)
    refuse('schedule', 'given', 'left out', 'Only a system of defineSystem follows a schedule.');
  for (const [path, { length }] of Object.entries({
    faults,
    interventions,
    'workload.operations': workload.operations ?? [],
  }))
    if (length > 0)
      refuse(path, `a list of ${length}`, 'empty beside a schedule', 'Add steps to the schedule instead.');
  const ids = new Set<number>();
  schedule.steps.forEach((each, i) => {
    const atMost = (field: string, value: number, most: number, advice: string): void => {
      if (value > most) refuse(`schedule.steps[${i}].${field}`, value, `at most ${most}`, advice);
    };
    if (ids.has(each.id))
      refuse(`schedule.steps[${i}].id`, each.id, 'unique', 'Give the step another number.');
    ids.add(each.id);
    atMost('atUs', each.atUs, calm.atMs * 1_000 - 1, 'All steps must come before calm.atMs. Move that time.');
    atMost('node', each.node, nodes, 'Name a node that the scenario has.');
    if ('from' in each) atMost('from', each.from, nodes, 'Name a node that the scenario has.');
    if ('client' in each) {
      atMost('client', each.client, workload.clients, 'Raise workload.clients.');
      atMost('number', each.number, workload.operationsPerClient, 'Raise workload.operationsPerClient.');
    }
    if (each.type === 'Start')
      atMost('version', each.version ?? 0, versions - 1, 'Name a version that the system has.');
  });
  return problems;
}
