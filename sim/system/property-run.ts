/** Calls the properties of one run. It judges invariants and coverage goals at each step, and leaves the end to `liveness.ts`. */

import { roleNames } from '../scenario/roles.js';
import { PropertyBroken } from '../world/state.js';
import { CheckRunner, type CheckResult, type View } from './check-runner.js';
import type { Check, CheckKind } from './checks.js';
import { ClusterWatch, viewOfCluster } from './cluster-watch.js';
import { quoteStates } from './machine-form.js';
import type { Cluster, Property } from './property.js';
import type { ToolContext } from './run-listener.js';
import { SentMessages } from './sent-messages.js';
import type { RunContext, RunHooks } from './system.js';

export interface PropertyCheck<S, D> extends Check {
  readonly property: Property<S, D>;
}

export function ofKind<Each extends Check>(
  all: readonly Each[],
  ...kinds: readonly CheckKind[]
): readonly Each[] {
  return all.filter(({ kind }) => kinds.includes(kind));
}

export class PropertyRun<S, M, Q, A, D> {
  readonly runner: CheckRunner;
  readonly watch: ClusterWatch<S, M, Q, A, D>;
  readonly invariants: readonly Check[];
  readonly #goals: readonly Check[];
  #hasGoals: boolean;

  /** @param hooks those of the system without these properties. */
  constructor(
    readonly all: readonly PropertyCheck<S, D>[],
    readonly hooks: RunHooks<S, M, Q, A, D>,
    readonly context: RunContext,
    typeOf: SentMessages['typeOf'],
  ) {
    this.runner = new CheckRunner(context);
    this.watch = new ClusterWatch(new SentMessages(typeOf));
    this.invariants = ofKind(all, 'always').map((check) => ({
      ...check,
      holds: check.property.begin?.() ?? check.holds,
    }));
    this.#goals = ofKind(all, 'sometimes');
    this.#hasGoals = this.#goals.length > 0;
  }

  /** @throws PropertyBroken */
  judgeStep(): void {
    const { runner, invariants, watch } = this;
    if (watch.world === undefined || (invariants.length === 0 && !this.#hasGoals)) return;
    const view = this.#viewOf(watch.clusterOf(watch.world, watch.writes));
    runner.demand(
      invariants,
      view,
      (check, result) => new PropertyBroken(check.name, this.withStates(result)),
    );
    this.#hasGoals &&= !runner.pursue(this.#goals, view);
  }

  /** These calls come between the steps of a run, where a node may be down, and nothing would catch an exception. */
  readonly resultAtEnd = (check: Check): CheckResult => {
    const { world } = this.watch;
    return world === undefined || this.runner.callLeniently(check, this.#viewOf(this.watch.clusterOf(world)));
  };

  /** The detail of a failure, which ends with the states of the nodes. The run's listener is told of it. */
  withStates(verdict: boolean | string, before = ''): string {
    const isText = typeof verdict === 'string';
    const { nodes = [], roles } = this.watch.world ?? {};
    const detail = before + (isText ? `${verdict}. ` : '') + quoteStates(nodes, roles && roleNames(roles));
    const { listener } = this.context as ToolContext;
    listener?.explain({ detail, isOfUser: true, words: () => before + (isText ? verdict : '') });
    return detail;
  }

  #viewOf(cluster: Cluster<S, D>): View {
    return viewOfCluster(cluster, () => [[...(this.hooks.history?.() ?? [])], this.hooks.costs?.()]);
  }
}
