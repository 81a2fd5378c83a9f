/** The special parts of the REST routes for backups: two requests without a body, and the form of a refusal. */

import type { FastifyRequest, RouteHandlerMethod } from 'fastify';

import { BackupError, type BackupOutcome } from '../../../core/backup/outcome.js';
import { readBody } from './fields.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { RequestReader } from '../service/request-reader.js';
import { problemWithId } from '../service/requests/backup.js';
import type { BackupBackend } from '../service/calls/backup.js';
import { sendJson } from '../../service/http/send.js';

export const BACKUP_STATUSES: Readonly<Record<BackupOutcome, number>> = {
  NotConfigured: 503,
  InsecureRoot: 503,
  PartitionCaptureFailed: 503,
  CutUnverified: 503,
  ParentMissing: 404,
  TargetConflict: 409,
  Cancelled: 499,
  IoError: 500,
  NeedsFull: 422,
  CorruptChain: 422,
  SeveralClusters: 422,
  NeedsLockWait: 422,
  NeedsSkip: 422,
  CorruptArtifact: 422,
  TargetOutsideCoverage: 422,
  ExactCheckpointUnavailable: 422,
  UnsupportedFormat: 422,
};

export function backupRoute(
  run: (backend: BackupBackend, request: FastifyRequest) => Promise<unknown>,
): (context: { readonly backend: BackupBackend }) => RouteHandlerMethod {
  return ({ backend }) =>
    async (request, reply) => {
      try {
        return sendJson(reply, JSON.stringify(await run(backend, request)));
      } catch (error) {
        if (!(error instanceof BackupError)) throw error;
        const { outcome, message: detail } = error;
        // A node without a restore root forbids restores; it is not a temporary failure.
        const isForbidden = outcome === 'NotConfigured' && request.routeOptions.url === '/v1/restore';
        const status = isForbidden ? 403 : BACKUP_STATUSES[outcome];
        const refusal = { title: outcome, status, detail, outcome, error: outcome, message: detail };
        return sendJson(
          reply.code(status).header('x-kahuna-backup-outcome', outcome),
          JSON.stringify(refusal),
        );
      }
    };
}

/** @throws BadRequest */
export function readChainPath({ params }: FastifyRequest): RequestReader {
  const { id } = params as { readonly id: string };
  const problem = problemWithId('the id', id);
  if (problem !== undefined) throw new BadRequest(problem);
  return readBody(JSON.stringify({ leafBackupId: id }));
}

/** Reads `dryRun` from the query. It has no default, because the request deletes files. @throws BadRequest */
export function readDryRunQuery({ query }: FastifyRequest): RequestReader {
  const { dryRun } = query as { readonly dryRun?: unknown };
  if (typeof dryRun !== 'string' || !/^(true|false)$/i.test(dryRun))
    throw new BadRequest('dryRun must be said, as true or false: /v1/backups/gc?dryRun=true');
  return readBody(`{"dryRun":${dryRun.toLowerCase()}}`);
}
