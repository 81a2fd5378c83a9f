/** The built-in models of `wavetank explore`, with the bounds that its flags give them. */

import type { Command } from 'commander';
import { modelNamed } from '../../../sim/store/models/named-models.js';
import { DEFAULT_NODE_BOUND, traceOf, type NodeBound } from '../../../sim/store/models/node-model.js';
import { DEFAULT_RAFT_BOUND, type RaftBound } from '../../../sim/store/models/raft/raft-model.js';
import { DEFAULT_TRANSACTION_BOUND } from '../../../sim/store/models/transactions/model.js';
import { traceText } from '../../service/sweep/failure-files.js';
import { refuseArguments } from '../shared/refuse.js';
import { describeBreach, type ExploreFlags, type Subject } from './explore-subject.js';

export function builtInSubject(flags: ExploreFlags, command: Command): Subject {
  if (flags.clients !== undefined) refuseArguments(command, '--clients needs --system; leave it out');
  if (flags.variant !== undefined)
    refuseArguments(command, '--variant needs --system FILE: the built-in models have no variants');
  const base = DEFAULT_TRANSACTION_BOUND;
  switch (flags.model) {
    case 'two-phase-commit': {
      const nodes = flags.nodes ?? 7;
      if (nodes > 15) refuseArguments(command, 'two-phase commit has 1 to 15 resource managers');
      // The published state counts are without symmetry reduction, so it is off by default for this model.
      return subjectFrom('two-phase-commit', { nodes, symmetry: flags.symmetry ?? false });
    }
    case 'raft':
      return subjectFrom('raft', { ...raftBound(flags, command) });
    case 'node':
      return subjectFrom('node', { ...nodeBound(flags) });
    case 'transactions': {
      const { crashes = base.crashes, losses = base.losses } = flags;
      return subjectFrom('transactions', { ...base, crashes, losses });
    }
  }
}

export function subjectFrom(name: string, settings: Readonly<Record<string, unknown>>): Subject {
  const model = modelNamed(name, settings);
  const subject: Subject = { name, settings, use: (body) => body(model) };
  if (name !== 'node') return subject;
  return {
    ...subject,
    traceText: (actions, breach) => {
      const about = describeBreach(breach);
      const { scenario, lines } = traceOf(
        settings as unknown as NodeBound,
        actions as Parameters<typeof traceOf>[1],
      );
      const failure = { property: about, detail: 'found by exploration', atUs: lines.length * 1_000 };
      return traceText({ about: `exploration: ${about}`, origin: 'exploration', scenario, failure }, lines);
    },
  };
}

function raftBound(flags: ExploreFlags, command: Command): RaftBound {
  const base = DEFAULT_RAFT_BOUND;
  const nodes = flags.nodes ?? base.nodes;
  if (nodes > 5) {
    refuseArguments(
      command,
      '--nodes of a Raft group is 1 to 5; the states of more are beyond any exploration',
    );
  }
  const elections = flags.timeouts ?? base.elections;
  return {
    nodes,
    elections,
    heartbeats: flags.heartbeats ?? base.heartbeats,
    lapses: flags.lapses ?? base.lapses,
    crashes: flags.crashes ?? base.crashes,
    proposals: flags.requests ?? base.proposals,
    snapshots: flags.snapshots ?? base.snapshots,
    reads: flags.reads ?? base.reads,
    losses: flags.losses ?? base.losses,
    duplicates: flags.duplicates ?? base.duplicates,
    inFlight: flags.messages ?? base.inFlight,
    overflow: flags.overflow ?? base.overflow,
    maxTerm: flags.maxTerm ?? Math.max(1, elections),
    disk: flags.disk ?? base.disk,
    singleEntries: flags.singleEntries ?? false,
    rules: flags.outcomesOnly === true ? 'outcomes' : 'all',
    symmetry: flags.symmetry ?? base.symmetry,
    reduction: flags.reduction,
  };
}

function nodeBound(flags: ExploreFlags): NodeBound {
  const base = DEFAULT_NODE_BOUND;
  return {
    nodes: flags.nodes ?? base.nodes,
    disk: flags.disk ?? base.disk,
    bounds: {
      timers: { timer: flags.timeouts ?? base.bounds.timers?.['timer'] ?? 1 },
      crashes: flags.crashes ?? 0,
      losses: flags.losses ?? 0,
      duplicates: flags.duplicates ?? 0,
      inFlight: flags.messages ?? base.bounds.inFlight ?? 4,
    },
    writes: flags.requests ?? base.writes,
    reads: flags.reads ?? base.reads,
  };
}
