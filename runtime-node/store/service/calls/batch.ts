/** Executes the rows of a batch: independently, in any order, and interleaved with other batches. */

import { comparedBytes, KeyValueCode } from '../../../../core/operations/key-value-command.js';
import { refusal } from '../../../../core/operations/operation.js';
import type { Overload } from '../../../service/http/delay-gate.js';
import type { IsWanted } from '../../../service/http/is-wanted.js';
import { CLIENT_LIMITS } from '../../../service/http/limits.js';
import { noRoom, type Read } from '../../../service/http/reading.js';
import { createTurns, type Turns } from '../../../service/http/turns.js';
import { gateOf, limitsOf, type ApiBackend, type MaybeRefused, type RouteHint } from '../backend.js';
import { checkRows } from '../guarded-backend.js';
import { excessOfBatch, excessOfOperation } from '../request-limits.js';
import { refuseAll, type ParsedBatch, type ParsedRow } from '../requests/batch.js';
import { operationIn, type ParsedRequest } from '../requests/request.js';
import { askAnyway, type Answered } from './operation.js';
import type { SessionedAnswer } from './session.js';

export interface BatchDone extends MaybeRefused {
  readonly rows: readonly RowDone[];
  /** Set if the batch is invalid, so that none of its rows was executed. */
  readonly isRefused: boolean;
  /** The distinct route hints of the rows. */
  readonly routes: readonly RouteHint[];
}

export interface RowDone {
  readonly key: string;
  readonly durability: number;
  readonly answer: SessionedAnswer;
  /** The position of this row's route hint in `routes`, counted from 1; 0 if it has none. */
  readonly routeIndex: number;
}

/** The assumed size of a row that reads a value, until the first values have arrived. */
const ASSUMED_VALUE_BYTES = 1 << 20;
const MIN_ROW_BYTES = 256;
/** A batch may read this much although other reads have used up the memory, so that large reads cannot shut it out. */
const SMALL_ANSWER_BYTES = 256 << 10;

/** @param isWanted once it returns false, the rows that have not begun are skipped. */
export async function doBatch(
  backend: ApiBackend,
  batch: ParsedBatch,
  isWanted: IsWanted = () => true,
): Promise<BatchDone> {
  const { rows, reason } = withinLimits(backend, batch);
  checkRows(backend, rows);
  const gate = gateOf(backend);
  const refused = rows[0]?.asked.type === 'Request' ? gate.refusalByDelay() : undefined;
  const answered =
    refused === undefined
      ? await gate.during(
          backend.admission?.reading.run((read) => answersTo(backend, rows, isWanted, read)) ??
            answersTo(backend, rows, isWanted),
        )
      : refuseRows(rows, refused);
  const retryAfterMs = answered[0]?.retryAfterMs;
  const routes: RouteHint[] = [];
  const done = rows.map(({ key, durability }, index): RowDone => {
    const { answer = refusal(KeyValueCode.errored), route } = answered[index] ?? {};
    if (answer.family !== undefined) throw new Error(`a row of a batch was answered as a ${answer.family}`);
    return { key, durability, answer, routeIndex: route === undefined ? 0 : placeIn(routes, route) };
  });
  return {
    rows: done,
    isRefused: reason !== undefined,
    routes,
    ...(retryAfterMs !== undefined && { retryAfterMs }),
  };
}

/** Refuses the whole batch if it has too many rows, or if any row exceeds a limit. */
function withinLimits(backend: ApiBackend, batch: ParsedBatch): ParsedBatch {
  const limits = limitsOf(backend);
  let excess = excessOfBatch(limits, batch.rows.length);
  for (const { asked } of batch.rows) excess ??= excessOfOperation(limits, operationIn(asked));
  return excess === undefined ? batch : refuseAll(batch.rows, excess);
}

function answersTo(
  backend: ApiBackend,
  rows: readonly ParsedRow[],
  isWanted: IsWanted,
  read?: Read,
): Promise<readonly Answered[]> {
  const { admission } = backend;
  const turns = admission?.turns ?? createDefaultTurns();
  const crowd = turns.refusal(rows.length);
  if (crowd !== undefined) return Promise.resolve(refuseRows(rows, gateOf(backend).refuse('full', crowd)));
  const most = admission?.maxResponseBytes ?? CLIENT_LIMITS.maxResponseBytes.default;
  const isFull = `the answer would have more than ${most} bytes (maxResponseBytes): ask for this key again, by itself`;
  let answeredBytes = 0;
  let largest: number | undefined;
  let hasRoom = true;

  async function work({ asked }: ParsedRow): Promise<Answered> {
    const given = await askAnyway(backend, asked);
    const value = given.answer.family === undefined ? given.answer.value : null;
    const bytes = value?.length ?? 0;
    largest = Math.max(largest ?? MIN_ROW_BYTES, bytes);
    if (answeredBytes > 0 && answeredBytes + bytes > most) return retryLater(isFull);
    answeredBytes += bytes;
    if (bytes > 0 && read?.keep(bytes) === false) hasRoom &&= answeredBytes < SMALL_ANSWER_BYTES;
    return given;
  }

  function whySkipped(): string {
    if (answeredBytes >= most) return isFull;
    return hasRoom ? 'nobody waits for the answer any more' : noRoom(admission?.reading.maxBytes ?? 0);
  }

  return turns.run({
    items: rows,
    sizeOf: ({ asked }) => sentBytes(asked) ?? largest ?? ASSUMED_VALUE_BYTES,
    work,
    rest: {
      isWanted: () => isWanted() && answeredBytes < most && hasRoom,
      skip: () => retryLater(whySkipped()),
    },
  });
}

/** The batch scheduler for a backend that has no admission control. */
function createDefaultTurns(): Turns {
  return createTurns({
    maxRows: CLIENT_LIMITS.maxBatchRowsUnderWay.default,
    maxWaiting: CLIENT_LIMITS.maxBatchRowsWaiting.default,
  });
}

function refuseRows(rows: readonly ParsedRow[], { reason, retryAfterMs }: Overload): readonly Answered[] {
  const refused = { ...retryLater(reason), retryAfterMs };
  return rows.map(() => refused);
}

function retryLater(reason: string): Answered {
  return { answer: { ...refusal(KeyValueCode.mustRetry), reason }, route: undefined };
}

/** The size of a row's request; undefined for a read, whose size is that of its answer. */
function sentBytes(asked: ParsedRequest): number | undefined {
  const operation = operationIn(asked);
  switch (operation.type) {
    case 'Get':
      return undefined;
    case 'Set':
      return MIN_ROW_BYTES + (operation.value?.length ?? 0) + (operation.compareValue?.length ?? 0);
    case 'Delete':
      return MIN_ROW_BYTES + comparedBytes(operation);
    default:
      return MIN_ROW_BYTES;
  }
}

/**
 * Returns the position of the hint in `routes`, from 1, and adds it if it is new. A linear search is faster than a map, because
 * there are few partitions.
 */
function placeIn(routes: RouteHint[], route: RouteHint): number {
  const known = routes.indexOf(route);
  return known < 0 ? routes.push(route) : known + 1;
}

/** Whether no row has a definite outcome. */
export function knowsNothing({ rows }: BatchDone): boolean {
  return rows.length > 0 && rows.every(({ answer }) => answer.code === KeyValueCode.mustRetry);
}
