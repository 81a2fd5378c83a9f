/** Mistakes in the simulator's lasting conditions and their laws. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const PHASE = 'sim/system/lasting-phase.ts';
const LAWS = 'sim/system/lasting-laws.ts';
const SPIKE = 'sim/system/spike.ts';
const STORMS = 'sim/faults/lasting-storms.ts';

export const LASTING: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/system/spike.test.ts': [
    bug(
      'events-cost-nothing',
      'a node takes all waiting events for the cost of one',
      edit('sim/world/turns.ts', 'node.inbox.length > 1', 'false'),
    ),
    bug(
      'lost-rate-passes',
      'the earlier rate need not return',
      edit(SPIKE, '2 * now >= earlier', 'now >= 0'),
    ),
    bug(
      'spike-judges-silence',
      'a system without successes passes a spike',
      edit(SPIKE, 'earlier < ENOUGH || ', ''),
    ),
    bug(
      'spike-excuses-invariant',
      'a broken invariant under a spike that nobody asked for fails no run',
      edit(PHASE, 'failure?.property !== AUTHORED', 'failure === undefined'),
    ),
    bug(
      'few-clients-fail-spike',
      'a spike fails a system whose clients expect only a few of them',
      edit('sim/system/run.ts', 'phase?.excuseClients();', ''),
    ),
    bug(
      'sold-out-is-overload',
      'an idle system counts as overloaded',
      edit(PHASE, 'result.isQueueGrowing', 'true'),
    ),
    bug(
      'lost-client-returns',
      'a client that has given up asks again',
      edit('sim/workload/arrivals.ts', 'isAnswered && number', 'number'),
    ),
  ],
  'test/runtime-node/tester/programs/event-costs.test.ts': [
    bug(
      'busy-loop-seems-idle',
      "a program's monitors hide its work",
      edit('runtime-node/tester/programs/node/loop/clock.ts', 'this.spentMs += ms;', ''),
    ),
  ],
  'test/sim/system/lasting.test.ts': [
    bug(
      'lasting-hides-failure',
      'a lasting condition begins in a run that has failed',
      edit(PHASE, ' && own.isValidSoFar()', ''),
    ),
    bug(
      'twin-throws',
      'an exception in a twin loses its name',
      edit('sim/system/run.ts', 'wrapMachine: failingAtThrow,', ''),
    ),
    bug(
      'twin-failure-is-dropped',
      'a check that breaks in the twin fails no run',
      edit(PHASE, 'twin?.failure === undefined', 'twin?.failure === undefined || twin.failure.atUs >= 0'),
    ),
    bug(
      'twin-is-not-shrunk',
      'the story of a failure in the twin is that of the other run',
      edit('sim/shrink/run.ts', 'failure.isOfTwin === true', 'false'),
    ),
    bug(
      'unstated-law-passes',
      'a broken law is valid if the definition does not mention it',
      edit(PHASE, 'this.#findings.push(finding(law, text));', 'void text;'),
    ),
    bug(
      'eventually-waits-briefly',
      'an `eventually` gets only the short wait for unpromised answers',
      edit(PHASE, 'this.#poll(isDone, limitMs,', 'this.#poll(isDone, answerMs,'),
    ),
    bug(
      'eventually-holds-for-a-moment',
      'one true moment is enough while a fault lasts',
      edit('sim/system/liveness.ts', 'mostUs, staysForPaces * paceUs', 'mostUs, 0 * staysForPaces'),
    ),
    bug(
      'law-fails-unpromised',
      'a law fails a system that has not promised it',
      edit('sim/system/run-hooks.ts', "? 'unstated' : 'none'", "? 'promised' : 'none'"),
    ),
    bug(
      'cut-link-has-one-victim',
      'answers are due although a cut link leaves no healthy majority',
      edit(PHASE, 'own.promisesAnswers() && hasMajority', 'own.promisesAnswers()'),
    ),
    bug(
      'lasting-misses-leader',
      'a condition for the leader hits a follower',
      edit('sim/faults/lasting.ts', "aim === 'leader'", "aim !== 'leader'"),
    ),
    bug(
      'leaders-may-change',
      'leaders may change for ever',
      edit(LAWS, 'nodes.length <= MAX_NEW_LEADERS', 'nodes.length <= 99'),
    ),
    bug(
      'uniform-slowness-fails',
      'late answers fail although they are as late in the twin',
      edit(LAWS, '2 * usualMs + slackMs', 'slackMs'),
    ),
    bug(
      'unready-majority-passes',
      'both ends of a cut link may be unready',
      edit(LAWS, '2 * unready.length < size && ', ''),
    ),
    bug(
      'twin-keeps-condition',
      'the twin has the same condition',
      edit(PHASE, 'withNodeDown(scenario)', 'scenario'),
    ),
    bug(
      'slow-leader-not-asked',
      'clients avoid a slow leader, although only it answers',
      edit('sim/workload/operation.ts', "load?.mustAnswer?.() === 'one'", 'false'),
    ),
    bug(
      'early-reads-stay-final',
      'reads before the condition count as final',
      edit('sim/workload/further-rounds.ts', 'retireFinalReads(clients.history);', ''),
    ),
    bug(
      'mark-is-ignored',
      'a marked check is not judged under load',
      edit(PHASE, ', ...ofChecks]', ', ...ofChecks.slice(0, 0)]'),
    ),
  ],
  'test/sim/faults/lasting-storms.test.ts': [
    bug(
      'reliable-link-is-cut',
      'a lasting fault loses messages of reliable links',
      edit(STORMS, 'linksLose || !LOSSES.includes(fault)', 'true'),
    ),
    bug(
      'lasting-beyond-max-down',
      'a node stays away although none may be down',
      edit(STORMS, 'assumes.maxDown !== 0 && ', ''),
    ),
  ],
  'test/sim/story/lasting-story.test.ts': [
    bug(
      'lasting-shrinks-to-two',
      'a lasting fault hits one of two nodes',
      edit(PHASE, 'scenario.nodes >= 3', 'true'),
    ),
    bug(
      'loop-not-counted',
      'the story shows no loop',
      edit('sim/story/lasting-story.ts', '.filter(repeats)', '.filter(() => false)'),
    ),
    bug(
      'lasting-stays-in-shrunk',
      'a shrunk failure keeps a condition that never began',
      edit('sim/shrink/run.ts', 'withoutLasting(given) : given', 'given : given'),
    ),
  ],
};
