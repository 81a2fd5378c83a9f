/**
 * The specification of one key of our store: get, exists, and conditional set and delete.
 *
 * The first write of a key makes revision 0; each later set and each delete adds 1 to it. A deleted key keeps its revision (the
 * tombstone's) and counts as absent. Because revisions only grow, an answer that names an older one can never become legal
 * again, which is what lets the checker refuse a stale read at once.
 */
import type { Operation } from './history.js';
import { contradiction } from './key-value-contradiction.js';
import type { KeyValueInput, KeyValueOutput, SetCondition } from './key-value-operations.js';
import type { Hint, Model } from './model.js';
import { quote } from './picture.js';

/** The state of one key. `revision` is -1 if the key was never written, and `value` is null if the key is not present. */
export interface KeyValueState {
  readonly revision: number;
  readonly present: boolean;
  readonly value: string | null;
}

/** The condition of a set that applies whether or not the key exists. */
export const unconditional: SetCondition = { ifExists: false, ifNotExists: false };

export const keyValueModel: Model<KeyValueState, KeyValueInput, KeyValueOutput> = {
  initial: { revision: -1, present: false, value: null },
  step,
  stateKey({ revision, present, value }) {
    if (!present) return `${revision}`;
    return value === null ? `${revision}=` : `${revision}="${value}`;
  },
  describe(input, output) {
    return `${describeInput(input)} -> ${output === undefined ? 'no answer' : describeOutput(output)}`;
  },
  describeState({ revision, present, value }) {
    if (revision === -1) return 'never written';
    return present ? `${quote(value)} at revision ${revision}` : `deleted at revision ${revision}`;
  },
  explain(state, input) {
    return `here it must answer: ${describeOutput(answer(state, input))}`;
  },
  readOnly(input, output) {
    if (input.type === 'get' || input.type === 'exists') return true;
    return output?.type === 'notSet' || output?.type === 'missing';
  },
  impossibleFrom(state, _input, output) {
    switch (output.type) {
      case 'set':
      case 'deleted':
        return state.revision >= output.revision;
      case 'notSet':
      case 'got':
      case 'exists':
        return state.revision > output.revision;
      case 'missing':
        return false;
    }
  },
  hints,
  contradiction,
};

/** The only legal answer to `input` in `state`. */
export function answer(state: KeyValueState, input: KeyValueInput): KeyValueOutput {
  switch (input.type) {
    case 'set':
      return meets(state, input.condition)
        ? { type: 'set', revision: state.revision + 1 }
        : { type: 'notSet', revision: state.revision };
    case 'get':
      return state.present
        ? { type: 'got', value: state.value, revision: state.revision }
        : { type: 'missing' };
    case 'exists':
      return state.present ? { type: 'exists', revision: state.revision } : { type: 'missing' };
    case 'delete':
      if (!state.present) return { type: 'missing' };
      return meets(state, input.condition)
        ? { type: 'deleted', revision: state.revision + 1 }
        : { type: 'notSet', revision: state.revision };
  }
}

function step(
  state: KeyValueState,
  input: KeyValueInput,
  output: KeyValueOutput | undefined,
): KeyValueState | undefined {
  switch (input.type) {
    case 'set': {
      const isMet = meets(state, input.condition);
      if (output !== undefined) {
        if (output.type === 'set' ? !isMet || output.revision !== state.revision + 1 : isMet)
          return undefined;
        if (output.type !== 'set' && (output.type !== 'notSet' || output.revision !== state.revision))
          return undefined;
      }
      return isMet ? { revision: state.revision + 1, present: true, value: input.value } : state;
    }
    case 'get':
      return output === undefined || isLegalGet(state, output) ? state : undefined;
    case 'exists':
      return output === undefined || isLegalExists(state, output) ? state : undefined;
    case 'delete':
      if (!state.present) return output === undefined || output.type === 'missing' ? state : undefined;
      if (!meets(state, input.condition))
        return output === undefined || (output.type === 'notSet' && output.revision === state.revision)
          ? state
          : undefined;
      if (output !== undefined && (output.type !== 'deleted' || output.revision !== state.revision + 1))
        return undefined;
      return { revision: state.revision + 1, present: false, value: null };
  }
}

function isLegalGet(state: KeyValueState, output: KeyValueOutput): boolean {
  if (!state.present) return output.type === 'missing';
  return output.type === 'got' && output.revision === state.revision && output.value === state.value;
}

function isLegalExists(state: KeyValueState, output: KeyValueOutput): boolean {
  if (!state.present) return output.type === 'missing';
  return output.type === 'exists' && output.revision === state.revision;
}

function meets(state: KeyValueState, condition: SetCondition = unconditional): boolean {
  if (condition.ifExists && !state.present) return false;
  if (condition.ifNotExists && state.present) return false;
  if (condition.equalToValue !== undefined && condition.equalToValue !== state.value) return false;
  return condition.equalToRevision === undefined || condition.equalToRevision === state.revision;
}

/**
 * Computes hints about unanswered operations, to shorten the search. If a value was read and only one operation can have written
 * it, the read gives the revision of that write. Unanswered sets with the same condition are interchangeable if nobody read or
 * compared with their values. So are unanswered deletes with the same condition.
 */
function hints(
  operations: readonly Operation<KeyValueInput, KeyValueOutput>[],
): (operation: Operation<KeyValueInput, KeyValueOutput>) => Hint<KeyValueOutput> {
  const writers = new Map<string | null, number>();
  const readAt = new Map<string | null, number>();
  const compared = new Set<string | null>();
  for (const { input, output } of operations) {
    if (input.type === 'set' && output?.type !== 'notSet')
      writers.set(input.value, (writers.get(input.value) ?? 0) + 1);
    if ('condition' in input && input.condition?.equalToValue !== undefined)
      compared.add(input.condition.equalToValue);
    if (output?.type === 'got' && !readAt.has(output.value)) readAt.set(output.value, output.revision);
  }
  return ({ input }) => {
    if (input.type === 'delete')
      return { impliedOutput: undefined, likeness: `delete ${JSON.stringify(input.condition)}` };
    if (input.type !== 'set') return { impliedOutput: undefined, likeness: input.type };
    const revision = readAt.get(input.value);
    if (revision !== undefined && writers.get(input.value) === 1) {
      return { impliedOutput: { type: 'set', revision }, likeness: undefined };
    }
    const isSeen = revision !== undefined || compared.has(input.value);
    const { ifExists, ifNotExists, equalToValue, equalToRevision } = input.condition;
    const condition = [
      ifExists,
      ifNotExists,
      equalToValue ?? null,
      equalToValue === undefined,
      equalToRevision ?? null,
    ];
    return {
      impliedOutput: undefined,
      likeness: JSON.stringify([isSeen, isSeen ? input.value : null, condition]),
    };
  };
}

function describeInput(input: KeyValueInput): string {
  if (input.type === 'delete') return `delete${describeCondition(input.condition)}`;
  if (input.type !== 'set') return input.mode === undefined ? input.type : `${input.type} (${input.mode})`;
  return `set ${quote(input.value)}${describeCondition(input.condition)}`;
}

function describeCondition({
  ifExists,
  ifNotExists,
  equalToValue,
  equalToRevision,
}: SetCondition = unconditional): string {
  const conditions = [
    ...(ifExists ? ['it exists'] : []),
    ...(ifNotExists ? ['it does not exist'] : []),
    ...(equalToValue === undefined ? [] : [`its value is ${quote(equalToValue)}`]),
    ...(equalToRevision === undefined ? [] : [`its revision is ${equalToRevision}`]),
  ];
  return conditions.length === 0 ? '' : ` if ${conditions.join(' and ')}`;
}

function describeOutput(output: KeyValueOutput): string {
  switch (output.type) {
    case 'set':
      return `set at revision ${output.revision}`;
    case 'notSet':
      return `not set, revision ${output.revision}`;
    case 'got':
      return `got ${quote(output.value)} at revision ${output.revision}`;
    case 'exists':
      return `exists at revision ${output.revision}`;
    case 'deleted':
      return `deleted at revision ${output.revision}`;
    case 'missing':
      return 'missing';
  }
}
