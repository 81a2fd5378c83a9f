/** Errors for files and links that the page cannot take. */

import type { Scenario } from '../scenario/scenario.js';
import { checkShape, describeProblem, type Problem, type Shape } from '../scenario/shape.js';
import { parseScenario } from '../scenario/schema.js';
import { systemsOf } from '../system/rules.js';
import type { AnySystem } from '../system/system.js';

export function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Validates a value against a shape. @throws Error that lists the first problems. */
export function requireShape(shape: Shape, value: unknown, path: string): void {
  const problems = checkShape(shape, value, path);
  if (problems.length > 0) throw errorOf(problems);
}

/** Validates a scenario for a system, and returns it. @throws Error that lists the first problems. */
export function requireScenario(json: unknown, system: AnySystem): Scenario {
  const parsed = parseScenario(json, systemsOf(system));
  if (!parsed.ok) throw errorOf(parsed.problems);
  return parsed.scenario;
}

function errorOf(problems: readonly Problem[]): Error {
  return new Error(problems.slice(0, 3).map(describeProblem).join('\n'));
}
