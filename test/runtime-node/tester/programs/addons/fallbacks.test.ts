/** The addon here is an empty file. So a run fails if the simulator tries to load it, and says why. */

import { describe, expect, it } from 'vitest';
import { failureOf, said, type Files } from '../projects.js';

const project = (outer: string, inner = `module.exports = require('./fast.node');`): Files => ({
  'main.cjs': `try { say(require('outer').kind); } catch ({ code }) { say(code); }`,
  'node_modules/outer/index.js': outer,
  'node_modules/inner/index.js': inner,
  'node_modules/inner/fast.node': '',
});
const SEARCHING = `function find() { for (const name of ['./other.node', './fast.node']) try { return require(name); } catch {} }
  module.exports = find(); if (!module.exports) throw new Error('no build');`;

describe('a package runs without an addon', () => {
  it.each([
    [
      'that it asks another package for',
      `try { require('inner'); } catch { exports.kind = 'slow'; }`,
      undefined,
    ],
    [
      'for which another package has searched',
      `try { require('inner'); } catch { exports.kind = 'slow'; }`,
      SEARCHING,
    ],
    [
      'if only its functions throw',
      `try { require('inner'); } catch {}\r\nexports.kind = 'slow'; exports.f = () => { throw 1; };`,
      undefined,
    ],
    [
      'if it catches a rejection',
      `(async () => require('inner'))().catch(() => {}); exports.kind = 'slow';`,
      undefined,
    ],
  ])('%s', async (_, outer, inner) => {
    expect(await said(project(outer, inner))).toEqual(['slow']);
  });
});

describe('an addon is loaded', () => {
  it.each([
    ['if no package catches the error', `require('inner');`, undefined],
    [
      'if a package throws it again',
      `try { require('inner'); } catch (error) { if (error.code !== 'MODULE_NOT_FOUND') throw error; }`,
      undefined,
    ],
    ['if a package throws after its search', `require('inner');`, SEARCHING],
  ])('%s', async (_, outer, inner) => {
    expect(await failureOf(project(outer, inner))).toMatch(
      /fast.node of inner is not simulated.*(it is no shared object|only on Linux)/,
    );
  });
});
