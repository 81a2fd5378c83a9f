/** Cancels one in four executions of a workflow, each after a random number of messages, to test the workflow's clean-up code. */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { mixText } from '../../../core/data/digest.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity, TimeLimit } from '../../../core/machine/entity.js';
import { parseEntityKey } from '../../../core/operations/entity-command.js';
import type { WorkflowCode } from '../../../core/workflows/replay.js';
import { statusOf, type Run } from '../../../core/workflows/run-state.js';
import { codeOfWorkflow } from '../../../core/workflows/workflow.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { hasCleanUpAhead } from './clean-up.js';

export interface CancelSettings {
  readonly seed: number;
  readonly options: { readonly cancels?: boolean; readonly timeLimit?: TimeLimit };
  /** Without it, no clean-up is searched. */
  readonly cleanUps?: CleanUps;
}

/** The names of the workflows in which the search has found a clean-up. See `trial-cancellations.ts`. */
export interface CleanUps {
  readonly found: Set<string>;
  readonly areCancelled: boolean;
}

export const IS_CANCELLED = ': a run is cancelled';
/** The suffix of the coverage point for a workflow that is not cancelled here, but was by the simulated operator (`operator.ts`). */
export const OPERATOR_CANCELS = ': the operator cancels a run';
const CANCEL = dataCodec().encode({ cancel: 'the simulator has cancelled it' });
const ONE_IN = 4;
/** A workflow is cancelled after a random number of messages. The upper bound of that number is drawn from this list. */
const SPANS = [2, 4, 8, 8, 64];

/** Each search for a clean-up replays a run. After this many for a workflow, only a run that is due to be cancelled is searched. */
const EARLY_SEARCHES = 16;

/**
 * Whether the simulator cancels executions of this workflow. Undefined if that depends on the search for a
 * clean-up. A workflow without one was probably not written for cancellation, which would break its properties.
 */
function isCancelled(code: WorkflowCode, cancels: boolean | undefined): boolean | undefined {
  // The word keeps the seeds of earlier releases. It can only add cancellations.
  return cancels ?? (/\bfinally\b/.test(String(code.runs[code.version])) || undefined);
}

/**
 * Returns the function to call for each committed message. @param tell sends a message to a workflow after a short delay. The
 * message may be lost.
 */
export function createCancellations(
  { seed, options, cleanUps }: CancelSettings,
  tell: (key: string, message: Uint8Array) => void,
  reach: (feature: string) => void,
): (entity: Entity, key: string, record: EntityRecord) => void {
  const stream = streamOf(seed, 'cancellations');
  const types = new Map<Entity, { isChosen: boolean | undefined; searches: number }>();
  /**
   * By the key of a workflow: the number of messages that its current execution has handled. Searched versions count apart, so
   * that they do not move the cancellations of the others.
   */
  const ofChosen = new Map<string, number>();
  const ofSearched = new Map<string, number>();

  function isDueAfterMessage(counts: Map<string, number>, key: string): boolean {
    const count = counts.get(key) ?? 0;
    counts.set(key, count + 1);
    const name = mixText(0, key) >>> 0;
    const span = SPANS[drawBelow(stream, SPANS.length, name, 1)] as number;
    return drawBelow(stream, ONE_IN, name) === 0 && drawBelow(stream, span, name, 2) === count;
  }

  return (entity, key, { state, envelope, journal = [] }) => {
    const code = codeOfWorkflow(entity);
    if (code === undefined || state === null) return;
    const isFound = cleanUps?.found.has(entity.name) === true;
    const type = types.get(entity) ?? {
      isChosen:
        isCancelled(code, options.cancels) ?? (cleanUps?.areCancelled === false ? undefined : isFound),
      searches: 0,
    };
    types.set(entity, type);
    const run = decodeOrThrow(dataCodec<Run>(), state, 'its state');
    const status = statusOf(run);
    const isCommand = envelope?.kind === 'send' && envelope.from === '';
    if (isCommand && (run.isCancelling || status === 'cancelled'))
      reach(entity.name + (type.isChosen === true ? IS_CANCELLED : OPERATOR_CANCELS));
    const counts = type.isChosen === true ? ofChosen : ofSearched;
    if (status !== 'running') return void counts.delete(key);
    const isDue = isDueAfterMessage(counts, key);
    if (type.isChosen === undefined && !isFound && (isDue || type.searches < EARLY_SEARCHES)) {
      type.searches += 1;
      const { id } = parseEntityKey(key);
      if (hasCleanUpAhead(code, { id, run, journal }, options.timeLimit)) cleanUps?.found.add(entity.name);
    }
    if (isDue && type.isChosen === true) tell(key, CANCEL);
  };
}
