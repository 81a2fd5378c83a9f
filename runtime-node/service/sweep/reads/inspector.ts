/**
 * Detects checks that read fields which their data never has. It compares the fields that each check's source reads with the data
 * that the check gets in one run. The check itself is called as always, with the same values. A field is no longer tested once
 * the data has had it, so a correct check soon costs nothing.
 */

import { finding, type Finding } from '../../../../sim/system/findings/finding.js';
import type { CheckSite, Inspector } from '../../../../sim/system/inspector.js';
import type { Outcome } from '../../../../sim/system/outcome.js';
import { addReads, isNearly, keyOfRead, MAX_FIELDS, type Read } from '../../../../sim/system/reads.js';
import { fieldsOf, findBelow, isMapOrSet, isObject, valuesAt } from './data.js';
import { lostReportOf } from './lost-report.js';
import { lostResultOf } from './lost-results.js';
import { ITEMS, readsOf, VALUES, type Path, type Premise, type SourceRead } from './source-reads.js';
import { parseFunction } from './syntax.js';

interface Analysis {
  readonly reads: readonly SourceRead[];
  readonly premises: readonly Premise[];
  readonly lostReport?: string | undefined;
  readonly lostResult?: string | undefined;
}

interface Question {
  readonly key: string;
  /** Returns undefined if these arguments give no new information. */
  readonly ask: (given: readonly unknown[]) => Read | undefined;
}

const FINE: Read = { type: 'Fine' };
const NAMES_OF_REQUESTS = ['exchange.name', 'seen.exchanges[].name'];
const MAX_ANALYSES = 500;
/** Every object is checked for a field, but only a sample of those that lack it is described. */
const SAMPLE = { firstCalls: 32, thenEvery: 32, objects: 16 };
/** Cached by source text, because `watch` makes new functions for each run. */
const analyses = new Map<string, Analysis>();

export function createInspector(): Inspector {
  const open = new WeakMap<object, { questions: readonly Question[] }>();
  const reads = new Map<string, Read>();
  const silent = new Map<string, Finding>();
  const note = (each: Finding): void => void silent.set(each.text, each);
  /** By the name of a request: a check that compares with it. */
  const requestNames = new Map<string, string>();

  function begin(site: CheckSite, code: object): readonly Question[] {
    const { reads: all, premises, lostReport, lostResult } = analyse(code);
    const lost = (site.reportsByText === true ? lostReport : undefined) ?? lostResult;
    if (lost !== undefined)
      note(finding('a check reports nothing', `${site.name} ${lost}`, site.property ?? site.name));
    for (const { path, texts } of all)
      if (NAMES_OF_REQUESTS.includes(inWords(site, path)))
        for (const text of texts) requestNames.set(text, site.name);
    return [
      ...all.flatMap((read) => [
        ...fieldQuestion(site, read),
        ...listQuestion(site, read),
        ...textQuestions(site, read),
        ...numberQuestion(site, read, note),
      ]),
      ...(site.hasPremises === true ? premises.map((premise) => premiseQuestion(site, premise)) : []),
    ];
  }

  return {
    see(site, code, given) {
      if (typeof code !== 'function') return;
      let check = open.get(code);
      if (check === undefined) open.set(code, (check = { questions: begin(site, code) }));
      for (const question of check.questions) {
        const known = reads.get(question.key);
        const read = known === FINE ? FINE : question.ask(given);
        if (read === FINE) check.questions = check.questions.filter((each) => each !== question);
        if (read !== undefined) reads.set(question.key, known === undefined ? read : addReads(known, read));
      }
    },
    outcome({ requests = {} }): Outcome {
      const names = Object.keys(requests);
      const strangers = [...requestNames]
        .filter(([name]) => !names.includes(name))
        .map(([name, check]) =>
          finding(
            'a check names an unknown request',
            `${check} compares \`name\` with ${JSON.stringify(name)}, but the requests are ${names.join(', ')}`,
            name,
          ),
        );
      return { reads: Object.fromEntries(reads), findings: [...silent.values(), ...strangers] };
    },
  };
}

function analyse(code: object): Analysis {
  const source = Function.prototype.toString.call(code);
  let analysis = analyses.get(source);
  if (analysis === undefined) {
    const tree = parseFunction(source);
    analysis =
      tree === undefined
        ? { reads: [], premises: [] }
        : { ...readsOf(tree), lostReport: lostReportOf(tree), lostResult: lostResultOf(tree) };
    if (analyses.size >= MAX_ANALYSES) analyses.clear();
    analyses.set(source, analysis);
  }
  return analysis;
}

function fieldQuestion(site: CheckSite, { path, uses }: SourceRead): readonly Question[] {
  const name = path.at(-1) ?? '';
  if (!/^[^\d*+]/.test(name)) return [];
  const parent = path.slice(0, -1);
  const isSampled = sampler();
  const describe = (owner: object, place: number): Read => {
    const fields = fieldsOf(owner)
      .toSorted((a, b) => (a < b ? -1 : 1))
      .slice(0, MAX_FIELDS);
    const below = place === 0 ? findBelow(owner, name) : undefined;
    return { type: 'Missing', fields, isUniform: true, ...(below !== undefined && { below }) };
  };
  const ask = (given: readonly unknown[]): Read | undefined => {
    const owners = valuesAt(given, parent)?.filter(isObject);
    if (owners === undefined || owners.some((owner) => name in owner)) return FINE;
    if (owners.length === 0 || uses.has('guarded')) return undefined;
    if (!isSampled()) return undefined;
    return owners.slice(-SAMPLE.objects).map(describe).reduce(addReads);
  };
  return [{ key: keyOfRead(site.name, inWords(site, path)), ask }];
}

function listQuestion(site: CheckSite, { path, uses }: SourceRead): readonly Question[] {
  const ask = (given: readonly unknown[]): Read | undefined => {
    const all = valuesAt(given, path)?.filter(isObject);
    if (all?.length === 0) return undefined;
    return all?.every(isMapOrSet) === true ? { type: 'Unlisted' } : FINE;
  };
  return uses.has('listed') && !uses.has('guarded')
    ? [{ key: keyOfRead(site.name, inWords(site, path), 'listed'), ask }]
    : [];
}

function textQuestions(site: CheckSite, { path, texts }: SourceRead): readonly Question[] {
  const words = inWords(site, path);
  if (NAMES_OF_REQUESTS.includes(words)) return [];
  return [...texts].map((text) => {
    const isSampled = sampler();
    let meant: string | undefined;
    const ask = (given: readonly unknown[]): Read | undefined => {
      // Once there is a suspicion, no call that refutes it may be missed.
      if (meant === undefined && !isSampled()) return undefined;
      const all = valuesAt(given, path);
      if (all === undefined || all.includes(text)) return FINE;
      meant ??= [...new Set(all)].find(
        (each): each is string => typeof each === 'string' && isNearly(text, each),
      );
      return meant === undefined ? undefined : { type: 'Misspelt', meant };
    };
    return { key: keyOfRead(site.name, words, `=${JSON.stringify(text)}`), ask };
  });
}

/** Every comparison with NaN is false. A number can become NaN at any time, so this question stays open. */
function numberQuestion(
  site: CheckSite,
  { path, uses }: SourceRead,
  note: (each: Finding) => void,
): readonly Question[] {
  const words = inWords(site, path);
  const isSampled = sampler();
  const text = `${site.name} computes with ${words}, which is NaN, so each comparison is false. Look for a missing or misspelt field where it is written`;
  const ask = (given: readonly unknown[]): undefined => {
    if (isSampled() && valuesAt(given, path)?.includes(Number.NaN) === true)
      note(finding('a check compares NaN', text, words));
  };
  return uses.has('number') ? [{ key: keyOfRead(site.name, words, 'NaN'), ask }] : [];
}

/** Returns a function that tells, call by call, whether to look closely. */
function sampler(): () => boolean {
  let calls = 0;
  return () => (calls += 1) <= SAMPLE.firstCalls || calls % SAMPLE.thenEvery === 0;
}

function premiseQuestion(site: CheckSite, { path, text }: Premise): Question {
  const ask = (given: readonly unknown[]): Read | undefined => {
    const all = valuesAt(given, path);
    if (all?.length === 0) return undefined;
    const isMet = all?.some((value) => (text === undefined ? Boolean(value) : value === text)) ?? true;
    return isMet ? FINE : { type: 'Unmet' };
  };
  return {
    key: keyOfRead(site.name, inWords(site, path), text === undefined ? 'true' : JSON.stringify(text)),
    ask,
  };
}

/** Formats a path, such as `cluster.up[].state.role`. */
function inWords({ parameters }: CheckSite, [place, ...steps]: Path): string {
  const rest = steps.map((step) => (step === ITEMS || step === VALUES ? '[]' : `.${step}`)).join('');
  return `${parameters[Number(place)] ?? 'argument'}${rest}`.replace(
    /^(?:world|outside)\.(states|fake)\[\]/,
    '$1(…)',
  );
}
