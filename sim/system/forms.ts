/**
 * The five forms of system, and all that the tools do differently for them. A tool asks the form, and never guesses it from a
 * member that happens to be there. For a new difference, add a member to `Form`: the compiler then names each form.
 */

import { OF_NODES, ofHosts, type Wording } from '../scenario/wording.js';
import type { FormType, TraceSubject } from '../trace/subject.js';

/** The name by which scenarios, traces and reports refer to the store. */
export const STORE_SYSTEM = 'key-value';

export interface Form {
  readonly type: FormType;
  wording(subject: TraceSubject): Wording;
  /** What the tools show of a step: how it changes its node's state, or what the programs on its host do. */
  readonly shows: 'states' | 'actions';
  /** What a failure's detail holds, unless its writer says otherwise (`FailureMessage`). */
  readonly details: 'messages of the user' | 'our texts' | 'printed errors';
  /** Whether the detail of a broken property ends with the states of the nodes. */
  readonly quotesStates: boolean;
  /** Whether a report shows the calls of the user's code (`Narration`), and not the steps of the nodes that host it. */
  readonly narrates: boolean;
  /** Whether a report shows only the rows that matter, however well the run was shrunk. */
  readonly selectsRows: boolean;
  /** What the size of a narrated run counts. The rows of a replicated service have the numbers of the nodes' steps. */
  readonly counts: 'step' | 'command';
  /** Whether the settings of a scenario are the user's, so that each report shows them. */
  readonly showsSettings: boolean;
  /** Whether the page shows the timers of a node. */
  readonly showsTimers: boolean;
  /** Whether the debugger describes a step in the words of reports. */
  tellsSteps(subject: TraceSubject): boolean;
  /** What the page lists beside the story of a failure. */
  readonly lists: 'nodes' | 'entities' | 'last actions';
  /** Whether the page offers requests for keys. */
  readonly hasKeys: boolean;
  /** Whether the files of a run can hold real rows and tokens. */
  readonly hasPrivateData: boolean;
  /** Whether nothing checks that steps are pure. A sweep then runs its first seed twice. */
  readonly mayBeImpure: boolean;
  /** Whether a run takes so long that a worker gets one seed at a time. */
  readonly hasSlowRuns: boolean;
}

/** Whether the adapter lists the fields of its states, and does not learn them from a trace. */
export function declaresFields(subject: TraceSubject): boolean {
  return subject.learn === undefined && subject.fields.length > 0;
}

export const FORMS: { readonly [Type in FormType]: Form & { readonly type: Type } } = {
  store: {
    type: 'store',
    wording: () => OF_NODES,
    shows: 'states',
    details: 'our texts',
    quotesStates: false,
    narrates: false,
    selectsRows: false,
    counts: 'step',
    showsSettings: false,
    showsTimers: false,
    tellsSteps: () => false,
    lists: 'nodes',
    hasKeys: true,
    hasPrivateData: false,
    mayBeImpure: false,
    hasSlowRuns: false,
  },
  machine: {
    type: 'machine',
    wording: () => OF_NODES,
    shows: 'states',
    details: 'messages of the user',
    quotesStates: true,
    narrates: false,
    selectsRows: false,
    counts: 'step',
    showsSettings: true,
    showsTimers: true,
    tellsSteps: () => true,
    lists: 'nodes',
    hasKeys: false,
    hasPrivateData: false,
    mayBeImpure: false,
    hasSlowRuns: false,
  },
  replicated: {
    type: 'replicated',
    wording: () => OF_NODES,
    shows: 'states',
    details: 'messages of the user',
    quotesStates: false,
    narrates: true,
    selectsRows: false,
    counts: 'command',
    showsSettings: false,
    showsTimers: false,
    tellsSteps: () => true,
    lists: 'nodes',
    hasKeys: false,
    hasPrivateData: false,
    mayBeImpure: false,
    hasSlowRuns: false,
  },
  entities: {
    type: 'entities',
    wording: () => OF_NODES,
    shows: 'states',
    details: 'messages of the user',
    quotesStates: false,
    narrates: true,
    selectsRows: false,
    counts: 'step',
    showsSettings: false,
    showsTimers: false,
    // On the cluster, the steps are those of the store's nodes.
    tellsSteps: (subject) => !declaresFields(subject),
    lists: 'entities',
    hasKeys: false,
    hasPrivateData: false,
    mayBeImpure: false,
    hasSlowRuns: false,
  },
  programs: {
    type: 'programs',
    wording: ({ names = [] }) => ofHosts(names),
    shows: 'actions',
    details: 'printed errors',
    quotesStates: false,
    narrates: false,
    selectsRows: true,
    counts: 'step',
    showsSettings: true,
    showsTimers: false,
    tellsSteps: () => false,
    lists: 'last actions',
    hasKeys: false,
    hasPrivateData: true,
    mayBeImpure: true,
    hasSlowRuns: true,
  },
};
