import { ExitCode } from '../../shared/exit-codes.js';
import type { TrialReport } from '../../../tester/init/report.js';

/** The files exist, but a sweep of them would test nothing. That has the exit code of the verdict `unknown`. */
export function setExitCode(trial: TrialReport | undefined): void {
  if (trial?.result === 'fails') process.exitCode = ExitCode.unknownOutcome;
}
