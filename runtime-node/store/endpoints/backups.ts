/** The endpoints for backups. */

import type { FastifyRequest } from 'fastify';

import { backupIdOf } from '../../../core/backup/manifest.js';
import { needs, needsWithAdminKey, type RouteTable } from '../../service/security/routes.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { BackupJobs } from '../backups/service.js';
import { garbageMessage, infoMessage, listMessage, restoreMessage } from '../grpc/messages/backup.js';
import { readMessage, type Message } from '../grpc/messages/reader.js';
import { backupRoute, readChainPath, readDryRunQuery } from '../rest/backups.js';
import { readBody } from '../rest/fields.js';
import { backupsOf, leafIn, restoreBackup, takeBackup, type BackupBackend } from '../service/calls/backup.js';
import type { RequestReader } from '../service/request-reader.js';
import {
  problemWithLeaf,
  problemWithParent,
  problemWithRestore,
  type ProblemWith,
} from '../service/requests/backup.js';
import { jsonOf } from '../../service/http/admin-body.js';
import type { Endpoint } from './endpoint.js';

/** A replicated service has these routes too, so they need nothing else of the store. */
interface BackupEndpoint extends Endpoint {
  readonly rest: ReturnType<typeof backupRoute>;
}

export const BACKUP_ENDPOINTS: RouteTable<BackupEndpoint> = {
  'GET /v1/backups': {
    grpc: '/Backups/ListBackups',
    ...needs('backups:read'),
    ...backup((service) => service.list(), listMessage),
  },
  'GET /v1/backups/:id/chain': {
    grpc: '/Backups/GetBackupChain',
    ...needs('backups:read'),
    ...backup(
      (service, request) => service.chain(backupIdOf(request.text('leafBackupId')) ?? ''),
      listMessage,
      {
        check: problemWithLeaf,
        readRest: readChainPath,
      },
    ),
  },
  'POST /v1/backups/full': {
    grpc: '/Backups/TakeFullBackup',
    ...needsWithAdminKey('backups:write'),
    ...backup((service) => takeBackup(service, 'Full'), infoMessage),
  },
  'POST /v1/backups/coordinated': {
    grpc: '/Backups/TakeCoordinatedBackup',
    ...needsWithAdminKey('backups:write'),
    ...backup((service) => takeBackup(service, 'Coordinated'), infoMessage),
  },
  'POST /v1/backups/incremental': {
    grpc: '/Backups/TakeIncrementalBackup',
    ...needsWithAdminKey('backups:write'),
    ...backup((service, request) => takeBackup(service, 'Incremental', request), infoMessage, {
      check: problemWithParent,
    }),
  },
  'POST /v1/backups/validate-chain': {
    grpc: '/Backups/ValidateChain',
    ...needsWithAdminKey('backups:write'),
    ...backup((service, request) => service.verify(leafIn(request)), listMessage, { check: problemWithLeaf }),
  },
  'POST /v1/backups/gc': {
    grpc: '/Backups/RunBackupGarbageCollection',
    ...needsWithAdminKey('backups:write'),
    ...backup((service, request) => service.collectGarbage(request.flag('dryRun')), garbageMessage, {
      readRest: readDryRunQuery,
    }),
  },
  'POST /v1/restore': {
    grpc: '/Backups/Restore',
    ...needsWithAdminKey('backups:restore'),
    ...backup(restoreBackup, restoreMessage, { check: problemWithRestore }),
  },
};

interface Reading {
  /** Validates the request. It runs first, so even a node without backups refuses a bad request. If it is present, REST requires a body. */
  readonly check?: ProblemWith;
  /** Reads the fields of a route that has them outside its body. */
  readonly readRest?: (request: FastifyRequest) => RequestReader;
}

function backup<Answer>(
  run: (service: BackupJobs, request: RequestReader) => Promise<Answer>,
  message: (answer: Answer) => Message,
  { check, readRest = (request) => readBody(check === undefined ? '{}' : jsonOf(request)) }: Reading = {},
): Pick<BackupEndpoint, 'rest' | 'call'> {
  async function execute(backend: BackupBackend, request: RequestReader): Promise<Answer> {
    const problem = check?.(request);
    if (problem !== undefined) throw new BadRequest(problem);
    return run(backupsOf(backend), request);
  }
  return {
    rest: backupRoute((backend, request) => execute(backend, readRest(request))),
    // gRPC omits an empty string. The defaults put it back, so that an empty id is refused and is not taken for an absent one.
    call: (backend, request) =>
      execute(backend, readMessage({ ParentBackupId: '', LeafBackupId: '', ...request })).then(message),
  };
}
