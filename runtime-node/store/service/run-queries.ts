/** Lists and descriptions of the runs of workflows, from their parameters to their JSON. REST and the embedded node share this. */

import { setImmediate as nextTurn } from 'node:timers/promises';

import { writeValue } from '../../../core/data/tagged-json.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { AnyEntity, Entity } from '../../../core/machine/entity.js';
import { groupId } from '../../../core/machine/units.js';
import { entityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import type { KeyValueOutcome, PageOutcome } from '../../../core/operations/key-value-command.js';
import { needsRows } from '../../../core/wire/records/entity-rows.js';
import { nameOfRun, type Run } from '../../../core/workflows/run-state.js';
import { readSteps, summaryOfRun, type RunStep } from '../../../core/workflows/run-view.js';
import { outboxItemOf } from '../protocol/outbox-answers.js';
import type { RunAnswer } from '../protocol/run-handle.js';
import { MAX_STEPS, RUN_STATUSES, type RunPage } from '../protocol/run-views.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { hostedEntity, type EntityNode } from './entity-node.js';
import { textsIn } from './entity-queries.js';
import { recordIn, refuseUnanswered } from './entity-reads.js';
import { withRows } from './entity-rows.js';

type Query = Readonly<Record<string, unknown>>;

interface Found {
  readonly revision: number;
  readonly stored: EntityRecord | undefined;
  readonly state: Run;
}

const PAGE_ITEMS = 500;
const DEFAULT_STEPS = 100;
const MAX_VALUE_CHARACTERS = 4 << 20;
const MAX_STUCK = 100;
const PARTS_IN_TURN = 16;

export const RUN_QUERIES: Readonly<Record<string, (node: EntityNode, query: Query) => Promise<string>>> = {
  '/v1/workflow-runs': async (node, query) => JSON.stringify(await listRuns(node, query)),
  '/v1/workflow-run': async (node, query) => writeValue(await describeRun(node, query), 'answer'),
};

/** One page. The workflows, and the partitions of each, are read one after the other. The cursor is `NAME:PARTITION:LAST ID`. */
async function listRuns(node: EntityNode, query: Query): Promise<RunPage> {
  const asked = textsIn(query, ['name', 'prefix', 'status', 'olderThanMs', 'version', 'cursor']);
  const [olderThanMs, version] = [numberIn(asked, 'olderThanMs'), numberIn(asked, 'version')];
  if (asked.status !== '' && !RUN_STATUSES.includes(asked.status as never))
    throw new BadRequest(`status must be one of ${RUN_STATUSES.join(', ')}`);
  const names = asked.name === '' ? workflowsIn(node.entities).sort() : [asked.name];
  if (names.length === 0) return { runs: [] };
  const [, name = '', digits = '', last] =
    /^([^:]*):(\d{1,9})(?::(.*))?$/s.exec(asked.cursor || `${names[0]}:1`) ?? [];
  const group = Number(digits);
  if (!names.includes(name) || group < 1 || group > node.partitions)
    throw new BadRequest('cursor must be that of the page before, unchanged');
  node.requireRead(`${name}/${asked.prefix}`);
  const workflow = hostedWorkflow(node.entities, name);
  node.access.requireList(name, asked.prefix);

  const from = last === undefined ? {} : { from: { key: entityKey(name, last), inclusive: false } };
  const scan = {
    type: 'Scan',
    prefix: entityKey(name, asked.prefix),
    group: groupId(group),
    limit: PAGE_ITEMS,
  } as const;
  const answer = await node.request({ operation: { ...scan, ...from }, isInternal: true });
  refuseUnanswered(answer);
  const { items, hasMore, lastKey } = answer as PageOutcome;
  const startedBy = olderThanMs === undefined ? Infinity : Date.now() - olderThanMs;
  const runs = items.flatMap(({ key, value }) => {
    const summary = summaryOfRun(stateIn(workflow, recordIn({ value })));
    const matches =
      summary !== undefined &&
      summary.status === (asked.status || summary.status) &&
      summary.version === (version ?? summary.version) &&
      summary.startedAt <= startedBy;
    return matches ? { name, id: parseEntityKey(key).id, ...summary } : [];
  });
  if (hasMore) return { runs, cursor: `${name}:${group}:${parseEntityKey(lastKey).id}` };
  if (group < node.partitions) return { runs, cursor: `${name}:${group + 1}` };
  const next = names[names.indexOf(name) + 1];
  return next === undefined ? { runs } : { runs, cursor: `${next}:1` };
}

async function describeRun(node: EntityNode, query: Query): Promise<RunAnswer> {
  const asked = textsIn(query, ['name', 'id', 'steps', 'before', 'open']);
  const { name, id } = asked;
  node.requireRead(`${name}/${id}`);
  const workflow = hostedWorkflow(node.entities, name);
  const [count = DEFAULT_STEPS, before] = [numberIn(asked, 'steps'), numberIn(asked, 'before')];
  if (count > MAX_STEPS) throw new BadRequest(`steps must be at most ${MAX_STEPS}: get more with \`before\``);
  if (!['', 'true', 'false'].includes(asked.open)) throw new BadRequest('open must be true or false');

  const key = entityKey(name, id);
  const read = async (): Promise<Found> => {
    const answer = await node.access.request({ operation: { type: 'Get', key } });
    refuseUnanswered(answer);
    const stored = recordIn(answer as KeyValueOutcome);
    return { revision: (answer as KeyValueOutcome).revision, stored, state: stateIn(workflow, stored) };
  };
  const { revision, stored, state } = await read();
  const summary = summaryOfRun(state);
  if (stored === undefined || summary === undefined) return {};
  const readsRows = count > 0 && needsRows(stored);
  const record = readsRows ? await withRows(node.request, key, stored) : stored;
  // The steps are stored under separate keys, which a later workflow run with the same id reuses. So this checks that the run was
  // not replaced during the read.
  if (readsRows && nameOfRun((await read()).state) !== nameOfRun(state))
    throw new BadRequest('the run was replaced while its steps were read: ask again', 503);
  const all = count === 0 ? [] : await stepsOf(record);
  const open = all.filter(({ endedAt }) => endedAt === undefined);
  const wanted = (asked.open === 'true' ? open : all).slice(0, before);
  const steps = newestOf(wanted, count);
  const stuck = (record.outbox ?? []).filter(({ error }) => error !== undefined);
  // Releases up to 0.4.0 store the error of a timer only in the record that its failure has made.
  const timerError =
    stored.timers.find(({ error }) => error !== undefined)?.error ?? (stored.timer === 0 ? '' : stored.error);
  return {
    run: {
      name,
      id,
      ...summary,
      revision,
      input: state.input,
      ...(state.output !== undefined && { output: state.output }),
      steps,
      earlierSteps: wanted.length - steps.length,
      openSteps: open.length,
      stuck: stuck.slice(0, MAX_STUCK).map((item) => outboxItemOf(item, item.error)),
      ...(stuck.length > MAX_STUCK && { stuckCount: stuck.length }),
      ...(timerError !== '' && { timerError }),
      ...(state.warnings && { warnings: Object.values(state.warnings) }),
    },
  };
}

/**
 * Decodes the steps of a workflow run. It yields to the event loop regularly, because the longest run takes about a second, and
 * the node must send its heartbeats meanwhile.
 */
async function stepsOf(record: EntityRecord): Promise<readonly RunStep[]> {
  const reading = readSteps(record);
  for (let parts = 1; ; parts += 1) {
    const next = reading.next();
    if (next.done === true) return next.value;
    if (parts % PARTS_IN_TURN === 0) await nextTurn();
  }
}

/** The newest steps that fit into a page. There is always at least one, so that paging makes progress. */
function newestOf(steps: readonly RunStep[], count: number): readonly RunStep[] {
  const newest: RunStep[] = [];
  let characters = 0;
  for (const { value, ...step } of steps.slice(Math.max(0, steps.length - count)).reverse()) {
    characters += writeValue(value).length;
    if (characters > MAX_VALUE_CHARACTERS && newest.length > 0) break;
    newest.push(value === undefined ? step : { ...step, value });
  }
  return newest.reverse();
}

function stateIn({ codec }: Entity, record: EntityRecord | undefined): Run {
  const state = record?.state ? codec.decode(record.state) : undefined;
  return state?.ok ? (state.value as Run) : {};
}

function workflowsIn(entities: readonly AnyEntity[]): string[] {
  return entities.flatMap(({ name, isWorkflow }) => (isWorkflow ? name : []));
}

function hostedWorkflow(entities: readonly AnyEntity[], name: string): Entity {
  const workflows = workflowsIn(entities);
  if (workflows.includes(name)) return hostedEntity(entities, name);
  throw new BadRequest(
    `this node hosts no workflow ${JSON.stringify(name.slice(0, 100))} (it hosts: ${workflows.join(', ') || 'none'}); it takes them from the file of --system`,
  );
}

function numberIn<Name extends string>(asked: Record<Name, string>, name: Name): number | undefined {
  if (asked[name] === '') return undefined;
  if (!/^\d{1,15}$/.test(asked[name])) throw new BadRequest(`${name} must be a whole number of 0 or more`);
  return Number(asked[name]);
}
