/** The rules of the simulated disk, without programs. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { createRandom } from '../../../../runtime-node/tester/programs/kernel/basics.js';
import { FileSystem } from '../../../../runtime-node/tester/programs/kernel/file-system.js';
import { REGULAR, type Inode } from '../../../../runtime-node/tester/programs/kernel/files/inode.js';
import { ProjectFiles } from '../../../../runtime-node/tester/programs/kernel/files/project-files.js';
import type { Change } from '../../../../runtime-node/tester/programs/kernel/files/records.js';
import { existing, type Place } from '../../../../runtime-node/tester/programs/kernel/files/tree.js';
import { MAX_JOURNAL } from '../../../../runtime-node/tester/programs/kernel/files/write-back.js';
import { outside } from '../../../../runtime-node/tester/programs/node/process.js';
import { Project } from '../../../../runtime-node/tester/programs/project.js';
import { Clock } from './clock.js';
import { useFolder } from './support.js';

const root = useFolder().path;
const project = new Project({ root, folder: root, exclude: [] });
writeFileSync(join(root, 'large'), 'p'.repeat(10_000));

class Disk extends Clock {
  readonly writes: (readonly Change[])[] = [];
  readonly files: FileSystem;

  constructor(readonly stored: ReadonlyMap<string, string> = new Map()) {
    super();
    const { now, alarms, random } = this;
    const nothing = (): void => undefined;
    this.files = new FileSystem(
      {
        now,
        alarms,
        random,
        project,
        outside,
        notify: nothing,
        killNow: nothing,
        persist: (_, changes) => this.writes.push(changes),
      },
      [...stored].map(([key, value]) => ({ key, value })),
      {},
    );
  }

  at(path: string): Place {
    return this.files.tree.locate(path, false);
  }

  create(path: string, text: string): Inode {
    const file = this.files.create(this.at(path), { mode: REGULAR | 0o644 });
    this.files.write(file, 0, Buffer.from(text));
    return file;
  }

  sync(inode = existing(this.at('/'))): void {
    this.files.sync(inode, () => undefined);
  }

  /** The disk after a power cut, which has kept the first `count` writes. */
  restart(count = Infinity): Disk {
    const stored = new Map(this.stored);
    for (const change of this.writes.slice(0, count).flat())
      if (change.type === 'Put') stored.set(change.key, change.value);
      else stored.delete(change.key);
    return new Disk(stored);
  }

  read(path: string): string | undefined {
    const { inode } = this.at(path);
    return inode && this.files.read(inode).toString('latin1');
  }
}

describe('the simulated disk', () => {
  it('writes names and data back by itself, within 30 seconds', () => {
    const disk = new Disk();
    disk.create('/a', 'data');

    disk.pass(999);
    expect(disk.restart().read('/a')).toBeUndefined();
    disk.pass(29_001);
    expect(disk.restart().read('/a')).toBe('data');
  });

  it('commits all names with every sync, but only the data of its file', () => {
    const disk = new Disk();
    disk.create('/a', 'lost');

    disk.sync(disk.create('/b', 'kept'));

    expect(['/a', '/b'].map((path) => disk.restart().read(path))).toEqual(['', 'kept']);
  });

  it('ends a sync only when its last write is durable', () => {
    const disk = new Disk();
    const results: unknown[] = [];
    disk.files.sync(disk.create('/a', 'data'), (error) => results.push(error));

    disk.files.disk.completed(disk.writes.length - 1);
    expect(results).toEqual([]);
    disk.files.disk.completed(disk.writes.length);
    expect(results).toEqual([undefined]);
  });

  it('keeps any of the pages of a sync that a power cut interrupts', () => {
    const disk = new Disk();
    const file = disk.create('/a', '');
    const outcomes = new Set<string | undefined>();

    for (let round = 0; round < 20; round += 1) {
      for (const letter of 'on') {
        disk.files.write(file, 0, Buffer.alloc(8_192, letter));
        disk.sync(file);
      }
      outcomes.add(
        disk
          .restart(-1)
          .read('/a')
          ?.replace(/(.)\1+/g, '$1'),
      );
    }

    expect(outcomes).toEqual(new Set(['on', 'no']));
  });

  it('has the synced data after any writes, truncations, write-backs and failures', () => {
    let disk = new Disk();
    const random = createRandom(2);
    const below = (n: number): number => Math.floor(n * random());

    for (let round = 0; round < 300; round += 1) {
      if (below(4) === 0) disk = new Disk();
      const file = existing(disk.at('/app/large'));
      for (let step = below(12); step > 0; step -= 1) {
        [
          () => disk.files.write(file, below(14_000), Buffer.alloc(below(6_000), 65 + below(26))),
          () => disk.files.truncate(file, [0, 4_096, below(14_000)][below(3)] ?? 0),
          () => disk.pass(below(8_000)),
          () => disk.files.disk.completed(disk.writes.length),
          () => {
            disk.writes.fill([], disk.files.disk.durableWrite + below(3));
            disk.files.disk.failed('EIO');
          },
        ][below(5)]?.();
      }
      disk.sync(file);
      const expected = disk.read('/app/large');
      disk = disk.restart();
      expect(disk.read('/app/large') === expected, `round ${round}`).toBe(true);
    }
  });

  it('holds a GiB, and has free space again after a removal', () => {
    const disk = new Disk();
    for (const name of 'abcd') disk.files.truncate(disk.create(`/${name}`, ''), 2 ** 28);

    expect(() => disk.create('/e', 'x')).toThrow('ENOSPC');
    disk.files.remove(disk.at('/a'), false);
    expect(disk.create('/f', 'x').size).toBe(1);
  });

  it('commits a journal that has grown long', () => {
    const disk = new Disk();

    for (let i = 0; i < MAX_JOURNAL; i += 1) disk.create(`/${i}`, '');

    expect(disk.restart().read('/0')).toBe('');
  });

  it('gives the loader only the data that is not that of the project', () => {
    const disk = new Disk();
    const own = ({ files }: Disk, path: string): number | undefined => files.ownData(path)?.length;
    disk.sync(disk.create('/tmp/large', 'made'));
    expect([own(disk, '/app/large'), own(disk.restart(), '/tmp/large')]).toEqual([undefined, 4]);

    disk.files.truncate(existing(disk.at('/app/large')), 5);
    for (let i = 0; i < 5_000; i += 1) disk.create(`/${i}`, '');

    expect([own(disk, '/app/large'), own(disk, '/4999')]).toEqual([5, 0]);
  });

  it('keeps real files in a cache of bounded size', () => {
    const files = new ProjectFiles(project, outside, 20_000);
    const first = files.read('/app/large');
    expect(files.read('/app/large')).toBe(first);

    for (let i = 0; i < 100; i += 1) files.find(`/app/${i}`);

    expect(files.cachedBytes).toBeLessThanOrEqual(20_000);
    expect(files.read('/app/large')).not.toBe(first);
  });

  it('does not bring back data that was truncated', () => {
    const disk = new Disk();
    const file = disk.create('/a', 'o'.repeat(9_000));
    disk.sync(file);

    disk.files.truncate(file, 1);
    disk.files.truncate(file, 9_000);
    disk.sync(file);

    expect([disk.read('/a'), disk.restart().read('/a')]).toEqual(Array(2).fill('o'.padEnd(9_000, '\0')));
  });

  it('writes names and data again after a failed sync', () => {
    const disk = new Disk();
    const file = disk.create('/a', 'data');
    disk.sync(file);

    disk.writes.length = 0;
    disk.files.disk.failed('EIO');
    disk.sync(file);

    expect(disk.restart().read('/a')).toBe('data');
  });

  it('repeats a growth without data after a failed sync', () => {
    const disk = new Disk();
    const file = disk.create('/a', '');
    disk.files.truncate(file, 3);
    disk.sync(file);

    disk.writes.length = 0;
    disk.files.disk.failed('EIO');
    disk.sync(file);

    expect(disk.restart().read('/a')).toBe('\0\0\0');
  });

  it('frees the pages of a removed file', () => {
    const disk = new Disk();
    disk.sync(disk.create('/a', 'o'.repeat(9_000)));

    disk.files.remove(disk.at('/a'), false);
    disk.sync();

    expect([...disk.restart().stored.keys()]).toEqual(['time:/']);
  });

  it('gives no new file the data of one whose name was lost', () => {
    const first = new Disk();
    first.sync(first.create('/a', 'secret'));
    const second = first.restart(1);

    second.create('/b', '');
    second.sync();

    expect(second.restart().read('/b')).toBe('');
  });
});
