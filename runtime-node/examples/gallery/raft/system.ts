/** Raft in the simulator: its clients, what must hold, and its words in traces. */

import { createMachine } from 'wavetank/core';
import { defineSystem, replicatedLog, workloads } from 'wavetank/sim';
import { BUGS, type Bug } from './bugs.js';
import {
  ELECTION_MS,
  raft,
  type Answer,
  type Entry,
  type Message,
  type Request,
  type State,
} from './node.js';

export const system = defineSystem({
  name: 'gallery-raft',
  nodes: [3, 5],
  variants: BUGS,
  settings: (below) => ({ batch: below('batch', 2) === 0 ? 64 : 1 }),
  paceMs: () => 2 * ELECTION_MS,
  // It has no pre-vote, and a leader never steps down by itself. So it does not survive a node that stays deaf or slow.
  assumes: { disks: 'kept', lastingFaults: ['down', 'mute', 'stuck disk'] },
  machine: ({ node, nodes, settings, variant }) =>
    createMachine({ node, nodes, actors: { raft: raft(settings.batch, variant as Bug | undefined) } }),
  leads: ({ actors }) => actors.raft.role === 'leader',
  workload: workloads.register<Request, Answer>({
    requests: { read: () => ({ type: 'read' }), write: ({ value }) => ({ type: 'write', value }) },
    redirect: (answer) => (answer.type === 'NotLeader' ? answer.leader : undefined),
    outcome: ({ type }) => (type === 'Done' ? 'ok' : 'failed'),
    results: { read: (answer) => (answer.type === 'Done' ? answer.value : null) },
  }),
  properties: ({ eventually }) => [
    ...replicatedLog<{ actors: { raft: State } }, Entry>({
      term: ({ actors }) => actors.raft.term,
      leads: ({ actors }) => actors.raft.role === 'leader',
      log: ({ actors }) => actors.raft.log,
      committed: ({ actors }) => actors.raft.commit,
      termOf: (entry) => entry.term,
    }),
    // Without a pre-vote, one node that hears nothing can keep the others from electing a leader. So all must be healed.
    eventually(
      'all nodes have committed their whole log',
      ({ up, healed, size }) => {
        const nodes = up.map(({ state }) => state.actors.raft);
        return (
          healed.length < size ||
          nodes.every(({ log, commit }) => commit === log.length && commit === nodes[0]?.commit)
        );
      },
      { staysForPaces: 5 },
    ),
  ],
  describe: {
    message: tellMessage,
    request: tellRequest,
    hide: ['heartbeats', 'sent', 'waiting'],
    state: ({ actors: { raft: node } }) =>
      `${node.role} in term ${node.term}, voted for ${node.votedFor || 'nobody'}, ` +
      `log with terms [${node.log.map(({ term }) => term).join(' ')}], commit ${node.commit}`,
    draw: ({ actors: { raft: node } }) => ({
      role: node.role,
      facts: { term: node.term, vote: node.votedFor || 'none', commit: node.commit },
      log: node.log.map(({ term, request }, i) => ({
        index: i + 1,
        term,
        isCommitted: i < node.commit,
        about: request === undefined ? 'empty' : tellRequest(request),
      })),
    }),
  },
});

function tellRequest(request: Request): string {
  return request.type === 'read' ? 'read' : `write ${request.value}`;
}

function tellMessage(message: Message): string {
  const head = `${message.type} in term ${message.term}`;
  switch (message.type) {
    case 'RequestVote':
      return `${head}: last index ${message.lastIndex} with term ${message.lastTerm}`;
    case 'Vote':
      return `${head}: ${message.isGranted ? 'granted' : 'refused'}`;
    case 'Append':
      return `${head}: terms [${message.entries.map(({ term }) => term).join(' ')}] after index ${message.previous}, commit ${message.commit}`;
    case 'Appended':
      return `${head}: ${message.isAccepted ? 'matches up to' : 'refused, try after'} index ${message.index}`;
  }
}
