/** The routes of backups (REST specification, section 12). */

import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';

import { backupIdOf } from '../../../core/backup/manifest.js';
import { BackupError, type BackupOutcome } from '../../../core/backup/outcome.js';
import type { BackupService } from '../backups/service.js';
import { backupsOf, leafIn, restoreBackup, takeBackup, type WithBackups } from '../service/calls/backup.js';
import { readBody } from './fields.js';
import { BadRequest } from '../../support/problem.js';
import type { RequestReader } from '../service/request-reader.js';
import {
  problemWithDryRun,
  problemWithId,
  problemWithLeaf,
  problemWithParent,
  problemWithRestore,
} from '../service/requests/backup.js';
import { jsonOf } from '../service/requests/members.js';

type Send = (reply: FastifyReply, json: string) => FastifyReply;

interface Route {
  readonly method: 'GET' | 'POST';
  /** Looked at before anything else is said. */
  readonly problem?: (request: FastifyRequest) => string | undefined;
  readonly answer: (service: BackupService, request: FastifyRequest) => Promise<unknown>;
}

const CHAIN = '/v1/backups/:id/chain';
const RESTORE = '/v1/restore';

const ROUTES: Readonly<Record<string, Route>> = {
  '/v1/backups': { method: 'GET', answer: (service) => service.list() },
  '/v1/backups/full': { method: 'POST', answer: (service) => takeBackup(service, 'Full') },
  '/v1/backups/coordinated': { method: 'POST', answer: (service) => takeBackup(service, 'Coordinated') },
  '/v1/backups/incremental': {
    method: 'POST',
    problem: (request) => problemWithParent(bodyOf(request)),
    answer: (service, request) => takeBackup(service, 'Incremental', bodyOf(request)),
  },
  [CHAIN]: {
    method: 'GET',
    problem: (request) => problemWithId('the id', idOf(request)),
    answer: (service, request) => service.chain(backupIdOf(idOf(request)) ?? ''),
  },
  '/v1/backups/validate-chain': {
    method: 'POST',
    problem: (request) => problemWithLeaf(bodyOf(request)),
    answer: (service, request) => service.verify(leafIn(bodyOf(request))),
  },
  '/v1/backups/gc': {
    method: 'POST',
    problem: (request) => problemWithDryRun(dryRunOf(request)),
    answer: (service, request) => service.collectGarbage(!/^false$/i.test(dryRunOf(request) as string)),
  },
  [RESTORE]: {
    method: 'POST',
    problem: (request) => problemWithRestore(bodyOf(request)),
    answer: (service, request) => restoreBackup(service, bodyOf(request)),
  },
};

/** The method of each path that has no parameter. */
export const BACKUP_METHODS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(ROUTES).flatMap(([url, { method }]) => (url === CHAIN ? [] : [[url, method]])),
);

const STATUSES: Readonly<Record<BackupOutcome, number>> = {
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
  CorruptArtifact: 422,
  TargetOutsideCoverage: 422,
  ExactCheckpointUnavailable: 422,
  UnsupportedFormat: 422,
};

export function addBackupRoutes(app: FastifyInstance, send: Send, backend: WithBackups = {}): void {
  for (const [url, { method, problem, answer }] of Object.entries(ROUTES)) {
    const handler = async (request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
      const wrong = problem?.(request);
      if (wrong !== undefined) throw new BadRequest(wrong);
      try {
        return send(reply, JSON.stringify(await answer(backupsOf(backend), request)));
      } catch (error) {
        if (!(error instanceof BackupError)) throw error;
        const { outcome, message: detail } = error;
        // To restore from elsewhere is switched off, rather than not there for now.
        const status = url === RESTORE && outcome === 'NotConfigured' ? 403 : STATUSES[outcome];
        const refusal = { title: outcome, status, detail, outcome, error: outcome, message: detail };
        return send(reply.code(status).header('x-kahuna-backup-outcome', outcome), JSON.stringify(refusal));
      }
    };
    app.route({ url, method, handler });
  }
}

function bodyOf(request: FastifyRequest): RequestReader {
  return readBody(jsonOf(request));
}

function idOf({ params }: FastifyRequest): string {
  return (params as { readonly id: string }).id;
}

function dryRunOf({ query }: FastifyRequest): unknown {
  return (query as { readonly dryRun?: unknown }).dryRun;
}
