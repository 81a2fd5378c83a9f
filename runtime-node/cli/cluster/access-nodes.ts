/** The commands of `wavetank access` that ask running nodes. Each node has its own copy of the file, so all are asked. */

import { Command } from 'commander';

import { exchange, openConnections } from '../../client/http.js';
import { messageIn, parseObject } from '../../client/rest-fields.js';
import type { ReloadAnswer, SelfAnswer } from '../../security/access-routes.js';
import { ExitCode } from '../shared/exit-codes.js';
import { withConnectionOptions, type ServiceFlags } from '../shared/service.js';
import { tlsOf } from '../shared/tls-options.js';
import { urlAt } from '../../client/base-url.js';

export function whoamiCommand(): Command {
  return withConnectionOptions(
    new Command('whoami').description('show whom the nodes take these credentials for'),
  ).action((flags: ServiceFlags) =>
    askEach<SelfAnswer>(
      flags,
      'GET',
      '/v1/access/self',
      'permissions',
      ({ user, permissions }) => `${user} may: ${permissions.join(' ') || 'nothing'}`,
    ),
  );
}

export function reloadCommand(): Command {
  return withConnectionOptions(
    new Command('reload').description(
      'make the nodes read their access file and certificates now, and show the digest of their rules',
    ),
  ).action((flags: ServiceFlags) =>
    askEach<ReloadAnswer>(flags, 'POST', '/v1/access/reload', 'problems', ({ digest, problems }) =>
      [`digest ${digest}`, ...problems].join('; '),
    ),
  );
}

/** @param list a field that every proper answer has. */
async function askEach<Answer>(
  { endpoints, timeout: timeoutMs, ...flags }: ServiceFlags,
  method: 'GET' | 'POST',
  path: string,
  list: keyof Answer & string,
  describe: (answer: Answer) => string,
): Promise<void> {
  const connections = openConnections(tlsOf(flags));
  const results = await Promise.all(
    endpoints.map(async (endpoint): Promise<readonly [string, number]> => {
      const got = await exchange({ method, url: urlAt(endpoint, path), timeoutMs, connections });
      if (got.type !== 'Answered') return [`${endpoint}  ${got.reason}`, ExitCode.unreachable];
      const answer = parseObject(got.body);
      if (!Array.isArray(answer?.[list]))
        return [`${endpoint}  ${messageIn(got.body, got.status)}`, ExitCode.no];
      return [`${endpoint}  ${describe(answer as Answer)}`, got.status === 200 ? ExitCode.ok : ExitCode.no];
    }),
  );
  connections.destroy();
  for (const [line, code] of results)
    (code === ExitCode.ok ? process.stdout : process.stderr).write(`${line}\n`);
  process.exitCode = Math.max(...results.map(([, code]) => code));
}
