/** Mistakes in where the client sends its transactions, in what their calls share, and in how reports show calls. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');
const PORT = 'runtime-node/store/client/http-port.ts';
const SCRIPT_NODE = 'runtime-node/store/client/script-node.ts';

export const CLIENT_CALLS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/store/client/script-node.test.ts': [
    bug(
      'script-node-unconfirmed',
      'scripts go to a node that only others name as the leader',
      edit(SCRIPT_NODE, '(await leaderSeenBy(leader)) === leader', 'leader >= 0'),
    ),
    bug(
      'script-node-kept-after-trouble',
      'scripts stay at a node that has lost one of them',
      edit(SCRIPT_NODE, '      if (chosen === place) chosen = undefined;\n', ''),
    ),
    bug(
      'script-node-avoided',
      'scripts stay at a node that the cluster avoids',
      edit(PORT, ' || !healthy.isWell(place)', ''),
    ),
    bug(
      'script-node-takes-all',
      'the node for scripts becomes that of all other calls',
      edit(PORT, ' && sharedAt === undefined) preferred', ') preferred'),
    ),
  ],
  'test/runtime-node/store/simulated/call-words.test.ts': [
    bug(
      'calls-of-any-host',
      'a report shows the requests to any host as calls of the store',
      edit('sim/tester/processes/api-words.ts', 'apis[host - 1]', 'apis.find(Boolean)'),
    ),
  ],
  'test/runtime-node/store/client/sessions.test.ts': [
    bug(
      'locked-value-kept',
      'every get of a key returns the value that came with its lock',
      edit('runtime-node/store/client/session.ts', 'known.then(() => undefined)', 'known as never'),
    ),
  ],
};
