import { expect, it } from 'vitest';
import { parseSettings } from '../../../runtime-node/cli/cluster/settings.js';
import { startServer } from '../../../runtime-node/index.js';
import { startEmbedded } from '../../../runtime-node/wavetank.js';

const ADDRESS = { host: '127.0.0.1', port: 0 };

it.each([
  ['shortCommits', /the setting shortCommits was removed: .*Leave it out/],
  ['detectLostLocks', /the setting detectLostLocks was removed: .*Leave it out/],
  ['healthyAfterMs', /healthyAfterMs .* cannot be turned off. Leave the setting out/],
])('the command line and an embedded node refuse %s=0, with the remedy', async (name, words) => {
  expect(() => parseSettings(`${name}=0`, {})).toThrow(words);
  await expect(startEmbedded({ tuning: { [name]: 0 } })).rejects.toThrow(words);
});

it('a server refuses a removed setting before it opens anything', async () => {
  const options = {
    node: 1,
    dataFolder: 'unused',
    clientAddress: ADDRESS,
    peerAddress: ADDRESS,
    tuning: { shortCommits: 1 },
  };

  await expect(startServer(options as never)).rejects.toThrow('the setting shortCommits was removed');
});
