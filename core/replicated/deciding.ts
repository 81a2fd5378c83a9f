/**
 * Makes an entry with results, one command at a time. Each function gives the next draft and changes nothing, so the time limit may
 * stop it anywhere. An entry may end within a batch: the session keeps the outcomes so far, and any leader goes on from there.
 */

import { fifoPop, fifoPush, type Fifo } from '../collections/fifo.js';
import { mixText } from '../data/digest.js';
import { readValue, writeValue } from '../data/tagged-json.js';
import { textOf } from '../machine/error-text.js';
import { pauseAfter } from '../machine/retries.js';
import type { Enter } from '../machine/supervision.js';
import { lastWriterOf, newTimer, withAsk, withoutItem, type EffectCall, type Timer } from './agenda.js';
import { runCommand, type Call, type Code, type Ran } from './code.js';
import type { Contents } from './contents.js';
import { whyNotConvertible, whyNotUnderstood } from './converting.js';
import type { Ahead, Queued } from './lead.js';
import { refused, type Refused } from './protocol.js';
import { encodeAnswer, encodeBatch, whyNotRun, type Service } from './replica.js';
import { keepOutcomes, type Decided, type Handled, type Heading, type Served } from './results.js';
import { lastRequestOf } from './sessions.js';
import { valueIn } from './table.js';
import { idOfKey, isKey, SHARED_KEY_PREFIX } from './used-keys.js';

/** What stays the same within an entry. */
export interface Decider extends Pick<Call, 'maxBytes' | 'safeBytes' | 'fullDisk' | 'isForDebugger'> {
  readonly isHeapLimit: boolean;
  readonly code: Code;
  readonly node: number;
  readonly index: number;
  readonly heading: Heading;
  /** If present, the command gets this instead of being run. */
  readonly refusal?: Refused;
  readonly enter?: Enter;
}

export interface Draft {
  readonly replica: Served;
  readonly queue: Fifo<Queued>;
  readonly queuedBytes: number;
  /** The commands of the first request in the queue that have run for this entry. */
  readonly open: Handled | undefined;
  readonly decisions: Fifo<Handled>;
  readonly answers: Fifo<Ahead['answers'][number]>;
  /** About the size of the entry and its answers. */
  readonly bytes: number;
}

/** What a command counts besides its texts. */
const COMMAND_BYTES = 128;
export const LONGEST_OWN_PAUSE_MS: number = 60_000;
const OWN_BACKOFF = { backoff: { firstMs: 1_000, maxMs: LONGEST_OWN_PAUSE_MS } };

const REPLY_DROPPED = encodeAnswer({
  ...refused(
    'limitReached',
    'a command with this idempotency key was handled before, and its reply is no longer kept: read the state to see its effect',
  ),
  isOutcomeUnknown: true,
});
const KEYS_FULL = encodeAnswer(
  refused(
    'limitReached',
    'the cluster has no room for another idempotency key: send the command later, or give the definition a lower idempotencyKeyMs',
  ),
);

/** Runs the next command of the first request in the queue, or answers that request. */
export function decideRequest(decider: Decider, before: Draft, queued: Queued): Draft {
  const request = withRowOfKey(before.replica, queued);
  const begun = before.open ?? beginRequest(decider, before.replica, request);
  if (typeof begun === 'string') return answered(before, request, begun);
  const place = begun.place + begun.commands.length;
  const { replica, decided, bytes } = decideCommand(
    decider,
    before.replica,
    begun,
    request.commands[place] as string,
  );
  // A spread of a spread is slow, and this runs for each command.
  const { type, now, clientVersion, caller, session, known } = begun;
  const commands = [...begun.commands, decided];
  const open = { type, now, clientVersion, caller, session, place: begun.place, known, commands };
  const { queue, queuedBytes, decisions, answers } = before;
  const draft = { replica, queue, queuedBytes, open, decisions, answers, bytes: before.bytes + bytes };
  if (place + 1 < request.commands.length) return draft;
  const closed = closeRequest(decider, draft);
  const last = request.isBatch ? known && lastRequestOf(closed.replica.sessions, known.id) : undefined;
  return answered(closed, request, answerOf(decider, request, last?.outcomes ?? decided.outcome));
}

/**
 * Chooses the row of an idempotency key. A retry must find its first attempt, whichever release has stored that. Releases before
 * 0.8.0 stored shared rows, which may have the user in their digest.
 */
function withRowOfKey({ sessions, service }: Served, request: Queued): Queued {
  const { known, header, user } = request;
  if (known?.id.startsWith(SHARED_KEY_PREFIX) !== true) return request;
  const isUsed = (id: string): boolean =>
    lastRequestOf(sessions, id) !== undefined || valueIn(service.keys.table, id) !== undefined;
  const sent = known.id.slice(SHARED_KEY_PREFIX.length);
  const keys = header === undefined ? [sent] : [sent, header];
  const own = keys.map((key) => idOfKey(user, key));
  const shared = keys.map((key) => SHARED_KEY_PREFIX + key);
  const id = [...own, ...shared].find(isUsed) ?? idOfKey(user, header ?? sent);
  const isWithoutUser = lastRequestOf(sessions, id)?.number === known.number;
  return { ...request, known: { id, number: isWithoutUser ? known.number : mixText(known.number, user) } };
}

/** The encoded answer, if nothing is left to run. */
function beginRequest(decider: Decider, replica: Served, request: Queued): Handled | string {
  const { known, session, caller, commands, version: clientVersion = replica.version } = request;
  const last = known && lastRequestOf(replica.sessions, known.id);
  const isRetry = last !== undefined && last.number === known?.number;
  const refusal = isRetry
    ? undefined
    : (whyNotRun(replica, decider.index, request, last) ??
      whyNotKey(decider, replica, request) ??
      whyNotVersion(decider, replica, request));
  if (refusal !== undefined) return refusal;
  const outcomes = isRetry ? last.outcomes : '';
  const place = (JSON.parse(`[${outcomes}]`) as readonly unknown[]).length;
  if (place >= commands.length) return answerOf(decider, request, outcomes);
  return { type: 'Handled', now: replica.now, clientVersion, caller, session, place, known, commands: [] };
}

function whyNotKey(
  { heading }: Decider,
  { service: { keys } }: Served,
  { known }: Queued,
): string | undefined {
  if (known === undefined || !isKey(known.id)) return undefined;
  if (valueIn(keys.table, known.id) !== undefined) return REPLY_DROPPED;
  return keys.table.bytes > heading.maxKeyBytes ? KEYS_FULL : undefined;
}

function whyNotVersion({ code }: Decider, { service }: Served, { version }: Queued): string | undefined {
  const reason = whyNotUnderstood(code, service.agenda, version);
  return reason && encodeAnswer(refused('invalidInput', reason));
}

function answerOf({ index, node }: Decider, { isBatch }: Queued, outcomes: string): string {
  return isBatch ? encodeBatch(outcomes, index, node) : outcomes;
}

function answered(draft: Draft, { asker, bytes, caller = '' }: Queued, answer: string): Draft {
  return {
    ...draft,
    queue: fifoPop(draft.queue),
    queuedBytes: draft.queuedBytes - bytes,
    answers: fifoPush(draft.answers, [asker, answer]),
    bytes: draft.bytes + caller.length + answer.length,
  };
}

export function closeRequest({ index, heading }: Decider, draft: Draft): Draft {
  const { open, replica, decisions } = draft;
  if (open === undefined) return draft;
  return {
    ...draft,
    open: undefined,
    replica: keepOutcomes(replica, index, heading, open),
    decisions: fifoPush(decisions, open),
  };
}

/** A timer that is due, or a call with the command for its result. */
export type OwnItem = Pick<EffectCall, 'id' | 'version' | 'unconverted' | 'command'> &
  Partial<Pick<Timer, 'now' | 'name' | 'failures' | 'firstId'>>;

/** @param result encoded. */
export function itemOfResult({ id, version, unconverted, command }: EffectCall, result: string): OwnItem {
  const item = { id, version, ...(unconverted && { unconverted }) };
  if (command === undefined) return item;
  const then = readValue(command) as object;
  try {
    return { ...item, command: writeValue({ ...then, result: readValue(result) }, 'the result') };
  } catch (error) {
    // It may be nested too deeply only now.
    return {
      ...item,
      command: writeValue({ ...then, result: { ok: false, error: textOf(error), isOutcomeUnknown: true } }),
    };
  }
}

/** No client could repeat this command. So a refused one becomes a timer, and is tried until room or corrected code lets it pass. */
export function decideOwn(decider: Decider, draft: Draft, item: OwnItem): Draft {
  const { id, unconverted, command, name, failures = 0, firstId = id, now: least = 0 } = item;
  const version = lastWriterOf(draft.replica.service.agenda, item);
  const now = Math.max(draft.replica.now, least);
  const service = { ...draft.replica.service, agenda: withoutItem(draft.replica.service.agenda, id) };
  const before = { ...draft.replica, now, service };
  const handled: Handled = { type: 'Handled', now, clientVersion: version, place: 0, ends: id, commands: [] };
  if (command === undefined)
    return {
      ...draft,
      replica: before,
      decisions: fifoPush(draft.decisions, handled),
      bytes: draft.bytes + COMMAND_BYTES,
    };
  const lack = whyNotConvertible(decider.code, item);
  const by = lack === undefined ? decider : { ...decider, refusal: refused('handlerFailed', lack) };
  const ran = decideCommand(by, before, handled, command);
  let { replica, decided } = ran;
  if (decided.patch === undefined) {
    const clockMs = service.clockMs + pauseAfter(failures, OWN_BACKOFF);
    const again = newTimer(service.agenda, {
      clockMs,
      now,
      command,
      version,
      failures: failures + 1,
      ...(name && { name }),
      ...(unconverted && { unconverted }),
      firstId,
      error: (JSON.parse(decided.outcome) as Refused).reason,
    });
    decided = { ...decided, asks: [again] };
    replica = { ...before, service: { ...service, agenda: withAsk(service.agenda, again) } };
  }
  return {
    ...draft,
    replica,
    decisions: fifoPush(draft.decisions, { ...handled, commands: [decided] }),
    bytes: draft.bytes + ran.bytes,
  };
}

function decideCommand(
  { code, heading, refusal, enter, maxBytes, safeBytes, fullDisk, isHeapLimit, isForDebugger }: Decider,
  before: Served,
  { now, clientVersion: version, caller, ends }: Handled,
  command: string,
): { readonly replica: Served; readonly decided: Decided; readonly bytes: number } {
  const leader = { agenda: before.service.agenda, clockMs: heading.clockMs, name: heading.leader };
  const call = {
    now,
    caller,
    leader,
    version,
    maxBytes,
    safeBytes,
    fullDisk,
    isHeapLimit,
    isForDebugger,
    isOwn: ends !== undefined,
  };
  enter?.(`\`apply\` of "${code.name}"`, () => [command]);
  const { contents, outcome, readsCaller, changes }: Ran =
    refusal === undefined
      ? runCommand(code, before.contents, readValue(command), call)
      : { contents: before.contents, outcome: encodeAnswer(refusal), readsCaller: false };
  const { patch, asks = [], agenda = leader.agenda, bytes = 0 } = changes ?? {};
  return {
    replica: withContents(
      before,
      contents,
      asks.length === 0 ? before.service : { ...before.service, agenda },
    ),
    decided: {
      command,
      outcome: outcome.trimEnd(),
      readsCaller: readsCaller || undefined,
      patch,
      asks: asks.length === 0 ? undefined : asks,
    },
    bytes: COMMAND_BYTES + command.length + outcome.length + bytes,
  };
}

function withContents(replica: Served, contents: Contents, service: Service): Served {
  const { sessions, version, failedUpgrade, now, roster, rosterVersion, check, differsSince } = replica;
  return {
    contents,
    sessions,
    version,
    failedUpgrade,
    now,
    roster,
    rosterVersion,
    check,
    differsSince,
    service,
  } satisfies Record<keyof Served, unknown>;
}
