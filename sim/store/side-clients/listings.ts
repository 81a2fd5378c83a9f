/**
 * A script fills a bucket and its neighbours, whose names begin alike and which share its partition. A listing must then have exactly
 * the keys of the bucket. Only a script may fail instead, if they are more than its limit.
 */

import { scanOfBucket } from '../../../core/keys/partition-of-key.js';
import {
  KeyValueCode,
  type PageOutcome,
  type ScanOperation,
} from '../../../core/operations/key-value-command.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { limitsOf } from '../../../core/settings/internal-limits.js';
import { SessionCode, type SessionOperation } from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import { setOperation } from '../transactions/programs.js';
import {
  askScript,
  callSession,
  perform,
  runScript,
  type Round,
  type RoundContext,
  type SideClient,
} from './round.js';

const MOST_KEYS = 5;

/** The keys that a listing has given; undefined if it has failed. */
type Listing = Round<readonly string[] | undefined>;

export const listings: SideClient = {
  workers: 2,
  requests: 16,
  calmRounds: 1,
  pauses: 3,
  *round(context) {
    const { name, below, oneOf, reach } = context;
    const bucket = `${name}|1`;
    const keys = Array.from({ length: 1 + below(MOST_KEYS) }, (_, number) => `${bucket}/${2 * number}`);
    const neighbours = [bucket, `${bucket}0/0`, `${bucket}/1/0`];
    const filling = [...keys, ...neighbours].map((key) => `set \`${key}\` "${name}"`).join('\n');
    if ((yield* runScript(filling)) === undefined) return;
    const named = oneOf([bucket, `${bucket}/`]);
    for (const list of [inScript, oneOf([inPages, inSession])]) {
      const listed = yield* list(context, named, keys.length);
      if (listed === undefined) continue;
      if (listed.join() !== keys.join())
        throw notWhole(
          `the bucket ${named} has ${keys.join(', ')}, but ${listed.join(', ') || 'no keys'} were listed`,
        );
      reach('a listing had exactly the keys of its bucket');
    }
  },
};

function* inScript({ settings, oneOf, reach }: RoundContext, bucket: string, count: number): Listing {
  const read = `get by bucket \`${bucket}\``;
  const answer = yield* askScript(
    oneOf([read, `begin (locking=${oneOf(['optimistic', 'pessimistic'])}) ${read} commit end`]),
  );
  if (answer?.code === ScriptCode.got || answer?.code === ScriptCode.doesNotExist)
    return answer.entries.map(({ key = '' }) => key);
  if (answer?.reason?.includes('iterate') !== true) return undefined;
  const { listingRows } = limitsOf({ limits: settings.internalLimits ?? {} });
  if (count <= listingRows)
    throw notWhole(`a script is refused the ${count} keys of ${bucket}: ${answer.reason}`);
  reach('a script was refused a long listing');
  return undefined;
}

function inPages(context: RoundContext, bucket: string): Listing {
  return readPages(context, bucket, perform);
}

/** It also writes a key of a nested bucket, which it must not see. */
function* inSession(context: RoundContext, bucket: string): Listing {
  const { name: coordinatorKey, oneOf } = context;
  const options = {
    locking: oneOf(['optimistic', 'pessimistic'] as const),
    timeoutMs: 3_000,
    admissionWaitMs: 0,
    readValidation: 'trackAndValidate',
    decisionDurability: 'bestEffort',
    asyncRelease: false,
    priority: 'normal',
  } as const;
  const id = (yield* callSession({ type: 'StartTransaction', coordinatorKey, options }))?.id;
  if (id === undefined) return undefined;
  const handle = { id, coordinatorKey };
  let count = 0;
  function* operate(operation: SessionOperation): Round<{ readonly code: number } | undefined> {
    count += 1;
    return (yield* callSession({ type: 'OperateInTransaction', handle, operationId: `${count}`, operation }))
      ?.outcome;
  }
  const nested = `${scanOfBucket(bucket).prefix}3/0`;
  const listed =
    (yield* operate(setOperation(nested, coordinatorKey, {}))) &&
    (yield* readPages(context, bucket, operate));
  // A key of that nested bucket changes before the commit. The reference model judges the validation.
  if (listed !== undefined) yield* perform(setOperation(`${nested}0`, coordinatorKey, {}));
  const ended = yield* callSession({
    type: listed === undefined ? 'RollbackTransaction' : 'CommitTransaction',
    handle,
  });
  return ended?.code === SessionCode.committed ? listed : undefined;
}

function* readPages(
  { oneOf }: RoundContext,
  bucket: string,
  ask: (operation: ScanOperation) => Round<{ readonly code: number } | undefined>,
): Listing {
  const limit = oneOf([2, 100]);
  const keys: string[] = [];
  for (let place: Pick<ScanOperation, 'from'> = {}; ;) {
    const page = (yield* ask({ type: 'Scan', ...scanOfBucket(bucket), limit, ...place })) as
      PageOutcome | undefined;
    if (page?.code !== KeyValueCode.got) return undefined;
    keys.push(...page.items.map(({ key }) => key));
    if (!page.hasMore) return keys;
    place = { from: { key: page.lastKey, inclusive: false } };
  }
}

function notWhole(detail: string): PropertyBroken {
  return new PropertyBroken('a listing has exactly the keys of its bucket', detail);
}
