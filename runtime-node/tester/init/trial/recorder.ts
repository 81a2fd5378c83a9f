/** Follows a calm run, turns its steps into evidence, and stops it when it can show nothing more. */

import type { HttpExchange } from '../../../../sim/tester/processes/clients.js';
import { readableLog } from '../../../../sim/tester/processes/log-line.js';
import type { Environment, HostStep, Segment } from '../../../../sim/tester/processes/protocol.js';
import type { ProcessSystem } from '../../../../sim/tester/processes/system.js';
import {
  PostgresReader,
  type Answer,
  type Statement,
} from '../../../../sim/tester/protocols/postgres-statements.js';
import { withoutValues } from '../../../../sim/tester/protocols/sql-text.js';
import type { RequestStep } from '../../../../sim/scenario/comparison.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { beginRun, type Report } from '../../../../sim/system/run.js';
import { Questions } from '../../comparison/questions.js';
import { runScript, type Script } from '../../comparison/script.js';
import { scenarioOfJob } from '../../comparison/system.js';
import { literal } from '../../databases/postgres/sql-script.js';
import { forwardsOf } from '../../programs/forwarding.js';
import { addressOf } from '../../programs/kernel/addresses.js';
import { exitedWith } from '../../programs/node/ending.js';
import { outlineFor } from '../../requests/recording/preload/catalog.js';
import { reasonOf } from '../../../adapter/support/reason.js';
import type { Guess } from '../guess.js';
import { ownHosts } from '../hosts.js';
import { localPath } from '../project.js';
import { SERVERS } from '../variables.js';
import { NO_EVIDENCE, type Evidence, type Sighting } from './evidence.js';
import { isLocal } from './round.js';

/** The trial stops after the service has exited this often, because each restart takes the time to load it again. */
const MAX_EXITS = 3;
/** A listening service has this long to answer with a status below 500. */
const TIMEOUT_MS = 60_000;
const LOG_LINES = 60;
const MAX_SIGHTINGS = 100;
const MAX_QUERIES = 2_000;
/** Matches the query in a statement, such as the end of `insert … select`. */
const QUERY = /select\b.*/is;
const INSERT = /insert\s+into\s[^(]+/i;
/** Node prints the fields of an error in this way, after its message. */
const FIELD = /^ +\w+: '/;

interface Session {
  readonly reader: PostgresReader;
  /** For each direction, the number of the last segment with data. */
  readonly last: { toClient: number; toServer: number };
}

export class Recorder {
  evidence = NO_EVIDENCE;
  /** How often each host with the project's code has exited. */
  readonly #exits: Map<string, number>;
  #deadlineMs = Infinity;
  /** Set once the guessed request is done. Errors that the other paths cause are not the fault of the guess. */
  #isTryingOthers = false;
  #isOver = false;
  #postgres: number | undefined;
  #isReplaying = false;
  #questions: Questions | undefined;
  /** The hosts by their IP addresses. Some clients, such as nodemailer, look a name up and connect to its address. */
  readonly #hosts = new Map<string, string>();
  /** The open connections to Postgres. */
  readonly #sessions = new Map<number, Session>();

  constructor(
    readonly folder: string,
    readonly guess: Guess,
    readonly role?: string,
  ) {
    this.#exits = new Map(ownHosts(guess).map(({ name }) => [name, 0]));
  }

  follow(system: ProcessSystem): void {
    const report = this.#run(system, chooseProfile(system, 'calm').storm(1));
    if (report === undefined) return;
    const { failure, excuse, verdict, warnings = [] } = report;
    this.#add({ warnings });
    if (this.#isTryingOthers) return;
    if (failure !== undefined) this.#add({ failure: `"${failure.property}" is broken. ${failure.detail}` });
    else if (verdict === 'unknown') this.#add({ obstacle: `the run has no verdict: ${excuse}` });
  }

  /** Sends recorded requests. It is called after `follow`, if the service works. */
  tour(system: ProcessSystem, steps: readonly RequestStep[]): Report | undefined {
    const scenario = scenarioOfJob(chooseProfile(system, 'calm').storm(1), { type: 'tour', steps });
    [this.#isReplaying, this.#isTryingOthers, this.#isOver] = [true, false, false];
    return this.#run(system, scenario as Scenario<Environment>);
  }

  exchanged({ name, request, status, body, atMs }: HttpExchange): void {
    const isAnswered = status !== undefined && status < 500;
    const { statuses, readyMs } = this.evidence;
    if (name === 'other' && !isAnswered) return void (this.#isOver = true);
    if (status === undefined) return;
    this.#add({ statuses: { ...statuses, [request.path]: status } });
    if (isAnswered) this.#add({ readyMs: readyMs ?? atMs });
    else this.#add({ errorBody: typeof body === 'string' ? body : JSON.stringify(body) });
  }

  /** Runs the scenario and returns its report. Undefined if the run was stopped early. */
  #run(system: ProcessSystem, scenario: Scenario<Environment>): Report | undefined {
    this.#sessions.clear();
    const run = beginRun(system, scenario, {
      listeners: [
        {
          started: (node, _boot, step): void => {
            this.#hosts.set(addressOf(node), step.state.name);
            if (step.state.name === this.guess.services.postgres?.host) this.#postgres = node;
            this.#see(step, run.world.nowUs / 1_000);
          },
          stepped: (_node, _before, _turn, step): void => this.#see(step, run.world.nowUs / 1_000),
        },
      ],
    });
    while (!run.advance(Infinity, 1)) {
      if (this.#isOver) return undefined;
      if (this.evidence.readyMs !== undefined && this.#questions === undefined)
        runScript(
          run.world,
          this.#readOutline((this.#questions = new Questions(run.world))),
          () => undefined,
        );
    }
    return run.report();
  }

  *#readOutline(questions: Questions): Script {
    const node = this.#postgres;
    if (this.role === undefined || node === undefined) return;
    try {
      const results = yield* questions.ask(node, { sql: outlineFor(literal(this.role)) });
      this.#add({ outline: Object.fromEntries(results.flat() as [string, string][]) });
    } catch (error) {
      this.#add({ differences: [`its catalog cannot be read: ${reasonOf(error)}`] });
    }
  }

  #see({ state, effects, realReads = [], probes = [] }: HostStep, nowMs: number): void {
    if (!this.#isReplaying) for (const probe of probes) this.#questions?.hear(probe);
    this.#isOver ||= nowMs > this.#deadlineMs && this.evidence.readyMs === undefined;
    if (state.name !== 'server' && this.#exits.has(state.name)) this.#seeEnd(state);
    const sent = effects.flatMap((effect) => (effect.type === 'Send' ? effect.messages : []));
    if (state.name === 'clients' && !this.#isReplaying)
      this.#isTryingOthers ||= sent.some(
        ({ data }) => (/^GET (\S+) /.exec(data)?.[1] ?? this.guess.path) !== this.guess.path,
      );
    for (const segment of sent) this.#followPostgres(segment, state.name);
    if (state.name !== 'server') return;
    for (const [question, path] of realReads)
      if (question === 'read' && /\.sql$/i.test(path))
        this.#add({ sqlFiles: withNew(this.evidence.sqlFiles, localPath(this, path)) });
    for (const notice of state.notices) {
      if (notice.type === 'Fact' && 'sighting' in notice.fact)
        this.#sight(notice.fact['sighting'] as Sighting, nowMs);
      else if (notice.type === 'Log') this.#log(notice.text);
    }
    this.#seeEnd(state);
  }

  #followPostgres({ type, connection, toClient, toPort, sequence, data }: Segment, host: string): void {
    if (type === 'Connect' && toPort === SERVERS.postgres.port && !this.#sessions.has(connection))
      this.#sessions.set(connection, { reader: new PostgresReader(), last: { toClient: 0, toServer: 0 } });
    if (type === 'Reset' || (type === 'Close' && toClient)) this.#sessions.delete(connection);
    const session = this.#sessions.get(connection);
    const direction = toClient ? 'toClient' : 'toServer';
    if (session === undefined || type !== 'Data' || sequence <= session.last[direction]) return;
    session.last[direction] = sequence;
    const { reader } = session;
    if (toClient) {
      reader.fromServer(data, { answered: (answer) => this.#hearAnswer(answer) });
      // An answer with a fatal error never ends.
      this.#hearAnswer(reader.answer);
    } else
      for (const statement of reader.fromClient(data)) if (host === 'server') this.#hearQueries(statement);
  }

  #hearQueries({ parts }: Statement): void {
    const when = this.#isReplaying ? 'later' : 'atStart';
    const shapes = parts.map(({ sql = '' }) => withoutValues(sql));
    if (when === 'atStart')
      for (const insert of shapes.flatMap((sql) => INSERT.exec(sql)?.[0] ?? []))
        this.#add({ startInserts: withNew(this.evidence.startInserts ?? [], insert) });
    for (const shape of shapes.flatMap((sql) => QUERY.exec(sql)?.[0] ?? [])) {
      const { queries = { atStart: [], later: [] } } = this.evidence;
      if (queries[when].length < MAX_QUERIES && !queries[when].includes(shape))
        this.#add({ queries: { ...queries, [when]: [...queries[when], shape] } });
    }
  }

  #hearAnswer({ createsTable, error }: Answer): void {
    if (this.#isTryingOthers) return;
    if (createsTable) this.#add({ makesTables: true });
    if (error !== undefined)
      this.#add({
        sqlErrors: withNew(this.evidence.sqlErrors, { code: error.code, message: error.message }),
      });
  }

  #sight(sighting: Sighting, nowMs: number): void {
    const { variables, listens, connects } = this.evidence;
    switch (sighting.type) {
      case 'read':
        return this.#add({ variables: { ...variables, [sighting.name]: sighting.isSet } });
      case 'connects': {
        const { port } = sighting;
        const host = this.#hosts.get(sighting.host) ?? sighting.host;
        const forwarded = isLocal(host) ? forwardsOf(this.guess.forward)[port] : undefined;
        return this.#add({ connects: withNew(connects, forwarded ?? { host, port }) });
      }
      case 'listens':
        this.#deadlineMs = Math.min(this.#deadlineMs, nowMs + TIMEOUT_MS);
        return this.#add({ listens: withNew(listens, { port: sighting.port, isChosen: sighting.isChosen }) });
    }
  }

  #log(text: string): void {
    const lines = readableLog(text)
      .split('\n')
      .filter((line) => /\w/.test(line) && !/^\s+at /.test(line));
    this.#add({
      log: [...new Set([...this.evidence.log.filter((line) => !lines.includes(line)), ...lines])].slice(
        -LOG_LINES,
      ),
    });
  }

  #seeEnd({ name: host, notices }: HostStep['state']): void {
    const how = notices.find((notice) => notice.type === 'Ended')?.how;
    if (how === undefined || this.#isTryingOthers || this.#isReplaying) return;
    // A broken property already ends the run, with a more detailed message.
    if (notices.some(({ type }) => type === 'Failed')) return;
    const hasFinished = how === exitedWith(0);
    const exits = (this.#exits.get(host) ?? 0) + 1;
    this.#exits.set(host, exits);
    if (exits < MAX_EXITS && !hasFinished) return;
    this.#isOver = true;
    if (host !== 'server') return this.#add({ failure: `the host "${host}" ends with ${how}` });
    const { log } = this.evidence;
    const last = hasFinished
      ? undefined
      : (log.findLast((line) => /error/i.test(line) && !FIELD.test(line)) ?? log.at(-1));
    this.#add({
      failure: `the service ends with ${how}${hasFinished && this.evidence.listens.length === 0 ? ', without listening' : ''}${last === undefined ? '' : `, after "${last.trim()}"`}`,
    });
  }

  #add(more: Partial<Evidence>): void {
    this.evidence = { ...this.evidence, ...more };
  }
}

function withNew<Item>(items: readonly Item[], item: Item): readonly Item[] {
  const isKnown = items.some((each) => JSON.stringify(each) === JSON.stringify(item));
  return isKnown || items.length >= MAX_SIGHTINGS ? items : [...items, item];
}
