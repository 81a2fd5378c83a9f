/** The application in the simulator. Nodes and clients do not load this file. */

import { entitySystem } from 'wavetank';
import { parts, properties } from './bank.js';

export const system = entitySystem(parts, properties);
