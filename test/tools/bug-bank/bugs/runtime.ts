/** Mistakes of the client, the host and the log files. They are hunted in the sweep that runs those as programs. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('runtime');
const HOST = 'runtime-node/adapter/host/host.ts';
const MIRROR_COPY = 'runtime-node/store/client/mirror-copy.ts';

export const RUNTIME: readonly Bug[] = [
  bug(
    'client-repeats-with-new-id',
    'the client repeats a write under a new operation id',
    edit(
      'runtime-node/store/client/http-port.ts',
      'withMark(body, mark), mayJoin,',
      'withMark(text === undefined || body === text ? body : withOperationId(text), mark), mayJoin,',
    ),
  ),
  bug(
    'client-denies-lost-write',
    'the client says that a write without an answer had no effect',
    edit(
      'runtime-node/store/client/retry-policy.ts',
      'isOutcomeUnknown: isInDoubt() && isWrite,',
      'isOutcomeUnknown: false,',
    ),
  ),
  bug(
    'client-denies-unknown-script',
    'the client says that every errored script had no effect',
    edit(
      'runtime-node/store/client/scripts.ts',
      'isOutcomeUnknown: isUnknownOutcome(settled.answer),',
      'isOutcomeUnknown: false,',
    ),
  ),
  bug(
    'client-repeats-unknown-batch',
    'the client repeats a batch whose writes may have taken effect',
    edit(
      'runtime-node/store/client/retry-policy.ts',
      'mayRepeat || isUnknownOutcome(got.answer)',
      'mayRepeat',
    ),
  ),
  bug(
    'unknown-command-retried',
    'a script of one write is told to retry, although the write may have taken effect',
    edit('core/actors/scripts/outcome.ts', '!wasNotExecuted(outcome)', 'false'),
  ),
  bug(
    'client-lease-from-answer',
    'the client counts a lease from the answer, not from the request',
    edit(
      'runtime-node/store/client/lock-grant.ts',
      'const endsAt = startedAt +',
      'const endsAt = performance.now() +',
    ),
    edit('runtime-node/store/client/lock-grant.ts', 'settled.startedAt + suspendedBefore', 'leaseClock()'),
  ),
  bug(
    'client-watch-forgets-cursors',
    'a watch goes on at another node without its cursors',
    edit(
      'runtime-node/store/client/watch-stream.ts',
      'resumeFrom, cursors: cursors() }',
      'resumeFrom, cursors: [] }',
    ),
  ),
  bug(
    'mirror-shows-snapshot-early',
    'a mirror shows its snapshot before its watch has caught up with it',
    edit(MIRROR_COPY, ' || compareTimestamps(watermark, readAt) < 0', ''),
  ),
  bug(
    'mirror-shows-half-a-commit',
    'a mirror applies the changes of a transaction one by one',
    edit(MIRROR_COPY, 'frame.transactionId.node === NO_NODE', 'true'),
  ),
  bug(
    'mirror-keeps-expired-keys',
    'a mirror does not ask for expiries',
    edit('runtime-node/store/client/mirror-feed.ts', 'expiries: true', 'expiries: false'),
  ),
  bug(
    'host-sends-before-sync',
    'the host sends a message before the write that it waits for is durable',
    edit(HOST, 'if ((effect.after ?? 0) > durableWrite) held.push(effect);', 'if (false) held.push(effect);'),
  ),
  bug(
    'host-completes-at-once',
    'the host tells the machine that a write is durable when it has only begun',
    edit(HOST, 'storage.write(effect);', 'storage.write(effect);\nwriteCompleted(effect.write);'),
  ),
  bug(
    'log-not-synced',
    'a record of the log is acknowledged without a sync',
    edit(
      'runtime-node/adapter/storage/synced-write.ts',
      'constants.O_RDWR | constants.O_DSYNC',
      'constants.O_RDWR',
    ),
  ),
].map((mistake) => under('runtime', mistake));
