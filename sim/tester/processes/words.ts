/** Describes segments and notices in the terms of a program's author. */

import { requestLineOf, statusLineOf } from '../protocols/http.js';
import { isRedis } from '../protocols/redis-calls.js';
import type { ServiceFaultKind } from '../../scenario/fault.js';
import { SERVICE_FAULT_WORDS, describeBreak, describeSessionFault } from '../../scenario/fault-phrases.js';
import { showData } from '../../system/plain-subject.js';
import { describeApiData, serverPortOf, type Apis } from './api-words.js';
import { readableLog } from './log-line.js';
import { postgresWords } from './postgres-words.js';
import {
  BROKEN,
  type HostInput,
  type HostOutput,
  type HostRequest,
  type HostState,
  type RunNotice,
  type Segment,
} from './protocol.js';

const POSTGRES_PORT = 5432;
const MAX_DATA_CHARS = 100;
const MAX_PAGE_CHARS = 4_000;
export const SERVICE_FAULT_EFFECTS: Readonly<Record<ServiceFaultKind, string>> = {
  error: 'refuses the request',
  'late answer': 'holds back the answer',
  'lost answer': 'drops the answer',
};
const STEERING = {
  hold: 'the answer on a connection is held back',
  release: 'the answer that was held back arrives',
  cut: 'a connection breaks',
};
const FILE_FAULT_WORDS = {
  FullDisk: 'full disk',
  SlowDisk: 'slow disk',
  KillAtFileChange: 'kill at a file change',
};

/**
 * The kind of a segment, in one word. Faults can be triggered by these kinds, so a segment that starts an HTTP message gets its
 * method, or `Response`, instead of `Data`.
 */
export function segmentType({ type, data }: Segment): string {
  if (type !== 'Data') return type;
  return data.startsWith('HTTP/1.') ? 'Response' : (requestLineOf(data)?.method ?? type);
}

/** @param apis a segment does not name its hosts, so only the port selects among these. */
export function describeSegment(segment: Segment, apis: Apis = []): string {
  const { type, data, toClient } = segment;
  const port = serverPortOf(segment);
  switch (type) {
    case 'Data': {
      const api = apis.find((each) => each?.port === port);
      if (api !== undefined) return describeApiData(api, segment) ?? describeData(data);
      const words = port === POSTGRES_PORT ? postgresWords(data, toClient) : undefined;
      return words === undefined ? describeData(data) : quote(words, data.length);
    }
    case 'Datagram':
      return toClient ? `UDP port ${port} is closed` : `UDP ${quote(data)}`;
    case 'Connect':
      return `connect to port ${port}`;
    case 'Accept':
      return `accept on port ${port}`;
    case 'Close':
    case 'Reset':
      return `${type.toLowerCase()}${data === BROKEN ? ' by the fault' : ''} (port ${port})`;
    case 'Read':
      return `TCP window: ${data} bytes read`;
    case 'Probe':
      return data === '' ? 'TCP keep-alive' : 'TLS handshake';
    case 'Ack':
      return 'TCP ack';
  }
}

function describeData(data: string): string {
  if (isRedis(data)) return quote(redisWords(data), data.length);
  const request = requestLineOf(data);
  const answer = data.includes('\r\n') ? statusLineOf(data) : undefined;
  if (request === undefined && answer === undefined) return quote(data);
  const line =
    request === undefined
      ? `HTTP ${data.slice('HTTP/1.1 '.length, data.indexOf('\r'))}`
      : `${request.method} ${request.path}`;
  const end = data.indexOf('\r\n\r\n');
  if (end < 0) return `${line} …`;
  const rest = data.slice(end + 4);
  const isChunked = /^transfer-encoding: chunked/im.test(data.slice(0, end));
  const body = isChunked ? rest.replace(/(^|\r\n)[\da-f]+\r\n(\r\n$)?/gi, '') : rest;
  return withBody(line, body, answer?.reason);
}

/**
 * Appends an HTTP body, shortened, to the text of its first line. @param reason the status text; a body that only repeats it is
 * left out.
 */
export function withBody(line: string, body: string, reason?: string): string {
  // Strip the markup of an error page, which would fill the whole line.
  const text = /^<!doctype html/i.test(body)
    ? body
        .slice(0, MAX_PAGE_CHARS)
        .replace(/(<title>[^<]*|<[^<>]*>|&nbsp;|\s)+/g, ' ')
        .trim()
    : body;
  return text === '' || text === reason ? line : `${line} ${quote(text, body.length)}`;
}

/** Turns Redis commands in wire format into readable words, by removing the length prefixes. */
function redisWords(data: string): string {
  return data
    .replace(/^\*\d+\r\n\$\d+\r\n|\r\n$/g, '')
    .replace(/\r\n\*\d+\r\n\$\d+\r\n/g, ', ')
    .replace(/\r\n\$\d+\r\n/g, ' ')
    .replace(/\s+/g, ' ');
}

/** Formats bytes for a report: printable ASCII stays, other bytes become escapes, and long data is cut. */
export function quote(data: string, bytes = data.length): string {
  const shown = data
    .slice(0, MAX_DATA_CHARS)
    .replace(
      /[^ -~]/g,
      (byte) =>
        ({ '\r': '\\r', '\n': '\\n' })[byte] ?? `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
    );
  return data.length > MAX_DATA_CHARS ? `${shown}… (${bytes} bytes)` : shown;
}

/** A key that is equal for a segment and its retransmissions. Undefined for segments that only TCP itself needs. */
export function contentOf({ type, connection, toClient, sequence }: Segment): string | undefined {
  const isTold = type !== 'Accept' && type !== 'Ack' && type !== 'Read' && type !== 'Probe';
  return isTold ? `${connection} ${toClient} ${sequence}` : undefined;
}

/** Describes an input of a host. Undefined if the generic description is good enough. */
export function describeInput(event: HostInput, names: readonly string[], apis: Apis): string | undefined {
  if (event.type === 'RequestReceived') return describeHostRequest(event.request);
  return event.type === 'MessageReceived'
    ? `from ${names[event.from - 1]}: ${describeSegment(event.message, apis)}`
    : undefined;
}

export function describeOutput(effect: HostOutput, names: readonly string[], apis: Apis): string | undefined {
  if (effect.type === 'Persist') return `write ${effect.write} to the disk`;
  return effect.type === 'Send'
    ? `to ${names[effect.to - 1]}: ${effect.messages.map((each) => describeSegment(each, apis)).join(', ')}`
    : undefined;
}

export function describeHostRequest(request: HostRequest): string {
  if (request.type === 'SendRequest') {
    const { client, tab, method, path } = request.order;
    return `client ${client}${tab === undefined ? '' : ` (tab ${tab})`} begins ${method} ${path}`;
  }
  if (request.type === 'Restart') return 'the supervisor starts the process again';
  if (request.type === 'LastLook') return 'the queries run once more';
  if (request.type === 'Steer') return STEERING[request.action];
  if (request.type === 'Inspect') return 'the comparison reads or sets the state';
  const { fault } = request;
  const isOver = request.type === 'FaultEnds';
  const lasting = (text: string): string => (isOver ? `no longer: ${text}` : text);
  switch (fault.type) {
    case 'Signal':
    case 'Failover':
      if (isOver) return 'the supervisor starts the process again';
      return fault.type === 'Signal' ? fault.signal : 'a failover';
    case 'Deploy':
      return 'SIGTERM';
    case 'KillChild':
      return 'a child process gets SIGKILL';
    case 'FullDisk':
    case 'SlowDisk':
    case 'KillAtFileChange':
      return `${isOver ? 'no longer' : 'from now on'}: ${FILE_FAULT_WORDS[fault.type]}`;
    case 'SlowReader':
      return isOver ? 'the process reads its sockets again' : 'the process stops reading its sockets';
    case 'BreakConnection':
      return lasting(describeBreak(fault, 'the host'));
    case 'FailLookups':
      return lasting(`name lookups of the host ${fault.how}`);
    case 'SessionFault':
      return lasting(describeSessionFault(fault, 'the host'));
    case 'ServiceFault':
      return lasting(`the service ${SERVICE_FAULT_WORDS[fault.kind]}`);
  }
}

/** Describes the file changes that a power cut loses. @param isCutOff whether the disk had not finished the writes that were under way. */
export function describeLoss({ unsynced }: HostState, isCutOff: boolean): readonly string[] {
  const { inMemory = [], underWay = [] } = unsynced ?? {};
  return [
    ...(inMemory.length > 0 ? [`loses what was not synced: ${inMemory.join(', ')}`] : []),
    ...(isCutOff && underWay.length > 0
      ? [`loses some or all of what the disk was writing: ${underWay.join(', ')}`]
      : []),
  ];
}

export function describeNotice(notice: RunNotice): string {
  switch (notice.type) {
    case 'Started':
      return 'the process starts';
    case 'Ended':
      return `the process ends: ${notice.how}`;
    case 'GraceEnded':
      return `the grace period of ${notice.graceMs} ms (\`graceMs\`) is over`;
    case 'ChildStarted':
      return `starts child ${notice.pid}: ${notice.command}`;
    case 'ChildEnded':
      return `child ${notice.pid} ends: ${notice.how}`;
    case 'Log':
      return `logs: ${readableLog(notice.text)}`;
    case 'File':
      return notice.text;
    case 'Warning':
      return `warning: ${notice.text}`;
    case 'Session':
      return `${notice.name}: ${notice.text}`;
    case 'Fact':
      return `notes ${showData(notice.fact, 160)}`;
    case 'MailReceived':
      return `accepts a mail to ${notice.mail.to.join(', ')}: ${showData(notice.mail.subject, 160)}`;
    case 'ServiceRequestReceived':
      return `carries out ${notice.request.method} ${notice.request.path}`;
    case 'ServiceFaultInjected':
      return `the fault ${SERVICE_FAULT_EFFECTS[notice.kind]}`;
    case 'Reached':
      return `reaches "${notice.goal}"`;
    case 'Invoked':
      return `begins call ${notice.call}: ${showData(notice.input, 160)}`;
    case 'Returned':
      return `ends call ${notice.call}: ${showData(notice.output, 160)}`;
    case 'Failed':
      return `fails: ${notice.detail}`;
  }
}
