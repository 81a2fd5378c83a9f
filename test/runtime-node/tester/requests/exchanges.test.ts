import fc from 'fast-check';
import { expect, it } from 'vitest';
import { linkedRequests, type Exchange } from '../../../../runtime-node/tester/requests/exchanges.js';
import { fillLinks, type Answer } from '../../../../runtime-node/tester/requests/links.js';

type Headers = Readonly<Record<string, readonly string[]>>;

const post = (path: string, body = '', type = 'application/json'): Exchange => ({
  method: 'POST',
  path,
  headers: { 'content-type': type },
  body: Buffer.from(body),
});
const answered = (path: string, text: string, headers: Headers = {}): Exchange => ({
  ...post(path),
  answer: { status: 200, headers, body: Buffer.from(text) },
});

/** The path and the body of the second request, if the first one now gets another answer. */
function replayed(first: Exchange, second: Exchange, now: Answer): string {
  const [, line = expect.unreachable()] = linkedRequests([first, second]);
  const { path, body } = fillLinks({ ...line, method: 'POST' }, [{ name: 'r1', ...now }]);
  return `${path} ${body}`.trim();
}

it.each([
  '<input type="hidden" name="_csrf" value="old+token&#x3D;">',
  `<input type=hidden name=t value=other><INPUT title="a>b" value='old&#43;token=' name=t TYPE=Hidden />`,
  '<meta name="csrf-token" content="old+token=">',
  '<script>window.csrfToken = "old+token=";</script>',
])('the token of the page %s is linked', (page) => {
  const again = (request: Exchange): string =>
    replayed(answered('/', page), request, { text: page.replace('old', 'new') });

  expect(again(post('/', 't=old%2Btoken%3D', 'application/x-www-form-urlencoded'))).toBe(
    '/ t=new%2Btoken%3D',
  );
  expect(again(post('/', '--b\r\n\r\nold+token=\r\n--b--', 'multipart/form-data'))).toContain('new+token=');
});

it.each([
  ['set-cookie', 'XSRF=old-token%3D', 'XSRF=new-token', '/?t=old-token%3D', '/?t=new-token'],
  ['location', 'http://a/drafts/1/edit', '/drafts/9/edit', '/drafts/1/pages/1', '/drafts/9/pages/1'],
  ['location', '/back?state=old-state', '/back?state=new', '/go?state=old-state', '/go?state=new'],
  ['location', '/v1/dashboard', '/auth/login', '/v1/dashboard/a', '/v1/dashboard/a'],
])('only the generated parts of %s: %s are linked', (name, then, now, path, expected) => {
  expect(replayed(answered('/', '', { [name]: [then] }), post(path), { headers: { [name]: [now] } })).toBe(
    expected,
  );
});

it.each([
  ['/users', '{"id":1}', '/products/1 {"productId":1,"authorId":9,"id":1}'],
  ['/auth/sign-up', '{"id":1}', '/users/9'],
  ['/events/5/tickets', '{"id":1}', '/events/1/tickets/9'],
  ['/orders', '{"id":5,"userId":1,"items":[{"id":1}]}', '/orders/1/items/9 {"user_id":9}'],
  [
    '/v2/categories?a=b',
    '{"data":{"items":[{"id":1}]}}',
    '/categories/edit/9 {"categoryIds":[9],"parentId":9}',
  ],
  ['/addresses', '{"id":1}', '/orders/edit/1 {"billingAddressId":9}'],
  ['/accounts', '{"id":1}', '/transfers {"from":9,"amount":1}'],
  ['/graphql', '{"data":{"createPost":{"id":1}}}', '/graphql {"id":9,"postId":9,"tagId":1}'],
  ['/trpc/post.create', '{"result":{"data":{"id":1}}}', '/trpc/post.publish {"id":9}'],
  ['/payments', '{"id":1}', '/webhooks {"payment":9,"payments":1,"minPayment":1,"cents":1}'],
  ['/ratings', '{"id":1}', '/ratings/9 {"rating":1}'],
  ['/folders', '{"id":1}', '/folders/2 {"parent":9}'],
  ['/users', '{"id":1}', '/folders/2 {"parent":1}'],
  ['/seats', '{"id":1,"code":1}', '/seats {"number":1,"code":9}'],
  ['/checkout', '{"id":5001}', '/orders/5009'],
])('if %s answers %s with 9 in place of 1, the next request is %s', (first, text, expected) => {
  const [path = '', body] = expected.replaceAll('9', '1').split(' ');

  expect(replayed(answered(first, text), post(path, body), { text: text.replaceAll('1', '9') })).toBe(
    expected,
  );
});

it('with the same answer, whatever its page and headers, a request stays the same', () => {
  const unit = fc.constantFrom(
    '<input type=hidden ',
    ' name=',
    ' value=',
    'token-123',
    '&#999999;',
    ...'"\'>/?=%.|}a'.split(''),
  );
  const property = fc.property(fc.string({ unit }), fc.string({ unit }), (name, rest) => {
    const text = `<input type=hidden name="${name}" value=token-123>${rest}`;
    const headers = { location: [rest], 'set-cookie': [`${name}=${rest}`] };

    expect(replayed(answered('/', text, headers), post('/token-123'), { text, headers })).toBe('/token-123');
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

it('a plain word in a path is linked only as a thing of the kind before it', () => {
  const again = (path: string): string =>
    replayed(answered('/groups', '{"key":"roles"}'), post(path), { text: '{"key":"new"}' });

  expect([again('/roles'), again('/groups/roles')]).toEqual(['/roles', '/groups/new']);
});

it.each([
  [['/transfers {"from":2}'], 1],
  [['/transfers {"to":1}', '/notes'], 1],
  [['/accounts', '/transfers {"from":1}'], '{{r1.body.id|1}}'],
])('after %j, which each make an id 1, a transfer is from %s', (before, from) => {
  const exchanges = [...before, '/transfers {"from":1}'].map((line) => {
    const [path = '', body = ''] = line.split(' ');
    return { ...answered(path, '{"id":1}'), body: Buffer.from(body) };
  });

  expect(linkedRequests(exchanges).at(-1)?.body).toEqual({ from });
});

it('an id is linked to the request that made it, and not to one that repeats it', () => {
  const lines = linkedRequests(
    ['/folders', '/folders/1', '/folders/1'].map((path) => answered(path, '{"id":1}')),
  );

  expect(lines[2]?.path).toBe('/folders/{{r1.body.id|"1"}}');
});
