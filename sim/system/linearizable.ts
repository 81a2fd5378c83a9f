/** A judge for the clients of a system, from a sequential specification of one function. */

import { writeValue } from '../../core/data/tagged-json.js';
import { checkLinearizable } from '../check/linearizability/check.js';
import type { Model } from '../check/linearizability/model.js';
import { withCounterexample, conflictRows, explainCounterexample } from '../check/linearizability/report.js';
import type { ClientsOf } from '../workload/custom.js';

/**
 * For `clients.judge`: the answers must be those of a single copy that handles one request at a time.
 *
 * @param apply gives the next state and the answer. States and answers are data, and are compared by their JSON.
 */
export function linearizable<State, Request, Answer>(
  initial: State,
  apply: (state: State, request: Request) => readonly [State, Answer],
): NonNullable<ClientsOf<unknown, Request, Answer>['judge']> {
  const model: Model<readonly [State], Request, Answer> = {
    initial: [initial],
    step([state], request, answer) {
      const [next, expected] = apply(state, request);
      return answer === undefined || isSame(answer, expected) ? [next] : undefined;
    },
    stateKey: ([state]) => writeValue(state),
    describe: (request, answer) =>
      `${writeValue(request)} -> ${answer === undefined ? 'no answer' : writeValue(answer)}`,
    describeState: ([state]) => writeValue(state),
    explain: ([state], request) => `here the answer is ${writeValue(apply(state, request)[1])}`,
  };
  return (history) => {
    const checked = checkLinearizable(model, history);
    const { verdict, counterexample } = checked;
    if (counterexample === undefined) return { verdict, failure: undefined };
    const atUs = counterexample.firstToAnswer.answeredAt ?? 0;
    return {
      verdict,
      failure: withCounterexample(
        {
          property: 'linearizability',
          detail: explainCounterexample(checked),
          atUs,
          operations: conflictRows(checked),
        },
        checked,
      ),
    };
  };
}

function isSame(answer: unknown, expected: unknown): boolean {
  return typeof answer === 'object'
    ? writeValue(answer) === writeValue(expected)
    : Object.is(answer, expected);
}
