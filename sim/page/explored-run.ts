/** A counterexample of `explore` as a run. It has no time of its own: each step takes a millisecond. */

import { monotonicMs, nodeId, wallMs } from '../../core/machine/units.js';
import type { MachineAction, MachineModel } from '../explore/machine-spec.js';
import { modelNamed } from '../store/models/named-models.js';
import { describeMemberMessage, describeMemberRequest } from '../store/models/raft/describe.js';
import type { MemberState } from '../store/models/raft/member.js';
import { follow, type Schedule } from '../explore/schedule.js';
import { count } from '../scenario/fault-shapes.js';
import { slowCluster } from '../store/playground.js';
import { drawRaft } from '../trace/drawing.js';
import { keyValueSubject } from '../store/trace/key-value-subject.js';
import { plainSubject } from '../system/plain-subject.js';
import type { SystemSubject } from '../trace/subject.js';
import { requireShape } from './problems.js';
import { observeRecord, type Run } from './run.js';

type AnyMachineModel = MachineModel<unknown, unknown, unknown, unknown, unknown, unknown>;

export function exploredRun({ model: name, settings, steps, about }: Schedule): Run {
  const hasMachines = name === 'raft' || name === 'node';
  // Limit the numbers in the file. A model allocates lists of these lengths, and one with all permutations of its nodes.
  for (const [field, value] of Object.entries(settings)) {
    const most = field === 'nodes' ? (hasMachines ? 7 : 15) : 10_000;
    if (typeof value === 'number' || field === 'nodes')
      requireShape(count('Use a file that "wavetank explore" wrote.', 0, most), value, `settings.${field}`);
  }
  const model = modelNamed(name, settings);
  const { states, actions, stuck } = follow(model, steps);
  const { record, observer } = observeRecord(
    slowCluster({ nodes: hasMachines ? Number(settings['nodes']) : 1 }),
    subjectFor(name),
    'exploration',
  );
  const nowUs = (): number => record.timeline.moments.length * 1_000;
  const watcher = observer(nowUs);
  if (hasMachines)
    (model as AnyMachineModel).walk(actions as readonly MachineAction<unknown, unknown>[], watcher);
  else {
    // The whole model is shown as one node, which gets each step as an event.
    const given = { now: { monotonic: monotonicMs(0), wall: wallMs(0) }, entropy: 0 };
    watcher.started(
      nodeId(1),
      { ...given, incarnation: '', stored: [] },
      { state: states[0], effects: [] },
      0,
    );
    states.slice(1).forEach((state, i) => {
      const events = [{ type: 'RequestReceived', token: i + 1, request: steps[i] }] as const;
      watcher.stepped(nodeId(1), states[i], { ...given, events }, { state, effects: [] }, []);
    });
  }
  const [breach] = model.properties.flatMap((property) =>
    property.type === 'Always' ? (property.breach(states.at(-1)) ?? []) : [],
  );
  Object.assign(record, {
    isOver: true,
    endUs: nowUs(),
    failure: breach && { ...breach, atUs: nowUs() },
    verdict: breach && 'invalid',
  });
  if (stuck !== undefined)
    record.notes.push(
      `Step ${actions.length + 1} cannot be taken with this version of the code: ${stuck.step}`,
    );
  else if (breach === undefined)
    record.notes.push(`With this version of the code nothing is broken at the end. The file says: ${about}`);
  record.index(Infinity);
  return { record, approach: () => false, work: () => undefined };
}

function subjectFor(model: string): SystemSubject {
  if (model === 'node') return keyValueSubject;
  const machineOf = (): never => {
    throw new Error('a schedule is followed by its model, not replayed');
  };
  if (model !== 'raft') return plainSubject({ machineOf, leads: () => false });
  return plainSubject(
    { machineOf, leads: ({ raft }: MemberState) => raft.role === 'leader' },
    {
      describe: {
        message: describeMemberMessage,
        request: describeMemberRequest,
        draw: ({ raft }) => drawRaft(raft),
      },
    },
  );
}
