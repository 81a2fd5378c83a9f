/** The text of a bare Redis client, for programs that run in the simulator or against a real server. */

export const REDIS_CLIENT = String.raw`
import net from 'node:net';
/** Gives a function that sends a command. Its result is all that the server has sent since the last one. */
function connect() {
  const socket = net.connect(Number(process.env.PORT ?? 6379), process.env.HOST ?? 'redis').setEncoding('latin1').unref();
  let input = '';
  let wake;
  socket.on('data', (text) => ((input += text), wake?.()));
  /** The end of the reply that begins at a place; NaN while it is incomplete. */
  function endOf(at) {
    const line = input.indexOf('\r\n', at);
    if (Number.isNaN(at) || line < 0) return NaN;
    const size = Number(input.slice(at + 1, line));
    let end = line + 2;
    if (input[at] === '$' && size >= 0) return end + size + 2 <= input.length ? end + size + 2 : NaN;
    if ('*%~>'.includes(input[at])) for (let i = 0; i < size * (input[at] === '%' ? 2 : 1); i += 1) end = endOf(end);
    return end;
  }
  const isMessage = (at) => /^[*>]3\r\n\$7\r\nmessage/.test(input.slice(at));
  return async (...words) => {
    socket.ref().write('*' + words.length + '\r\n' + words.map((word) => '$' + String(word).length + '\r\n' + word + '\r\n').join(''), 'latin1');
    for (let at = 0; ; ) {
      const end = endOf(at);
      if (Number.isNaN(end)) await new Promise((resolve) => (wake = resolve));
      else if (isMessage(at)) at = end;
      else {
        const reply = input.slice(0, end);
        input = input.slice(end);
        socket.unref();
        return reply;
      }
    }
  };
}`;
