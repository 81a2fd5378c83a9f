/** The commands of `wavetank access` that ask running nodes. Each node has its own copy of the file, so all are asked. */

import { Command } from 'commander';

import { messageIn } from '../../service/client/json-body.js';
import type { ReloadAnswer, SelfAnswer } from '../../service/security/access-routes.js';
import { ExitCode } from '../shared/exit-codes.js';
import { withServiceOptions, type ServiceFlags } from '../shared/service.js';
import { connectionsOf } from '../shared/tls-options.js';
import {
  requestNode,
  type AdminRefusal,
  type AdminResponse,
  type Judgement,
} from '../../store/client/admin-request.js';

export function whoamiCommand(): Command {
  return withServiceOptions(
    new Command('whoami').description('show the user and the permissions of these credentials, on each node'),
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
  return withServiceOptions(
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
  const judge = ({ status, body, fields }: AdminResponse): Judgement<NodeResult> => {
    if (!Array.isArray(fields?.[list])) return { answer: failed(messageIn(body, status), ExitCode.no) };
    return {
      answer: {
        text: describe(fields as Answer),
        json: fields,
        exitCode: status === 200 ? ExitCode.ok : ExitCode.no,
      },
    };
  };
  const results = await Promise.all(
    endpoints.map(async (endpoint): Promise<NodeResult & { readonly endpoint: string }> => {
      const result = await requestNode(
        endpoint,
        { timeoutMs, connections: connectionsOf(flags) },
        { method, path, judge },
      );
      if (result.type === 'Answered') return { endpoint, ...result.answer };
      if (result.type === 'Refused')
        return { endpoint, ...failed(result.reason, ExitCode.no, result.refusal) };
      return { endpoint, ...failed(result.reason, ExitCode.unreachable) };
    }),
  );
  if (flags.json === true) {
    const nodes = results.map(({ endpoint, json }) => ({ endpoint, ...json }));
    process.stdout.write(`${JSON.stringify({ nodes })}\n`);
  } else {
    for (const { endpoint, text, exitCode } of results)
      (exitCode === ExitCode.ok ? process.stdout : process.stderr).write(`${endpoint}  ${text}\n`);
  }
  process.exitCode = Math.max(...results.map(({ exitCode }) => exitCode));
}

interface NodeResult {
  readonly text: string;
  readonly json: object;
  readonly exitCode: number;
}

function failed(reason: string, exitCode: number, refusal?: AdminRefusal): NodeResult {
  return { text: reason, json: { refusal, reason }, exitCode };
}
