/** The context that the protocol readers share while they turn a recorded run into actions. */

import type { Action, ActionKind, Request } from './story/actions.js';
import { entryAt, describeMs, type Entry, type Traits } from '../../story/rows.js';
import type { Call, End, RecordedConnection } from './connections.js';
import type { Origin } from './protocol.js';

export interface RecordedRun {
  readonly nameOf: (node: number) => string;
  readonly timeOf: (line: number) => number;
  readonly endUs: number;
  /** Finds the client's request on whose behalf code ran. @param line the trace line at which the origin was captured. */
  readonly requestOf: (origin: Origin | undefined, line: number) => Request | undefined;
}

/** Fractions that are added to a trace line's number, to order the actions within one step. A fault between two steps gets 0.5. */
export const IN_STEP = { input: 0, notices: 0.1, output: 0.4 };

/** A network delay shorter than this gets no remark in the report, and shows only in the order of the rows. */
const LATE_US = 100_000;

export function actionAt(
  { timeOf }: RecordedRun,
  kind: ActionKind,
  place: number,
  host: string,
  who: string,
  text: string,
  traits?: Traits,
): Action {
  const step = Math.floor(place);
  return {
    kind,
    host,
    title: text,
    values: [],
    lines: [],
    accesses: [],
    entry: { step, ...entryAt(timeOf(step), place, who, [text]), ...(traits && { traits }) },
  };
}

type Remarks = Pick<Entry, 'fault' | 'mark' | 'isCutByEnd'>;

/** Whether a call was answered or still waits, and the remarks for the report if its request or answer was late or lost. */
export interface Fate {
  readonly ofRequest: Remarks;
  readonly ofAnswer: Remarks;
  readonly isAnswered: boolean;
  readonly isAwaited: boolean;
}

export function fateOf(run: RecordedRun, connection: RecordedConnection, { end, answer }: Call): Fate {
  const { toServer, toClient, ends, brokenIn } = connection;
  const [sent, arrived] = [toServer.sentIn(end - 1), toServer.arrivedIn(end - 1)];
  const last = (answer?.end ?? Infinity) - 1;
  const [answered, got] = [toClient.sentIn(last), toClient.arrivedIn(last)];
  const waited = (from: number, until: number): number =>
    (until === Infinity ? run.endUs : run.timeOf(until)) - run.timeOf(from);

  function way(what: string, from: number, until: number, cut: End | undefined, node: number): Remarks {
    const us = waited(from, until);
    if (until !== Infinity)
      return us < LATE_US ? {} : { fault: `${what} takes ${describeMs(us / 1_000)} to arrive` };
    if (cut !== undefined) return ended(run, `${what} never arrives: `, cut, node);
    return us < LATE_US
      ? {}
      : { fault: `${what} does not arrive${ends.client === undefined ? '' : ' in time'}` };
  }

  const broken = ends.client?.how === 'fault' ? ends.client : undefined;
  const cut =
    broken ?? ((ends.server?.line ?? 0) < (ends.client?.line ?? Infinity) ? ends.server : undefined);
  const unanswered = arrived !== Infinity && answered === Infinity && cut !== undefined;
  return {
    ofRequest: unanswered
      ? ended(run, 'no answer: ', cut, connection.server)
      : way('this', sent, arrived, cut, connection.server),
    ofAnswer: answered === Infinity ? {} : way('the answer', answered, got, ends.client, connection.client),
    isAnswered: got !== Infinity,
    isAwaited: got === Infinity && ends.client === undefined && brokenIn === undefined,
  };
}

/** The remarks of a call whose request and answer share one row. */
export function remarksOf({ ofRequest, ofAnswer }: Fate): Remarks {
  return { ...ofRequest, ...ofAnswer };
}

export function whyLost(run: RecordedRun, { ends, server }: RecordedConnection): Remarks {
  const end = ends.client?.how === 'fault' ? ends.client : ends.server;
  return end === undefined || end.how === 'close' || end.how === 'reset' ? {} : ended(run, '', end, server);
}

function ended(run: RecordedRun, start: string, { how, line }: End, node: number): Remarks {
  const [name, at] = [run.nameOf(node), describeMs(run.timeOf(line) / 1_000)];
  if (how === 'fault') return { fault: `${start}the connection breaks` };
  if (how === 'power cut') return { fault: `${start}${name} loses power at ${at}`, isCutByEnd: true };
  const what = how === 'process ends' ? `the process of ${name} ends` : `${name} ${how}s the connection`;
  return { mark: `${start}${what} at ${at}`, isCutByEnd: how === 'process ends' };
}
