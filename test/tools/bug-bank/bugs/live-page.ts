/** Mistakes in the live page. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const LIVE_PAGE: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tools/page/live-page.test.ts': [
    bug(
      'page-counts-refusal-as-served',
      'a refused request has a latency on the page',
      edit(
        'runtime-node/service/live/traffic.ts',
        'if (failure !== undefined) return addFailures',
        'if (failure !== undefined) addFailures',
      ),
    ),
    bug(
      'page-counts-meta-partition',
      'the ring counts the meta partition, and the table does not',
      edit(
        'runtime-node/store/live/cluster-report.ts',
        'partition !== META_GROUP',
        'partition >= META_GROUP',
      ),
    ),
  ],
  'test/runtime-node/service/live/events.test.ts': [
    bug(
      'page-quotes-exception',
      'a user who may only monitor reads the text of an exception',
      edit('runtime-node/service/live/events.ts', "'stack' in fields", "'trace' in fields"),
    ),
    bug(
      'page-quotes-audit',
      'a user who may only monitor reads the audit log',
      edit('runtime-node/service/live/events.ts', "['audit', ", "['audited', "),
    ),
  ],
  'test/runtime-node/service/live/history.test.ts': [
    bug(
      'history-misses-incident',
      'a short incident falls between two kept reports',
      edit('runtime-node/service/live/history.ts', '&& !hasChange &&', '&&'),
    ),
    bug(
      'history-drops-incident',
      'a full history drops an incident like a quiet report',
      edit('runtime-node/service/live/history.ts', 'gapMs * WEIGHT_OF_CHANGE', 'gapMs'),
    ),
  ],
  'test/runtime-node/service/machines/live-page.test.ts': [
    bug(
      'page-takes-commands',
      "the page's port passes a command on",
      edit('runtime-node/service/machines/api.ts', 'ofPage.add(request);', ''),
    ),
    bug(
      'page-names-unknown-read',
      "a client's text becomes the name of an operation",
      edit(
        'runtime-node/service/machines/live-views.ts',
        'code.reads.has(request.read) ?',
        "request.read !== '' ?",
      ),
    ),
    bug(
      'page-counts-redirect-as-served',
      'an answer that is not final counts as served',
      edit('runtime-node/service/machines/hosting.ts', 'return deployment.settles(answer);', 'return true;'),
    ),
    bug(
      'security-hides-warnings',
      'a warning about security replaces the others',
      edit(
        'runtime-node/service/machines/server.ts',
        '...(hosting.warnings?.(host.state()) ?? []),',
        '...((security.status().warnings ? [] : hosting.warnings?.(host.state())) ?? []),',
      ),
    ),
  ],
  'test/runtime-node/store/observe/request-outcomes.test.ts': [
    bug(
      'session-hides-failure',
      'a failed operation in a session counts as served',
      edit('runtime-node/store/observe/request-outcomes.ts', '(outcome.outcome ?? outcome)', 'outcome'),
    ),
  ],
  'test/sim/page/live-session.test.ts': [
    bug(
      'page-shows-follower-without-replica',
      'a node without a replica is shown as a follower',
      edit('sim/page/live-session.ts', 'if (!replicas.includes(node))', 'if (replicas.length === 0)'),
    ),
    bug(
      'page-marks-death-as-recovery',
      'the death of an avoided node is marked as a recovery',
      edit('sim/live/changes.ts', 'if (isReachable)', 'if (node > 0)'),
    ),
  ],
};
