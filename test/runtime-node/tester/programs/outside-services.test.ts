import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  defineProcesses,
  httpService,
  mailServer,
  type HttpServiceOptions,
  type Program,
} from '../../../../runtime-node/processes/index.js';
import { matchRoute, parseRoute } from '../../../../runtime-node/tester/programs/outside/routes.js';
import { SmtpSession, type SmtpEvent } from '../../../../runtime-node/tester/programs/outside/smtp.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { Fault, ServiceFaultKind } from '../../../../sim/scenario/fault.js';
import { parseScenario } from '../../../../sim/index.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { systemsOf } from '../../../../sim/system/rules.js';
import { runSystem } from '../../../../sim/system/run.js';
import { useFolder } from './support.js';

const folder = useFolder();

/** The program notes values, and the stand-in has the name `outside`. */
async function run(text: string, outside: Program, kind?: ServiceFaultKind) {
  const values: unknown[] = [];
  const got: unknown[] = [];
  const system = defineProcesses({
    name: 'test',
    processes: { app: await folder.program(`await sleep(100); ${text}`), outside },
    watch: () => ({
      note: (fact) => void values.push(fact['value']),
      mailReceived: (mail) => void got.push(mail),
      requestReceived: (request) => void got.push(request),
    }),
  });
  const faults: Fault[] =
    kind === undefined ? [] : [{ type: 'ServiceFault', kind, atMs: 50, untilMs: 2_000, target: { node: 2 } }];
  const { failure } = await inOwnTask(() =>
    runSystem(system, { ...chooseProfile(system, 'calm').storm(1), faults }),
  );
  return { failure: failure?.detail, values, got };
}

describe('httpService', () => {
  it('answers by the first route that matches, and tells what it got', async () => {
    const service = httpService({
      answers: {
        'GET /rates': { body: { usd: 1 }, headers: { 'x-a': 'b' } },
        'post /users/:id': ({ params, number }, state) => ({
          status: 201,
          body: `${params['id']} ${number} ${(state['first'] ??= number) as number}`,
        }),
        '*': { status: 404, delayMs: 5_000 },
      },
    });

    const { values, got } = await run(
      `const post = (body, type) => ({ method: 'POST', body, headers: { 'content-type': type } });
      for (const [path, init] of [['rates?a=1&a=2'], ['users/J%C3%BC', post('{"n":1}', 'application/json')],
        ['users/b', post('n=1+2', 'application/x-www-form-urlencoded')], ['users/b/c', post('{', 'application/json')]]) {
        const [startMs, answer] = [Date.now(), await fetch('https://outside/' + path, init)];
        note({ value: [answer.status, await answer.text(), answer.headers.get('x-a'), Date.now() - startMs >= 5000] });
      }`,
      service,
    );

    expect(values).toEqual([
      [200, '{"usd":1}', 'b', false],
      [201, 'Jü 2 2', null, false],
      [201, 'b 3 2', null, false],
      [404, '', null, true],
    ]);
    expect(got).toMatchObject([
      { process: 'outside', route: 'GET /rates', path: '/rates', query: { a: ['1', '2'] }, body: '' },
      { method: 'POST', params: { id: 'Jü' }, body: { n: 1 } },
      { body: { n: '1 2' } },
      { route: '*', number: 4, body: '{' },
    ]);
  });

  it.each([
    ['error', [503, false], 1],
    ['late answer', [200, true], 2],
    ['lost answer', ['ECONNRESET', false], 2],
  ] as const)('has the fault "%s" only while it lasts', async (kind, first, carriedOut) => {
    const { values, got } = await run(
      `const ask = () => fetch('http://outside/').then(({ status }) => status, ({ cause }) => cause.code);
      note({ value: [await ask(), performance.now() >= 2000] });
      await sleep(2000);
      note({ value: await ask() });`,
      httpService({ answers: { '/': {} } }),
      kind,
    );

    expect(values).toEqual([first, 200]);
    expect(got).toHaveLength(carriedOut);
  });

  const ofTest = { id: 1 };

  it.each<[HttpServiceOptions['answers'], string, string]>([
    [{ 'GET /b': {} }, "''", "got POST /a, but its `answers` have only GET /b. Add 'POST /a'"],
    [{ '/a': () => ({ body: ofTest }) }, "''", 'ofTest is not defined. It cannot use variables'],
    [{ '/a': () => ({ id: 1 }) as object }, "''", 'an answer has no field "id"'],
    [{ '/a': {} }, 'Buffer.alloc((16 << 20) + 1)', 'a body of at most 16777216 bytes'],
  ])('fails the run where it cannot answer: %j', async (answers, body, cause) => {
    const text = `await fetch('http://outside/a', { method: 'POST', body: ${body} }).catch(() => {});`;

    expect((await run(text, httpService({ answers }))).failure).toContain(cause);
  });

  it.each([
    [{}, 'give it answers by route'],
    [{ answer: {} }, 'there is no option "answer"'],
    [{ answers: { '/': {} }, faults: ['kill'] }, 'a list of: error, late answer'],
    [{ answers: { '/': {} }, ports: [] }, 'a list of ports'],
    [{ answers: { 'GET https://a/b': {} } }, 'without a host or a query'],
    [{ answers: { '/a?b=1': {} } }, 'without a host or a query'],
    [{ answers: { 'PUSH /a': {} } }, 'no method of HTTP'],
    [{ answers: { '/a/{id}': {} } }, 'write ":name"'],
    [{ answers: { '*': {}, 'GET /a': {} } }, '"*" comes before it'],
    [{ answers: { 'GET /a/:id': {}, '/a/b': {}, 'GET /a/c': {} } }, '"GET /a/c"]: it would never answer'],
    [{ answers: { '/': 'text' } }, 'must be like { status: 200'],
    [{ answers: { '/': { status: 'paid' } } }, 'Put the data into `body`'],
    [{ answers: { '/': { headers: new Headers() } } }, 'headers must be a plain object'],
    [{ answers: { '/': { headers: { a: 'b\n' } } } }, 'Invalid character in header'],
    [{ answers: { '/': { body: Buffer.from('a') } } }, 'must be a text or plain data'],
    [{ answers: { '/': { body: { id: () => 1 } } } }, 'make the whole answer a function'],
  ])('refuses %j', (options, cause) => {
    expect(() => httpService(options as HttpServiceOptions)).toThrow(cause);
  });

  it('gives any route a meaning or a reason, and matches any path', () => {
    const text = fc.string({ unit: fc.constantFrom('/', ':', '*', 'a', '%', '%2F', ' ', 'GET ', '?', '{') });

    fc.assert(
      fc.property(text, text, (key, path) => {
        const route = parseRoute(key);
        if (typeof route === 'string') return;
        matchRoute(route, 'GET', path);
        expect(matchRoute(route, 'GET', `/${route.parts.join('/')}`)).toBeDefined();
      }),
    );
  });
});

describe('mailServer', () => {
  const MAIL = [
    'Subject: =?UTF-8?Q?Gr=C3=BC=C3=9Fe?=',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: quoted-printable',
    '',
    '..a=3Db',
    '.',
  ].join('\r\n');
  const LINES = [
    'AUTH LOGIN',
    'dQ==',
    'cA==',
    'MAIL FROM:<a@b> SIZE=1',
    'RCPT TO:<c@d>',
    'rcpt to: <e@f>',
    'DATA',
  ];
  const CLIENT = `import { once } from 'node:events'; import net from 'node:net'; import tls from 'node:tls';
    let socket = net.connect(587, 'outside');
    const hear = () => once(socket, 'data').then(([data]) => String(data).slice(0, 3), ({ code }) => code);
    const say = (line) => (socket.write(line + '\\r\\n'), hear());
    await hear(); await say('EHLO app'); await say('STARTTLS');
    await once((socket = tls.connect({ socket, servername: 'outside' })), 'secureConnect');
    for (const line of ${JSON.stringify(LINES)}) await say(line);
    note({ value: [await say(${JSON.stringify(MAIL)}), performance.now() >= 2000] });
    socket.destroy();`;

  it('takes a mail after STARTTLS and a login, and decodes it', async () => {
    const { values, got } = await run(CLIENT, mailServer());

    expect(values).toEqual([['250', false]]);
    expect(got).toMatchObject([
      { from: 'a@b', to: ['c@d', 'e@f'], subject: 'Grüße', text: '.a=b\n', html: '' },
    ]);
  });

  it.each([
    ['error', ['451', false], 0],
    ['late answer', ['250', true], 1],
    ['lost answer', ['ECONNRESET', false], 1],
  ] as const)('has the fault "%s"', async (kind, answer, accepted) => {
    const { values, got } = await run(CLIENT, mailServer(), kind);

    expect(values).toEqual([answer]);
    expect(got).toHaveLength(accepted);
  });

  function eventsOf(pieces: readonly string[], maxBytes = 100_000): SmtpEvent[] {
    const session = new SmtpSession(maxBytes);
    const events: SmtpEvent[] = [];
    for (const piece of pieces) {
      session.push(piece);
      for (let event = session.next(); event !== undefined; event = session.next())
        if (events.push(event) && event.type === 'TooLarge') return events;
    }
    return events;
  }

  it('reads any input alike, however it is split', () => {
    const line = fc.oneof(
      fc.constantFrom(...LINES, MAIL, '.', 'RSET', 'AUTH PLAIN', 'AUTH constructor'),
      fc.string(),
    );

    fc.assert(
      fc.property(fc.array(line, { size: 'medium' }), (lines) => {
        const text = lines.map((each) => `${each}\r\n`).join('');
        const events = eventsOf([text]);

        expect(eventsOf(text.split(''))).toEqual(events);
        expect(events.filter((event) => event.type === 'Message' && event.envelope.to.length === 0)).toEqual(
          [],
        );
      }),
    );
  });

  it('bounds a line, a mail and its recipients', () => {
    const start = 'MAIL FROM:<>\r\nRCPT TO:<a>\r\n';

    expect(eventsOf(['a'.repeat(101)], 100)).toEqual([{ type: 'TooLarge' }]);
    expect(eventsOf([`${start}DATA\r\n`, 'a\r\n'.repeat(34)], 100).at(-1)).toEqual({ type: 'TooLarge' });
    expect(eventsOf([start, 'RCPT TO:<a>\r\n'.repeat(1_000)]).slice(-2)).toMatchObject([
      { text: '250 2.0.0 OK' },
      { text: '452 4.5.3 Too many recipients' },
    ]);
  });
});

describe('a sweep', () => {
  const systemWith = async (outside: Program) =>
    defineProcesses({ name: 'test', processes: { app: await folder.program(''), outside } });
  const kindsIn = (faults: readonly Fault[]) =>
    faults.flatMap((fault) => (fault.type === 'ServiceFault' ? fault.kind : []));

  it.each([
    [undefined, ['error', 'late answer', 'lost answer']],
    [['error'], ['error']],
    [[], []],
  ] as const)('draws the faults that a stand-in allows: %j', async (faults, kinds) => {
    const system = await systemWith(mailServer(faults && { faults }));

    const scenarios = Array.from({ length: 14 }, (_, seed) => system.storm(seed + 1));

    expect([...new Set(scenarios.flatMap(({ faults }) => kindsIn(faults)))].sort()).toEqual(kinds);
    expect(scenarios.filter((scenario) => !parseScenario(scenario, systemsOf(system)).ok)).toEqual([]);
  });

  it('refuses a scenario that aims such a fault at another host', async () => {
    const system = await systemWith(mailServer());
    const fault = { type: 'ServiceFault', kind: 'error', atMs: 1, untilMs: 2, target: { node: 1 } };
    const scenario = { ...system.storm(1), faults: [fault] };

    expect(parseScenario(scenario, systemsOf(system))).toMatchObject({ problems: [{ expected: '2' }] });
    expect(parseScenario(scenario, systemsOf({ name: 'test' }))).toMatchObject({
      problems: [{ path: 'faults[0].type' }],
    });
  });
});
