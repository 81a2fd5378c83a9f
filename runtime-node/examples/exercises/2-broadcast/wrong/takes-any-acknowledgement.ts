/** An acknowledgement counts for all values, also for those that came after its message had left. */

import { machineOf, peer } from '../reference.js';

export const machine = machineOf({
  ...peer,
  receive: (state, message, context) =>
    peer.receive?.(
      state,
      message.type === 'Ack' ? { ...message, upTo: state.values.length } : message,
      context,
    ),
});

export const fails = { stage: 'partitions', property: 'no acknowledged value is lost' };
