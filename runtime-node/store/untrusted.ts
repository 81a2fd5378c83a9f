/** What a node of the store does once its process had to stop the user's code (`host/supervisor.ts`). */

import { UNTRUSTED } from '../../core/machine/supervision.js';
import { hostRequest } from '../../core/messages/admin.js';
import type { NodeEffect, NodeMachine } from '../../core/node/host.js';
import { refusalOf } from '../../core/operations/operation.js';
import { retireWhenUntrusted } from '../adapter/host/retirement.js';
import { PROCESS_TRUST, type Supervisor, type Trust } from '../adapter/host/supervisor.js';
import type { Log } from '../adapter/support/log.js';
import type { Transport } from '../adapter/transport/transport.js';
import type { NodeHost } from './node-host.js';
import type { NodeService } from './node-service.js';

/** The node that gets a client's message checks it with the entity's schema. That is the user's code too, so it must not begin. */
export function refusingWhenUntrusted(machine: NodeMachine, trust: Trust = PROCESS_TRUST): NodeMachine {
  return {
    ...machine,
    step(state, turn) {
      if (trust.lost === undefined) return machine.step(state, turn);
      const refusals: NodeEffect[] = [];
      const events = turn.events.filter((event) => {
        if (event.type !== 'RequestReceived' || !('operation' in event.request)) return true;
        const { operation } = event.request;
        if (operation.type !== 'AskEntity' || operation.envelope !== undefined) return true;
        const answer = { ...refusalOf(operation, 'mustRetry'), reason: UNTRUSTED };
        refusals.push({ type: 'Reply', token: event.token, answer });
        return false;
      });
      const step = machine.step(state, { ...turn, events });
      return { ...step, effects: [...step.effects, ...refusals] };
    },
  };
}

export interface SupervisedServer {
  readonly node: number;
  readonly host: NodeHost;
  readonly service: NodeService;
  readonly transport: Pick<Transport<unknown>, 'connectSupervisor'>;
  readonly handOver: () => Promise<void>;
  readonly stopFor: (reason: string) => void;
  readonly log: Log;
}

/** Connects the supervisor to the peers, and ends the server after a stop. Returns a function that cancels that. */
export function superviseServer(supervisor: Supervisor, server: SupervisedServer): () => void {
  const { host, service, transport, stopFor, log } = server;
  transport.connectSupervisor(supervisor, (forMs, node = server.node) => {
    // The request fails only if the node is stopping.
    host.request(hostRequest({ type: 'ReportBusy', node, forMs })).catch(() => undefined);
  });
  let handedOver: Promise<void> | undefined;
  return retireWhenUntrusted(
    {
      writes: host.state,
      voters: () => service.status().voters.length,
      // The node goes on handing over by itself.
      handOver: () => (handedOver ??= server.handOver()),
      async mayStop() {
        const { report } = await service.admin({ type: 'ListMembers' });
        return report !== undefined && report.whyNeeded === undefined;
      },
      stopFor,
    },
    log,
  );
}

/** An embedded node may hold its data only in memory, so it goes on with keys and locks. Returns a function that cancels the warning. */
export function warnWhenUntrusted(host: NodeHost, log: Log): () => void {
  function warn(reason: string): void {
    const text = `${reason}. This node refuses all messages to entities until you restart the process`;
    log.error({ event: 'code-stopped' }, text);
    // By default an embedded node has no log, and its timers and workflows have no caller who would notice.
    process.emitWarning(text);
    void host.effects.finish();
  }
  PROCESS_TRUST.listeners.add(warn);
  return () => void PROCESS_TRUST.listeners.delete(warn);
}
