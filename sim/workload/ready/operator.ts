/** Mixes the requests of an operator into a workload. The workload and its checker never see them. */

import type { Operation } from '../../check/linearizability/history.js';
import { callAuthored, inWords } from '../../world/authored.js';
import { SPREADING, type WithSpreading } from '../spread.js';
import type { ClientContext, Workload } from '../workload.js';

/** A request of the operator, as the history has it. */
export interface OperatorOperation<Request> {
  readonly type: 'operator';
  readonly request: Request;
}

/** The operator's draws begin at this salt, so that they are independent of those of the workload. */
const FIRST_SALT = 1_000;

/**
 * A workload in which some operations are requests of an operator, such as a hand-over or the move of a shard. They end with the
 * faults, and never count as progress.
 *
 * @param ask is called before each operation of a client. If it returns a request, the client sends that instead. `earlier` has the
 * client's earlier requests of this kind.
 * @throws TypeError unless it gets a workload and a function.
 */
export function withOperator<Settings, Request, Answer, Input>(
  workload: Workload<Settings, Request, Answer, Input>,
  ask: (context: ClientContext<Settings, OperatorOperation<Request>, Answer>) => NoInfer<Request> | undefined,
): Workload<Settings, Request, Answer, Input | OperatorOperation<Request>> {
  if (typeof workload?.next !== 'function' || typeof ask !== 'function')
    throw new TypeError(
      `workloads.withOperator got ${inWords(workload, 60)} and ${inWords(ask, 60)}, but takes a workload and a function ` +
        'that returns a request or undefined.',
    );
  type Mixed = Input | OperatorOperation<Request>;
  type History<Of> = readonly Operation<Of, Answer>[];
  const isOfOperator = (input: Mixed): input is OperatorOperation<Request> =>
    (input as { readonly type?: unknown } | null | undefined)?.type === 'operator';
  const ofWorkload = (history: History<Mixed>): History<Input> =>
    history.filter(({ input }) => !isOfOperator(input)) as History<Input>;
  const ofOperator = (history: History<Mixed>): History<OperatorOperation<Request>> =>
    history.filter(({ input }) => isOfOperator(input)) as History<OperatorOperation<Request>>;
  const [isProgress, converged, judge] = [
    workload.isProgress?.bind(workload),
    workload.converged?.bind(workload),
    workload.judge?.bind(workload),
  ];
  const spreading = (workload as WithSpreading)[SPREADING];
  return {
    ...workload,
    ...(spreading && { [SPREADING]: (history: History<Mixed>) => spreading(ofWorkload(history)) }),
    next(context) {
      const { below, earlier, isExtra } = context;
      // Later requests would break the laws of a lasting condition: a hand-over makes a new leader.
      const request =
        isExtra === true
          ? undefined
          : callAuthored('the operator', () =>
              ask({
                ...context,
                below: (n, salt) => below(n, salt === undefined ? undefined : FIRST_SALT + salt),
                earlier: ofOperator(earlier),
              }),
            );
      return request === undefined
        ? workload.next({ ...context, earlier: ofWorkload(earlier) })
        : { type: 'operator', request };
    },
    toRequest: (input) => (isOfOperator(input) ? input.request : workload.toRequest(input)),
    key: (input) => (isOfOperator(input) ? '' : (workload.key?.(input) ?? '')),
    ...(isProgress && { isProgress: (answer, input) => !isOfOperator(input) && isProgress(answer, input) }),
    ...(converged && { converged: (history) => converged(ofWorkload(history)) }),
    ...(judge && { judge: (history) => judge(ofWorkload(history)) }),
  } as Workload<Settings, Request, Answer, Mixed>;
}
