import { delimiter, dirname } from 'node:path';
import { afterAll, beforeAll, vi } from 'vitest';
import { describeServices } from '../runtime-node/tools/gallery/gallery-services.js';
import { needPostgres } from './programs.js';

beforeAll(() => void vi.stubEnv('PATH', `${dirname(needPostgres('15'))}${delimiter}${process.env['PATH']}`));
afterAll(() => void vi.unstubAllEnvs());

describeServices('Postgres');
