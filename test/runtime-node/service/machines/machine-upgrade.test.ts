import { expect, it, vi } from 'vitest';

import { nodeId, type NodeId } from '../../../../core/machine/units.js';
import type { ClusterVersion } from '../../../../core/versions/cluster-version.js';
import { createMachineUpgrade } from '../../../../runtime-node/service/machines/upgrade.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { protocolsAt, type Hello } from '../../../../runtime-node/adapter/transport/hello.js';

/** A node at this version, whose folder is written when the test says so. `events` has all that it does, in order. */
function nodeAt(version: ClusterVersion) {
  const events: string[] = [];
  let settle: (error?: Error) => void = () => undefined;
  const written = new Promise<void>(
    (resolve, reject) => (settle = (error) => (error ? reject(error) : resolve())),
  );
  const finalize = vi.fn(() => written);
  const upgrade = createMachineUpgrade({ wasFinalized: false, finalize }, version, {
    log: SILENT_LOG,
    finalized: (later) => events.push(`machine at ${later}`),
    stopFor: (reason) => events.push(reason),
  });
  let greet: (hello: Hello) => void = () => undefined;
  let receive: (from: NodeId, messages: readonly unknown[]) => void = () => undefined;
  upgrade
    .around({
      start: (receiver) => void (receive = receiver),
      followHellos: (listener) => void (greet = listener),
      send: () => undefined,
      endPreviousProtocol: (later) => void events.push(`hello at ${later}`),
      renew: () => void events.push('new connections'),
    })
    .start((_from, [message]) => events.push(`got ${String(message)}`));
  const peer = { cluster: 'c', node: 2, partitions: 1, address: '', client: '', run: '' };
  return {
    events,
    finalize,
    greet: (theirs: ClusterVersion, isUpgraded: boolean) =>
      greet({ ...peer, ...protocolsAt(theirs), ...(isUpgraded && { isUpgraded }) }),
    receive: (message: string) => receive(nodeId(2), [message]),
    endWrite: (error?: Error) => (settle(error), upgrade.close()),
  };
}

it('a node takes no message of a finalized peer before its own folder has the version', async () => {
  const node = nodeAt(9);
  node.receive('old');

  node.greet(10, true);
  node.greet(10, true);
  node.receive('early');
  await node.endWrite();
  node.receive('new');

  expect(node.events).toEqual(['got old', 'hello at 10', 'new connections', 'machine at 10', 'got new']);
  expect(node.finalize).toHaveBeenCalledOnce();
});

it('a node whose folder cannot be written stops, and announces nothing', async () => {
  const node = nodeAt(9);

  node.greet(10, true);
  await node.endWrite(new Error('no space'));
  node.receive('new');

  expect(node.events).toEqual(['the cluster version cannot be stored: no space']);
});

it('a node does not follow a peer that began with an empty folder', async () => {
  const node = nodeAt(9);

  node.greet(10, false);
  await node.endWrite();

  expect(node.finalize).not.toHaveBeenCalled();
});
