import { describe, expect, it } from 'vitest';

import { explainFailure, refusalFor } from '../../../../runtime-node/adapter/storage/trouble.js';

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(`${code}: ${message}`), { code });
}

/** LevelDB gives only a message, in the cause of the error that `level` throws. */
function levelError(words: string): Error {
  const cause = Object.assign(new Error(`IO error: /data/000005.ldb: ${words}`), { code: 'LEVEL_IO_ERROR' });
  return Object.assign(new Error('Database failed to open', { cause }), { code: 'LEVEL_DATABASE_NOT_OPEN' });
}

const TROUBLES: readonly (readonly [string, Error, string, string])[] = [
  [
    'a full disk',
    systemError('ENOSPC', 'no space left on device, write'),
    'its disk is full',
    'Free some space',
  ],
  ['a full disk under LevelDB', levelError('No space left on device'), 'its disk is full', 'Free some space'],
  ['a quota', systemError('EDQUOT', 'disk quota exceeded'), 'a quota is used up', 'Free some space'],
  ['a read-only disk', systemError('EROFS', 'read-only file system, open'), 'read-only', 'Mount it writable'],
  [
    'missing rights',
    systemError('EACCES', 'permission denied, open'),
    'may not read and write',
    'the rights',
  ],
  ['missing rights for LevelDB', levelError('Permission denied'), 'may not read and write', 'the rights'],
  ['too many files', systemError('EMFILE', 'too many open files, open'), 'too many files', 'ulimit -n'],
  ['too many files for LevelDB', levelError('Too many open files'), 'too many files', 'ulimit -n'],
  ['a bad disk', systemError('EIO', 'i/o error, read'), 'input/output error', 'check the disk'],
];

describe('a trouble of the disk is no damage', () => {
  it.each(TROUBLES)('%s', (_, error, what, remedy) => {
    const refusal = String(refusalFor('/data', error));

    expect(refusal).toContain(what);
    expect(refusal).toContain(remedy);
    expect(refusal).toContain('The data in it are not damaged');
    expect(refusal).not.toMatch(/bring back/i);
    expect(explainFailure(error)).toContain(remedy);
  });

  it('and anything else is no trouble of the disk', () => {
    const error = new Error('Corruption: 3 missing files');

    expect(refusalFor('/data', error)).toBeUndefined();
    expect(explainFailure(error)).toBe('Corruption: 3 missing files');
  });
});
