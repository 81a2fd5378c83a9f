/** The thread that runs the session, so that no replay holds up a frame. For a system of the user it asks `wavetank view` instead. */

import { GALLERY } from 'wavetank:gallery';
import { writeValue } from '../../../../core/data/tagged-json.js';
import type { GalleryBug } from '../../../../sim/page/gallery.js';
import { STORE_VIEWS } from '../../../../sim/page/store-views.js';
import { createDriver, type PageRequest, type Reply } from '../driver.js';

const driver = createDriver(undefined, GALLERY as readonly GalleryBug[]);
/** Whether a bug of the gallery is open. Those run in this worker, even when `wavetank view` serves a user's system. */
let showsBug = false;

self.onmessage = ({
  data: { question, server },
}: MessageEvent<{ question: PageRequest; server: string | undefined }>): void => {
  const { command } = question;
  const isBug = command?.type === 'Open' ? command.source.type === 'Bug' : showsBug;
  const answer = (reply: Reply): void => {
    if (reply.error === undefined) showsBug = isBug;
    self.postMessage(reply);
  };
  if (server === undefined || isBug) answer(driver(question, () => STORE_VIEWS));
  else void askServer(server, question).then(answer);
};

async function askServer(server: string, question: PageRequest): Promise<Reply> {
  try {
    const response = await fetch(server, { method: 'POST', body: writeValue(question) });
    return response.ok ? ((await response.json()) as Reply) : { error: await response.text() };
  } catch {
    return { error: 'The command "wavetank view" runs your system, and it does not answer. Start it again.' };
  }
}
