/** The sessions of the browser's tabs for a user's system, as it is loaded once. */

import { statSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { readValue } from '../../../core/data/tagged-json.js';
import type { GivenFile } from '../../../sim/page/protocol.js';
import type { SourceReader } from '../../../sim/page/source.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { localFilesOf } from '../../service/modules/local-imports.js';
import { projectRootOf } from '../../service/modules/project-root.js';
import { RUNTIME_SYSTEM, STORE_NAME } from '../../service/modules/trace-source.js';
import { loadRecordedSystem, loadSystem } from '../systems/load-system.js';
import { createDriver, type PageRequest, type Reply } from './driver.js';
import { compiledFiles } from './executed-lines.js';
import { isOwnSource } from './project-files.js';
import { createSourceReader, traceIn } from './source-reader.js';
import { withStoreOnDemand } from './store-on-demand.js';

/** Each browser tab has a session. Beyond this number, the least recently used session is dropped. */
const MAX_SESSIONS = 8;

export interface ViewedCode {
  readonly systemFile: string;
  readonly isNamedByUser: boolean;
  readonly isRecorded: boolean;
  readonly variant: string | undefined;
  /** The files that the command was given. */
  readonly paths: readonly string[];
}

export interface SystemSessions {
  readonly hasSource: boolean;
  /** Answers an encoded `PageRequest`. It opens nothing and gives undefined if a loaded file has changed. */
  ask(tab: string, question: string): Promise<Reply | undefined>;
}

export function loadViewed({ systemFile, isRecorded, variant }: ViewedCode): Promise<AnySystem> {
  return isRecorded ? loadRecordedSystem(systemFile) : loadSystem(systemFile, undefined, undefined, variant);
}

export function isBuiltIn({ systemFile }: ViewedCode): boolean {
  return systemFile === RUNTIME_SYSTEM || systemFile === STORE_NAME;
}

/** @throws Error that says why the system does not load. */
export async function loadSessions(code: ViewedCode): Promise<SystemSessions> {
  const loadedMs = Date.now();
  const system = await loadViewed(code);
  const imported = isBuiltIn(code) ? [] : localFilesOf(resolve(code.systemFile)).map(({ path }) => path);
  const root = projectRootOf(dirname(code.systemFile));
  const drivers = new Map<string, ReturnType<typeof createDriver>>();

  const isOutdated = (): boolean =>
    [...imported, ...compiledFiles().filter((file) => isOwnSource(root, file))].some((file) => {
      // Unlike `mtime`, this time also changes if an older copy is put in place.
      const changedMs = statSync(file, { throwIfNoEntry: false })?.ctimeMs;
      return changedMs === undefined
        ? imported.includes(file)
        : changedMs > loadedMs && changedMs <= Date.now();
    });
  const readerOf = (files: readonly GivenFile[]): SourceReader | undefined => {
    const named = files.map(({ name, bytes }) => ({
      name: code.paths.find((path) => basename(path) === name) ?? basename(name),
      bytes,
    }));
    return isBuiltIn(code) ? undefined : createSourceReader({ ...code, loadedMs, trace: traceIn(named) });
  };

  return {
    hasSource: readerOf([]) !== undefined,
    async ask(tab, text) {
      const question = readValue(text) as PageRequest;
      const source = question.command?.type === 'Open' ? question.command.source : undefined;
      if (source !== undefined && isOutdated()) return undefined;
      const driver =
        source === undefined
          ? (drivers.get(tab) ?? createDriver(system))
          : createDriver(system, [], readerOf(source.type === 'Files' ? source.files : []));
      const reply = await withStoreOnDemand((store) => driver(question, store));
      if (reply.error !== undefined) return reply;
      drivers.delete(tab);
      drivers.set(tab, driver);
      for (const old of [...drivers.keys()].slice(0, -MAX_SESSIONS)) drivers.delete(old);
      return reply;
    },
  };
}
