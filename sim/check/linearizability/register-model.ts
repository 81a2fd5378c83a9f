/**
 * The classic registers of Jepsen's tests: read and write, and the same with compare-and-set. Never written reads as null.
 */
import type { Operation } from './history.js';
import type { Decision, Hint, Model } from './model.js';
import { quote } from './picture.js';
import type {
  CasRegisterInput,
  CasRegisterOutput,
  RegisterInput,
  RegisterOutput,
} from './register-operations.js';
import { sortRegister } from './register-sort.js';

/** The state of `registerModel`. */
export interface RegisterState {
  readonly value: string | null;
}

export const casRegisterModel: Model<RegisterState, CasRegisterInput, CasRegisterOutput> = {
  initial: { value: null },
  step,
  stateKey: ({ value }) => (value === null ? '' : `"${value}`),
  ...registerWords(quote),
  readOnly: (input, output) => input.type === 'read' || output?.type === 'failed',
  hints,
  decide,
};

/** The specification of a register with reads and writes, for `checkLinearizable`. */
export const registerModel: Model<RegisterState, RegisterInput, RegisterOutput> = {
  initial: casRegisterModel.initial,
  step,
  stateKey: (state) => casRegisterModel.stateKey(state),
  ...registerWords(quote),
  readOnly: (input) => input.type === 'read',
  hints,
  decide,
};

type ShowValue = (value: string | null) => string;

/** The members of a register's model that write its reports. */
export function registerWords(
  show: ShowValue,
): Pick<Model<RegisterState, CasRegisterInput, CasRegisterOutput>, 'describe' | 'describeState' | 'explain'> {
  return {
    describe: (input, output) => `${describeInput(input, show)} -> ${describeOutput(output, show)}`,
    describeState: ({ value }) => show(value),
    explain: (state, input) => `here it must answer: ${describeOutput(answer(state, input), show)}`,
  };
}

function step(
  state: RegisterState,
  input: CasRegisterInput,
  output: CasRegisterOutput | undefined,
): RegisterState | undefined {
  if (output !== undefined) {
    const legal = answer(state, input);
    if (legal.type !== output.type) return undefined;
    if (output.type === 'read' && output.value !== state.value) return undefined;
  }
  switch (input.type) {
    case 'read':
      return state;
    case 'write':
      return { value: input.value };
    case 'compareAndSet':
      return state.value === input.from ? { value: input.to } : state;
  }
}

function answer(state: RegisterState, input: CasRegisterInput): CasRegisterOutput {
  switch (input.type) {
    case 'read':
      return { type: 'read', value: state.value };
    case 'write':
      return { type: 'written' };
    case 'compareAndSet':
      return { type: state.value === input.from ? 'swapped' : 'failed' };
  }
}

function decide<I extends CasRegisterInput, O extends CasRegisterOutput>(
  this: Model<RegisterState, I, O>,
  operations: readonly Operation<I, O>[],
): Decision<I, O> | undefined {
  // A copy of the model with another step is no register.
  if (this.step !== step) return undefined;
  const show: ShowValue = (value) => this.describeState({ value });
  return sortRegister(operations, this.initial.value, show) as Decision<I, O> | undefined;
}

/** Unanswered writes of values that nobody read or compared with are interchangeable: each can only overwrite the previous value. */
function hints(
  operations: readonly Operation<CasRegisterInput, CasRegisterOutput>[],
): (operation: Operation<CasRegisterInput, CasRegisterOutput>) => Hint<never> {
  const seen = new Set<string | null>();
  for (const { input, output } of operations) {
    if (output?.type === 'read') seen.add(output.value);
    if (input.type === 'compareAndSet') seen.add(input.from);
  }
  const nameOf = (value: string | null): readonly (string | null)[] => (seen.has(value) ? [value] : []);
  return ({ input }) => {
    switch (input.type) {
      case 'read':
        return { impliedOutput: undefined, likeness: undefined };
      case 'write':
        return { impliedOutput: undefined, likeness: JSON.stringify(['write', nameOf(input.value)]) };
      case 'compareAndSet':
        return { impliedOutput: undefined, likeness: JSON.stringify(['cas', input.from, nameOf(input.to)]) };
    }
  };
}

function describeInput(input: CasRegisterInput, show: ShowValue): string {
  switch (input.type) {
    case 'read':
      return 'read';
    case 'write':
      return `write ${show(input.value)}`;
    case 'compareAndSet':
      return `compare ${show(input.from)} and set ${show(input.to)}`;
  }
}

function describeOutput(output: CasRegisterOutput | undefined, show: ShowValue): string {
  if (output === undefined) return 'no answer';
  return output.type === 'read' ? `read ${show(output.value)}` : output.type;
}
