/** A job queue. A worker takes a job, and has 30 seconds to finish it; then another one may take it. */

import * as fc from 'fast-check';
import { defineEntity } from 'wavetank/client';

/** The bug: a job's id comes from the length of the queue, so it is used again after another job is done. */
const PLANTED_BUG: boolean = true;

interface Job {
  readonly id: number;
  readonly work: string;
  readonly worker?: string;
}
interface Queue {
  readonly next: number;
  readonly jobs: readonly Job[];
}
type Message =
  | { readonly type: 'Add'; readonly work: string }
  | { readonly type: 'Take'; readonly worker: string }
  | { readonly type: 'Done' | 'GiveBack'; readonly id: number; readonly worker: string };

export const jobQueue = defineEntity<Queue, Message, number | undefined>({
  name: 'job-queue',
  initial: { next: 1, jobs: [] },

  receive(queue, message, { reply, after }) {
    switch (message.type) {
      case 'Add': {
        const id = PLANTED_BUG ? queue.jobs.length + 1 : queue.next++;
        queue.jobs.push({ id, work: message.work });
        return reply(id);
      }
      case 'Take': {
        if (typeof message.worker !== 'string') throw new Error('Take needs the name of a worker');
        const job = queue.jobs.find(({ worker }) => worker === undefined);
        if (job === undefined) return reply(undefined);
        job.worker = message.worker;
        after(30_000, { type: 'GiveBack', id: job.id, worker: message.worker });
        return reply(job.id);
      }
      case 'Done':
      case 'GiveBack': {
        const job = queue.jobs.find(({ id, worker }) => id === message.id && worker === message.worker);
        if (job === undefined) return reply(undefined);
        if (message.type === 'Done') queue.jobs.splice(queue.jobs.indexOf(job), 1);
        else delete job.worker;
        return reply(job.id);
      }
      default:
        throw new Error('the type of a message is Add, Take, Done or GiveBack');
    }
  },

  // The rest is for the simulator: what clients send, and what must hold.
  messages: ({ jobs }) =>
    fc.oneof(
      fc.record({ type: fc.constant('Add'), work: fc.constantFrom('mail', 'print') }),
      fc.record({ type: fc.constant('Take'), worker: fc.constantFrom('a', 'b') }),
      fc.record({
        type: fc.constant('Done'),
        id: fc.constant(jobs[0]?.id ?? 0),
        worker: fc.constantFrom('a', 'b'),
      }),
    ),
  always: {
    'ids are unique': ({ jobs }) => new Set(jobs.map(({ id }) => id)).size === jobs.length,
    'only Done removes a job': ({ jobs }, { before, message }) =>
      message.type === 'Done' || jobs.length >= before.jobs.length,
  },
});
