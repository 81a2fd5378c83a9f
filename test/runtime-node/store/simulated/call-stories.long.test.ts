/** The calls of the real client to real nodes, as reports show them. */

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { check, cluster, defineProcesses } from '../../../../runtime-node/processes/index.js';
import { ROOT, useFolder } from '../../tester/programs/support.js';

const folder = useFolder();
const SECRET = 'Ue74GfJ1oA58wQ2kTz6B';

/** The report of a program that makes these calls. */
async function storyOf(calls: string): Promise<string> {
  const user = await folder.program(
    `import { createClient } from ${JSON.stringify(join(ROOT, 'dist/runtime-node/client/index.js'))};
    const client = createClient({ endpoints: ['http://node1:2070'] });
    await sleep(5_000); ${calls}; note({ type: 'done' });`,
    { env: { TOKEN: process.env['STORY_TOKEN'] ?? '' } },
  );
  const system = defineProcesses({
    name: 'story',
    processes: { ...(await cluster(1)), user },
    watch: () => ({ note: () => 'nothing is done', unfinished: () => 'the program has not ended' }),
  });
  return String(await check(system, { seeds: 1, profile: 'calm', shrinkRuns: 1 }).catch(String));
}

it('shows calls and their results, without private values', async ({ onTestFinished }) => {
  process.env['STORY_TOKEN'] = SECRET;
  onTestFinished(() => void delete process.env['STORY_TOKEN']);

  const story = await storyOf(`await client.keys.set('a', process.env.TOKEN);
    await client.locks.acquire('job', { owner: 'me', expiresMs: 500 });
    await client.script('set b "grün" return 7').run()`);

  expect(story).toContain('keys.set("a", "<private:TOKEN>")');
  expect(story).toContain('locks.acquire("job", { owner: "me", expiresMs: 500 })');
  expect(story).toMatch(/locked, token \d/);
  expect(story).toContain(String.raw`script("set b \"grün\" return 7")`);
  expect(story).toContain('returns ["7"]');
  expect(story).not.toMatch(new RegExp(`servedFrom|${SECRET.slice(0, 8)}`));
});

it('shows the events of a watch', async () => {
  const story = await storyOf(`setTimeout(() => client.keys.set('w/1', 'new'), 300);
    for await (const change of client.keys.watch('w/')) break`);

  expect(story).toContain('keys.watch("w/")');
  expect(story).toContain('watch: "w/1" set to "new", revision 0');
});
