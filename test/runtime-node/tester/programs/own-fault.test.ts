import { describe, expect, it } from 'vitest';
import {
  imitation,
  withReplaced,
} from '../../../../runtime-node/tester/programs/node-internals/imitation.js';
import { withOwnVariables } from '../../../../runtime-node/tester/programs/node-internals/per-process.js';
import { takeOwnFault } from '../../../../runtime-node/tester/programs/own-fault.js';
import { asOwnFault, OWN_FAULT, ownFaultIn } from '../../../../runtime-node/adapter/support/own-fault.js';
import { runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();
const OURS = /^no verdict: this is a fault of Wavetank, not of your program\.\n/;
const HANDLE = `import net from 'node:net';
  process.on('uncaughtException', () => {}).on('unhandledRejection', () => {});
  const handle = net.createServer().listen(80).unref()._handle;`;
/** Node would never pass these arguments, so our code fails as it would with an incompatible Node. */
const MISTAKE = 'handle.writev(null, undefined)';
const TIMER = 'const timer = setTimeout(() => {}, 1); timer._onTimeout = 5;';

describe('a run has no verdict, although the program handles the error and may throw,', () => {
  it.each([
    ['if a handle lacks a method', 'try { handle.open(3); } catch {}', /internal TCP\.open, which Wavetank/],
    ['if a handle throws a TypeError', `try { ${MISTAKE}; } catch {}`, /TypeError[^]*stream-handle\.[jt]s/],
    [
      'if the program also formats stacks itself',
      `Error.prepareStackTrace = () => 'own'; try { ${MISTAKE}; } catch {}`,
      /stream-handle\.[jt]s/,
    ],
    ['if our code throws from the event loop', TIMER, /TypeError[^]*timers\.[jt]s/],
    ['if our code rejects a promise', `${TIMER} void (async () => timer.fire())(); timer.close();`, /timers/],
    [
      'if the program prints what our code has thrown',
      `${TIMER} try { timer.fire(); } catch (error) { console.log(error); } timer.close();`,
      /timers\.[jt]s/,
    ],
  ])('%s', async (_, code, detail) => {
    const a = await folder.program(`${HANDLE} ${code}`, { mayThrow: true });

    const error = await runWith({ a }).catch((thrown: Error) => thrown);

    expect(error).toMatchObject({ message: expect.stringMatching(OURS) });
    expect(ownFaultIn(error)).toBe(error);
    expect(error).toMatchObject({ message: expect.stringMatching(detail) });
    expect(await valuesOf({ a: await folder.program('note({ value: 1 })') })).toEqual([1]);
  });
});

it.each([
  'undefined.a',
  'missing()',
  'setTimeout("text")',
  'setTimeout(() => {}, 1n)',
  'note(5)',
  'fs.readFileSync(undefined)',
  'fs.readSync(-1, Buffer.alloc(1))',
  'net.connect({ port: -1 })',
  'net.Socket.prototype.write.call(undefined, "a")',
  'Object.defineProperty(undefined, "a", {})',
  'fs.stat(".", () => undefined.a)',
  'net.createServer(() => undefined.a).listen(80, () => net.connect(80))',
  'await fetch("no url")',
])("the error of %s is the program's", async (code) => {
  const a = await folder.program(`import fs from 'node:fs'; import net from 'node:net'; ${code}`);

  expect((await runWith({ a })).failure).toMatchObject({ property: 'no program throws' });
});

describe('an imitation', () => {
  const real = { limit: 7, pure: () => 'pure', outside: () => 'real', known: () => 'real' };
  const faultOf = (call: () => unknown): string | undefined => {
    expect(call).toThrow(OURS);
    return takeOwnFault()?.message;
  };

  it('passes on data and pure functions, and fails when another one is called', () => {
    const made = imitation('a', real, { known: () => 'ours', 'newer?': 1 }, /^pure$/) as typeof real;

    expect([made.limit, made.pure(), made.known(), 'newer' in made]).toEqual([7, 'pure', 'ours', false]);
    expect(faultOf(made.outside)).toContain('its internal a.outside');
  });

  it('fails at once for a name that Node does not have', () => {
    expect(faultOf(() => imitation('a', real, { gone: 1 }))).toContain('a has gone');
    expect(faultOf(() => withReplaced('a', real, { gone: 1 }))).toContain('a has gone');
    expect(faultOf(() => withOwnVariables('a', 'let b, c;', ['b']))).toContain('a declares b alone');
  });
});

it('knows a fault of Wavetank among the causes of an error, and not by its text', () => {
  const ours = asOwnFault('ours');
  const theirs = new Error(OWN_FAULT);
  theirs.cause = theirs;

  expect(ownFaultIn(new Error('cannot load', { cause: ours }))).toBe(ours);
  expect(ownFaultIn(theirs)).toBeUndefined();
});
