/** `--variant` reaches every command of the simulator, and what they write records it. */

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, it } from 'vitest';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';

const DIST = new URL('../../../dist/', import.meta.url);
const SYSTEM = `
import { defineSystem } from '${new URL('sim/index.js', DIST).href}';
export const system = defineSystem({
  name: 'lamp',
  nodes: [1],
  variants: { hot: { about: 'too hot' }, cool: { about: 'not too hot' } },
  settings: () => ({}),
  paceMs: () => 10,
  machine: ({ variant }) => ({
    start: () => ({ state: { isHot: false }, effects: [{ type: 'SetTimer', at: 0 }] }),
    step: () => ({ state: { isHot: variant === 'hot' }, effects: [] }),
  }),
  properties: ({ always }) => [always('not hot', ({ up }) => up.every(({ state }) => !state.isHot))],
});
`;

let folder: string;
beforeEach(async () => {
  folder = await temporaryFolder();
  writeFileSync(join(folder, 'lamp.mjs'), SYSTEM);
});

function wavetank(line: string): Promise<{ code: unknown; text: string }> {
  const args = [fileURLToPath(new URL('runtime-node/cli/main.js', DIST)), ...line.split(' ')];
  return new Promise((resolve) =>
    execFile(process.execPath, args, { cwd: folder }, (error, out, err) =>
      resolve({ code: error?.code ?? 0, text: out + err }),
    ),
  );
}

it('the workers of a sweep run the variant, and its report and trace record it', async () => {
  const sweep = 'sim --system lamp.mjs --seeds 2 --jobs 1 --shrink-seconds 0';

  const hot = await wavetank(`${sweep} --variant hot --report hot.json`);
  const plain = await wavetank(`${sweep} --report plain.json`);

  expect([hot.code, plain.code]).toEqual([1, 0]);
  expect(hot.text).toMatch(/^again .* --system lamp.mjs --variant hot$/m);
  expect((await wavetank('replay wavetank-failure-files/1.jsonl')).text).toMatch(
    /^variant +hot$[^]*^matches/m,
  );
  expect((await wavetank(`${sweep} --report hot.json --resume`)).text).toContain('its variant is hot');
  expect((await wavetank('merge hot.json plain.json')).text).toContain('its variant is not set');
  expect((await wavetank('merge hot.json')).text).toContain('--variant hot');
});

it('a file names its variant, and the flag replaces it', async () => {
  expect((await wavetank('shrink --seed 1 --system lamp.mjs --variant hot --trace small.jsonl')).code).toBe(
    0,
  );

  expect((await wavetank('sim --scenario small.jsonl')).code).toBe(1);
  expect((await wavetank('sim --scenario small.jsonl --variant cool')).code).toBe(0);
  expect((await wavetank('why small.jsonl --variant cool')).text).toContain('does not fail');
});

it('explore takes the variant', async () => {
  expect((await wavetank('explore --system lamp.mjs --variant hot')).text).toMatch(
    /variant hot[^]*verdict +broken/,
  );
});

it.each([
  ['sim --seed 1 --system lamp.mjs --variant hto', 'has no variant "hto"'],
  ['sim --system wavetank:store --seed 1 --variant hot', '--variant needs --system'],
  ['explore --variant hot', '--variant needs --system'],
  ['view --system lamp.mjs --variant warm', 'has no variant "warm"'],
  ['view lamp.mjs --variant hot', 'names its own variant'],
])('%s is refused', async (line, problem) => {
  expect(await wavetank(line)).toEqual({ code: 2, text: expect.stringContaining(problem) });
});
