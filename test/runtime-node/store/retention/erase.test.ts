/** The steps of an erasure on a simulated node, with a message before each of them in turn. */

import { expect, it } from 'vitest';
import { defineWorkflow, type ClientCall, type Flow } from '../../../../core/index.js';
import { eraseKey } from '../../../../runtime-node/store/retention/erase.js';
import { startApplication } from '../../../core/node/application.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const check = defineWorkflow({ name: 'check', run: ({ receive }: Flow, _: null) => receive(60_000) });
const order = defineWorkflow({ name: 'order', run: ({ child }: Flow) => child(check.of('1'), null) });

it.each([1, 2, 3, 4, 5, 6])(
  'a parent that starts before request %i of the erasure of its child is told',
  async (moment) => {
    const app = startApplication([check, order]);
    app.ask('check/1', { start: null });
    let requests = 0;
    async function request(call: ClientCall) {
      if ((requests += 1) === moment) app.ask('order/1', { start: null });
      app.cluster.pass(10);
      return app.request(call);
    }
    const host = { request, state: () => app.cluster.leader().state };
    const node = {
      host,
      options: { entities: { types: [check, order] } },
      storage: { folder: await temporaryFolder() },
      recordingFolders: [],
    };

    const { outcome } = await eraseKey(node as never, app.keyOf('check/1'));

    expect([outcome, app.state('order/1').output]).toMatchObject(['Done', { error: 'the child is erased' }]);
  },
);
