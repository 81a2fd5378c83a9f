import { test } from 'node:test';
import { check } from 'wavetank/test';
import { system } from './wavetank.system.mjs';

// `wavetank init --record` runs all tests, and needs only the others.
const simulated = process.env.WAVETANK_RECORDING ? test.skip : test;
simulated('the service survives faults', () => check(system, { seeds: 20 }));
