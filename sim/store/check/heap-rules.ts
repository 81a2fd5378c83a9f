/**
 * The rules for a full heap. A node that knows of its own proposes no new data, and only a node that has heard of one refuses any.
 * A peer's report of a full disk allows that too.
 * They use the reports that the nodes have received, and not the nodes' own record of them.
 */

import type { NodeId } from '../../../core/machine/units.js';
import type { NodeEvent } from '../../../core/node/host.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import type { NodeObserver } from './node-observer.js';
import { checkProposals } from './space-rules.js';

/** A node forgets a report after this time. */
const REPORT_LASTS_MS = 15_000;

export interface HeapRules {
  watch(observer: NodeObserver): NodeObserver;
  /** Whether the node whose turn it is has lately heard of a full heap, or of a peer's full disk. */
  mayRefuse(): boolean;
}

/** @param hasThreads a worker learns late of a full heap, so its proposals are not checked. */
export function createHeapRules(hasThreads: boolean): HeapRules {
  const fullUntil = new Map<NodeId, number>();
  const heardUntil = new Map<NodeId, number>();
  let mayRefuse = false;
  return {
    mayRefuse: () => mayRefuse,
    watch: (observer) => ({
      ...observer,
      started(node, boot, step, version) {
        fullUntil.delete(node);
        heardUntil.delete(node);
        observer.started(node, boot, step, version);
      },
      stepped(node, before, turn, step, bent) {
        const nowMs = turn.now.monotonic;
        let wasFull = nowMs < (fullUntil.get(node) ?? 0);
        for (const event of turn.events) {
          const isFull = ownReportIn(event);
          if (isFull === true || isReportOfPeer(node, event)) heardUntil.set(node, nowMs + REPORT_LASTS_MS);
          if (isFull === undefined) continue;
          wasFull &&= isFull;
          fullUntil.set(node, isFull ? nowMs + REPORT_LASTS_MS : 0);
        }
        mayRefuse = nowMs < (heardUntil.get(node) ?? 0);
        if (wasFull && !hasThreads) checkProposals(node, before, step.state, 'heap');
        observer.stepped(node, before, turn, step, bent);
      },
    }),
  };
}

/** Whether the host says that the heap is full; undefined for any other event. */
function ownReportIn(event: NodeEvent): boolean | undefined {
  if (event.type !== 'RequestReceived' || !('admin' in event.request)) return undefined;
  const { type, isFull } = event.request.admin as { readonly type: string; readonly isFull?: boolean };
  return type === 'ReportHeap' ? isFull : undefined;
}

function isReportOfPeer(node: NodeId, event: NodeEvent): boolean {
  if (event.type !== 'MessageReceived') return false;
  const sent = event.message.type === 'MemberMessage' ? event.message.message : event.message;
  const message = sent.type === 'Detour' && nodeOfMember(sent.to) === node ? sent.message : sent;
  const { heap, disk } = message as { readonly heap?: string; readonly disk?: string };
  return message.type === 'RosterAsk' && (heap === 'full' || disk === 'full');
}
