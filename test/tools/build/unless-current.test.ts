import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { unlessCurrent } from './unless-current.js';

function openBuild() {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-build-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const at = (path: string) => join(folder, path);
  mkdirSync(at('in/deep'), { recursive: true });
  writeFileSync(at('in/deep/a'), 'a');
  const copy = vi.fn(async () => {
    mkdirSync(at('out'), { recursive: true });
    writeFileSync(at('out/a'), readFileSync(at('in/deep/a')));
  });
  const build = (step: () => Promise<void> = copy) =>
    unlessCurrent({ inputs: [at('in')], outputs: [at('out')], stamp: at('stamp') }, step);
  return { at, copy, build };
}

describe('a second build', () => {
  it.each<[string, number, (at: (path: string) => string) => void]>([
    ['nothing changed', 1, () => undefined],
    ['an input changed', 2, (at) => writeFileSync(at('in/deep/a'), 'longer')],
    ['an input was added', 2, (at) => writeFileSync(at('in/b'), '')],
    ['an output changed', 2, (at) => writeFileSync(at('out/a'), 'longer')],
    ['the outputs were removed', 2, (at) => rmSync(at('out'), { recursive: true })],
  ])('after %s makes %i in all', async (_, builds, change) => {
    const { at, copy, build } = openBuild();

    await build();
    change(at);
    await build();

    expect(copy).toHaveBeenCalledTimes(builds);
  });

  it('takes an edit that was made during the first', async () => {
    const { at, copy, build } = openBuild();

    await build(() => copy().then(() => writeFileSync(at('in/deep/a'), 'later')));
    await build();

    expect(readFileSync(at('out/a'), 'utf8')).toBe('later');
  });

  it('runs if the first has failed', async () => {
    const { copy, build } = openBuild();

    await expect(build(() => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
    await build();

    expect(copy).toHaveBeenCalledOnce();
  });
});
