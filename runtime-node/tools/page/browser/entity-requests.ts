/** The page's requests about entities. The node that serves the page passes them to its API. */

import { followIds, type IdPage } from '../../../store/protocol/entity-pages.js';
import {
  idsPath,
  pathOf,
  readHistory,
  type EntityAddress,
  type ShownRevision,
} from '../../../store/protocol/entity-views.js';
import type { ChangeAnswer } from '../../../adapter/support/member-answers.js';
import type { StuckAnswer } from '../../../store/protocol/outbox-answers.js';
import { ADMIN_KEY_HEADER } from '../../../adapter/support/admin-key.js';

export const MAX_IDS = 200;
const REVISIONS = 20;
const TIMEOUT_MS = 30_000;

export interface Listed {
  readonly name: string;
  readonly ids: readonly string[];
  readonly hasMore: boolean;
}

export interface Shown {
  readonly address: EntityAddress;
  readonly newest: ShownRevision;
  readonly history: readonly ShownRevision[];
}

/** @throws Error with the node's reason, and its `status`. */
export async function request<Answer>(path: string, init: RequestInit = {}): Promise<Answer> {
  // Use an absolute URL, because `fetch` rejects a relative one if the page's own URL contains a password.
  const response = await fetch(location.origin + path, { ...init, signal: AbortSignal.timeout(TIMEOUT_MS) });
  const body = (await response.json()) as { readonly message?: string; readonly reason?: string };
  if (response.ok) return body as Answer;
  throw Object.assign(new Error(body.message ?? body.reason), { status: response.status });
}

export async function listIds(name: string, prefix: string): Promise<Listed> {
  const ids: string[] = [];
  for await (const id of followIds((cursor) => request<IdPage>(idsPath({ name, prefix, cursor }))))
    if (ids.push(id) > MAX_IDS) break;
  return { name, ids: ids.slice(0, MAX_IDS).sort(), hasMore: ids.length > MAX_IDS };
}

/** Validates an id for use in the path of a request. */
export function checkId(id: string): void {
  if (/^\.{0,2}$/.test(id)) throw new Error('give an id. A browser cannot ask for the ids "." and ".."');
}

export async function readEntity(address: EntityAddress): Promise<Shown> {
  checkId(address.id);
  const newest = await request<ShownRevision>(pathOf(address));
  const history = await readHistory(newest, REVISIONS, (revision) =>
    request<ShownRevision>(pathOf(address, revision)).catch((error: Error & { readonly status?: number }) => {
      if (error.status !== 404 && error.status !== 410) throw error;
      return undefined;
    }),
  );
  return { address, newest, history };
}

export function findStuck(): Promise<StuckAnswer> {
  return request('/v1/outboxes/stuck');
}

export function changeMessage(
  verb: 'retry' | 'drop',
  which: EntityAddress & { readonly message: string },
  adminKey: string,
): Promise<ChangeAnswer> {
  return request(`/v1/outboxes/${verb}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(adminKey !== '' && { [ADMIN_KEY_HEADER]: adminKey }) },
    body: JSON.stringify(which),
  });
}

/** Only validates the text. The caller sends it unparsed, so that no number is rounded. */
export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
