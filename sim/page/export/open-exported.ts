/** Opens an exported run as an ordinary one. Its `TraceSubject` looks up stored results instead of running code. */

import { REPLICATED_FORM } from '../../replicated/form.js';
import { ENTITIES_FORM } from '../../store/entities/form.js';
import type { RequestStory } from '../../story/request.js';
import { PLAIN_FORM } from '../../system/form-of.js';
import type { Form } from '../../system/forms.js';
import { HOSTS_FORM } from '../../system/hosts-form.js';
import { MACHINE_FORM } from '../../system/machine-form.js';
import { plainSubject } from '../../system/plain-subject.js';
import { describer } from '../../trace/brief-words.js';
import type { TraceLine } from '../../trace/record.js';
import type { Brief } from '../../trace/show.js';
import type { SystemSubject } from '../../trace/subject.js';
import { stateAt } from '../../trace/timeline.js';
import type { Evidence, StepContent } from '../account.js';
import { keyOfStep } from '../evidence.js';
import type { Opened } from '../open-file.js';
import type { Excerpt, Position } from '../protocol.js';
import { createRecord } from '../run.js';
import type { ExportedRun, Looks } from './format.js';
import { readPool } from './read-pool.js';

/** A file cannot hold a form's functions. Its report is already made, so programs need no more than the form of hosts. */
const FORMS = [MACHINE_FORM, HOSTS_FORM, REPLICATED_FORM, ENTITIES_FORM];

/** @throws Error if the text is cut off. */
export function openExported(text: string): Opened {
  const {
    title,
    account,
    evidence: stored,
    form,
    names,
    roles,
    nodes,
    trace,
    moments,
    messages,
    pool,
    notes,
    verdict,
    failure,
    doubt,
    endUs,
  } = parse(text);
  const { valueOf, unfold } = readPool(pool);
  /** How to display each state, keyed by state and then by node, because two nodes with equal states have different summaries. */
  const looks = new Map<unknown, Map<number, Looks>>();
  const groupsOf = (state: unknown): Looks['groups'] =>
    [...(looks.get(state)?.values() ?? [])][0]?.groups ?? [];
  const partOf = (state: unknown, group: number): Looks['groups'][number] | undefined =>
    groupsOf(state).find((each) => each.group === group);
  const machineOf = (): never => {
    throw new Error('an exported run has no code to replay');
  };
  const ownForm: Form = {
    ...(FORMS.find(({ name }) => name === form) ?? PLAIN_FORM),
    isFromClient: (event) => !('isInternal' in event),
  };
  const subject: SystemSubject = {
    ...plainSubject({ machineOf, leads: (state, group) => partOf(state, group)?.leads === true }),
    form: ownForm,
    names,
    roles,
    nodes,
    unfold,
    describeEvent: describer(wordsOf),
    describeEffect: describer(wordsOf),
    describeMessage: describer(
      (place: unknown, brief) => messages[place as number]?.[brief ? 'brief' : 'text'] ?? '',
    ),
    messageType: (place) => messages[place as number]?.type ?? '',
    messageKey: String,
    describeState: (node, state) => looks.get(state)?.get(node)?.summary ?? [],
    groupsOf: (state) => groupsOf(state).map(({ group }) => group),
    draw: (state, group) => partOf(state, group)?.drawing ?? { facts: {} },
  };
  const record = createRecord(trace, subject);
  moments.forEach(({ after, events, effects }, place) => {
    const line = trace.lines[place] as TraceLine;
    const state = after && valueOf(after.state);
    if (after !== undefined)
      looks.set(
        state,
        (looks.get(state) ?? new Map<number, Looks>()).set(line.node, valueOf(after.looks) as Looks),
      );
    record.add({ line, before: stateAt(record.timeline, line.node, line.n), after: state, events, effects });
  });
  record.index(Infinity);
  Object.assign(record, { isOver: true, verdict, failure, doubt, endUs });
  record.notes.push(...notes);
  const steps = (account?.steps ?? []).map((step) => ({
    ...step,
    content: () => valueOf(step.content) as StepContent,
  }));
  const valueAt = (
    part: 'sources' | 'request',
    at: Required<Position>,
    request: string | undefined,
  ): unknown => {
    const rows = stored?.rows.filter(({ key }) => key === keyOfStep({ steps }, at)) ?? [];
    const row = rows.find(({ label }) => label === request) ?? rows[0];
    return row && valueOf(row[part]);
  };
  const evidence: Evidence | undefined = stored && {
    failureSource: () => stored.failureSource,
    sourcesAt: (at, request) =>
      (valueAt('sources', at, request) as readonly Excerpt[] | undefined) ??
      (stored.hasSource ? [] : undefined),
    requestAt: (at, request) => valueAt('request', at, request) as RequestStory | undefined,
  };
  return {
    title,
    run: {
      record,
      evidence,
      account: account && { ...account, steps },
      approach: () => false,
      work: () => undefined,
    },
  };
}

function parse(text: string): ExportedRun {
  try {
    return JSON.parse(text) as ExportedRun;
  } catch (error) {
    throw new Error('The run in this file is cut off or damaged. Export it again.', { cause: error });
  }
}

/** An exported event or effect has its description, and that of its request or answer in place of the value. */
function wordsOf(exported: unknown, brief?: Brief): string {
  const { words = '', request, answer } = exported as Readonly<Record<string, string | undefined>>;
  return brief?.isBare === true ? (request ?? answer ?? words) : words;
}
