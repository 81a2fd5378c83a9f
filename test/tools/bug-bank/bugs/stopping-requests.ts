/** Mistakes with which one request stops a node, or several. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');

export const STOPPING_REQUESTS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/replicated/tiny-limits.test.ts': [
    bug(
      'replicated-spared-watch-lost',
      'a spared read counts on a kept watch that another request has removed',
      edit(
        'core/replicated/reads.ts',
        'if (isKnown) beginWatch(work, asker, request, key, reading)',
        'if (isKnown) beginWatch(work, asker, request, key, undefined)',
      ),
    ),
  ],
  'test/core/replicated/results.test.ts': [
    bug(
      'replicated-batch-cut-by-full-log',
      'a batch is turned away in its middle whenever the uncommitted log is full',
      edit('core/replicated/proposing.ts', "proposal.why !== 'overloaded'", 'true'),
    ),
  ],
  'test/core/replicated/budgets.test.ts': [
    bug(
      'encoder-without-budget',
      'a value is encoded whole before its size is checked',
      edit('core/data/tagged-json.ts', 'budgetFor(maxBytes)', 'budgetFor(Infinity)'),
    ),
    bug(
      'replicated-timers-counted-late',
      'all timers of a command are encoded before they are counted',
      edit('core/replicated/context.ts', '    checkAsked(asked);\n', ''),
    ),
    bug(
      'replicated-part-of-timers-committed',
      'a command that catches the error commits its first timers',
      edit('core/replicated/code.ts', '    checkAsked(asked);\n', ''),
    ),
    bug(
      'replicated-rows-counted-late',
      'all rows of a command are encoded before they are counted',
      edit('core/replicated/contents.ts', 'close(value, name, budget)', 'close(value, name)'),
    ),
  ],
  'test/core/entities/budgets.test.ts': [
    bug(
      'entity-requests-counted-late',
      'all timers, events and messages of a handler are encoded before they are counted',
      edit('core/entities/context.ts', 'isLimited && bytes >', 'false && bytes >'),
    ),
  ],
  'test/core/node/full-nodes.test.ts': [
    bug(
      'follower-disk-untold',
      'a follower writes until its disk is full',
      edit('core/actors/membership/membership.ts', 'message.disk !== undefined', 'false'),
    ),
  ],
  'test/core/replicated/room.test.ts': [
    bug(
      'replicated-follower-disk-untold',
      'the state grows although the disk of a follower is almost full',
      edit('core/replicated/room.ts', 'if (isRecent) fitDisk', 'if (false) fitDisk'),
    ),
  ],
  'test/runtime-node/adapter/host/supervisor.test.ts': [
    bug(
      'running-call-begun-elsewhere',
      'a second attempt takes an endless call to the next node',
      edit('runtime-node/adapter/host/running-calls.ts', 'at >= run.heldFrom', 'false'),
    ),
    bug(
      'fatal-call-begun-elsewhere',
      'a call that has ended its node goes on to the next',
      edit('runtime-node/adapter/host/running-calls.ts', "return 'fatal'", 'continue'),
    ),
    bug(
      'quick-call-blamed',
      'the last of many quick calls is named as the long one',
      edit('runtime-node/adapter/host/supervisor.ts', 'now() - last.at >= NAMED_AFTER_MS', 'true'),
    ),
  ],
};
