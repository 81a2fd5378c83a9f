/** `grpc.health.v1.Health`: what `/readyz` says, for probes and load balancers that speak gRPC. All services of a node have the same status. */

import {
  status,
  type handleServerStreamingCall,
  type handleUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '../../adapter/libraries/grpc.js';
import type { Message } from './messages/reader.js';
import { definitionOf, HEALTH_FILE, loadSchema, SERVICE_FILES } from './schema.js';

export interface HealthService {
  readonly definition: ServiceDefinition;
  readonly handlers: UntypedServiceImplementation;
  /** Ends the streams when the node stops. */
  finish(): void;
}

const SERVING = 1;
const NOT_SERVING = 2;
const SERVICE_UNKNOWN = 3;
const LOOK_EVERY_MS = 250;

export function healthService(node: { whyNotReady(): string | undefined }): HealthService {
  const [service] = loadSchema(HEALTH_FILE).services;
  if (service === undefined) throw new Error(`${HEALTH_FILE} has no service`);
  const names = SERVICE_FILES.flatMap((file) => loadSchema(file).services).map(({ name }) => name);
  // The empty name stands for the whole server.
  const isKnown = ({ service: name }: Message): boolean => name === '' || names.includes(String(name));
  const current = (): number => (node.whyNotReady() === undefined ? SERVING : NOT_SERVING);
  /** The open streams, each with the status that it was last sent. */
  const streams = new Map<ServerWritableStream<Message, Message>, number>();
  let lookout: NodeJS.Timeout | undefined;

  function tell(now: number): void {
    for (const [stream, last] of streams) {
      if (last === now || last === SERVICE_UNKNOWN) continue;
      streams.set(stream, now);
      stream.write({ status: now });
    }
  }

  const check: handleUnaryCall<Message, Message> = ({ request }, respond) => {
    if (isKnown(request)) respond(null, { status: current() });
    else respond({ code: status.NOT_FOUND, details: `the services are ${names.join(', ')}` });
  };

  const watch: handleServerStreamingCall<Message, Message> = (stream) => {
    const first = isKnown(stream.request) ? current() : SERVICE_UNKNOWN;
    stream.write({ status: first });
    if (streams.size === 0) lookout = setInterval(() => tell(current()), LOOK_EVERY_MS).unref();
    streams.set(stream, first);
    stream.once('close', () => {
      streams.delete(stream);
      if (streams.size === 0) clearInterval(lookout);
    });
  };

  return {
    definition: definitionOf(service),
    handlers: { Check: check, Watch: watch },
    finish() {
      clearInterval(lookout);
      tell(NOT_SERVING);
      for (const stream of streams.keys()) stream.end();
    },
  };
}
