/** Notes whom it takes for the leader. */

import { hostname } from 'node:os';
import Democracy from 'democracy';
import { note } from '../../../../runtime-node/facts/index.js';

const id = hostname();
const peers = process.argv.slice(2).map((host) => `${host}:7000`);
const democracy = new Democracy({ id, source: `${id}:7000`, peers, interval: 300, timeout: 1_000 });
setInterval(() => note({ view: democracy.leader()?.id }), 500);
