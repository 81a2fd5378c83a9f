/** The typed client of workflows: one run, and lists of runs. */

import { readValue } from '../../../core/data/tagged-json.js';
import type { AnyEntity } from '../../../core/machine/entity.js';
import { describeEntityKey, entityKey } from '../../../core/operations/entity-command.js';
import { runHandleOver, type RunAnswer, type RunHandle, type WorkflowType } from '../protocol/run-handle.js';
import { followRuns, queryOf, type ListedRun, type RunFilter } from '../protocol/run-views.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { askEntity, queryEntities } from './entities.js';
import { WavetankError } from '../../service/client/error.js';
import type { ClientPort } from './port.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';

/** The client's methods for workflows. */
export type Workflows = {
  /** One run of a workflow. Every node must host its type. */
  workflow<In, Out, Signal>(
    type: WorkflowType<In, Out, Signal>,
    id: string,
  ): RunHandle<In, Out, Signal, CallOptions>;
  /** The runs of a workflow in the whole cluster, in no order. A run that changes during the listing may be missing. */
  runs(type: AnyEntity, options?: CallOptions & RunFilter): AsyncIterable<ListedRun>;
};

export function createWorkflows(port: ClientPort, defaultMs: number): Workflows {
  const limited = (options: CallOptions = {}): CallOptions & { readonly timeoutMs: number } => ({
    ...options,
    timeoutMs: options.timeoutMs ?? defaultMs,
  });
  return {
    workflow<In, Out, Signal>(
      type: WorkflowType<In, Out, Signal>,
      id: string,
    ): RunHandle<In, Out, Signal, CallOptions> {
      if (type?.isWorkflow !== true || typeof id !== 'string')
        throw new TypeError('workflow takes what defineWorkflow gave, and an id as a string');
      const operation = describeEntityKey(entityKey(type.name, id));
      return runHandleOver<In, Out, Signal, CallOptions>({
        send: async (message, options) =>
          (await askEntity(port, type, id, message, limited(options))).reason || undefined,
        async read(query, options) {
          const fields = { name: type.name, id, ...query };
          const answer = await queryEntities(port, '/v1/workflow-run', fields, limited(options));
          return readValue(JSON.stringify(answer)) as RunAnswer;
        },
        failure: (code, reason) => new WavetankError({ operation, code, reason }),
        sleep: sleepUnlessAborted,
      });
    },
    runs(
      type: AnyEntity,
      { status, olderThanMs, version, prefix, ...options }: CallOptions & RunFilter = {},
    ) {
      if (type?.isWorkflow !== true) throw new TypeError('runs takes what defineWorkflow gave');
      const fields = queryOf({ name: type.name, status, olderThanMs, version, prefix });
      return followRuns((cursor) =>
        queryEntities(port, '/v1/workflow-runs', { ...fields, cursor }, limited(options)),
      );
    },
  };
}
