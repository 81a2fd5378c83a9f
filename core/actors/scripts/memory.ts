/**
 * Keeps the scripts of a node within `scriptBytes`. A script whose variables or rows do not fit ends with `mustRetry`: nothing of it
 * is written before its commit. A scan needs room for a whole page before it begins, and waits for that.
 */

import { emptyFifo, fifoPeek, fifoPop, fifoPush } from '../../collections/fifo.js';
import { EMPTY_LIST } from '../../collections/list.js';
import { mapForEach } from '../../collections/ordered-map.js';
import { NOTHING } from '../../machine/refusals.js';
import type { CallSite } from '../../messages/call-site.js';
import { MAX_PAGE_BYTES } from '../../partition/scan.js';
import { ScriptCode, type Entry } from '../../script/effects.js';
import type { Evaluation, ScriptStep } from '../../script/evaluation.js';
import type { ScriptValue } from '../../script/value.js';
import { mayHold, SMALL_HOLDING_BYTES, withHolding } from '../holdings.js';
import type { Turn } from '../turn.js';
import { runWaiting, type ScriptRun, type Scripts } from './state.js';

/** The heap that the objects of a row take. */
const ROW_BYTES = 400;
/** An item of an array takes this much more heap than the limit of one script counts for it. */
const ITEM_BYTES = 72;

function bytesOf({ heldBytes, variables, loops, result }: Evaluation): number {
  if (heldBytes <= SMALL_HOLDING_BYTES / 4) return heldBytes;
  const itemsOf = (value: ScriptValue): number => (value.type === 'array' ? value.totalItems : 0);
  let items = result?.type === 'Value' ? itemsOf(result.value) : 0;
  mapForEach(variables, (_, value) => void (items += itemsOf(value)));
  for (let loop = loops; loop !== undefined; loop = loop.outer) items += loop.items.totalItems;
  return heldBytes + ITEM_BYTES * items;
}

/** Counts the memory of a script after a step. Returns the step, or the script's end if there is no room for it. */
export function withinShare(
  turn: Turn,
  own: Scripts,
  number: number,
  before: Evaluation,
  step: ScriptStep,
): ScriptStep {
  const share = turn.limits.scriptBytes;
  const bytes = step.type === 'Ended' ? 0 : bytesOf(step.evaluation);
  if (step.type !== 'Ended' && !mayHold(own.holdings, number, bytes, share)) {
    // A commit that has been sent cannot be taken back, and a rollback frees the memory soon.
    if (before.phase.type === 'Committing' || step.evaluation.phase.type === 'Discarding') return step;
    const outcome = { code: ScriptCode.mustRetry, entries: [], reason: noRoom(share) };
    return withinShare(turn, own, number, before, { type: 'Ended', outcome, steps: step.evaluation.steps });
  }
  own.holdings = withHolding(own.holdings, number, bytes, share);
  return step;
}

/** Counts the parameters of a script that waits for its keys. Returns the reason if there is no room for them. */
export function whyNoRoomToWait(
  turn: Turn,
  own: Scripts,
  number: number,
  evaluation: Evaluation,
): string | undefined {
  return whyNotHeld(turn, own, number, bytesOf(evaluation));
}

function whyNotHeld({ limits }: Turn, own: Scripts, number: number, bytes: number): string | undefined {
  const share = limits.scriptBytes;
  if (!mayHold(own.holdings, number, bytes, share)) return noRoom(share);
  own.holdings = withHolding(own.holdings, number, bytes, share);
  return undefined;
}

/** Counts the rows that a scan has found so far. Returns the reason if there is no room for them. */
export function whyRowsDoNotFit(
  turn: Turn,
  own: Scripts,
  { run: number, place }: CallSite,
  { evaluation, waits }: ScriptRun,
  rows: readonly Entry[],
): string | undefined {
  const all = waits.flatMap(({ call, answer }, i) => {
    if (i === place) return rows;
    return answer?.type === 'Answered' ? answer.entries : (call?.found ?? []);
  });
  const bytes = all.reduce(
    (sum, { key = '', value }) => sum + ROW_BYTES + key.length + (value?.length ?? 0),
    bytesOf(evaluation),
  );
  return whyNotHeld(turn, own, number, bytes);
}

export function noRoom(share: number): string {
  return `overloaded: the scripts on this node have used up their ${share} bytes of memory; ${NOTHING.written}: retry it later`;
}

/** How many scans may be under way. */
export function mostScans(scriptBytes: number): number {
  return Math.ceil(scriptBytes / MAX_PAGE_BYTES);
}

/** Takes the waiting scans that may begin now. They count as under way until their scripts have their answers, or have ended. */
export function takeScans({ limits }: Turn, own: Scripts): readonly CallSite[] {
  if (own.scans === undefined) return EMPTY_LIST;
  const isOpen = (site: CallSite): boolean => {
    const wait = runWaiting(own, site)?.waits[site.place];
    return wait !== undefined && wait.answer === undefined;
  };
  const underWay = own.scans.underWay.filter(isOpen);
  let { waiting } = own.scans;
  const begun: CallSite[] = [];
  for (let next = fifoPeek(waiting); next !== undefined; next = fifoPeek(waiting)) {
    if (underWay.length + begun.length >= mostScans(limits.scriptBytes)) break;
    waiting = fifoPop(waiting);
    if (isOpen(next)) begun.push(next);
  }
  own.scans =
    underWay.length + begun.length === 0 ? undefined : { underWay: [...underWay, ...begun], waiting };
  return begun;
}

export function queueScan(own: Scripts, site: CallSite): void {
  const { underWay = EMPTY_LIST, waiting = emptyFifo<CallSite>() } = own.scans ?? {};
  own.scans = { underWay, waiting: fifoPush(waiting, site) };
}
