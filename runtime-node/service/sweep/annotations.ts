/** The findings of a sweep at their source lines: as workflow commands of GitHub Actions, and as SARIF 2.1.0. */

import { existsSync } from 'node:fs';
import { relative, sep } from 'node:path';
import { findingsOfComparison } from '../../../sim/sweep/comparison-summary.js';
import { groupsOf } from '../../../sim/sweep/groups.js';
import { type SweepReport } from '../../../sim/sweep/report.js';
import { verdictOf } from '../../../sim/sweep/verdict.js';
import { keyOf } from '../../../sim/system/accept.js';
import type { Findings } from './findings.js';

export interface Annotation {
  readonly level: 'error' | 'warning';
  readonly property: string;
  readonly name: string;
  /** It has no rows and no bodies, because others may see it. */
  readonly text: string;
  /** From the root of the repository. */
  readonly file: string;
  readonly line: number;
}

/** A finding without a source line is put at the top of the system file. */
export function annotationsOf(
  report: SweepReport,
  findings: Pick<Findings, 'told' | 'again'>,
  systemFile: string,
  root: string,
): readonly Annotation[] {
  function locate(source = ''): Pick<Annotation, 'file' | 'line'> {
    const [, file = '', line] = /^(.+):(\d+)$/.exec(source) ?? [];
    const isKnown = existsSync(file);
    return {
      file: relative(root, isKnown ? file : systemFile).replaceAll(sep, '/'),
      line: isKnown ? Number(line) : 1,
    };
  }
  const compared = findingsOfComparison(report.comparison);
  const failures = groupsOf(report)
    .filter(({ first }) => first.verdict === 'invalid')
    .map(({ key, first }): Annotation => {
      const found = compared.find(({ name, level }) => name === key && level === 'fails');
      const hint = findings.told().find(({ failure }) => keyOf(failure) === key)?.report.hint ?? [];
      const headline = found === undefined ? key : `${found.routes.join(', ')}: ${found.text}`;
      return {
        level: 'error',
        property: first.property,
        name: key,
        text: [headline, ...hint, findings.again(first)].join('\n'),
        ...locate(found?.source ?? first.place),
      };
    });
  const warnings = compared
    .filter(({ level }) => level === 'warning')
    .map(({ property, name, routes, text, source, again = [] }): Annotation => ({
      level: 'warning',
      property,
      name,
      text: [`${routes.join(', ')}: ${text}`, again].flat().join('\n'),
      ...locate(source),
    }));
  return [...failures, ...warnings];
}

/** GitHub shows this many errors of a step, and as many warnings. */
const MAX_SHOWN = 10;

export function workflowCommands(all: readonly Annotation[]): readonly string[] {
  const notices = (['error', 'warning'] as const).flatMap((level) => {
    const count = all.filter((each) => each.level === level).length;
    return count > MAX_SHOWN
      ? `::notice title=Wavetank::GitHub shows only ${MAX_SHOWN} of the ${count} ${level}s. The log of this step has all.`
      : [];
  });
  return [...all.map(workflowCommand), ...notices];
}

function workflowCommand({ level, name, text, file, line }: Annotation): string {
  const field = (value: string): string => value.replace(/[%\r\n:,]/g, encodeURIComponent);
  return `::${level} file=${field(file)},line=${line},title=${field(name)}::${text.replace(/[%\r\n]/g, encodeURIComponent)}`;
}

export function sarifOf(report: SweepReport, all: readonly Annotation[]): object {
  const idOf = (property: string): string => property.replace(/[\s/]+/g, '-');
  const rules = [...new Map(all.map(({ property }) => [idOf(property), property]))].map(([id, text]) => ({
    id,
    shortDescription: messageOf(text),
  }));
  const results = all.map(({ level, property, name, text, file, line }) => ({
    ruleId: idOf(property),
    level,
    message: messageOf(text),
    locations: [
      {
        physicalLocation: {
          artifactLocation: {
            uri: file.split('/').map(encodeURIComponent).join('/'),
            uriBaseId: '%SRCROOT%',
          },
          region: { startLine: line },
        },
      },
    ],
    partialFingerprints: { 'name/v1': name },
  }));
  return {
    $schema: 'https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json',
    version: '2.1.0',
    runs: [
      {
        tool: { driver: { name: 'Wavetank', version: report.version, rules } },
        invocations: [{ executionSuccessful: verdictOf(report) !== 'unknown' }],
        results,
      },
    ],
  };
}

/** Single braces would be placeholders (section 3.11.5). */
const messageOf = (text: string): object => ({ text: text.replace(/[{}]/g, '$&$&') });
