/**
 * Converts recorded operations to the operations of a model. Completions are interpreted as follows:
 *
 * - A failed operation was not executed, whatever the reason (Jepsen's convention). It is left out, so no read may see its value.
 *   Some old clients report a compare-and-set as failed only when it was executed and found another value. With
 *   `failedCas: 'compared'`, a failure without an error has that meaning.
 * - A completed write must carry the value of its invocation, or none.
 */
import { finding, type Finding } from '../../system/findings/finding.js';
import type { Operation } from '../linearizability/history.js';
import type { Model } from '../linearizability/model.js';
import type { RegisterState } from '../linearizability/register-model.js';
import type {
  CasRegisterInput,
  CasRegisterOutput,
  RegisterInput,
  RegisterOutput,
} from '../linearizability/register-operations.js';
import type { TextInput, TextOutput } from '../linearizability/text-model.js';
import { textsOf } from '../note.js';
import { readEdn } from './edn.js';
import { showForm, type Form } from './form.js';
import { keyText, pairOf, withKeys, type KeyedOperation } from './keys.js';
import type { RecordedOperation, Recording } from './recording.js';
import { placeOf, refuseAt } from './unreadable.js';

export interface Converted<I, O> {
  readonly operations: readonly Operation<I, O>[];
  readonly notes: readonly string[];
  /** The same with their rules. @internal */
  readonly findings?: readonly Finding[];
}

/** The input and output of one operation for the model, or `undefined` if the operation is left out. */
type Meaning<I, O> = { readonly input: I; readonly output: O | undefined } | undefined;

/** @throws UnreadableHistory */
export function toRegisterOperations(recording: Recording): Converted<RegisterInput, RegisterOutput> {
  return convert(recording, isNoPair, (operation) => {
    const read = readMeaning(operation) ?? writeMeaning(operation);
    return read ?? refuseName(recording, operation, ':read or :write', 'register');
  });
}

/** The meaning of a failed compare-and-set: it was not executed, or it was executed and found another value. */
export type FailedCas = 'not-executed' | 'compared';

/** @throws UnreadableHistory */
export function toCasRegisterOperations(
  recording: Recording,
  failedCas: FailedCas = 'not-executed',
): Converted<CasRegisterInput, CasRegisterOutput> {
  return convert<CasRegisterInput, CasRegisterOutput>(recording, isCas, (operation) => {
    if (isCas(operation)) return { meaning: casMeaning(recording.text, operation, failedCas) };
    const meaning = readMeaning(operation) ?? writeMeaning(operation);
    return meaning ?? refuseName(recording, operation, ':read, :write or :cas', 'cas-register');
  });
}

/** @throws UnreadableHistory */
export function toTextOperations(recording: Recording): Converted<TextInput, TextOutput> {
  return convert<TextInput, TextOutput>(recording, isNoPair, (operation) => {
    const { name, input, outcome } = operation;
    switch (name) {
      case 'get':
      case 'read':
        if (outcome.type === 'failed') return { meaning: undefined };
        return {
          meaning: {
            input: { type: 'get' },
            output: outcome.type === 'answered' ? { type: 'got', text: textOf(outcome.output) } : undefined,
          },
        };
      case 'put':
      case 'write':
      case 'append': {
        const text = textOf(input);
        return written(operation, name === 'append' ? { type: 'append', text } : { type: 'put', text });
      }
      default:
        return refuseName(recording, operation, ':get, :put or :append', 'kv');
    }
  });
}

/** A register model with an initial value, written as in the history: `0`, `"a"`, `nil`. @throws UnreadableHistory */
export function beginningWith<I, O>(
  model: Model<RegisterState, I, O>,
  value: string,
): Model<RegisterState, I, O> {
  const [form, ...more] = readEdn(value);
  if (form === undefined || more.length > 0) {
    return refuseAt(value, more[0]?.at ?? 0, {
      saw: form === undefined ? 'nothing' : 'more than one value',
      expected: 'one value',
      advice: 'Give the initial value as it is written in the history: 0, nil or "a text" with its quotes.',
    });
  }
  return { ...model, initial: { value: valueOf(form) } };
}

interface Understood<I, O> {
  readonly meaning: Meaning<I, O>;
}

function convert<I, O>(
  recording: Recording,
  isPair: (operation: RecordedOperation) => boolean,
  understand: (operation: KeyedOperation) => Understood<I, O>,
): Converted<I, O> {
  const operations: Operation<I, O>[] = [];
  let leftOut = 0;
  let failedCompares = 0;
  for (const operation of withKeys(recording, isPair)) {
    refuseOtherValue(recording.text, operation);
    const { meaning } = understand(operation);
    if (meaning === undefined) {
      leftOut++;
      continue;
    }
    const { client, keyName: key, invokedAt, outcome } = operation;
    if (outcome.type === 'failed') failedCompares++;
    operations.push({
      id: operations.length,
      client,
      key,
      input: meaning.input,
      invokedAt,
      answeredAt: outcome.type === 'unknown' ? undefined : outcome.at,
      output: meaning.output,
    });
  }
  const own = findingsOn(leftOut, failedCompares);
  return {
    operations,
    notes: [...recording.notes, ...textsOf(own)],
    findings: [...(recording.findings ?? []), ...own],
  };
}

const WRITES = ['write', 'put', 'append', 'cas', 'compare-and-set'];

/**
 * Refuses a completed write whose value differs from its invocation. Our own format is exempt: there the output of a write is the
 * system's answer.
 */
function refuseOtherValue(text: string, { at, name, input, outcome, isOwnForm }: KeyedOperation): void {
  if (outcome.type !== 'answered' || isOwnForm === true || !WRITES.includes(name)) return;
  const { output } = outcome;
  // Some clients complete a write with nil, or with a boolean for success.
  if (output.type === 'nil' || output.type === 'boolean' || showForm(output) === showForm(input)) return;
  refuseAt(text, output.at, {
    saw: `the completion of a :${name} with the value ${showForm(output).slice(0, 40)}`,
    expected: `the value ${showForm(input).slice(0, 40)} of its invocation in line ${placeOf(text, at).line}`,
    advice:
      'The client, the system, or what recorded the history mixed up what was asked and what was answered.',
  });
}

function findingsOn(leftOut: number, failedCompares: number): readonly Finding[] {
  return [
    ...(leftOut > 0
      ? [
          finding(
            'failures are left out',
            `${leftOut} failed operations were left out: a failure means "not executed".`,
          ),
        ]
      : []),
    ...(failedCompares > 0
      ? [
          finding(
            'failures count as answers',
            `${failedCompares} failed compare-and-sets without an error were taken as the answer "it held another value".`,
          ),
        ]
      : []),
  ];
}

function isCas({ name }: RecordedOperation): boolean {
  return name === 'cas' || name === 'compare-and-set';
}

function isNoPair(): boolean {
  return false;
}

function readMeaning({
  name,
  outcome,
}: RecordedOperation): Understood<RegisterInput, RegisterOutput> | undefined {
  if (name !== 'read') return undefined;
  if (outcome.type === 'failed') return { meaning: undefined };
  const output: RegisterOutput | undefined =
    outcome.type === 'answered' ? { type: 'read', value: valueOf(outcome.output) } : undefined;
  return { meaning: { input: { type: 'read' }, output } };
}

function writeMeaning(operation: RecordedOperation): Understood<RegisterInput, RegisterOutput> | undefined {
  if (operation.name !== 'write') return undefined;
  return written(operation, { type: 'write', value: valueOf(operation.input) });
}

function written<I>({ outcome }: RecordedOperation, input: I): Understood<I, { readonly type: 'written' }> {
  if (outcome.type === 'failed') return { meaning: undefined };
  return { meaning: { input, output: outcome.type === 'answered' ? { type: 'written' } : undefined } };
}

function casMeaning(
  text: string,
  { input, outcome }: RecordedOperation,
  failedCas: FailedCas,
): Meaning<CasRegisterInput, CasRegisterOutput> {
  const pair = pairOf(input);
  if (pair === undefined) {
    return refuseAt(text, input.at, {
      saw: `the value ${showForm(input).slice(0, 40)} of a compare-and-set`,
      expected: 'two values, [old new]',
      advice: 'With a key in front of it that is [key [old new]].',
    });
  }
  const asked = { type: 'compareAndSet', from: valueOf(pair[0]), to: valueOf(pair[1]) } as const;
  switch (outcome.type) {
    case 'unknown':
      return { input: asked, output: undefined };
    case 'answered': {
      const isNo = outcome.output.type === 'boolean' && !outcome.output.value;
      return { input: asked, output: { type: isNo ? 'failed' : 'swapped' } };
    }
    case 'failed': {
      const isAnswer =
        failedCas === 'compared' &&
        outcome.error === undefined &&
        showForm(outcome.output) === showForm(input);
      return isAnswer ? { input: asked, output: { type: 'failed' } } : undefined;
    }
  }
}

/** Values are compared as they are written, so that 1 and "1" differ. */
function valueOf(form: Form): string | null {
  return form.type === 'nil' ? null : showForm(form);
}

function textOf(form: Form): string {
  return form.type === 'nil' ? '' : keyText(form);
}

function refuseName(
  { text }: Recording,
  { at, name }: RecordedOperation,
  expected: string,
  model: string,
): never {
  const fits = modelOf(name);
  return refuseAt(text, at, {
    saw: name === '' ? 'an operation without :f' : `the operation :${name}`,
    expected: `${expected}, which is all that the model ${model} knows`,
    advice: fits === undefined ? 'Is it a history of another sort?' : `Try --model ${fits}.`,
  });
}

function modelOf(name: string): string | undefined {
  const models: ReadonlyMap<string, string> = new Map([
    ['txn', 'list-append, or --model rw-register'],
    ['cas', 'cas-register'],
    ['compare-and-set', 'cas-register'],
    ['read', 'cas-register'],
    ['write', 'cas-register'],
    ['get', 'kv'],
    ['put', 'kv'],
    ['append', 'kv'],
  ]);
  return models.get(name);
}
