/**
 * Finds the key of an operation. It is either a field (`:key`, `"key"`), or precedes the value as `[key value]`. Jepsen's
 * independent tests print their tuples in the second form, with or without a tag.
 */
import { fieldOf, itemsOf, showForm, untagged, type Form } from './form.js';
import type { Outcome, RecordedOperation, Recording } from './recording.js';
import { placeOf, refuseAt } from './unreadable.js';

/** The key that all operations get if the history names no keys. */
const onlyKey = 'register';

/** A recorded operation with its key in `keyName`, wherever the file had it. */
export interface KeyedOperation extends RecordedOperation {
  readonly keyName: string;
}

/**
 * Separates keys from values. `isPair` says whether the value of an operation is itself a pair, even without a key.
 *
 * @throws UnreadableHistory when some operations have a key and others have none.
 */
export function* withKeys(
  { text, operations }: Recording,
  isPair: (operation: RecordedOperation) => boolean,
): Generator<KeyedOperation> {
  const keyOf = (operation: RecordedOperation): Form | undefined =>
    operation.key ?? tupleOf(operation.input, isPair(operation))?.[0];
  const [first] = operations;
  if (first === undefined) return;
  const hasKeys = keyOf(first) !== undefined;
  const odd = operations.find((operation) => (keyOf(operation) !== undefined) !== hasKeys);
  if (odd !== undefined) refuseMixed(text, first, odd, keyOf(odd));
  for (const operation of operations) {
    const key = keyOf(operation);
    if (key === undefined) yield keyed(operation, onlyKey);
    else yield operation.key === undefined ? unwrapped(operation, key) : keyed(operation, keyText(key));
  }
}

function refuseMixed(
  text: string,
  first: RecordedOperation,
  odd: RecordedOperation,
  key: Form | undefined,
): never {
  const { line } = placeOf(text, first.at);
  return refuseAt(text, odd.at, {
    saw: key === undefined ? 'an operation without a key' : `an operation on the key ${showForm(key)}`,
    expected:
      key === undefined
        ? `a key, as the operation in line ${line} has one`
        : `none with a key, as the operation in line ${line} has none`,
    advice: 'Either every operation names its key or none does.',
  });
}

/** It names each field, because V8 is slow with a spread that is followed by a new field. */
function keyed(
  operation: RecordedOperation,
  keyName: string,
  input: Form = operation.input,
  outcome: Outcome = operation.outcome,
): KeyedOperation {
  const { at, client, name, key, invokedAt, isOwnForm = false } = operation;
  return { at, client, name, key, keyName, input, invokedAt, outcome, isOwnForm };
}

/** A key that is a string is shown without quotes. */
export function keyText(key: Form): string {
  return key.type === 'text' ? key.value : showForm(key);
}

function unwrapped(operation: RecordedOperation, key: Form): KeyedOperation {
  const { outcome } = operation;
  const inner = (form: Form): Form => {
    const tuple = tupleOf(form, false);
    return tuple !== undefined && showForm(tuple[0]) === showForm(key) ? tuple[1] : form;
  };
  const ended = outcome.type === 'unknown' ? outcome : { ...outcome, output: inner(outcome.output) };
  return keyed(operation, keyText(key), inner(operation.input), ended);
}

/** Matches `[key value]`, or a tagged tuple with any value. With `ofPairs`, the value of an untagged tuple must be a pair. */
function tupleOf(form: Form, ofPairs: boolean): readonly [Form, Form] | undefined {
  if (form.type === 'tagged' && /(Tuple|MapEntry)$/.test(form.tag)) {
    const key = fieldOf(form, 'key');
    const value = fieldOf(form, 'value') ?? fieldOf(form, 'val');
    if (key !== undefined && value !== undefined) return [key, value];
    return pairOf(untagged(form));
  }
  const pair = pairOf(form);
  return pair !== undefined && ofPairs && pairOf(pair[1]) === undefined ? undefined : pair;
}

export function pairOf(form: Form): readonly [Form, Form] | undefined {
  const items = itemsOf(form);
  return items?.length === 2 ? (items as readonly [Form, Form]) : undefined;
}
