import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { replace } from '../../../../runtime-node/tester/init/old-files.js';
import { readProject } from '../../../../runtime-node/tester/init/project.js';
import { CopiedSchema } from '../../../../runtime-node/tester/requests/recording/schema-file.js';
import { settle } from '../../../../runtime-node/tester/init/recording/settings.js';
import { textOfLines, type Line } from '../../../../runtime-node/tester/requests/format.js';
import { hider, revealed } from '../../../../runtime-node/adapter/support/private/private-values.js';
import { parseRequestFile } from '../../../../runtime-node/tester/requests/read.js';
import { sealed, UNEDITED } from '../../../../runtime-node/tester/requests/seal.js';
import { writeProject, type Files } from '../programs/projects.js';

const sign = (key: string, data: string, encoding: 'base64' | 'base64url') =>
  createHmac('sha256', key).update(data).digest(encoding).replace(/=$/, '');
const jwt = (key: string, claims: object) => {
  const data = `eyJhbGciOiJIUzI1NiJ9.${Buffer.from(JSON.stringify(claims)).toString('base64url')}`;
  return `${data}.${sign(key, data, 'base64url')}`;
};
const cookie = (key: string) => `sid=s%3Aabc.${encodeURIComponent(sign(key, 'abc', 'base64'))}`;

function recorded(
  files: Files,
  variables: Record<string, string>,
  lines: Line[],
  shell: Record<string, string> = {},
) {
  const folder = writeProject({
    'server.js': `use(${Object.keys({ ...shell, ...variables }).join()})`,
    '.gitignore': '.env*',
    ...files,
  });
  execFileSync('git', ['init', '--quiet'], { cwd: folder });
  const settled = settle(readProject(folder), { lines, addresses: {}, variables }, shell);
  const text = textOfLines('', settled.lines, settled.settings);
  return {
    ...settled,
    folder,
    text,
    read: () => parseRequestFile(text, join(folder, 'f')).sequences[0]?.requests[0],
  };
}

it('the origin of a value decides whether it is copied', () => {
  const { settings } = recorded(
    {
      '.env': 'COLOUR=dark green\nIS_OPEN=true',
      '.env.test': 'PEPPER=hot',
      'setup.js': "process.env.JWT_SECRET = 'of-tests'",
    },
    {
      COLOUR: 'dark green',
      IS_OPEN: 'true',
      PEPPER: 'hot',
      JWT_SECRET: 'of-tests',
      NODE_ENV: 'test',
      STORE: 'postgresql://a:b@c/d?schema=e&password=f',
    },
    [],
    { REGION: 'north', HOME: '/home' },
  );

  expect(settings).toEqual({
    env: { IS_OPEN: 'true', JWT_SECRET: 'of-tests' },
    envFrom: { COLOUR: '.env', PEPPER: '.env.test', REGION: '$' },
    tested: {
      stage: { NODE_ENV: 'test' },
      addresses: { STORE: 'postgresql://postgres:postgres@host:5432/postgres?schema=e' },
    },
  });
});

it('a private value and its signatures stay out of the file, and each reading takes the value of that time', () => {
  const requestOf = (word: string) => ({
    path: `/?w=${encodeURIComponent(word)}`,
    headers: {
      authorization: `Basic ${btoa(`ann:${word}`)}`,
      token: jwt(word, { word }),
      cookie: cookie(word),
    },
    body: { word },
  });
  const request = requestOf('open sesame!');
  const rows = [{ key: 'of-another-file' }];

  const { text, read, folder } = recorded(
    { '.env': 'DOOR=of-another-file', '.env.test': 'DOOR=open sesame!' },
    { DOOR: 'open sesame!' },
    [{ tables: { keys: { add: rows } } }, request],
  );

  for (const part of [
    'sesame',
    'another',
    ...Object.values(request.headers).map((value) => value.slice(-16)),
  ])
    expect(text).not.toContain(part);
  expect([read(), read()?.tables?.read()]).toMatchObject([request, [{ rows }]]);
  writeFileSync(join(folder, '.env.test'), 'DOOR=a new word');
  expect(read()).toMatchObject(requestOf('a new word'));
  writeFileSync(join(folder, '.env.test'), '');
  expect(read).toThrow('the tests took DOOR from .env.test, which lacks it here');
});

it('the parts of a private value stay out too', () => {
  const variables = {
    KEYS: 'first-key-1,second-key-2',
    HOOK: 'https://a.example/Path0Word?k=query0word',
    OWNER: 'Ann@Corp.example',
  };
  const body = ['second-key-2', '/Path0Word', 'query0word', 'ann@corp.example', jwt('first-key-1', {})];

  const { text, read } = recorded(
    {
      '.env': Object.entries(variables)
        .map((pair) => pair.join('='))
        .join('\n'),
    },
    variables,
    [{ path: '/', body }],
  );

  expect([body.filter((part) => text.includes(part)), read()?.body]).toEqual([[], body]);
});

it('a word of the shared code stays in a request, although a private variable has it', () => {
  const { text, settings } = recorded(
    { '.env': 'DOOR=password', 'routes.js': "post('/reset-password', DOOR)" },
    { DOOR: 'password' },
    [{ path: '/reset-password' }],
  );

  expect([text.includes('"/reset-password"'), settings.envFrom]).toEqual([true, { DOOR: '.env' }]);
});

it('a value that no file has is replaced, and its tokens are signed again', () => {
  const { text, settings, read } = recorded({}, { SIGNER: 'fromTheVault' }, [
    { path: '/', headers: { token: jwt('fromTheVault', {}) } },
  ]);

  expect(text).not.toContain('fromTheVault');
  expect(read()?.headers).toEqual({ token: jwt(settings.env?.['SIGNER'] ?? '', {}) });
});

it('the value that has signed the tokens wins over one that a test sets too late', () => {
  const files = { '.env.example': 'SIGNER=early', 'setup.js': "process.env.SIGNER = 'late'" };
  const envWith = (key: string) =>
    recorded(files, { SIGNER: 'late' }, [{ path: '/', headers: { token: jwt(key, {}) } }]).settings.env;

  expect([envWith('early'), envWith('late')]).toEqual([{ SIGNER: 'early' }, { SIGNER: 'late' }]);
});

it('a text with marks gives back the text', () => {
  const value = fc.string({
    unit: fc.constantFrom(...'aZ1 "\\{/+.é$&<'.split('')),
    minLength: 4,
    maxLength: 16,
  });
  const forms = [
    String,
    JSON.stringify,
    encodeURIComponent,
    btoa,
    cookie,
    (word: string) => jwt(word, { word }),
  ];
  fc.assert(
    fc.property(
      value,
      value,
      fc.array(fc.tuple(fc.boolean(), fc.constantFrom(...forms), fc.string())),
      (a, b, parts) => {
        const values = new Map(Object.entries({ A: a, B: b }));
        const text = parts.map(([isFirst, form, rest]) => `${form(isFirst ? a : b)} ${rest}`).join(' ');

        expect(revealed(hider(values, () => false)(text), values)).toBe(text);
      },
    ),
  );
});

it('the schema has no private value, and a note says so', () => {
  const sql =
    "CREATE TABLE shop (a text DEFAULT 'open-sesame');\nCREATE USER MAPPING FOR a SERVER b OPTIONS (\n    password 'sesame'\n);\n";
  const dump = {
    type: 'dump',
    schema: '',
    sql,
    major: 15,
    owner: 'a',
    mayCreate: false,
    roles: [],
    settings: ['app.key=long-sesame'],
    materialized: [],
  } as const;
  const database = { database: { user: 'a', name: 'b' }, definitions: [], dump, tables: new Map() };

  const schema = new CopiedSchema(
    database,
    dump,
    new Map(Object.entries({ DOOR: 'open-sesame', TITLE: 'shop' })),
  );

  expect(schema.text([])).toContain('CREATE TABLE shop');
  expect(schema.text([])).not.toContain('sesame');
  expect(schema.notes([])).toEqual([expect.stringMatching(/: app.key, DOOR$/)]);
});

it('replaced files keep each edit, and nothing else piles up', () => {
  const folder = writeProject({});
  const written = Array.from({ length: 5 }, (_, count) => sealed(`${UNEDITED}\n${count}`));
  const edited = `${written[0]} edited`;

  for (const text of ['mine', edited, 'mine', ...written]) replace(folder, { f: text });

  const kept = readdirSync(folder)
    .filter((name) => name.startsWith('f'))
    .map((name) => readFileSync(join(folder, name), 'utf8'));
  expect(kept.sort()).toEqual(['mine', edited, ...written.slice(-2)].sort());
});
