/**
 * Describes the steps that receive or send messages of a protocol without a parser for requests and answers, such as WebSocket,
 * gRPC or plain TCP.
 */

import { isWriting, requestLineOf } from '../protocols/http.js';
import { trafficOf } from '../../story/messages.js';
import { shapeOfHost } from '../../story/repeats.js';
import { PIECE, type Entry } from '../../story/rows.js';
import type { Timeline } from '../../trace/timeline.js';
import { PART_OF_ANSWER, PART_OF_CALL, type ApiWords } from './api-words.js';
import { createSegmentWords } from './conversations.js';
import type { Segment } from './protocol.js';
import { contentOf } from './words.js';

const PIECES: readonly string[] = [PIECE, PART_OF_CALL, PART_OF_ANSWER];

/** One message, as a part of a row. */
type Part = Pick<Entry, 'parts' | 'traits'>;

export interface MessageStep {
  readonly gets: readonly Part[];
  readonly sends: readonly Part[];
  readonly sentIn: readonly number[];
}

/**
 * Describes the messages that each step receives and sends, keyed by the step's line number in the trace. TCP acknowledgements
 * and retransmissions are left out.
 */
export function messageSteps(
  timeline: Timeline,
  nameOf: (node: number) => string,
  isTold: (segment: Segment, from: number, to: number) => boolean,
  apiOf: (connection: number) => ApiWords | undefined,
): ReadonlyMap<number, MessageStep> {
  const steps = new Map<number, MessageStep>();
  const traffic = trafficOf(timeline);
  const describe = createSegmentWords(apiOf);
  /** The trace line in which each segment was first sent, and first received. A retransmission finds its key here. */
  const seen = new Map<string, number>();
  function partOf(
    verb: 'gets' | 'sends',
    segment: Segment,
    node: number,
    fate: string,
    isDisturbed: boolean,
  ): Part {
    const request = requestLineOf(segment.data);
    const peer = `${verb === 'gets' ? 'from' : 'to'} ${nameOf(node)}`;
    const plain = describe(segment, 'no fates');
    const shape = request === undefined ? plain : `${request.method} ${request.path}`;
    return {
      parts: [`${verb} ${describe(segment)} ${peer}${fate === '' ? '' : ` (${fate})`}`],
      traits: {
        plain: [`${verb} ${plain} ${peer}`],
        shapes: [`${verb} ${shape} ${shapeOfHost(node)}`],
        mayBeHeartbeat: !isWriting(request?.method),
        isDisturbed,
      },
    };
  }
  for (const { line, events } of timeline.moments) {
    const isNew = (how: string, segment: Segment): boolean => {
      const content = contentOf(segment);
      return (
        content !== undefined &&
        !seen.has(`${how} ${content}`) &&
        seen.set(`${how} ${content}`, line.n).size > 0
      );
    };
    const sentIn: number[] = [];
    const gets = events.flatMap((event, i) => {
      if (event.type !== 'MessageReceived') return [];
      const segment = event.message as Segment;
      if (!isTold(segment, event.from, line.node) || !isNew('gets', segment)) return [];
      const sent = seen.get(`sends ${contentOf(segment)}`);
      if (sent !== undefined) sentIn.push(sent);
      const arrival = traffic.arrivalOf(line.n, i);
      const how = [sent === undefined ? [] : `step ${sent}`, arrival ?? []].flat().join(', ');
      return partOf('gets', segment, event.from, how, arrival !== undefined);
    });
    const sends = traffic.sentBy(line.n).flatMap((sent, i, all) => {
      const segment = sent.message as Segment;
      if (!isTold(segment, line.node, sent.to) || !isNew('sends', segment)) return [];
      const fate = traffic.fateOf(sent);
      // Skip an incomplete piece if more is sent to the same host. The row of a later piece shows the whole frame, at both ends.
      if (
        PIECES.includes(describe(segment)) &&
        fate === undefined &&
        all[i + 1]?.to === sent.to &&
        isNew('gets', segment)
      )
        return [];
      return partOf('sends', segment, sent.to, fate ?? '', fate !== undefined);
    });
    if (gets.length + sends.length > 0) steps.set(line.n, { gets, sends, sentIn });
  }
  return steps;
}

export function joinParts(all: readonly Part[]): Required<Part> {
  return {
    parts: all.flatMap(({ parts }) => parts),
    traits: {
      plain: all.flatMap(({ parts, traits }) => traits?.plain ?? parts),
      shapes: all.flatMap(({ parts, traits }) => traits?.shapes ?? parts),
      mayBeHeartbeat: all.every(({ traits }) => traits?.mayBeHeartbeat === true),
      isDisturbed: all.some(({ traits }) => traits?.isDisturbed === true),
    },
  };
}
