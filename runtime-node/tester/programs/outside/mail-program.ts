/** The program on the host of a `mailServer`. */

import { createServer, type Socket } from 'node:net';
import type { Mail } from '../../../../sim/tester/processes/outside-services.js';
import { PostalMime } from '../../../adapter/libraries/postal-mime.js';
import { createServing, MAX_BYTES, notify, ports } from './serving.js';
import { GREETING, SmtpSession, type Envelope } from './smtp.js';

const serve = createServing();

function accept(socket: Socket): void {
  const session = new SmtpSession(MAX_BYTES);
  const say = (text: string): void => void socket.write(`${text}\r\n`);
  /** True while the reply to a mail is pending. Further commands wait, so that replies keep their order. */
  let isBusy = false;

  function advance(): void {
    while (!isBusy && socket.writable) {
      const event = session.next();
      if (event === undefined) return;
      if (event.type === 'Reply') say(event.text);
      else if (event.type === 'Close') socket.end(`${event.text}\r\n`);
      else if (event.type === 'Message') take(event.envelope, event.data);
      else return fail(`mailServer takes a mail of at most ${MAX_BYTES} bytes`);
    }
  }

  function take(envelope: Envelope, data: string): void {
    const answer = (text: string): void => {
      if (socket.writable) say(text);
      isBusy = false;
      advance();
    };
    isBusy = true;
    serve({
      refuse: () => answer('451 4.3.0 Temporary failure, try again later'),
      drop: () => socket.resetAndDestroy(),
      async carryOut() {
        notify({ type: 'MailReceived', mail: await mailOf(envelope, data) });
        return () => answer('250 2.0.0 Accepted');
      },
    }).catch((error: unknown) => fail(`mailServer cannot read a mail: ${String(error)}`));
  }

  socket
    .setEncoding('latin1')
    .on('data', (text: string) => (session.push(text), advance()))
    // Ignore socket errors, because a client may disconnect at any time.
    .on('error', () => undefined);
  say(GREETING);
}

function fail(problem: string): void {
  notify({
    type: 'Failed',
    property: 'every call is simulated',
    detail: `${problem}. Write a model of your own for it.`,
  });
}

async function mailOf({ from, to }: Envelope, data: string): Promise<Mail> {
  const utf8 = (text: string): string => Buffer.from(text, 'latin1').toString();
  const {
    subject = '',
    text = '',
    html = '',
    headers,
    attachments,
  } = await PostalMime.parse(Buffer.from(data, 'latin1'));
  const joined = new Map<string, string>();
  for (const { key, value } of headers)
    joined.set(key, joined.has(key) ? `${joined.get(key)}, ${value}` : value);
  return {
    from: utf8(from),
    to: to.map(utf8),
    subject,
    text,
    html,
    headers: Object.fromEntries(joined),
    attachments: attachments.map(({ filename, mimeType, content }) => ({
      name: filename ?? '',
      type: mimeType,
      bytes: Buffer.byteLength(content),
    })),
  };
}

for (const port of ports()) createServer(accept).listen(port);
