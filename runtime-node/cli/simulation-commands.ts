/** The subcommands that run the simulator, or read what it wrote. */

import type { Command } from 'commander';

import { checkCommand } from './check.js';
import { exploreCommand } from './explore.js';
import { mergeCommand } from './merge.js';
import { replayCommand } from './replay.js';
import { shrinkCommand } from './shrink.js';
import { simCommand } from './sim.js';
import { whyCommand } from './why.js';

export const SIMULATION_COMMANDS: readonly (() => Command)[] = [
  simCommand,
  mergeCommand,
  replayCommand,
  checkCommand,
  exploreCommand,
  shrinkCommand,
  whyCommand,
];
