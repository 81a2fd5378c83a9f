/** All messages between the actors of one node. They are plain data. */

import type { ToBackgroundWriter } from './to-background-writer.js';
import type { ToConsensus } from './to-consensus.js';
import type { ToCoordinator } from './to-coordinator.js';
import type { ToEntities } from './to-entities.js';
import type { ToGateway } from './to-gateway.js';
import type { ToHolds } from './to-holds.js';
import type { ToIdentity } from './to-identity.js';
import type { ToIntentResolver } from './to-intent-resolver.js';
import type { ToKeyValues } from './to-key-values.js';
import type { ToLocks } from './to-locks.js';
import type { ToMembership } from './to-membership.js';
import type { ToScripts } from './to-scripts.js';
import type { ToSequences } from './to-sequences.js';
import type { ToRanges } from './to-ranges.js';
import type { ToHosting } from './to-hosting.js';
import type { ToPlacement } from './to-placement.js';
import type { ToRouting } from './to-routing.js';
import type { ToThreads } from './to-threads.js';

export type ActorMessage =
  | ToGateway
  | ToConsensus
  | ToKeyValues
  | ToLocks
  | ToSequences
  | ToIntentResolver
  | ToHolds
  | ToBackgroundWriter
  | ToCoordinator
  | ToEntities
  | ToScripts
  | ToMembership
  | ToRanges
  | ToHosting
  | ToRouting
  | ToPlacement
  | ToIdentity
  | ToThreads;
