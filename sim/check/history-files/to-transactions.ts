/**
 * Converts recorded operations to transactions for the isolation checker. A transaction is a list of micro-operations in Jepsen's
 * notation: `[:append k v]`, `[:r k v]`, `[:w k v]`. JSON uses strings for the keywords, and also has `["scan", prefix, [[k, v],
 * …]]`.
 *
 * The completion of a committed transaction has the results of its reads, and `nil` there means that the key was absent. In any
 * other transaction, `nil` means that the result is not known. A failed transaction counts as aborted, and a crashed one as
 * unknown.
 */
import type { Element, HistoryModel, MicroOperation, Transaction } from '../isolation/history.js';
import { integerOf, itemsOf, showForm, untagged, wordOf, type Form } from './form.js';
import { keyText, pairOf } from './keys.js';
import type { RecordedOperation, Recording } from './recording.js';
import { placeOf, refuseAt } from './unreadable.js';

/**
 * Converts a recording to transactions. @throws UnreadableHistory, also if one value is written to a key twice, because a read of
 * it would not identify its writer.
 */
export function toTransactions(recording: Recording, model: HistoryModel): readonly Transaction[] {
  const { text, operations } = recording;
  const writtenAt = new Map<string, Map<Element, number>>();
  return operations.map((operation, id) => {
    const { client, invokedAt, outcome } = operation;
    const forms = formsOf(text, operation);
    const isCommitted = outcome.type === 'answered' && outcome.isSilent !== true;
    const done = forms.map((form) => microOperation(text, form, model, isCommitted));
    done.forEach((micro, index) => {
      refuseRepetition(text, writtenAt, micro, (forms[index] as Form).at);
    });
    const types = { answered: 'committed', failed: 'aborted', unknown: 'unknown' } as const;
    return {
      id,
      client,
      outcome: types[outcome.type],
      invokedAt,
      answeredAt: outcome.type === 'unknown' ? undefined : outcome.at,
      operations: done,
    };
  });
}

/**
 * The micro-operations of the completion if it has any, otherwise those of the invocation. If both have them, they must match:
 * the same operations on the same keys, with the same written values.
 */
function formsOf(text: string, operation: RecordedOperation): readonly Form[] {
  const { at, name, input, outcome } = operation;
  const seen = outcome.type === 'answered' && outcome.isSilent !== true ? outcome.output : input;
  const forms = partsOf(seen);
  if (forms === undefined) {
    return refuseAt(text, itemsOf(seen) === undefined ? at : seen.at, {
      saw: `${name === '' ? 'an operation' : `the operation :${name}`} with the value ${showForm(seen).slice(0, 40)}`,
      expected: 'a transaction, as [[:append 5 1] [:r 5 [1]]]',
      advice:
        'The models list-append and rw-register are about transactions; for single operations choose another.',
    });
  }
  const asked = seen === input ? undefined : partsOf(input);
  if (asked === undefined) return forms;
  if (asked.length !== forms.length) {
    return refuseAt(text, seen.at, {
      saw: `a completion with ${forms.length} operations`,
      expected: `the ${asked.length} of its invocation in line ${placeOf(text, at).line}`,
      advice: MIXED_UP,
    });
  }
  forms.forEach((form, place) => refuseOther(text, asked[place] as Form, form));
  return forms;
}

const MIXED_UP =
  'The client, the system, or what recorded the history mixed up what was asked and what was answered.';

function partsOf(form: Form): readonly Form[] | undefined {
  const parts = itemsOf(untagged(form));
  return parts?.every((part) => itemsOf(part) !== undefined) === true ? parts : undefined;
}

function refuseOther(text: string, asked: Form, answered: Form): void {
  const before = itemsOf(asked) ?? [];
  const after = itemsOf(answered) ?? [];
  const kind = kindOf(before[0]);
  const isSame = (place: number): boolean => {
    const one = before[place];
    const other = after[place];
    return one === undefined || other === undefined ? one === other : showForm(one) === showForm(other);
  };
  const isRead = kind === 'r' || kind === 'scan';
  if (kind === kindOf(after[0]) && isSame(1) && (isRead || isSame(2))) return;
  refuseAt(text, answered.at, {
    saw: `${showForm(answered).slice(0, 60)} in a completion`,
    expected: `what was asked for in line ${placeOf(text, asked.at).line}: ${showForm(asked).slice(0, 60)}`,
    advice: MIXED_UP,
  });
}

/** Normalizes the two spellings of reads and writes. */
function kindOf(form: Form | undefined): string | undefined {
  const name = form === undefined ? undefined : wordOf(form);
  return name === 'read' ? 'r' : name === 'write' ? 'w' : name;
}

function microOperation(text: string, form: Form, model: HistoryModel, isCommitted: boolean): MicroOperation {
  const parts = itemsOf(form) ?? [];
  const [what, key, value] = parts;
  const name = what === undefined ? undefined : wordOf(what);
  if (key === undefined || parts.length > 3) return refuseMicro(text, form, model);
  const isAbsent = value === undefined || value.type === 'nil';
  switch (name) {
    case 'append':
    case 'w':
    case 'write': {
      const type = name === 'append' ? 'append' : 'write';
      if (isAbsent || (type === 'append') !== (model === 'list-append'))
        return refuseMicro(text, form, model);
      return { type, key: keyText(key), value: elementOf(value) };
    }
    case 'r':
    case 'read': {
      const isKnown = isCommitted || !isAbsent;
      if (model === 'rw-register') {
        const read = isAbsent ? null : elementOf(value);
        return { type: 'read', key: keyText(key), value: isKnown ? read : undefined };
      }
      const items = isAbsent ? [] : itemsOf(value);
      if (items === undefined) return refuseMicro(text, form, model);
      return { type: 'list', key: keyText(key), values: isKnown ? items.map(elementOf) : undefined };
    }
    case 'scan':
      return { type: 'scan', prefix: keyText(key), found: isAbsent ? undefined : foundOf(text, value) };
    default:
      return refuseMicro(text, form, model);
  }
}

function foundOf(text: string, form: Form): readonly (readonly [string, Element])[] {
  const pairs = itemsOf(form)?.map(pairOf);
  if (pairs === undefined || pairs.includes(undefined)) {
    return refuseAt(text, form.at, {
      saw: `the result ${showForm(form).slice(0, 40)} of a scan`,
      expected: 'pairs of keys and values, as [["a", 1], ["b", 2]]',
      advice: 'Write null when the result is not known.',
    });
  }
  return pairs.flatMap((pair) => (pair === undefined ? [] : [[keyText(pair[0]), elementOf(pair[1])]]));
}

/** Integers stay numbers. Other values are identified by their text. */
function elementOf(form: Form): Element {
  return integerOf(form) ?? keyText(form);
}

function refuseMicro(text: string, form: Form, model: HistoryModel): never {
  const write = model === 'list-append' ? '[:append key value]' : '[:w key value]';
  const read = model === 'list-append' ? '[:r key [values]]' : '[:r key value]';
  const other = model === 'list-append' ? 'rw-register' : 'list-append';
  return refuseAt(text, form.at, {
    saw: showForm(form).slice(0, 60),
    expected: `${write}, ${read} or [:scan prefix found]`,
    advice: `These are the operations of the model ${model}; is it a history for --model ${other}?`,
  });
}

function refuseRepetition(
  text: string,
  writtenAt: Map<string, Map<Element, number>>,
  micro: MicroOperation,
  at: number,
): void {
  if (micro.type !== 'append' && micro.type !== 'write') return;
  let values = writtenAt.get(micro.key);
  if (values === undefined) writtenAt.set(micro.key, (values = new Map<Element, number>()));
  const earlier = values.get(micro.value);
  if (earlier !== undefined) {
    refuseAt(text, at, {
      saw: `the value ${JSON.stringify(micro.value)} written to the key ${micro.key} again`,
      expected: `another value than in line ${placeOf(text, earlier).line}`,
      advice: 'Every write to a key needs a value of its own, or no read could tell who wrote what it saw.',
    });
  }
  values.set(micro.value, at);
}
