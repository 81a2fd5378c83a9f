import { createHmac } from 'node:crypto';
import { inspect } from 'node:util';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { KnownValues } from '../../../../runtime-node/adapter/support/private/known-values.js';

const KEY = 'Zq7rT2mX9pLw4VbK8sNd';

function knowing(values: Record<string, string>): KnownValues {
  const known = new KnownValues();
  known.add(Object.entries(values), 'private');
  return known;
}

/** The longest piece of the secret that the text has outside its marks. */
function longestPiece(secret: string, text: string): number {
  const plain = text.replace(/<private[^>]*>/g, ' ');
  let longest = 0;
  for (let from = 0; from < secret.length; from += 1)
    while (from + longest < secret.length && plain.includes(secret.slice(from, from + longest + 1)))
      longest += 1;
  return longest;
}

it.each([
  ['as it is', KEY],
  ['in hexadecimal', Buffer.from(KEY).toString('hex')],
  ['in a Basic login', btoa(`ann:${KEY}`).slice(8)],
])('a value %s is hidden wherever it is cut', (_, secret) => {
  const known = knowing({ KEY });

  for (let cut = 0; cut <= secret.length; cut += 1)
    for (const text of [
      `"x: ${secret.slice(0, cut)}"`,
      `x: ${secret.slice(0, cut)}…`,
      `"${secret.slice(cut)} y"`,
      `to server: ${secret.slice(cut)}`,
    ]) {
      const hidden = known.hide(text);

      expect(longestPiece(secret, hidden), hidden).toBeLessThan(secret === KEY ? 4 : 10);
      expect(known.reveal(hidden)).toBe(text);
    }
});

const WITH_SIGNS = 'hs/N4v+Qe92"Bc7Uj$Wm61xPa=';
const inJson = (text: string, depth: number): string =>
  depth === 0 ? text : inJson(JSON.stringify(text).slice(1, -1), depth - 1);

it.each([WITH_SIGNS, 'k3$Tz"8u\\Lq!5"Vr#2m', 'Xw4$k9TbQ2mZ7a!Hy6\nRd3&p'])(
  'the value %j is hidden wherever it is cut, at any depth of JSON',
  (secret) => {
    const known = knowing({ SECRET: secret });
    const forms = [0, 1, 2, 3, 5].map((depth) => inJson(secret, depth));

    for (const form of [...forms, inspect(inJson(secret, 1)).slice(1, -1)])
      for (let cut = 0; cut <= form.length; cut += 1)
        for (const text of [`x: ${form.slice(0, cut)}…`, `…${form.slice(cut)} y`]) {
          const hidden = known.hide(text);

          const rest = hidden.replace(/<private[^>]*>|\\|^x: | y$|…/g, '');
          expect(rest, hidden).toMatch(/^(?:.{0,3}|\W*[A-Za-z]?\W*)$/s);
          expect(known.reveal(hidden)).toBe(text);
        }
  },
);

it('a cut value is hidden around another value that it contains', () => {
  const known = knowing({ INNER: 'p4$Zr!8k', OUTER: 'u7!p4$Zr!8k#Qm2$Lx9!w' });

  expect(known.hide('u7!p4$Zr!8k#Qm2$L…')).toMatch(/^(<private[^>]*>)+…$/);
});

it('a cut value is hidden within the mark of encoded text', () => {
  const known = knowing({ SECRET: WITH_SIGNS });
  const text = `Basic ${btoa(`ann:${WITH_SIGNS}`).slice(0, 32)}…`;

  const hidden = known.hide(text);

  const [, encoded = ''] = /<private-base64:([\w-]+)>/.exec(hidden) ?? [];
  expect(Buffer.from(encoded, 'base64url').toString()).toMatch(/^ann:(<private[^>]*>)+$/);
  expect(known.reveal(hidden)).toBe(text);
});

it('a value of the shell turns up at any depth of JSON', () => {
  const known = new KnownValues();
  known.noteShell({ SECRET: WITH_SIGNS });

  expect(known.notice(inJson(WITH_SIGNS, 4))).toBe(true);
});

it('a signature is hidden when the network cuts its token', () => {
  const data = `eyJhbGciOiJIUzI1NiJ9.${Buffer.from('{"sub":"ann"}').toString('base64url')}`;
  const signature = createHmac('sha256', KEY).update(data).digest('base64url');
  const request = `Bearer ${data}.${signature}\r\n`;
  const known = knowing({ KEY });
  known.noteCut(request);

  for (let cut = 1; cut < request.length; cut += 1)
    for (const text of [request.slice(0, cut), request.slice(cut)]) {
      const hidden = known.hide(text);

      expect(longestPiece(signature, hidden), hidden).toBeLessThan(7);
      expect(knowing({ KEY }).reveal(hidden)).toBe(text);
    }
});

it('filling in the marks gives the text again', () => {
  const forms = (value: string) => [
    value,
    JSON.stringify(value),
    encodeURIComponent(value),
    inJson(value, 3),
    Buffer.from(`a${value}`).toString('base64'),
  ];
  const piece = fc.tuple(fc.nat(4), fc.nat(12), fc.nat(60), fc.constantFrom('', ' ', '"', '…', 'x', '\n'));

  fc.assert(
    fc.property(fc.string({ minLength: 4, maxLength: 40, size: 'max' }), fc.array(piece), (value, pieces) => {
      const known = knowing({ VALUE: value });
      const text = pieces
        .map(([form, from, to, gap]) => `${forms(value)[form]?.slice(from, to)}${gap}`)
        .join('');

      expect(known.reveal(known.hide(text))).toBe(text);
    }),
  );
});

it('ordinary and published values stay, unless a request file has marks for them', () => {
  const known = knowing({
    LEVEL: 'debug',
    PORT: '3000',
    HOST: '127.0.0.1',
    API: 'https://api.example.com',
    NAME: 'my-shop-2',
  });
  known.publish('package.json', '{ "name": "my-shop-2" }');
  const text = 'debug 3000 127.0.0.1 https://api.example.com my-shop-2 hunter';

  expect(known.hide(text)).toBe(text);
  known.add([['PASSWORD', 'hunter']], 'marked');
  expect(known.hide(text)).toBe(text.replace('hunter', '<private:PASSWORD>'));
});

it('a mark does not depend on the other systems of its process', () => {
  const both = knowing({ KEY: 'another-key-1234' });
  both.add([['KEY', KEY]], 'private');

  expect(knowing({ KEY }).reveal(both.hide(KEY))).toBe(KEY);
});

it.each([
  ['as it is', `Bearer ${KEY}`],
  ['shortened', `Bearer ${KEY.slice(0, 17)}…`],
  ['in a Basic login', btoa(`ann:${KEY}`)],
  ['as bytes', inspect(Buffer.from(KEY))],
  [
    'as the key of a token',
    `eyJhbGc.eyJzdWI.${createHmac('sha256', KEY).update('eyJhbGc.eyJzdWI').digest('base64url')}`,
  ],
])('a value of the shell is private once it turns up %s', (_, text) => {
  const [known, later] = [new KnownValues(), new KnownValues()];
  for (const each of [known, later]) each.noteShell({ KEY });

  expect(known.notice('something else')).toBe(false);
  expect(known.notice(text)).toBe(true);
  expect(known.hide(text)).toContain('<private');
  expect(later.reveal(known.hide(text))).toBe(text);
});

it('paths, standard variables, seeds and the words of the code are no secrets of the shell', () => {
  const env = {
    HOME: process.cwd(),
    LANG: 'en_US.UTF-8',
    RUN: '1234567890',
    NODE: 'node-1',
    APP: 'my-own-shop',
  };
  const known = new KnownValues();
  known.noteShell({ ...env, OTHER: 'postgres://ann@db.example.com/shop' });
  known.shell.noteCode('system.js', () => "name: 'my-own-shop'");

  expect(known.notice(`${Object.values(env).join(' ')} postgres://ann@db/shop`)).toBe(false);
});

const LISTS: Readonly<Record<string, (bytes: Buffer) => string>> = {
  'a Buffer': (bytes) => inspect({ bytes }),
  'a Uint8Array': (bytes) => inspect({ bytes: new Uint8Array(bytes) }),
  'the JSON of a Buffer': (bytes) => JSON.stringify(bytes),
  'indented JSON within JSON': (bytes) => JSON.stringify(JSON.stringify(bytes, null, 2)),
  'the JSON of a Uint8Array': (bytes) => JSON.stringify(new Uint8Array(bytes)),
};

it.each(Object.entries(LISTS))(
  'the bytes of a value are hidden in %s, also where Node cuts it',
  (_, show) => {
    const known = knowing({ KEY });
    const ofKey = new Set([...Buffer.from(KEY)].flatMap((byte) => [String(byte), byte.toString(16)]));

    for (const before of [0, 3, 40, 90]) {
      const text = show(Buffer.concat([Buffer.alloc(before), Buffer.from(KEY)]));
      const hidden = known.hide(text);

      const rest = hidden.replace(/<private[^>]*>|"\d+":|\(\d+\)|\d+ more/g, ' ').split(/\W+/);
      expect(
        rest.filter((word) => ofKey.has(word)),
        hidden,
      ).toEqual([]);
      expect(known.reveal(hidden)).toBe(text);
    }
  },
);

it('filling in the marks gives any list of bytes again', () => {
  const secret = fc.uint8Array({ minLength: 12, maxLength: 60 });
  const encoding = fc.constantFrom<BufferEncoding>('hex', 'base64', 'base64url');

  fc.assert(
    fc.property(
      secret,
      encoding,
      fc.uint8Array(),
      fc.constantFrom(...Object.values(LISTS)),
      (key, as, other, show) => {
        const known = knowing({ KEY: Buffer.from(key).toString(as) });
        const text = show(Buffer.concat([other, key, other]));

        expect(known.hide(text)).toContain('<private:KEY');
        expect(known.reveal(known.hide(text))).toBe(text);
      },
    ),
  );
});
