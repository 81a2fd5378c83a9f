/**
 * Cancels one in four executions of a workflow, each after a random number of messages, to test the workflow's clean-up code. A
 * workflow without such code was probably not written for cancellation, which would break its properties. So unless the author
 * says otherwise, a workflow is cancelled only after a search has found its clean-up.
 */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { mixText } from '../../../core/data/digest.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import type { Entity, TimeLimit } from '../../../core/machine/entity.js';
import { parseEntityKey } from '../../../core/operations/entity-command.js';
import { statusOf, type Run } from '../../../core/workflows/run-state.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { hasCleanUpAhead } from './clean-up.js';

export interface CancelSettings {
  readonly seed: number;
  readonly options: { readonly cancels?: boolean; readonly timeLimit?: TimeLimit };
}

interface Search {
  /** Whether runs are cancelled. Undefined until a clean-up is found. */
  isChosen: boolean | undefined;
  searches: number;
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
 * Returns the function to call for each committed message. @param tell sends a message to a workflow after a short delay. The
 * message may be lost.
 */
export function createCancellations(
  { seed, options }: CancelSettings,
  tell: (key: string, message: Uint8Array) => void,
  reach: (feature: string) => void,
): (entity: Entity, key: string, record: EntityRecord) => void {
  const stream = streamOf(seed, 'cancellations');
  /** For each workflow, by the version of its code. */
  const searched = new Map<Entity, Map<number, Search>>();
  /** By the key of a workflow: the number of messages that its current execution has handled. */
  const counts = new Map<string, number>();

  function isDueAfterMessage(key: string): boolean {
    const count = counts.get(key) ?? 0;
    counts.set(key, count + 1);
    const name = mixText(0, key) >>> 0;
    const span = SPANS[drawBelow(stream, SPANS.length, name, 1)] as number;
    return drawBelow(stream, ONE_IN, name) === 0 && drawBelow(stream, span, name, 2) === count;
  }

  return (entity, key, { state, envelope, journal = [] }) => {
    if (!entity.isWorkflow || state === null) return;
    const run = decodeOrThrow(dataCodec<Run>(), state, 'its state');
    const versions = searched.get(entity) ?? new Map<number, Search>();
    const type = versions.get(run.version ?? 0) ?? { isChosen: options.cancels, searches: 0 };
    searched.set(entity, versions.set(run.version ?? 0, type));
    const status = statusOf(run);
    const isCommand = envelope?.kind === 'send' && envelope.from === '';
    if (isCommand && (run.isCancelling || status === 'cancelled'))
      reach(entity.name + (type.isChosen === true ? IS_CANCELLED : OPERATOR_CANCELS));
    if (status !== 'running') return void counts.delete(key);
    const isDue = isDueAfterMessage(key);
    if (type.isChosen === undefined && (isDue || type.searches < EARLY_SEARCHES)) {
      type.searches += 1;
      const { id } = parseEntityKey(key);
      if (hasCleanUpAhead(entity, { id, run, journal }, options.timeLimit)) type.isChosen = true;
    }
    if (isDue && type.isChosen === true) tell(key, CANCEL);
  };
}
