/** One request of a subscription. If the entity has no new revision, the request waits a little for the next one. */

import type { EventPage } from '../../../core/entities/event-page.js';
import { pageAfter } from '../../../core/feed/entity-events.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { BadRequest } from '../../support/problem.js';
import type { EntityChanges } from '../watches/entity-changes.js';

export type Request = (call: ClientCall) => Promise<ClientAnswer>;

/** @param after undefined for the newest revision. @throws BadRequest with status 503 when the client should ask again. */
export async function readEvents(
  request: Request,
  changes: EntityChanges | undefined,
  key: string,
  after: number | undefined,
): Promise<EventPage<Uint8Array>> {
  // Before the read, so that no change comes between the two.
  const change = changes?.awaitChange(key);
  if (change === undefined) throw new BadRequest('this node is stopping, or has too many subscribers', 503);
  try {
    const page = await readPage(request, key, after);
    if (page.revision !== after || page.lost !== undefined || page.isEnded) return page;
    await change.come;
    return await readPage(request, key, after);
  } finally {
    change.end();
  }
}

async function readPage(
  request: Request,
  key: string,
  after: number | undefined,
): Promise<EventPage<Uint8Array>> {
  const reading = pageAfter(key, after);
  let next = reading.next();
  while (next.done !== true) {
    const answers = await Promise.all(next.value.map((operation) => request({ operation })));
    answers.forEach(refuseUnanswered);
    next = reading.next(answers as KeyValueOutcome[]);
  }
  return next.value;
}

/** @throws BadRequest */
export function refuseUnanswered({ code, reason = 'try again' }: ClientAnswer): void {
  if (code === KeyValueCode.invalidInput) throw new BadRequest(reason);
  if (code === KeyValueCode.mustRetry) throw new BadRequest(reason, 503);
}
