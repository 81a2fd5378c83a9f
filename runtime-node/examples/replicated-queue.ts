/** A job queue on Raft. A worker leases a job for 30 seconds; after that, another one may take it. */

import * as fc from 'fast-check';
import { defineReplicated } from 'wavetank';

/** The bug: a worker can finish a job that another one has taken over. */
const PLANTED_BUG: boolean = true;

type Job = { work: string; worker: string | null; until: number };
type Command =
  | { type: 'Add'; work: string }
  | { type: 'Take'; worker: string }
  | { type: 'Finish'; id: number; worker: string };
const worker = fc.constantFrom('ada', 'bob');

export const system = defineReplicated({
  name: 'queue',
  initial: { lastId: 0, jobs: new Map<number, Job>() },
  apply(queue, command: Command, { now }): number | null {
    switch (command.type) {
      case 'Add':
        queue.jobs.set(++queue.lastId, { work: command.work, worker: null, until: 0 });
        return queue.lastId;
      case 'Take':
        for (const [id, job] of queue.jobs) {
          if (job.until > now) continue;
          Object.assign(job, { worker: command.worker, until: now + 30_000 });
          return id;
        }
        return null;
      case 'Finish': {
        const holder = queue.jobs.get(command.id)?.worker ?? null;
        if (holder === null || (holder !== command.worker && !PLANTED_BUG)) throw new Error('not your job');
        queue.jobs.delete(command.id);
        return command.id;
      }
      default:
        throw new Error('the type of a command is Add, Take or Finish');
    }
  },
  reads: { size: ({ jobs }) => jobs.size, job: ({ jobs }, id: number) => jobs.get(id) },

  // The rest is for the simulator: what clients send, and what must hold.
  commands: ({ jobs }) =>
    fc.oneof(
      fc.record({ type: fc.constant('Add'), work: fc.constantFrom('mail', 'print') }),
      fc.record({ type: fc.constant('Take'), worker }),
      fc.record({ type: fc.constant('Finish'), id: fc.constantFrom(0, ...jobs.keys()), worker }),
    ),
  inputs: { job: fc.nat(20) },
  always: {
    'only its worker finishes a job': (_, { before, command }) =>
      command.type !== 'Finish' || before.jobs.get(command.id)?.worker === command.worker,
  },
});
