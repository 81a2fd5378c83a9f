import { expect, it, vi } from 'vitest';

import { containerLimit } from '../../../../runtime-node/adapter/support/memory-limit.js';

const SOFT = 40 * 2 ** 20;
const HARD = 4 * 2 ** 30;
const NONE = 9_223_372_036_854_771_712;
const V1 = '5:cpu,cpuacct:/other\n4:memory:/docker/a\n0::/\n';

const limits = (folder: string, soft: number, hard: number) => ({
  [`/sys/fs/cgroup/memory${folder}/memory.soft_limit_in_bytes`]: `${soft}\n`,
  [`/sys/fs/cgroup/memory${folder}/memory.limit_in_bytes`]: `${hard}\n`,
});

it.each<[string, string, Record<string, string>, number, number]>([
  [
    'a reservation in its own group',
    V1,
    { ...limits('', NONE, NONE), ...limits('/docker/a', SOFT, HARD) },
    SOFT,
    HARD,
  ],
  ['a reservation in a group that it sees at the root', V1, limits('', SOFT, HARD), SOFT, HARD],
  ['a controller that is mounted with another', '4:blkio,memory:/\n', limits('', SOFT, HARD), SOFT, HARD],
  ['a reservation without a limit', V1, limits('', SOFT, NONE), SOFT, NONE],
  ['a limit without a reservation', V1, limits('', NONE, HARD), HARD, HARD],
  ['a lower limit from elsewhere', V1, limits('', SOFT, HARD), SOFT / 2, SOFT / 2],
  ['files that it cannot read', V1, {}, SOFT, SOFT],
  ['cgroup v2', '0::/\n', {}, HARD, HARD],
  ['no container', '', {}, 0, Infinity],
])('a process with %s gets the hard limit', (_, groups, files, ofNode, expected) => {
  vi.spyOn(process, 'constrainedMemory').mockReturnValue(ofNode);

  const limit = containerLimit((path) => (path === '/proc/self/cgroup' ? groups : (files[path] ?? '')));

  expect(limit).toBe(expected);
});
