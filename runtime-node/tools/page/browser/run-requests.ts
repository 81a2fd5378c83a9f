/** The page's requests about the runs of workflows. */

import { pathOf, type EntityAddress } from '../../../store/protocol/entity-views.js';
import { NO_SUCH_RUN, type RunAnswer } from '../../../store/protocol/run-handle.js';
import {
  followRuns,
  queryOf,
  type ListedRun,
  type RunDescription,
  type RunFilter,
  type RunPage,
  type StepFilter,
} from '../../../store/protocol/run-views.js';
import { checkId, request } from './entity-requests.js';

export const MAX_RUNS = 200;

export interface ListedRuns {
  readonly runs: readonly ListedRun[];
  readonly hasMore: boolean;
}

const search = (fields: object): string => new URLSearchParams(queryOf(fields)).toString();

/** The oldest first. */
export async function listRuns(name: string, filter: RunFilter): Promise<ListedRuns> {
  const found: ListedRun[] = [];
  const pageAt = (cursor: string): Promise<RunPage> =>
    request(`/v1/workflow-runs?${search({ name, ...filter, cursor })}`);
  for await (const run of followRuns(pageAt)) if (found.push(run) > MAX_RUNS) break;
  const runs = found.slice(0, MAX_RUNS).sort((a, b) => a.startedAt - b.startedAt);
  return { runs, hasMore: found.length > MAX_RUNS };
}

export async function readRun({ name, id }: EntityAddress, filter: StepFilter): Promise<RunDescription> {
  const { run } = await request<RunAnswer>(`/v1/workflow-run?${search({ name, id, ...filter })}`);
  if (run === undefined) throw new Error(NO_SUCH_RUN);
  return run;
}

/** @param message the message as JSON. */
export async function tellRun(address: EntityAddress, message: string): Promise<void> {
  checkId(address.id);
  await request(pathOf(address), {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: message,
  });
}
