/** Mistakes in the supervision of users' code. Only a real host stops code, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const SUPERVISION: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/adapter/host/supervisor.test.ts': [
    bug(
      'stopped-code-trusted',
      'code that was stopped halfway runs again',
      edit(
        'runtime-node/adapter/host/supervisor.ts',
        "if (trust.lost !== undefined) return 'untrusted';",
        '',
      ),
    ),
    bug(
      'batch-never-ends',
      'a batch of quick calls takes any time',
      edit('runtime-node/adapter/host/supervisor.ts', 'at - startedAt >= shareMs', 'false'),
    ),
    bug(
      'hung-call-not-shared',
      'a retry of an endless call stops the next leader',
      edit('runtime-node/adapter/host/supervisor.ts', 'if (hung !== undefined) trust.hung.add(hung);', ''),
    ),
    bug(
      'pause-makes-call-slow',
      'a pause counts as the time of a call',
      edit('runtime-node/adapter/host/supervisor.ts', 'Math.min(tookMs, cpuMs() - cpuBefore)', 'tookMs'),
    ),
    bug(
      'noted-calls-unbounded',
      'a node remembers any number of calls',
      edit('runtime-node/adapter/host/noted-calls.ts', 'calls.size > MAX_NOTED_CALLS', 'false'),
    ),
    bug(
      'restart-without-quorum',
      'a node restarts although the cluster needs it',
      edit('runtime-node/adapter/host/retirement.ts', '|| node.mayStop()', '|| true'),
    ),
  ],
  'test/runtime-node/adapter/host/watchdog.test.ts': [
    bug(
      'watchdog-counts-pause',
      'a pause of the process stops a correct call',
      edit(
        'runtime-node/adapter/host/watchdog-thread.ts',
        'if (usedMs >= Atomics',
        'if (performance.now() >= Atomics',
      ),
    ),
  ],
  'test/runtime-node/service/machines/replicated-supervision.test.ts': [
    bug(
      'first-loop-unanswered',
      'a node whose first command loops stops before it has answered',
      edit(
        'runtime-node/service/machines/replicated-supervision.ts',
        '(state().lead?.newest ?? state())',
        'state()',
      ),
    ),
  ],
  'test/runtime-node/adapter/host/stopped-code.test.ts': [
    bug(
      'untrusted-schema-runs',
      'a schema runs after a stop',
      edit('runtime-node/store/untrusted.ts', 'if (trust.lost === undefined) return', 'if (true) return'),
    ),
    bug(
      'untrusted-effect-counts',
      'the outcome of an effect is stored after a stop',
      edit(
        'runtime-node/adapter/host/effect-executor.ts',
        'if (PROCESS_TRUST.lost === undefined) done',
        'done',
      ),
    ),
    bug(
      'recording-lacks-cause',
      'a recording does not say why a handler did not run',
      edit('runtime-node/store/capture.ts', 'batch?.cause === undefined ?', 'true ?'),
    ),
  ],
  'test/core/replicated/supervision.test.ts': [
    bug(
      'untrusted-command-refused',
      'a correct command fails after the stop of another',
      edit('core/replicated/proposing.ts', "if (declined === 'untrusted') return declined;", ''),
    ),
    bug(
      'untrusted-migration-fails',
      'a correct migration fails after the stop of another call',
      edit('core/replicated/migration.ts', "if (declined === 'untrusted') return undefined;", ''),
    ),
    bug(
      'busy-leader-replaced',
      'followers campaign during a slow call',
      edit('core/raft/election.ts', 'waitsForBusyLeader(turn) || ', ''),
    ),
    bug(
      'busy-follower-hides-death',
      'a busy follower delays a failover',
      edit('core/replicated/long-turns.ts', 'node === work.node || nodeOf(each) === node', 'true'),
    ),
    bug(
      'busy-leader-given-up',
      'a slow command through a follower has an unknown outcome',
      edit('core/replicated/requests.ts', 'isLeaderBusy ? ', 'false ? '),
    ),
    bug(
      'busy-leader-steps-down',
      'a leader steps down after a slow call',
      edit(
        'core/raft/election.ts',
        'busyUntil(context.pause, progress.peer) - electionTimeoutMs',
        '-Infinity',
      ),
    ),
  ],
  'test/core/node/supervision.test.ts': [
    bug(
      'untrusted-message-fails',
      'a correct message fails after the stop of another',
      edit(
        'core/actors/entities/running.ts',
        "if (cause === undefined || cause === 'hung') return",
        "if (cause !== 'late') return",
      ),
    ),
    bug(
      'untrusted-run-replayed',
      'a journal is replayed after a stop',
      edit('core/actors/entities/running.ts', 'enter(`the handler of "${name}"`, () => [id]);', ''),
    ),
  ],
  'test/core/node/pauses.test.ts': [
    bug(
      'busy-leader-wakes-groups',
      'quiescent groups elect during a slow call',
      edit('core/actors/consensus/liveness.ts', 'if (now < busyUntil(pause, peer)) continue;', ''),
    ),
  ],
};
