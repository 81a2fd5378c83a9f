/** The compose file against the plan of `npm start`, both as the real command line reads them. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, it } from 'vitest';

import { serveCommand } from '../../../runtime-node/cli/cluster/serve.js';
import { planCluster, type PlanOptions } from '../../../runtime-node/cli/cluster/up-plan.js';
import { upCommand } from '../../../runtime-node/cli/cluster/up.js';
import { documentsOf, ROOT } from './files.js';

function flagsOf([name, ...args]: readonly string[], command = serveCommand()) {
  expect(name).toBe(command.name());
  return command
    .exitOverride()
    .action(() => undefined)
    .parse(args, { from: 'user' })
    .opts();
}

const [{ services, volumes }] = documentsOf('compose.yaml');
const plan = planCluster({ data: '.wavetank', ...flagsOf(['up'], upCommand()) } as PlanOptions);

it('has a service for each node of `npm start`', () => {
  expect(Object.keys(services)).toEqual(['setup', ...plan.map(({ id }) => `node-${id}`)]);
});

it.each(plan)(
  'runs node $id as `npm start` does, but for TLS, host names and folders',
  ({ id, args, endpoint, client, peer }) => {
    const service = services[`node-${id}`];
    const secure = endpoint.replace('http:', 'https:');

    expect(flagsOf(service.command)).toEqual({
      ...flagsOf(args),
      client: { host: '0.0.0.0', port: client.port },
      listen: { host: '0.0.0.0', port: peer.port },
      peers: new Map(plan.map((node) => [node.id, { host: `node-${node.id}`, port: node.peer.port }])),
      advertiseClient: secure,
      data: `/data/node-${id}`,
    });
    expect(service.ports).toEqual([`${client.host}:${client.port}:${client.port}`]);
    expect(service.healthcheck.test.at(-1)).toContain(`${secure}/readyz`);
    expect(service.volumes).toEqual([
      `node-${id}:/data`,
      `certs-${id}:/etc/wavetank/certs:ro`,
      'access:/etc/wavetank/access:ro',
    ]);
    expect(volumes).toHaveProperty(`node-${id}`);
    expect(readFileSync(join(ROOT, 'README.md'), 'utf8')).toContain(`node ${id}   clients ${endpoint}`);
  },
);
