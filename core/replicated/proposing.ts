/**
 * The leader's work at the end of a turn. It makes at most one entry, from requests, due timers, results of effects, or a migration.
 * The leader runs the user's code, and the entry has the results. `lead.ts` has the state. These rules must hold:
 *
 * 1. An entry is computed on the tip, which is the state after the last entry of the log, and becomes the very next entry. By Raft's
 *    log matching, whoever applies it has just that state. So the leader need not wait for a commit between entries of commands.
 * 2. Nothing that depends on the tip leaves the node before it is committed, because the next leader may replace it. Answers wait in
 *    `ahead`, and effects begin only for committed calls.
 * 3. A large result or a migration spans several entries, but its rows were computed on the state before them. So only one is under
 *    way, and no command runs until its last entry, which would overwrite the command's changes.
 * 4. `migrate` runs only on a committed state, because the node keeps its result for later terms. Each batch waits for the commit of
 *    the entry before, which bounds the uncommitted log.
 * 5. Running commands changes only a draft. The leader adopts the draft when Raft has taken its entry, or keeps it as `large`. So a
 *    time limit or a refusal leaves no half result. A dropped request is told to retry.
 */

import { emptyFifo, fifoPeek, fifoPush, fifoToArray } from '../collections/fifo.js';
import { finish, mixText } from '../data/digest.js';
import { writeValue } from '../data/tagged-json.js';
import { assert } from '../machine/assert.js';
import { FATAL, UNTRUSTED } from '../machine/supervision.js';
import { entryAt } from '../raft/log.js';
import { propose } from '../raft/replication.js';
import { dueTimer, type EffectCall, type Timer, type Times } from './agenda.js';
import { advanceCalls } from './calls.js';
import { codeAt } from './code.js';
import { digestOf } from './contents.js';
import {
  closeRequest,
  decideOwn,
  decideRequest,
  itemOfResult,
  type Decider,
  type Draft,
  type OwnItem,
} from './deciding.js';
import { largeBytesOf, largeResultOf, stagesOf, withLargeResult } from './large-result.js';
import { assertLead, type Ahead, type Clock, type LargeResult } from './lead.js';
import { changeLead, leadOf, replicaOf, respond, turnAway, wallOfMajority } from './leading.js';
import { mayRunLong } from './long-turns.js';
import { endOrders } from './mending.js';
import { nextMigrationSteps } from './migration.js';
import { refused, retry, type Asker } from './protocol.js';
import { encodeAnswer, identityOf, type Applier, type Commands, type Replica } from './replica.js';
import {
  applyEntry,
  beginEntry,
  encodeResults,
  takeMigrationStep,
  type Decision,
  type Heading,
  type MigrationStep,
} from './results.js';
import { roomOf } from './room.js';
import { shapeOf } from './shape.js';
import type { Work } from './state.js';
import { valueIn } from './table.js';
import { runLimited, tooSlow } from './time-limits.js';
import { DEFAULT_KEY_MS } from './used-keys.js';

/** What a waiting request counts besides its text. */
const REQUEST_BYTES = 512;
/** In election timeouts: while there are timers, an entry tells the clock this often. A new leader loses only the time since. */
const CLOCK_EVERY = 2;

/** The request only waits here, so that all requests of a turn share one entry. */
export function enqueue(work: Work, asker: Asker, request: Commands, length: number): void {
  const { queue, queuedBytes } = leadOf(work);
  if (queuedBytes > work.state.tuning.maxUncommittedBytes)
    return respond(work, asker, encodeAnswer(retry('overloaded')));
  const { caller, session, version } = request;
  const isBatch = 'commands' in request;
  const queued = {
    asker,
    commands: (isBatch ? request.commands : [request.command]).map((command) => writeValue(command)),
    caller: caller && writeValue(caller),
    user: caller?.user ?? '',
    isBatch,
    session,
    known: identityOf(request),
    ...('header' in request && { header: request.header }),
    version,
    bytes: REQUEST_BYTES + length,
  };
  changeLead(work, { queue: fifoPush(queue, queued), queuedBytes: queuedBytes + queued.bytes });
}

/**
 * The node must lead, and all committed entries must be applied. The first case that applies ends the turn. Each says why it comes
 * before the later ones.
 */
export function proposeResults(work: Work): void {
  const { state, group, now } = work;
  // 1. A new leader waits until the entries of earlier terms are applied. `ahead` does not have them, so only then does an empty
  // `ahead` mean that all results are committed (rule 4). The clock and the open calls also start from the state after those entries.
  // Requests wait in the queue.
  if (state.applied < group.raft.termStart) return;
  assertLead(leadOf(work), state.applied);

  // The clock and the attempts of effects need no entry, so they advance before any case can return. Otherwise attempts would not
  // time out meanwhile, and `nextTurnAt` would stay in the past.
  const tip = tipOf(work);
  const clock = advanceClock(work, tip);
  const committed = replicaOf(work).service?.agenda;
  if (committed !== undefined) {
    advanceCalls(work, committed.calls, clock.due, clock.dueAt === now.monotonic);
    endOrders(work, committed);
  }

  // 2. Raft takes no entry during a transfer, so all later cases would work in vain. The clients can go to the next leader at once.
  if (group.raft.transfer !== undefined) return refuseQueue(work, 'leadership is being transferred');

  // 3. A large result goes on to its end (rule 3). It precedes case 4, which would clear its batches as leftovers, or begin a migration.
  const { queue, proposedAt, large, hasSlowCommand } = leadOf(work);
  if (large !== undefined) return proposeLarge(work, tip, large);

  // 4. The steps of a migration precede commands, or a steady load would put it off for ever. A step may also clear the batches of a
  // large result that was given up. Only a slow command goes first, because nothing else ends its announced long turn. A log without
  // results gets an entry even without steps: that entry creates `service`, which the later cases need.
  const steps = hasSlowCommand ? [] : nextMigrationSteps(work, tip);
  if (steps.length > 0 || tip.service === undefined)
    return proposeSteps(work, tip, deciderOf(work, tip, clock).heading, steps);

  // 5. A migration without a step waits, mostly for a commit. Commands must wait too (rule 3). This follows case 4, which alone ends it.
  if (tip.service.migratesTo !== null) return;

  // 6. An operator takes the time back. It precedes the commands, or a steady load would put it off for ever.
  if (leadOf(work).resetsClock === true) return resetClock(work, tip, clock);

  // Raft would probably refuse a further entry, so the commands would run in vain. The next commit brings a turn.
  const { uncommittedBytes } = group.raft;
  const { maxAppendBytes, maxUncommittedBytes } = state.tuning;
  if (!hasSlowCommand && uncommittedBytes > Math.max(0, maxUncommittedBytes - maxAppendBytes)) return;

  // 7. Commands. A slow command may have left the queue meanwhile. This case must still run, because only it ends the long turn.
  const nextOwn = ownItems(work, clock.due);
  if (hasSlowCommand || fifoPeek(queue) !== undefined || nextOwn(tip) !== undefined)
    return proposeCommands(work, tip, clock, nextOwn);

  // 8. An empty entry that tells the clock. It comes last, because any other entry tells it too.
  if (
    tip.service.agenda.timers.rows.size > 0 &&
    now.monotonic - proposedAt >= CLOCK_EVERY * state.tuning.electionTimeoutMs
  )
    proposeSteps(work, tip, deciderOf(work, tip, clock).heading, []);
}

/** The replica after the last entry of the log. A leader never changes its log, so its next entry follows just these. */
function tipOf(work: Work): Replica {
  const { log } = work.group.raft;
  const { newest } = leadOf(work);
  let replica = newest?.replica ?? replicaOf(work);
  for (let index = (newest?.index ?? work.state.applied) + 1; index <= log.lastIndex; index += 1)
    [replica] = applyEntry(unobserved(work), replica, index, entryAt(log, index));
  return replica;
}

function unobserved({ code, node }: Work): Applier {
  return { code, node, isForDebugger: false, calls: undefined };
}

/** The clock goes on from the log. It leaves out a migration, a large result and a pause of this node, in which no client could renew a lease. */
function advanceClock(work: Work, tip: Replica): Clock {
  const { electionTimeoutMs, heartbeatIntervalMs } = work.state.tuning;
  const at = work.now.monotonic;
  const { clock: last, large } = leadOf(work);
  const passedMs =
    last === undefined || large !== undefined || tip.service?.migratesTo !== null
      ? 0
      : Math.min(at - last.at, electionTimeoutMs);
  const ms = (last?.ms ?? tip.service?.clockMs ?? 0) + passedMs * work.timeScale;
  const clock =
    last !== undefined && at - last.dueAt < heartbeatIntervalMs
      ? { ...last, ms, at }
      : { ms, at, due: { clockMs: ms, now: Math.max(tip.now, wallOfMajority(work)) }, dueAt: at };
  changeLead(work, { clock, hasBacklog: false });
  return clock;
}

function resetClock(work: Work, tip: Replica, clock: Clock): void {
  const now = wallOfMajority(work);
  changeLead(work, { resetsClock: false, hasBacklog: true });
  // The members may have changed since the order, so that too few clocks are known.
  if (now === 0 || now >= tip.now) return;
  proposeSteps(work, tip, { ...deciderOf(work, tip, clock).heading, now }, [{ type: 'ResetClock' }]);
  // The next entry would take the wrong time from here again.
  changeLead(work, { clock: { ...clock, due: { ...clock.due, now } } });
}

type NextOwn = (replica: Replica) => OwnItem | undefined;

/**
 * The leader's own commands, which no client sends: the timers that an operator has named, the results of effects that this replica
 * still awaits, and then due timers. Each replica that it gets must follow from the one before.
 */
function ownItems(work: Work, due: Times): NextOwn {
  const { calls, ordered = [] } = leadOf(work);
  const ended = calls.filter(({ phase }) => phase.type === 'Ended');
  let handled = 0;
  return ({ service }) => {
    if (service === undefined) return undefined;
    for (const { id, type } of ordered) {
      const row = valueIn(service.agenda.timers, id);
      if (row === undefined) continue;
      const timer = JSON.parse(row) as Timer;
      return type === 'Drop' ? { id, version: timer.version } : { ...timer, now: 0 };
    }
    let open = ended[handled];
    while (open !== undefined && valueIn(service.agenda.calls, open.call.id) === undefined) {
      handled += 1;
      open = ended[handled];
    }
    if (open?.phase.type !== 'Ended') return dueTimer(service.agenda, due);
    // A migration may have converted the command since the call began.
    const call = JSON.parse(valueIn(service.agenda.calls, open.call.id) as string) as EffectCall;
    return itemOfResult(call, open.phase.result);
  };
}

function deciderOf(work: Work, tip: Replica, clock: Clock): Decider {
  const { raft } = work.group;
  const { maxBytes, maxSessionBytes, maxKeyBytes, safeBytes, fullDisk } = roomOf(
    work.code,
    work.state,
    work.now.monotonic,
  );
  const code = codeAt(work.code, tip.version);
  const heading: Heading = {
    now: Math.max(tip.now, clock.due.now, wallOfMajority(work)),
    clockMs: clock.ms,
    // Two restores of one backup may have the same members and terms.
    leader: [raft.self, finish(mixText(0, work.state.run)), raft.term]
      .map((part) => part.toString(36))
      .join('-'),
    maxSessionBytes,
    maxKeyBytes,
    // The default costs bytes in each entry, and matters only for keys that are in the table.
    keyMs: code.idempotencyKeyMs ?? (tip.service?.keys.table.rows.size ? DEFAULT_KEY_MS : undefined),
    ...(tip.service === undefined && { shape: shapeOf(code) }),
  };
  const { node, isForDebugger } = work;
  return {
    code,
    node,
    index: raft.log.lastIndex + 1,
    heading,
    maxBytes,
    safeBytes,
    fullDisk: fullDisk === 0 ? node : fullDisk,
    isHeapLimit: maxBytes < work.code.maxBytes,
    isForDebugger,
  };
}

/** An entry without commands. A step that is no batch begins or ends a migration, and so resets `staged`. */
function proposeSteps(work: Work, tip: Replica, heading: Heading, steps: readonly MigrationStep[]): void {
  const index = work.group.raft.log.lastIndex + 1;
  const replica = steps.reduce(
    (soFar, step) => takeMigrationStep(unobserved(work), soFar, index, step),
    beginEntry(tip, heading),
  );
  if (!append(work, heading, steps, { index, replica, answers: [] })) return;
  const staged = steps.reduce(
    (sum, step) => (step.type === 'Stage' ? sum + step.edits.length : 0),
    leadOf(work).staged,
  );
  changeLead(work, { staged });
}

/** The next batches, or else the last entry, which applies them. Each entry waits until the one before is committed (rule 4). */
function proposeLarge(work: Work, tip: Replica, large: LargeResult): void {
  const { newest, staged } = leadOf(work);
  const { heading, edits, handled, answers } = large;
  if (newest !== undefined) return;
  const steps = stagesOf(edits, staged, work.state.tuning);
  if (steps.length > 0) return proposeSteps(work, tip, heading, steps);
  // Without the batches, the followers would lack these rows. The leader would not notice, because it takes them from `large`.
  assert(
    (tip.service?.staged.rows.size ?? 0) > 0,
    () => `a large result of ${edits.length} edits ends, but the replicas keep no batch`,
  );
  const index = work.group.raft.log.lastIndex + 1;
  if (append(work, heading, [handled], { index, replica: withLargeResult(tip, index, large), answers }))
    changeLead(work, { large: undefined, staged: 0, hasBacklog: true });
}

/** Proposes an entry of commands. What does not fit is the backlog. */
function proposeCommands(work: Work, tip: Replica, clock: Clock, nextOwn: NextOwn): void {
  const { isOwnFirst, hasSlowCommand, ownRefusal, large: unfinished, staged } = leadOf(work);
  // Rule 3. With a count left in `staged`, the next large result would skip its first edits.
  assert(
    unfinished === undefined && staged === 0 && tip.service?.migratesTo === null,
    () => `commands run before a large result or a migration has ended, with ${staged} edits staged`,
  );
  if (hasSlowCommand && !mayRunLong(work, 'slowCommand')) return;
  const decider = deciderOf(work, tip, clock);
  const draft = runCommands(work, decider, tip, nextOwn);
  // After a stop of the user's code, this process must run no more of it.
  if (draft === 'untrusted') return refuseQueue(work, UNTRUSTED);
  // The command has not failed: it gets a long turn, and further ones while a former leader still runs it.
  if (draft === 'slow') return changeLead(work, { hasSlowCommand: true, hasBacklog: true });
  const { heading, index } = decider;
  const decisions = fifoToArray(draft.decisions);
  const large = largeResultOf(draft, heading, work.state.tuning);
  if (
    large === undefined &&
    !append(work, heading, decisions, { index, replica: draft.replica, answers: fifoToArray(draft.answers) })
  )
    return;
  const hasBacklog =
    large !== undefined || fifoPeek(draft.queue) !== undefined || nextOwn(draft.replica) !== undefined;
  const failed = decisions
    .flatMap(({ ends, commands }) => (ends === undefined ? [] : commands))
    .find(({ patch }) => patch === undefined);
  changeLead(work, {
    queue: draft.queue,
    queuedBytes: draft.queuedBytes,
    hasBacklog,
    hasSlowCommand: false,
    large,
    isOwnFirst: hasBacklog && !isOwnFirst,
    ownRefusal: failed === undefined ? ownRefusal : { outcome: failed.outcome },
  });
}

/** Runs commands until the entry is full or the time is up. A text says why not even the first command has a result. */
function runCommands(
  work: Work,
  decider: Decider,
  tip: Replica,
  nextOwn: NextOwn,
): Draft | 'untrusted' | 'slow' {
  const { limiter, state } = work;
  const { queue, queuedBytes, isOwnFirst, hasSlowCommand } = leadOf(work);
  const first: Draft = {
    replica: beginEntry(tip, decider.heading),
    queue,
    queuedBytes,
    open: undefined,
    decisions: emptyFifo(),
    answers: emptyFifo(),
    bytes: 0,
  };
  const largeBytes = largeBytesOf(state.tuning);
  // A long turn is for one command.
  const fullBytes = hasSlowCommand ? 1 : Math.min(state.tuning.maxAppendBytes, largeBytes);
  const decideNext = (by: Decider, draft: Draft): Draft | undefined => {
    if (draft.bytes >= fullBytes) return undefined;
    const request = fifoPeek(draft.queue);
    // An own command must not come between the commands that one request has in this entry.
    const own =
      request === undefined || (isOwnFirst && draft.open === undefined) ? nextOwn(draft.replica) : undefined;
    const next = own === undefined ? request && decideRequest(by, draft, request) : decideOwn(by, draft, own);
    // A large result must be alone, so that command runs again in the next turn.
    return draft !== first && (next?.bytes ?? 0) - draft.bytes > largeBytes ? undefined : next;
  };
  const kind = hasSlowCommand ? 'slowCommand' : 'commands';
  let supervised: Decider | undefined;
  const { items, declined } = runLimited<Draft>(limiter, kind, (draft = first, _, enter) =>
    decideNext((supervised ??= { ...decider, enter }), draft),
  );
  if (declined === 'untrusted') return declined;
  if (declined === 'late' || declined === 'slow' || declined === 'elsewhere') return 'slow';
  // A command that has hung is refused in the entry, so that the queue moves on and a retry gets the same answer.
  const last =
    items.at(-1) ??
    decideNext(
      {
        ...decider,
        refusal: declined === 'fatal' ? refused('handlerFailed', FATAL) : tooSlow(limiter, kind),
      },
      first,
    );
  return closeRequest(decider, last ?? first);
}

/** False if Raft takes no entry now. The results are then dropped. */
function append(work: Work, heading: Heading, decisions: readonly Decision[], newest: Ahead): boolean {
  const proposal = propose(
    work.group,
    encodeResults({ ...heading, decisions, digest: digestOf(newest.replica.contents) }),
  );
  if (proposal.type === 'Refused') {
    // A full log waits for a commit, which brings a turn. A batch that is turned away in its middle might never get to its end.
    if (proposal.why !== 'overloaded') refuseQueue(work, proposal.why);
    return false;
  }
  // Rule 1. With another index, the commit of another entry would release these answers.
  assert(
    proposal.index === newest.index,
    () => `results for entry ${newest.index} have become entry ${proposal.index}`,
  );
  changeLead(work, { ahead: fifoPush(leadOf(work).ahead, newest), newest, proposedAt: work.now.monotonic });
  return true;
}

/** Drops all work that is not in the log, and tells its clients to retry. `ahead` stays, because its entries may still be committed. */
function refuseQueue(work: Work, reason: string): void {
  const lead = leadOf(work);
  turnAway(work, lead, reason);
  changeLead(work, {
    queue: emptyFifo(),
    queuedBytes: 0,
    hasSlowCommand: false,
    large: undefined,
    staged: 0,
    longTurn: lead.longTurn?.kind === 'slowCommand' ? undefined : lead.longTurn,
  });
}

/** When the leader needs its next turn, apart from Raft. */
export function nextTurnAt({ state: { lead, replica, tuning }, now }: Work): number {
  if (lead === undefined) return Infinity;
  if (lead.hasBacklog || lead.hasRunLong) return now.monotonic + 1;
  const hasAgenda = lead.calls.length > 0 || (replica?.service?.agenda.timers.rows.size ?? 0) > 0;
  const dueAt =
    hasAgenda && lead.clock !== undefined ? lead.clock.dueAt + tuning.heartbeatIntervalMs : Infinity;
  return Math.min(dueAt, lead.longTurn?.at ?? Infinity, lead.watchers > 0 ? lead.watched.dueAt : Infinity);
}
