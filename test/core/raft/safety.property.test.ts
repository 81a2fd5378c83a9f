/**
 * Random schedules over a group in memory: messages lost, repeated and out of order, disks that are slow, crashes.
 *
 * The cluster's watch throws as soon as one of Raft's guarantees is broken (figure 3 of the paper). The simulator
 * does this at length and with real workloads; here a failure shrinks to a handful of commands.
 */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { nextDeadline } from '../../../core/raft/state.js';
import { startCluster, type Cluster } from './support/cluster.js';
import { IS_FULL, runs, standard } from '../../support/tiers.js';

type Command =
  | { readonly type: 'timeout' | 'crash' | 'propose' | 'durable' | 'compact' | 'read'; readonly node: number }
  | { readonly type: 'members'; readonly node: number; readonly voters: number; readonly learners: number }
  | { readonly type: 'transfer'; readonly node: number; readonly target: number }
  | { readonly type: 'someWrites'; readonly node: number; readonly count: number }
  | { readonly type: 'deliver' | 'drop' | 'repeat'; readonly link: number; readonly place: number }
  | { readonly type: 'run'; readonly steps: number };

/** `members`: whether they are changed as well, and leadership transferred. */
function commandsFor(nodes: number, members = false): fc.Arbitrary<readonly Command[]> {
  const node = fc.integer({ min: 1, max: nodes });
  const onNode = (type: 'timeout' | 'crash' | 'propose' | 'durable' | 'compact' | 'read') =>
    fc.record({ type: fc.constant(type), node });
  const onLink = (type: 'deliver' | 'drop' | 'repeat') =>
    fc.record({ type: fc.constant(type), link: fc.nat(30), place: fc.nat(2) });
  const some = fc.integer({ min: 0, max: (1 << nodes) - 1 });
  const changes = [
    {
      weight: 5,
      arbitrary: fc.record({ type: fc.constant('members' as const), node, voters: some, learners: some }),
    },
    { weight: 2, arbitrary: fc.record({ type: fc.constant('transfer' as const), node, target: node }) },
  ];
  return fc.array(
    fc.oneof(
      ...(members ? changes : []),
      { weight: 4, arbitrary: onNode('timeout') },
      { weight: 3, arbitrary: onNode('propose') },
      { weight: 6, arbitrary: onNode('durable') },
      { weight: 1, arbitrary: onNode('crash') },
      { weight: 1, arbitrary: onNode('compact') },
      { weight: 1, arbitrary: onNode('read') },
      {
        weight: 2,
        arbitrary: fc.record({
          type: fc.constant('someWrites' as const),
          node,
          count: fc.integer({ min: 1, max: 3 }),
        }),
      },
      { weight: 12, arbitrary: onLink('deliver') },
      { weight: 2, arbitrary: onLink('drop') },
      { weight: 2, arbitrary: onLink('repeat') },
      {
        weight: 2,
        arbitrary: fc.record({ type: fc.constant('run' as const), steps: fc.integer({ min: 5, max: 40 }) }),
      },
    ),
    { minLength: 40, maxLength: 160, size: 'max' },
  );
}

interface Tally {
  commits: number;
  elections: number;
  reads: number;
  /** Counts of the configurations that nodes had at the end, of joint ones that were passed, and of nodes that joined. */
  changes: number;
  joint: number;
  handedOver: number;
}

const emptyTally = (): Tally => ({ commits: 0, elections: 0, reads: 0, changes: 0, joint: 0, handedOver: 0 });

function play(cluster: Cluster, commands: readonly Command[], tally: Tally): void {
  let proposals = 0;
  const timeout = (node: number): void => {
    const { state, now } = cluster.member(node);
    cluster.pass(Math.max(0, Math.min(400, (nextDeadline(state) ?? now) - now)));
    cluster.run(node, (member) => member.tick());
  };
  for (const command of commands) {
    switch (command.type) {
      case 'timeout':
        timeout(command.node);
        break;
      case 'propose':
        proposals += 1;
        cluster.run(command.node, (member) => member.propose(`p${proposals}`));
        break;
      case 'read':
        tally.reads += readPoint(cluster, command.node);
        break;
      case 'members': {
        // A new voter that is not a member yet is added as a learner first, as a real caller would do.
        const leader = cluster.ids.find((id) => cluster.member(id).state.role === 'leader') ?? command.node;
        const pick = (bits: number) => cluster.ids.filter((_id, i) => (bits >> i) & 1);
        const { config } = cluster.member(leader).state;
        const known = [...config.voters, ...config.learners] as readonly number[];
        const voters = pick(command.voters).filter((id) => known.includes(id));
        const learners = pick(command.learners | command.voters).filter((id) => !voters.includes(id));
        const { outcome } = cluster.run(leader, (member) => member.reconfigure(voters, learners));
        if (outcome.reconfigured?.type === 'Accepted') {
          tally.changes += 1;
          if (cluster.member(leader).state.config.outgoing.length > 0) tally.joint += 1;
        }
        break;
      }
      case 'transfer': {
        const { outcome } = cluster.run(command.node, (member) => member.transfer(command.target));
        if (outcome.transferring?.type === 'Started') tally.handedOver += 1;
        break;
      }
      case 'durable':
        cluster.durable(command.node);
        break;
      case 'someWrites': {
        const { durable } = cluster.member(command.node).state;
        const through = Math.min(durable.write + command.count, cluster.member(command.node).issued);
        if (through > 0) cluster.durable(command.node, through);
        break;
      }
      case 'crash':
        cluster.crash(command.node);
        break;
      case 'compact': {
        const { commit, snapshot } = cluster.member(command.node).state;
        if (commit > (snapshot?.index ?? 0)) {
          cluster.run(command.node, (member) => member.compact(commit, command.node % 2));
        }
        break;
      }
      case 'run':
        for (let i = 0; i < command.steps; i += 1) {
          const [link] = cluster.busyLinks();
          if (link !== undefined) cluster.deliver(link[0], link[1]);
          else for (const id of cluster.ids) cluster.durable(id);
        }
        break;
      default:
        onLink(cluster, command);
    }
  }
  for (const id of cluster.ids) {
    const { role, commit } = cluster.member(id).state;
    tally.commits = Math.max(tally.commits, commit);
    if (role === 'leader') tally.elections += 1;
  }
}

function onLink(cluster: Cluster, command: Extract<Command, { readonly link: number }>): void {
  const busy = cluster.busyLinks();
  const link = busy[command.link % busy.length];
  if (link === undefined) return;
  const [from, to] = link;
  const place = command.place % cluster.waiting(from, to).length;
  if (command.type === 'deliver') cluster.deliver(from, to, place);
  else if (command.type === 'drop') cluster.drop(from, to, 1);
  else cluster.repeat(from, to, place);
}

/** A read that is answered at once (a single voter) is counted; open ones are dropped or confirmed later. */
function readPoint(cluster: Cluster, node: number): number {
  return cluster.run(node, (member) => member.read(1)).outcome.reads.length;
}

describe('whatever the network and the disks do', () => {
  it.each([
    ['one node', 1, 60],
    ['two nodes', 2, 100],
    ['three nodes', 3, 150],
    ['five nodes', 5, 70],
  ])('%s never break a guarantee of Raft', (_what, nodes, numRuns) => {
    const voters = Array.from({ length: nodes }, (_, i) => i + 1);
    const tally = emptyTally();

    fc.assert(
      fc.property(commandsFor(nodes), (commands) => {
        const cluster = startCluster(
          voters.map((self) => ({ self, voters, options: { maxInflightAppends: 2, maxAppendBytes: 6 } })),
        );

        play(cluster, commands, tally);
      }),
      { numRuns: runs(numRuns, 10) },
    );

    if (IS_FULL) expect(tally.elections).toBeGreaterThan(5);
    if (IS_FULL) expect(tally.commits).toBeGreaterThan(2);
  });

  it.each([2, 3, 5])('%i nodes that are left in peace agree on everything that was committed', (nodes) => {
    const voters = Array.from({ length: nodes }, (_, i) => i + 1);

    fc.assert(
      fc.property(commandsFor(nodes), (commands) => {
        const cluster = startCluster(voters.map((self) => ({ self, voters })));
        play(cluster, commands, emptyTally());

        calm(cluster);

        const states = voters.map((id) => cluster.member(id).state);
        const leaders = states.filter(({ role }) => role === 'leader');
        expect(leaders).toHaveLength(1);
        for (const { commit, log, term } of states) {
          expect([commit, log.lastIndex, log.lastTerm, term]).toEqual([
            leaders[0]?.log.lastIndex,
            leaders[0]?.log.lastIndex,
            leaders[0]?.log.lastTerm,
            leaders[0]?.term,
          ]);
        }
      }),
      { numRuns: runs(30, 6) },
    );
  });
});

standard.describe('with any members', () => {
  /** Nodes 1 to 3 vote at first; the others have empty disks and know nobody. */
  const startGroup = (): Cluster =>
    startCluster(
      [1, 2, 3, 4, 5].map((self) => ({
        self,
        voters: self <= 3 ? [1, 2, 3] : [],
        options: { maxInflightAppends: 2, maxAppendBytes: 6 },
      })),
    );

  /** A leader that has committed and knows two learners, so that there is something to change from the start. */
  const begin = (cluster: Cluster): void => {
    calm(cluster, 1_500);
    const leader = cluster.ids.find((id) => cluster.member(id).state.role === 'leader') ?? 1;
    cluster.run(leader, (member) => member.reconfigure([1, 2, 3], [4, 5]));
    calm(cluster, 200);
  };

  it('changes of them, transfers, joins and crashes never break a guarantee', () => {
    const property = (tally: Tally) =>
      fc.property(commandsFor(5, true), (commands) => {
        const cluster = startGroup();
        begin(cluster);

        play(cluster, commands, tally);
      });
    const tally = emptyTally();

    fc.assert(property(emptyTally()), { numRuns: runs(40, 8) });
    // The coverage of these commands is checked under one fixed seed, or it would depend on luck.
    fc.assert(property(tally), { numRuns: runs(40, 8), seed: 7 });

    if (IS_FULL) expect(tally.changes).toBeGreaterThan(50);
    if (IS_FULL) expect(tally.joint).toBeGreaterThan(10);
    if (IS_FULL) expect(tally.handedOver).toBeGreaterThan(5);
  });

  it('those who are left in peace agree, out of any joint configuration', () => {
    fc.assert(
      fc.property(commandsFor(5, true), (commands) => {
        const cluster = startGroup();
        begin(cluster);
        play(cluster, commands, emptyTally());

        calm(cluster, 10_000);

        const states = cluster.ids.map((id) => cluster.member(id).state);
        const leaders = states.filter(({ role }) => role === 'leader');
        expect(leaders).toHaveLength(1);
        const [leader] = leaders;
        expect(leader?.config.outgoing).toEqual([]);
        for (const { self, commit, config, term } of states) {
          const isMember = [...(leader?.config.voters ?? []), ...(leader?.config.learners ?? [])].includes(
            self,
          );
          if (isMember)
            expect([commit, config, term]).toEqual([leader?.log.lastIndex, leader?.config, leader?.term]);
        }
      }),
      { numRuns: runs(10, 2) },
    );
  });
});

/** Runs without faults: every message arrives, every write completes, and time passes equally on all nodes. */
function calm(cluster: Cluster, durationMs = 6_000): void {
  const dueInMs = (id: number): number => {
    const { state, now } = cluster.member(id);
    return (nextDeadline(state) ?? Number.POSITIVE_INFINITY) - now;
  };
  let leftMs = durationMs;
  while (leftMs > 0) {
    // A step ends at the next deadline. Otherwise different election timeouts would fire together and split the vote.
    const stepMs = Math.max(1, Math.min(50, leftMs, ...cluster.ids.map(dueInMs)));
    cluster.pass(stepMs);
    leftMs -= stepMs;
    for (const id of cluster.ids) {
      if (dueInMs(id) <= 0) cluster.run(id, (member) => member.tick());
    }
    for (let steps = 0; steps < 60; steps += 1) {
      const busy = cluster.busyLinks();
      for (const [from, to] of busy) cluster.deliver(from, to);
      for (const id of cluster.ids) cluster.durable(id);
      if (busy.length === 0) break;
    }
  }
}
