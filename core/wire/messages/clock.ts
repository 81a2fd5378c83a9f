/** What a node says of its wall clock, beside what else it says. */

import type { ClockReading } from '../../clock/cluster-time.js';
import { unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { explicitUnsigned } from '../schema/optional.js';

export const CLOCK = message<ClockReading>('Clock', { wall: unsigned(1), estimate: explicitUnsigned(2) });
