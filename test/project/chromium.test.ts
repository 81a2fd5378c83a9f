import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it } from 'vitest';
import { needChromium } from '../browser/chromium.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';

it('the browser is the first program of its name on the PATH', async () => {
  const folders = [await temporaryFolder(), await temporaryFolder(), await temporaryFolder()];
  folders.forEach((folder, i) =>
    writeFileSync(join(folder, 'chromium'), '', { mode: i === 0 ? 0o644 : 0o755 }),
  );

  expect(needChromium({ PATH: folders.join(delimiter) })).toBe(join(folders[1] ?? '', 'chromium'));
});

it('WAVETANK_CHROMIUM names another browser, which must exist', () => {
  expect(needChromium({ WAVETANK_CHROMIUM: process.execPath })).toBe(process.execPath);
  expect(() => needChromium({ WAVETANK_CHROMIUM: '/nowhere/chromium' })).toThrow(
    'WAVETANK_CHROMIUM names /nowhere/chromium',
  );
});

it('without a browser, the error says how to get one', async () => {
  const PATH = await temporaryFolder();

  expect(() => needChromium({ PATH })).toThrow('apt-get install chromium');
});
