/** Joins the hooks of a system with the judges of its properties. */

import type { Failure } from '../world/state.js';
import { acceptedAs, firstUnaccepted } from './accept.js';
import { NO_PROPERTY } from './breadth.js';
import { unmetAmong } from './check-runner.js';
import type { Liveness } from './liveness.js';
import { addOutcomes } from './outcome.js';
import type { PropertyRun } from './property-run.js';
import type { ToolContext } from './run-listener.js';
import type { RunHooks } from './system.js';

const NO_LOAD =
  'no `eventually` was judged under load. That takes clients, and some seeds of the default mix or the profile `lasting`';

export function hooksWithProperties<S, M, Q, A, D>(
  run: PropertyRun<S, M, Q, A, D>,
  liveness: Liveness<S, M, Q, A, D>,
): RunHooks<S, M, Q, A, D> {
  const { hooks, context, runner, watch, resultAtEnd } = run;
  const { ends, eventual, underLoad } = liveness;
  const judged = [...run.invariants, ...ends];
  return {
    ...hooks,
    ...(hooks.lasting && { lasting: lastingWith(hooks.lasting, liveness) }),
    observer: watch.observer(hooks.observer, (node, effects) => {
      if (run.all.length > 0) watch.sent.see(node, effects, Math.floor(context.nowUs() / 1_000));
      liveness.seeStep();
      run.judgeStep();
    }),
    startClients(world) {
      watch.begin(world);
      hooks.startClients(world);
    },
    settled: (nodes) => hooks.settled(nodes) && ends.every((check) => resultAtEnd(check) === true),
    mayEnd: () => liveness.mayEnd() && hooks.mayEnd?.() !== false,
    explainStall: () => explainStall(run, liveness),
    // Add the properties to `checked` only if the system lists its own checks there. Otherwise the list would look complete
    // but lack those.
    ...(hooks.checked && { checked: () => ({ ...hooks.checked?.(), ...runner.checked(judged) }) }),
    outcome: () =>
      addOutcomes(hooks.outcome?.() ?? {}, {
        doubts: {
          ...(judged.length > 0 && { [NO_PROPERTY]: 1 }),
          ...(underLoad.length > 0 && { [NO_LOAD]: Number(liveness.hasMetLoad) }),
        },
        judged: runner.judged(judged),
      }),
    unmet: (nodes) =>
      hooks.settled(nodes) ? unmetAmong(eventual, resultAtEnd) : (hooks.unmet?.(nodes) ?? []),
    describe(nodes) {
      const missing = unmetAmong(ends, resultAtEnd).map(
        ({ name, words }) => `not yet: ${name}${words === undefined ? '' : ` (${words})`}`,
      );
      return [hooks.describe(nodes), ...missing].filter((words) => words !== '').join('; ');
    },
  };
}

type Lasting<S, M, Q, A, D> = NonNullable<RunHooks<S, M, Q, A, D>['lasting']>;

function lastingWith<S, M, Q, A, D>(
  inner: Lasting<S, M, Q, A, D>,
  liveness: Liveness<S, M, Q, A, D>,
): Lasting<S, M, Q, A, D> {
  return {
    ...inner,
    awaits: inner.awaits === true || liveness.eventual.length > 0,
    watch(which, mostUs) {
      const ofInner = inner.watch?.(which, mostUs);
      const own = liveness.watch(which, mostUs);
      return () => [...(ofInner?.() ?? []), ...own()];
    },
    suspend() {
      inner.suspend();
      liveness.suspend();
    },
    resume(limitUs) {
      inner.resume(limitUs);
      liveness.awaitUntil(limitUs);
    },
  };
}

function explainStall<S, M, Q, A, D>(
  { hooks, context }: PropertyRun<S, M, Q, A, D>,
  liveness: Liveness<S, M, Q, A, D>,
): Failure | undefined {
  const { accept } = context as ToolContext;
  const ofInner = hooks.explainStall?.();
  const isDecided = ofInner !== undefined && acceptedAs(accept, ofInner) === undefined;
  if (isDecided || hooks.unfinished() > 0) return ofInner;
  const first = firstUnaccepted(accept, liveness.failures(), ({ name }) => ({ property: name, detail: '' }));
  return first === undefined
    ? ofInner
    : { property: first.name, detail: first.describe(), atUs: context.nowUs() };
}
