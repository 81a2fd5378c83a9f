/** `npm run screenshot`: the picture in the README. It shows a cluster whose leader has crashed, as the next one replicates a write. */

import { launch, leaders, PAGE_URL, visit } from './driving.js';

const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1_280, height: 764 } });
await visit(page, `${PAGE_URL}#us=5000000`);
const leader = Number(await leaders(page).textContent());
const [node, other] = [1, 2, 3, 4, 5].filter((one) => one !== leader);
const actions = [
  { type: 'Crash', atUs: 5_000_000, node: leader },
  { type: 'Cut', atUs: 5_500_000, node, other },
  {
    type: 'Ask',
    atUs: 9_000_000,
    node: other,
    id: 1,
    request: { type: 'write', key: 'colour', value: 'green' },
  },
];
await visit(page, `${PAGE_URL}#us=9062000&node=${other}&actions=${JSON.stringify(actions)}`);
await page.locator('.progress:empty').waitFor({ state: 'attached' });
await page.screenshot({ path: 'runtime-node/tools/page/screenshot.png' });
await browser.close();
