/** Mistakes of clients and nodes under overload. No sweep reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const OVERLOAD: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/store/limits/waiting-callers.test.ts': [
    bug(
      'hasty-caller-refused',
      'a caller that does not read the hint is refused at once',
      edit(
        'runtime-node/service/http/waiting-callers.ts',
        '    if (!isRefused) return done;',
        '    if (!isRefused || maxWaitMs > 0) return done;',
      ),
    ),
    bug(
      'oldest-waiter-always-first',
      'the queue serves the oldest requests although their callers are about to leave',
      edit('runtime-node/service/http/waiting-callers.ts', 'performance.now() + NEWEST_FIRST_MS;', '0;'),
    ),
  ],
  'test/runtime-node/store/client/attempts.test.ts': [
    bug(
      'late-answer-dropped',
      'the answer of an attempt that was passed over is thrown away',
      edit(
        'runtime-node/service/client/attempts.ts',
        'if (isAwaited || rules.awaitsNewest !== true) this.deliver();',
        'if (isAwaited) this.deliver();',
      ),
    ),
    bug(
      'newest-attempt-not-awaited',
      'a call ends while its second attempt can still take effect',
      edit('runtime-node/service/client/attempts.ts', 'isAwaited || rules.awaitsNewest !== true', 'true'),
    ),
    bug(
      'second-attempts-unbounded',
      'second attempts have no budget',
      edit('runtime-node/service/client/attempts.ts', '    this.secondAttempts -= 1;\n', ''),
    ),
    bug(
      'cancelled-call-sent',
      'a call that was cancelled while it waited is sent',
      edit('runtime-node/service/client/attempts.ts', ' && signal?.aborted !== true', ''),
    ),
    bug(
      'sent-at-the-deadline',
      'a refused call is sent again just before its deadline',
      edit('runtime-node/service/client/attempts.ts', 'isTooLate(plan.timeoutMs, timeoutMs)', 'false'),
    ),
    bug(
      'open-attempt-counts-as-refused',
      'a call with an open attempt is reported as not executed',
      edit(
        'runtime-node/service/client/attempts.ts',
        'for (const open of [...this.open]) open.endWithin(0);',
        '',
      ),
    ),
    bug(
      'newest-call-first',
      'the newest call goes first, and old ones starve',
      edit('runtime-node/service/client/window.ts', '.deadline <= deadline)', '.deadline > deadline)'),
    ),
    bug(
      'slow-burst-cut-short',
      'a burst of slow calls is refused at half of its timeout',
      edit('runtime-node/service/client/window.ts', 'hasBetter && ', ''),
    ),
    bug(
      'never-refused-early',
      'a hopeless call waits for its timeout',
      edit('runtime-node/service/client/window.ts', 'call.isNew && ', 'false && '),
    ),
    bug(
      'lateness-ignored',
      'a node that refuses nothing gets all calls',
      edit('runtime-node/service/client/window.ts', 'now - startedAt >= LATE_FROM_MS', 'false'),
    ),
    bug(
      'queue-stays-at-frozen-node',
      'waiting calls stay with a frozen node',
      edit(
        'runtime-node/service/client/window.ts',
        'now - Math.max(since, this.heardAt) > patienceMs',
        'false',
      ),
    ),
  ],
  'test/runtime-node/store/client/gathering.test.ts': [
    bug(
      'request-for-each-call',
      'a slow node gets a request and a connection for each call',
      edit('runtime-node/service/client/gathering.ts', 'underWay < FEW_REQUESTS', 'true'),
    ),
    bug(
      'unsent-calls-go-singly',
      'each call of a request that was never sent opens a connection',
      edit(
        'runtime-node/store/client/joined-request.ts',
        'fallback.sendAgain(call)',
        'fallback.sendAlone(call)',
      ),
    ),
    bug(
      'stuck-requests-delay-all',
      'stuck requests delay each call of another caller',
      edit('runtime-node/service/client/gathering.ts', ' || this.hasEnded', ''),
    ),
  ],
  'test/runtime-node/store/client/healthy-node.test.ts': [
    bug(
      'slow-node-counts-as-failed',
      'a node that was once slow keeps a client at an avoided one',
      edit('runtime-node/service/client/healthy-node.ts', 'void (failedUntil[place] = 0)', 'void place'),
    ),
  ],
  'test/runtime-node/store/limits/delay-gate.test.ts': [
    bug(
      'sleep-counts-as-queue',
      'an idle node refuses requests because others sleep',
      edit('runtime-node/service/http/work-limit.ts', 'isBusy && (work', '(work'),
    ),
    bug(
      'burst-refused',
      'the first limit cuts a burst short',
      edit('runtime-node/service/http/work-limit.ts', 'Math.max(BURST, peak)', '0'),
    ),
    bug(
      'steady-delay-refused',
      'a fixed number of callers gets refusals',
      edit('runtime-node/service/http/work-limit.ts', 'const TOLERANCE = 3;', 'const TOLERANCE = 1;'),
    ),
    bug(
      'stuck-requests-count',
      'stuck requests fill the limit for good',
      edit('runtime-node/service/http/delay-gate.ts', 'number >= interval - counted', 'true'),
    ),
    bug(
      'idle-node-is-late',
      'an idle node drops a request whose caller does not wait',
      edit(
        'runtime-node/service/http/delay-gate.ts',
        'onTick(() => this.advance(performance.now()))',
        'onTick(() => 0)',
      ),
    ),
    bug(
      'busy-peer-ignored',
      'a follower forwards any load to its leader',
      edit('runtime-node/service/http/delay-gate.ts', 'this.options.isPeerBusy?.() === true', 'false'),
    ),
  ],
  'test/runtime-node/adapter/support/tick.test.ts': [
    bug(
      'timer-for-each-check',
      'each periodic check wakes the process by itself',
      edit('runtime-node/adapter/support/tick.ts', 'tickers.get(setInterval) ?? ', ''),
    ),
  ],
  'test/core/node/sleeping.test.ts': [
    bug(
      'beats-too-seldom',
      'quiescent groups get fewer than three beats in an election timeout',
      edit('core/actors/consensus/liveness.ts', 'BEATS_IN_TIMEOUT = 3', 'BEATS_IN_TIMEOUT = 2'),
    ),
    bug(
      'disagreement-waits-for-round',
      'a leader lists its quiescent groups only with its next probe',
      edit('core/actors/consensus/liveness.ts', 'link.disagrees && needsBeat(link)', 'false'),
    ),
  ],
  'test/runtime-node/store/limits/overload.test.ts': [
    bug(
      'refusal-is-unknown',
      'a refused write has an unknown outcome',
      edit(
        'runtime-node/store/client/retry-policy.ts',
        'got.isUnexecuted !== true &&\n        retryAfterMs === undefined &&',
        '',
      ),
      edit('runtime-node/service/client/attempts.ts', "verdict === 'overloaded' || (verdict", '(verdict'),
    ),
    bug(
      'renewal-refused',
      'an overloaded node refuses renewals',
      edit('runtime-node/store/protocol/priority.ts', "  'ExtendLock',\n", ''),
    ),
    bug(
      'left-caller-served',
      'a request is begun after its connection was closed',
      edit('runtime-node/service/http/left-callers.ts', 'unbegun === 0 && !gate.isLate()', 'true'),
    ),
    bug(
      'ended-connection-kept',
      'a connection that ends before its first byte stays open',
      edit('runtime-node/service/http/shared-port.ts', "  socket.on('end', drop);\n", ''),
    ),
  ],
  'test/runtime-node/store/limits/large-writes.test.ts': [
    bug(
      'left-large-write-begun',
      'a large write is begun after its caller has left',
      edit('runtime-node/store/service/large-writes.ts', 'isWanted?.() !== false', 'true'),
    ),
  ],
  'test/runtime-node/store/watches/fan-out.test.ts': [
    bug(
      'all-watchers-in-one-turn',
      'one turn copies a change for all watchers',
      edit('runtime-node/store/watches/service.ts', '!fanOut.hasRoom() && !isClosed', 'false'),
    ),
    bug(
      'last-frames-wait-for-room',
      'a node that stops keeps the end of a watch for a later turn',
      edit('runtime-node/store/watches/service.ts', '!fanOut.hasRoom() && !isClosed', '!fanOut.hasRoom()'),
    ),
    bug(
      'all-subscribers-in-one-turn',
      'one turn decodes the events for all subscribers',
      edit('runtime-node/store/service/entity-events.ts', 'page.records.length > 0', 'false'),
    ),
    bug(
      'reads-of-subscribers-are-free',
      'subscribers that catch up ask for any number of records in one turn',
      edit('runtime-node/store/service/entity-events.ts', 'sum + READ_BYTES + ', 'sum + '),
    ),
    bug(
      'waiting-readers-in-one-turn',
      'the next turn serves all readers that have waited',
      edit('runtime-node/store/watches/fan-out.ts', '      if (!hasRoom()) return;\n', ''),
    ),
    bug(
      'page-has-any-number-of-events',
      'only bytes end a page of small events',
      edit('core/feed/entity-events.ts', 'count >= MAX_EVENTS', 'false'),
    ),
    bug(
      'busy-node-reads-long-pages',
      'all subscribers that catch up hold a whole page at once',
      edit('runtime-node/store/service/entity-events.ts', '() => hasWaited', '() => false'),
    ),
    bug(
      'shared-value-counts-for-each',
      'a large value counts once for each of its watchers',
      edit('runtime-node/service/http/shared-bytes.ts', 'if (all.size === 1) ', ''),
    ),
    bug(
      'shared-value-counts-for-none',
      'a large value no longer counts when its first watcher has read it',
      edit('runtime-node/service/http/shared-bytes.ts', 'if (wasHolder) ', 'if (false) '),
    ),
    bug(
      'unread-changes-in-heap',
      'the text of a batch stays in the heap until its watcher has read it',
      edit('runtime-node/store/rest/watch-route.ts', 'response.write(bytes)', 'response.write(text)'),
    ),
  ],
  'test/integration/many-readers.long.test.ts': [
    bug(
      'authorization-keeps-events',
      'each subscriber keeps the decoded events while it is authorized',
      edit('runtime-node/store/service/entity-reads.ts', '{ ...record, events: [] }', 'record'),
    ),
    bug(
      'unread-frames-in-heap',
      'the frames of a gRPC watch wait for their reader as objects',
      edit(
        'runtime-node/store/grpc/watch-stream.ts',
        'size > MESSAGE_BYTES ? message : encode(message)',
        'message',
      ),
    ),
  ],
  'test/core/replicated/read-answers.test.ts': [
    bug(
      'replicated-answers-unbounded',
      'one turn copies a large answer for all callers',
      edit('core/replicated/read-answers.ts', 'work.answeredBytes < answerBytesOfTurn(work)', 'true'),
    ),
    bug(
      'replicated-short-answer-refused',
      'large answers keep a short one from its caller',
      edit('core/replicated/read-answers.ts', 'isShort(work, answer) || ', ''),
    ),
    bug(
      'replicated-readings-unbounded',
      'one turn runs all different reads, whatever the size of their answers',
      edit('core/replicated/reads.ts', ' || bytes >= answerBytesOfTurn(work)', ''),
    ),
    bug(
      'replicated-waiting-reads-starve',
      'new reads use up the room of those that have waited',
      edit('core/replicated/reads.ts', '  work.answeredBytes = 0;\n', ''),
    ),
  ],
};
