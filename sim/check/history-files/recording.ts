/** The common representation of all history files: operations with their inputs, times and outcomes, before a model interprets them. */
import type { Finding } from '../../system/findings/finding.js';
import type { Form } from './form.js';

/** One operation of a history file. */
export interface RecordedOperation {
  /** Offset of its invocation in the text, for errors. */
  readonly at: number;
  readonly client: string;
  /** The name of the operation, such as `read`, `cas` or `txn`. Empty if the file does not give one. */
  readonly name: string;
  /** The key, if the file has it in a field of its own. */
  readonly key: Form | undefined;
  readonly input: Form;
  readonly invokedAt: number;
  readonly outcome: Outcome;
  /** Whether the file has our own format (`own-json.ts`), in which an operation has separate input and output. */
  readonly isOwnForm?: boolean;
}

/** How an operation of a history file has ended. */
export type Outcome =
  | {
      readonly type: 'answered';
      readonly at: number;
      readonly output: Form;
      /** The completion has no value, so the result of a read is not known. `output` is nil then. */
      readonly isSilent?: boolean;
    }
  /** The operation was either not executed, or executed and refused. The model decides which from `output` and `error`. */
  | { readonly type: 'failed'; readonly at: number; readonly output: Form; readonly error: Form | undefined }
  /** The operation may have taken effect at any time, or never. */
  | { readonly type: 'unknown' };

/** The operations that `readHistory` has found in a file. */
export interface Recording {
  readonly text: string;
  /** The operations, in the order in which the file has their invocations. */
  readonly operations: readonly RecordedOperation[];
  /** The number of lines or events that do not belong to a client operation, such as nemesis actions and server output. */
  readonly ignored: number;
  /** Notes on irregularities in the file that the reader accepted. */
  readonly notes: readonly string[];
  /** The same with their rules. @internal */
  readonly findings?: readonly Finding[];
  /** The history has only completions, so all operations count as concurrent. @internal */
  readonly lacksTimes?: true;
}

/** Builds a recording from the maps of a file. Both functions throw `UnreadableHistory`. */
export interface EntryReader {
  add(entry: Form): void;
  finish(): Recording;
}
