/**
 * The specification of one key where dead entries are removed (`removeDeadEntriesAfterMs`).
 *
 * It differs from `keyValueModel` only while the key is absent. Then it may count as never written, and its next revision may be any
 * higher one.
 */
import { keyValueModel, type KeyValueState } from './key-value-model.js';
import type { KeyValueInput, KeyValueOutput } from './key-value-operations.js';
import type { Model } from './model.js';

interface RemovingState extends KeyValueState {
  /** Set if the true revision may be higher than `revision`, because a set without an answer has created the key. */
  readonly isAtLeast?: true;
}

const { contradiction: _contradiction, explain: _explain, ...shared } = keyValueModel;

export const removingModel: Model<RemovingState, KeyValueInput, KeyValueOutput> = {
  ...shared,
  step: (state, input, output) => asRemoved(state, input, output) ?? asKept(state, input, output),
  stateKey: (state) => `${state.isAtLeast ? '≥' : ''}${keyValueModel.stateKey(state)}`,
  impossibleFrom: (state, input, output) =>
    !(output.type === 'notSet' && output.revision === -1) &&
    keyValueModel.impossibleFrom?.(state, input, output) === true,
};

/** The state after a set of a key whose entry was removed. Undefined if the answer does not fit that case. */
function asRemoved(
  state: RemovingState,
  input: KeyValueInput,
  output: KeyValueOutput | undefined,
): RemovingState | undefined {
  if (state.present || input.type !== 'set') return undefined;
  const next = keyValueModel.step(keyValueModel.initial, input, undefined);
  if (next?.present !== true) return output?.type === 'notSet' && output.revision === -1 ? state : undefined;
  if (output === undefined) return { ...next, revision: state.revision + 1, isAtLeast: true };
  return output.type === 'set' && output.revision > state.revision
    ? { ...next, revision: output.revision }
    : undefined;
}

function asKept(
  state: RemovingState,
  input: KeyValueInput,
  output: KeyValueOutput | undefined,
): RemovingState | undefined {
  if (!state.isAtLeast) return keyValueModel.step(state, input, output);
  const { present, value } = state;
  const shown = revisionShown(input, output);
  if (shown === undefined) {
    const next = keyValueModel.step(state, input, output);
    return next && { ...next, isAtLeast: true };
  }
  if (shown < state.revision) return output === undefined ? state : undefined;
  return keyValueModel.step({ revision: shown, present, value }, input, output);
}

/** The key's revision before the operation, if the input or the output shows it. */
function revisionShown(input: KeyValueInput, output: KeyValueOutput | undefined): number | undefined {
  if (output === undefined) return 'condition' in input ? input.condition?.equalToRevision : undefined;
  if (output.type === 'missing') return undefined;
  return output.type === 'set' || output.type === 'deleted' ? output.revision - 1 : output.revision;
}
