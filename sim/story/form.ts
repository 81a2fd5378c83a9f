/** The steps of a failure report that a form can replace, and that need a watched run. `system/forms.ts` has the others. */

import { formOfSubject } from '../system/form-of.js';
import type { Form } from '../system/forms.js';
import type { Timeline } from '../trace/timeline.js';
import type { SourceLine } from '../world/place.js';
import type { Failure } from '../world/state.js';
import type { RunFacts } from './facts.js';
import type { RequestStory } from './request.js';
import type { Entry, Story } from './rows.js';
import type { WatchedRun } from './watch.js';

export interface ReportForm extends Form {
  /** By default a report shows the narrated steps, or else those of the nodes. */
  readonly storyOf?: (run: WatchedRun, failure: Failure) => OwnStory;
  /** The rows from `fromUs` up to and including `endUs`. */
  readonly spanOf?: (timeline: Timeline, facts: RunFacts, fromUs: number, endUs: number) => readonly Entry[];
  /** As in `Form`, with all facts of the run. */
  waitsOf?(run: WatchedRun): readonly string[];
  /** What the page must know of the run to explain its rows. */
  readonly legendOf?: (run: WatchedRun) => { readonly hasStatements: boolean };
  /** The user's source lines for line `n`. By default the page takes the step again, and watches it. */
  readonly linesAt?: (run: WatchedRun, n: number, request?: string) => readonly SourceLine[];
  /** For a broken check that is no function: the name under which the user has defined it. */
  readonly checkNameOf?: (run: WatchedRun, property: string) => string | undefined;
  /** The request to which line `n` belongs. Of several, it is the one with the label `request`, or else the first. */
  readonly requestAt?: (run: WatchedRun, n: number, request?: string) => RequestStory | undefined;
}

export interface OwnStory extends Story {
  /** Further lines for the head of the report. */
  readonly detail: readonly string[];
  readonly hint: readonly string[];
  /** The rows for `--verbose`. */
  readonly all: readonly Entry[];
}

export function reportFormOf({ subject }: Timeline): ReportForm {
  return formOfSubject(subject);
}
