/** The report of a failure as text. Scripts read its lines `seed` and `broken`. */

import { HOUR_MS } from '../scenario/wording.js';
import type { FailureReport } from './report.js';
import { labelled, rowsText, describeMs } from './rows.js';
import { plotLines } from './spike-plot.js';

export function failureText(report: FailureReport, isVerbose: boolean = false): string {
  return reportText(report, 'broken', isVerbose);
}

export function reportText(report: FailureReport, heading: 'broken' | 'warning', isVerbose: boolean): string {
  const { seed, extra, property, atMs, size, shrinking, commands, verbose } = report;
  const { detail, conditions } = isVerbose ? verbose : report;
  return [
    ...labelled('seed', [
      extra === undefined
        ? String(seed)
        : `${seed} (in an extra run: --profile ${extra.profile} --seed ${extra.seed})`,
    ]),
    ...labelled(heading, [`${property}, at ${Math.ceil(atMs)} ms`, ...detail]),
    ...labelled('time', atMs < HOUR_MS ? [] : [describeMs(atMs)]),
    ...(shrinking === undefined
      ? labelled('run', [size])
      : labelled('shrunk', [
          `to ${size}, from ${shrinking.from}`,
          ...(shrinking.unfinished
            ? ['The budget for shrinking ran out, so some steps may play no part.']
            : []),
        ])),
    ...conditions,
    ...plotLines(report.plot),
    '',
    ...storyText(
      isVerbose && verbose.rows !== undefined
        ? { ...report, rows: verbose.rows, leftOut: verbose.leftOut ?? [] }
        : report,
    ),
    ...labelled('states', isVerbose ? verbose.states : []),
    ...commands.flatMap(({ label, command }) => labelled(label, [command])),
  ]
    .join('\n')
    .trimEnd();
}

export function storyText({ rows, leftOut, waits, hint = [] }: FailureReport): readonly string[] {
  return [
    ...rowsText(rows),
    '',
    ...labelled('left out', leftOut.length === 0 ? [] : [leftOut.join('; ')]),
    ...labelled('waits', waits),
    ...labelled('cause', hint.slice(0, 1)),
    ...labelled('remedy', hint.slice(1)),
  ];
}
