/**
 * Many scripts and sessions over several partitions become ready on a node at the same moment, as on a server with many clients. So
 * they share commits. Some work on another node, and some use the same few keys. Their history is judged at the end of the run
 * (`client-history/check.ts`).
 */

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { MovePhase } from '../../../core/operations/range-command.js';
import { PropertyBroken } from '../../world/state.js';
import type { Copying } from '../check/range-rules.js';
import type { KeyWrite } from '../client-history/history.js';
import { toText } from '../text.js';
import { readKeys, transactInScript, transactInSession, type Bucket } from './recorded-calls.js';
import { perform, runScript, type Round, type RoundContext, type SideClient } from './round.js';

const BUCKETS = 4;
const KEYS = 12;
/** The first keys of each bucket are hot. */
const HOT_KEYS = 1;
const TRANSACTIONS_PER_ROUND = 2;
/** In election timeouts: how long the workers wait for a step of a move. */
const MOVE_PATIENCE = 4;
const LOOK_EVERY_MS = 2;

/** The side client `splits` divides this bucket. */
export const BURST_BUCKET: Bucket = {
  name: 'wave-0',
  keys: Array.from({ length: KEYS }, (_, number) => keyOf(0, number)).sort((a, b) => (a < b ? -1 : 1)),
};

export const bursts: SideClient = {
  workers: 13,
  strays: 4,
  requests: 6,
  calmRounds: 1,
  pauses: 4,
  isInBursts: true,
  *round(context) {
    for (let nth = 1; nth <= TRANSACTIONS_PER_ROUND; nth += 1) {
      const own = { ...context, name: `${context.name}.${nth}` };
      yield* context.oneOf([
        appendInScript,
        appendInScript,
        appendInScript,
        appendInSession,
        appendInSession,
        setKeys,
        setTimedKeys,
      ])(own);
    }
  },
};

/** With two or three partitions, neighbouring buckets of this name are in different ones. */
function keyOf(bucket: number, number: number): string {
  return `wave-${bucket}/${number}`;
}

/** Keys in two or three buckets. */
function drawKeys({ below, oneOf }: RoundContext): readonly string[] {
  const first = below(BUCKETS);
  return Array.from({ length: oneOf([2, 2, 3]) }, (_, place) =>
    keyOf((first + place) % BUCKETS, below(oneOf([HOT_KEYS, KEYS, KEYS, KEYS]))),
  );
}

function appendsTo(keys: readonly string[], { name }: RoundContext): readonly KeyWrite[] {
  return keys.map((key) => ({ key, element: name }));
}

/** Waits for the next moment at which all workers commit. If their keys are about to move, that is a step of the move. */
function* gather({ settings, nowMs, copying, oneOf }: RoundContext): Round {
  const untilNext = (periodMs: number): { readonly pauseMs: number } => ({
    pauseMs: periodMs - (Math.floor(nowMs()) % periodMs),
  });
  yield untilNext(settings.node.electionTimeoutMs >>> 1);
  const endMs = nowMs() + MOVE_PATIENCE * settings.node.electionTimeoutMs;
  // A commit that begins with the copying meets the freezing of the range.
  const phase = oneOf(['receiving', 'receiving', 'receiving', 'frozen'] as const);
  while (nowMs() < endMs && isBefore(phase, copying())) yield untilNext(LOOK_EVERY_MS);
}

function isBefore(phase: MovePhase, move: Copying | undefined): boolean {
  return move?.span.keySpace === BURST_BUCKET.name && !move.phases.includes(phase);
}

function* appendInScript(context: RoundContext): Round {
  const keys = drawKeys(context);
  yield* gather(context);
  yield* transactInScript(context, keys, appendsTo(keys, context));
  if (context.below(4) === 0) yield* readKeys(context, 'Get', keys.slice(-1), {});
}

function* appendInSession(context: RoundContext): Round {
  const writes = appendsTo(drawKeys(context), context);
  yield* transactInSession(context, undefined, writes, {
    origin: context.name,
    beforeCommit: gather(context),
  });
}

function* setTimedKeys(context: RoundContext): Round {
  const { name, oneOf } = context;
  const timeToLiveMs = oneOf([20, 150, 600]);
  const keys = drawKeys(context).map((key) => `${key}.${name}`);
  yield* gather(context);
  yield* transactInScript(
    context,
    [],
    keys.map((key) => ({ key, element: name, timeToLiveMs })),
  );
  yield* readKeys(context, 'Get', keys.slice(-1), {});
}

/** A script that only sets keys learns the revision of its last key from the commit. */
function* setKeys(context: RoundContext): Round {
  const { name, reach } = context;
  const keys = drawKeys(context).map((key) => `${key}.register`);
  const key = keys.at(-1) as string;
  yield* gather(context);
  const answer = yield* runScript(keys.map((one) => `set \`${one}\` "${name}"`).join('\n'));
  const told = answer?.entries[0]?.revision;
  const got = told === undefined ? undefined : yield* perform({ type: 'Get', key });
  if (told === undefined || got === undefined || got.family !== undefined || got.code !== KeyValueCode.got)
    return;
  if (toText(got.value) === name ? got.revision === told : got.revision > told)
    return reach('a script was told its revision');
  throw new PropertyBroken(
    'scripts are told their revisions',
    `a script set ${key} to ${name} at revision ${told}, but then it was ${toText(got.value)} at revision ${got.revision}`,
  );
}
