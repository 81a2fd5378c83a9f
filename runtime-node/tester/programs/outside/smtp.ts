/** The server's side of an SMTP session (RFC 5321), with STARTTLS (RFC 3207) and AUTH (RFC 4954). Texts have one character for each byte. */

export interface Envelope {
  readonly from: string;
  readonly to: readonly string[];
}

export type SmtpEvent =
  | { readonly type: 'Reply'; readonly text: string }
  /** A complete mail. The session's owner must send the reply. */
  | { readonly type: 'Message'; readonly envelope: Envelope; readonly data: string }
  /** The last reply of the connection. */
  | { readonly type: 'Close'; readonly text: string }
  | { readonly type: 'TooLarge' };

export const GREETING = '220 wavetank ESMTP';

const MAX_RECIPIENTS = 1_000;
const OK = reply('250 2.0.0 OK');
const LOGGED_IN = '235 2.7.0 Authentication successful';
/** The server's challenges for each mechanism, in base64. */
const CHALLENGES: Readonly<Record<string, readonly string[]>> = {
  PLAIN: [''],
  XOAUTH2: [''],
  LOGIN: ['VXNlcm5hbWU6', 'UGFzc3dvcmQ6'],
};

function reply(text: string): SmtpEvent {
  return { type: 'Reply', text };
}

export class SmtpSession {
  readonly #maxBytes: number;
  #input = '';
  #from: string | undefined;
  #to: string[] = [];
  /** Defined while a message is read. */
  #data: string | undefined;
  /** Defined during a login: the challenges that are still to be sent. */
  #challenges: readonly string[] | undefined;
  #hasStartedTls = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  push(text: string): void {
    this.#input += text;
  }

  /** Undefined if more input is needed. */
  next(): SmtpEvent | undefined {
    for (;;) {
      const end = this.#input.indexOf('\n') + 1;
      if ((this.#data?.length ?? 0) + (end || this.#input.length) > this.#maxBytes)
        return { type: 'TooLarge' };
      if (end === 0) return undefined;
      const line = this.#input.slice(0, end);
      this.#input = this.#input.slice(end);
      if (this.#data === undefined) return this.#command(line.trim());
      if (/^\.\r?\n$/.test(line)) return this.#endMessage(this.#data);
      this.#data += line.replace(/^\./, '');
    }
  }

  #endMessage(data: string): SmtpEvent {
    const envelope = { from: this.#from ?? '', to: this.#to };
    this.#reset();
    return { type: 'Message', envelope, data };
  }

  #reset(): void {
    this.#from = this.#data = undefined;
    this.#to = [];
  }

  #command(line: string): SmtpEvent {
    if (this.#challenges !== undefined) return this.#logIn(this.#challenges);
    const [verb = '', first = '', second] = line.split(/\s+/, 3);
    switch (verb.toUpperCase()) {
      case 'HELO':
      case 'RSET':
        this.#reset();
        return OK;
      case 'EHLO': {
        this.#reset();
        const tls = this.#hasStartedTls ? [] : ['STARTTLS'];
        const offers = ['wavetank', 'PIPELINING', '8BITMIME', 'SMTPUTF8', ...tls].map(
          (each) => `250-${each}\r\n`,
        );
        return reply(`${offers.join('')}250 AUTH ${Object.keys(CHALLENGES).join(' ')}`);
      }
      case 'STARTTLS':
        // Simulated TLS does not encrypt, so the socket stays as it is.
        this.#reset();
        this.#hasStartedTls = true;
        return reply('220 2.0.0 Ready to start TLS');
      case 'AUTH': {
        const challenges = CHALLENGES[first.toUpperCase()];
        if (challenges === undefined) return reply('504 5.5.4 Unrecognized authentication type');
        return this.#logIn(challenges.slice(second === undefined ? 0 : 1));
      }
      case 'MAIL':
        if (this.#from !== undefined) return reply('503 5.5.1 The sender is given already');
        this.#from = addressIn(line, /^MAIL\s+FROM:/i);
        return this.#from === undefined ? reply('501 5.1.7 Bad sender address') : OK;
      case 'RCPT':
        return this.#addRecipient(addressIn(line, /^RCPT\s+TO:/i));
      case 'DATA':
        if (this.#to.length === 0) return reply('503 5.5.1 No valid recipients');
        this.#data = '';
        return reply('354 End the message with a dot');
      case 'NOOP':
        return OK;
      case 'QUIT':
        return { type: 'Close', text: '221 2.0.0 Bye' };
      default:
        return reply('502 5.5.2 Unknown command');
    }
  }

  #logIn([challenge, ...rest]: readonly string[]): SmtpEvent {
    this.#challenges = challenge === undefined ? undefined : rest;
    return reply(challenge === undefined ? LOGGED_IN : `334 ${challenge}`);
  }

  #addRecipient(address = ''): SmtpEvent {
    if (this.#from === undefined) return reply('503 5.5.1 Give the sender first');
    if (address === '') return reply('501 5.1.3 Bad recipient address');
    if (this.#to.length >= MAX_RECIPIENTS) return reply('452 4.5.3 Too many recipients');
    this.#to.push(address);
    return OK;
  }
}

function addressIn(line: string, start: RegExp): string | undefined {
  return start.test(line) ? /^\s*<([^<>]*)>/.exec(line.replace(start, ''))?.[1] : undefined;
}
