/** Mutual TLS between nodes, with certificates of an authority. */

import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { nodeId } from '../../../../core/index.js';
import { openTransport, type NodeAuth } from '../../../../runtime-node/index.js';
import { issueForClient, issueForNode, type Issued } from '../../../../runtime-node/adapter/tls/issue.js';
import { peerPortTls } from '../../../../runtime-node/adapter/tls/port-tls.js';
import { reloading } from '../../../../runtime-node/adapter/tls/reloading.js';
import { ANY_PORT, until } from '../../adapter/support/lone-server.js';
import { recordingLog } from '../../adapter/support/recording-log.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { linesCodec } from '../../adapter/support/text-codec.js';
import {
  AUTHORITY,
  certificateOf,
  OTHER_AUTHORITY,
  PAST,
  writeIssued,
  YEAR,
} from '../../service/security/secure-node.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';

const ofNode = (node: number, authority = AUTHORITY, validity = YEAR) =>
  issueForNode(authority, node, [], validity);

/** Presents a certificate without the checks that a node makes of its own at its start. */
function showing(issued: Issued | undefined): NodeAuth {
  const identity = { cert: Buffer.from(issued?.cert ?? ''), key: Buffer.from(issued?.key ?? '') };
  const credentials = {
    identity: issued ? identity : ({} as never),
    certificate: undefined,
    authorities: [new X509Certificate(AUTHORITY.cert)],
  };
  return { mode: 'Authority', tls: reloading([], () => credentials) };
}

async function open(node: number, auth: NodeAuth | undefined) {
  const log = recordingLog();
  const transport = await openTransport<string>({
    cluster: 'test',
    node: nodeId(node),
    partitions: 1,
    listen: ANY_PORT,
    peers: new Map(),
    isOpen: true,
    codec: linesCodec,
    auth,
    log,
  });
  onTestFinished(() => transport.close());
  const received: string[] = [];
  transport.start((_from, messages) => received.push(...messages));
  return { node: nodeId(node), transport, log, received };
}

type Peer = Awaited<ReturnType<typeof open>>;

function introduce(a: Peer, b: Peer): void {
  a.transport.setPeers(new Map([[b.node, b.transport.address]]));
  b.transport.setPeers(new Map([[a.node, a.transport.address]]));
}

/** Messages sent while there is no connection are dropped, so this repeats them. */
async function exchange(a: Peer, b: Peer, message: string): Promise<void> {
  await until(() => {
    a.transport.send(b.node, [message]);
    b.transport.send(a.node, [message]);
    return a.received.includes(message) && b.received.includes(message);
  });
}

async function fromFiles(node: number) {
  const folder = await temporaryFolder();
  const ca = join(folder, 'ca.crt');
  writeFileSync(ca, AUTHORITY.cert);
  const tls = peerPortTls(writeIssued(folder, 'own', await ofNode(node)), '--node', ca, node);
  return {
    ...(await open(node, { mode: 'Authority', tls })),
    async change(trusted: readonly Issued[], own?: Issued) {
      writeFileSync(ca, trusted.map(({ cert }) => cert).join(''));
      if (own !== undefined) writeIssued(folder, 'own', own);
      await tls.check(false);
      return tls.problem();
    },
  };
}

it.each([
  [
    'the certificate of another node',
    await ofNode(3),
    'it says that it is node 2, but its certificate is that of node 3',
  ],
  [
    'the certificate of a client',
    await certificateOf('admin'),
    /its certificate (is not made for this use|names no node)/,
  ],
  [
    'a client certificate with the name of a node',
    await issueForClient(AUTHORITY, 'urn:wavetank:node:2', YEAR),
    /not made for this use|names no node/,
  ],
  [
    'a host name that looks like the name of a node',
    await issueForNode(AUTHORITY, 3, ['a, URI:urn:wavetank:node:2, b'], YEAR),
    'is that of node 3',
  ],
  ['an expired certificate', await ofNode(2, AUTHORITY, PAST), 'its certificate expired on Feb  1'],
  [
    'a certificate of another authority',
    await ofNode(2, OTHER_AUTHORITY),
    'is not signed by an authority that this node trusts',
  ],
])('refuses a peer with %s, in both directions', async (_name, issued, reason) => {
  const [a, b] = [await fromFiles(1), await open(2, showing(issued))];

  introduce(a, b);

  const said = (peer: Peer, words: string) =>
    peer.log.lines.map(({ message }) => message).filter((message) => message.includes(words));
  const connections = () => [...said(a, 'connected to'), ...said(b, 'connected to')];
  const hasRefused = (words: string) => said(a, words).some((message) => message.match(reason) !== null);
  await until(
    () => connections().length > 0 || (hasRefused('closed a connection') && hasRefused('cannot reach')),
  );

  expect(connections()).toEqual([]);
});

it.each([
  ['no certificate', showing(undefined), 'it shows no certificate'],
  ['no TLS', undefined, 'the TLS handshake failed'],
])('refuses a peer with %s', async (_name, auth, reason) => {
  const [a, b] = [await fromFiles(1), await open(2, auth)];

  b.transport.setPeers(new Map([[a.node, a.transport.address]]));

  expect(
    (await Promise.race([a.log.waitFor('closed a connection'), b.log.waitFor('connected to')])).message,
  ).toContain(reason);
});

it('replaces the authority without a restart, and then closes the connections of the old one', async () => {
  useTurnClock();
  const [a, b] = [await fromFiles(1), await fromFiles(2)];
  const both = [AUTHORITY, OTHER_AUTHORITY];
  introduce(a, b);
  await exchange(a, b, 'first');

  expect(await a.change([OTHER_AUTHORITY])).toContain('is not signed by an authority in --node-ca');
  expect([await a.change(both), await b.change(both)]).toEqual([undefined, undefined]);
  expect(await a.change([OTHER_AUTHORITY], await ofNode(1, OTHER_AUTHORITY))).toBeUndefined();
  await a.log.waitFor('not signed by an authority that this node trusts');
  expect(await b.change([OTHER_AUTHORITY], await ofNode(2, OTHER_AUTHORITY))).toBeUndefined();

  await exchange(a, b, 'second');
});

it.each([
  [await ofNode(2), 'is that of node 2, and this is node 1'],
  [await certificateOf('admin'), 'names no node'],
  [await ofNode(1, AUTHORITY, PAST), 'expired on'],
])('does not take as its own a certificate that the others would refuse: %#', async (own, reason) => {
  expect(await (await fromFiles(1)).change([AUTHORITY], own)).toContain(reason);
});
