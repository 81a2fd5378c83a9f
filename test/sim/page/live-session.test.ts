import { expect, it } from 'vitest';
import type { LiveReport } from '../../../sim/live/report.js';
import { liveSession } from '../../../sim/page/live-session.js';
import { member, replica, reportAt } from '../live/reports.js';

function pictureOf(reports: readonly LiveReport[], group = 1) {
  const session = liveSession();
  session.handle({ type: 'Report', reports });
  return session.picture({ position: {}, group, node: 1, path: [] });
}

function rolesIn(more: Partial<LiveReport>, group = 1): readonly string[] {
  return pictureOf([reportAt(0, more)], group).cluster.nodes.map(({ role }) => role);
}

const NOT_READY = { notices: [{ type: 'not ready', text: 'no majority' }] } as const;

it('a leader that cannot be reached is not shown as the leader', () => {
  const members = [member(1), member(2, { isReachable: false }), member(3)];

  expect(rolesIn({})).toEqual(['follower', 'leader', 'follower']);
  expect(rolesIn({ members })).toEqual(['follower', 'unreachable', 'follower']);
});

it('only a node with a replica follows, and only a known leader', () => {
  const otherPartitions = [
    { partition: 2, leader: 3, replicas: [3] },
    { partition: 3, replicas: [2] },
  ];

  expect(rolesIn({ otherPartitions }, 2)).toEqual(['no replica', 'no replica', 'leader']);
  expect(rolesIn({ otherPartitions }, 3)).toEqual(['no replica', 'up', 'no replica']);
  expect(rolesIn({ partitions: [replica({ leader: null, role: 'candidate' })] })).toEqual([
    'candidate',
    'up',
    'up',
  ]);
});

it('a node that is not ready or is avoided has a warning', () => {
  const members = [member(1), member(2), member(3, { isAvoided: true })];

  expect(pictureOf([reportAt(0, { members, ...NOT_READY })]).cluster.nodes).toMatchObject([
    { hasWarning: true, facts: { status: 'voter, not ready' } },
    { hasWarning: false, facts: { status: 'voter' } },
    { hasWarning: true, caption: 'avoided' },
  ]);
});

it('the timeline marks the beginning and the end of an incident', () => {
  const lost = {
    members: [member(1), member(3, { isReachable: false })],
    partitions: [replica({ leader: null })],
  };

  const { marks, place } = pictureOf([
    reportAt(0),
    reportAt(10_000, lost),
    reportAt(20_000, { ...lost, ...NOT_READY }),
    reportAt(30_000, { ...lost, partitions: [replica()] }),
  ]);

  expect(marks.map(({ n, text }) => `${n} ${text}`)).toEqual([
    '2 group 1 has no leader',
    '3 node 1 is not ready',
    '4 node 1 is ready',
    '4 node 2 leads group 1',
  ]);
  expect(place).toBe('Report 4 of 4, 01:02:33 UTC');
});

it('the death of an avoided node is no recovery', () => {
  const reports = [{ isAvoided: true }, { isReachable: false }].map((more, i) =>
    reportAt(i * 1_000, { members: [member(1), member(2), member(3, more)] }),
  );

  expect(pictureOf(reports).marks.map(({ text }) => text)).toEqual(['node 3 cannot be reached']);
});

it('a report of another format is refused', () => {
  expect(() => pictureOf([{ ...reportAt(0), format: 1 } as never])).toThrow('Load the page again');
});
