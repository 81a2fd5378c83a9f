/**
 * Our own JSON format of a history: one object for each operation, with its invocation and answer times.
 * `sim/docs/history-files.md` defines it.
 */
import { textsOf } from '../note.js';
import { droppedAt } from './dropped.js';
import { fieldOf, integerOf, nameOf, showForm, wordOf, type Form } from './form.js';
import type { EntryReader, Outcome, RecordedOperation } from './recording.js';
import { findingsOnFields, unknownInOperation, type UnknownField } from './unknown-fields.js';
import { refuseAt } from './unreadable.js';

export function operationsReader(text: string): EntryReader {
  const operations: RecordedOperation[] = [];
  const unknownFields: UnknownField[] = [];
  const untimed: number[] = [];
  return {
    add(entry) {
      operations.push(operationOf(text, entry));
      for (const field of unknownInOperation(entry)) unknownFields.push(field);
      if (hasUntimedAnswer(entry)) untimed.push(entry.at);
    },
    finish() {
      const findings = [
        ...findingsOnFields(text, unknownFields),
        ...droppedAt(
          text,
          untimed,
          'It has an "output", but without "end" it got no answer. Add "end", or "outcome": "unknown".',
        ),
      ];
      return { text, operations, ignored: 0, findings, notes: textsOf(findings) };
    },
  };
}

function hasUntimedAnswer(form: Form): boolean {
  const has = (member: string): boolean => (fieldOf(form, member)?.type ?? 'nil') !== 'nil';
  return has('output') && !has('end') && !has('outcome');
}

function operationOf(text: string, form: Form): RecordedOperation {
  const transaction = fieldOf(form, 'transaction');
  const client = fieldOf(form, 'client');
  const name = fieldOf(form, 'op');
  const nil: Form = { type: 'nil', at: form.at };
  if (client === undefined) return refuseMember(text, form, 'client', 'the name of the client');
  if (transaction === undefined && (name === undefined || nameOf(name) === undefined)) {
    return refuseMember(text, form, 'op', 'what was asked, as "read" or "write"');
  }
  const invokedAt = timeOf(text, form, 'start');
  if (invokedAt === undefined) return refuseMember(text, form, 'start', 'the time of the invocation');
  const output = transaction ?? fieldOf(form, 'output') ?? nil;
  return {
    at: form.at,
    client: nameOf(client) ?? showForm(client),
    name: transaction === undefined ? (wordOf(name ?? nil) ?? '') : 'txn',
    key: fieldOf(form, 'key'),
    input: transaction ?? fieldOf(form, 'input') ?? nil,
    invokedAt,
    outcome: outcomeOf(text, form, invokedAt, output),
    isOwnForm: true,
  };
}

const outcomes = ['ok', 'committed', 'fail', 'aborted', 'unknown'] as const;

function outcomeOf(text: string, form: Form, invokedAt: number, output: Form): Outcome {
  const answeredAt = timeOf(text, form, 'end');
  const given = fieldOf(form, 'outcome');
  const outcome = given === undefined ? undefined : outcomes.find((known) => known === wordOf(given));
  if (given !== undefined && outcome === undefined) {
    refuseAt(text, given.at, {
      saw: `the outcome ${showForm(given)}`,
      expected: outcomes.map((known) => `"${known}"`).join(', '),
      advice: 'Leave it out for an operation with an answer; say "unknown" when no answer was seen.',
    });
  }
  if (answeredAt === undefined) {
    if (outcome === 'ok' || outcome === 'committed') {
      refuseMember(text, form, 'end', 'the time of the answer');
    }
    // An operation that was certainly not executed needs no time, because it constrains no order.
    if (outcome === undefined || outcome === 'unknown') return { type: 'unknown' };
    return { type: 'failed', at: invokedAt, output, error: given };
  }
  if (answeredAt < invokedAt) {
    refuseAt(text, form.at, {
      saw: `an operation that ends at ${answeredAt} and starts at ${invokedAt}`,
      expected: 'an end that is not before the start',
      advice: 'Take both times from one clock.',
    });
  }
  if (outcome === 'unknown') return { type: 'unknown' };
  return outcome === 'fail' || outcome === 'aborted'
    ? { type: 'failed', at: answeredAt, output, error: given }
    : { type: 'answered', at: answeredAt, output };
}

function timeOf(text: string, form: Form, member: string): number | undefined {
  const value = fieldOf(form, member);
  if (value === undefined || value.type === 'nil') return undefined;
  const time = integerOf(value);
  if (time !== undefined) return time;
  return refuseAt(text, value.at, {
    saw: `the time ${showForm(value)}`,
    expected: 'a whole number below 2^53',
    advice: `Times are counted from any moment in any unit; choose one in which "${member}" is a whole number.`,
  });
}

function refuseMember(text: string, form: Form, member: string, meaning: string): never {
  return refuseAt(text, form.at, {
    saw: `an operation without "${member}"`,
    expected: meaning,
    advice:
      'An operation is {"client":"c1","op":"write","key":"x","input":1,"start":0,"end":5}, ' +
      'a transaction {"client":"c1","transaction":[["append","x",1]],"start":0,"end":5}.',
  });
}
