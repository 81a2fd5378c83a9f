/**
 * Server spans for the requests of clients, sent by OpenTelemetry's SDK over OTLP/HTTP. Only a node that traces loads this file.
 *
 * A span holds the route or method and the status. It never holds a URL, a header or a body, which may contain keys and values.
 * Nothing is registered globally, so a program that embeds a node keeps its own setup.
 */

import type { FastifyInstance } from 'fastify';

import { ServerInterceptingCall, status, type ServerInterceptor } from '../../adapter/libraries/grpc.js';
import {
  BasicTracerProvider,
  BatchSpanProcessor,
  defaultTextMapGetter,
  detectResources,
  envDetector,
  ExportResultCode,
  OTLPTraceExporter,
  resourceFromAttributes,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  W3CTraceContextPropagator,
  type Attributes,
  type Span,
  type SpanExporter,
} from '../../adapter/libraries/open-telemetry.js';
import type { Log } from '../../adapter/support/log.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import type { TracingOptions } from './tracing-options.js';
import type { Tracing } from './tracing.js';
import { packageVersion } from '../../adapter/support/version.js';

type StartSpan = (name: string, attributes: Attributes, carrier: Readonly<Record<string, unknown>>) => Span;

/** The routes that get no spans, because health probes and metric scrapes would flood the collector. */
const UNTRACED: ReadonlySet<string> = new Set(['/livez', '/readyz', '/metrics']);
/** The statuses that OpenTelemetry's conventions count as errors of a gRPC server. */
const SERVER_FAULTS: ReadonlySet<status> = new Set([
  status.UNKNOWN,
  status.DEADLINE_EXCEEDED,
  status.UNIMPLEMENTED,
  status.INTERNAL,
  status.UNAVAILABLE,
  status.DATA_LOSS,
]);
/** How long a stop waits for the collector. */
const CLOSE_MS = 1_000;
const COMPLAINT_INTERVAL_MS = 60_000;

export function openTelemetry(
  { url }: TracingOptions,
  { cluster, node, log }: { readonly cluster: string; readonly node: number; readonly log: Log },
): Tracing {
  const resource = resourceFromAttributes({
    'service.name': 'wavetank',
    'service.version': packageVersion(),
    'service.namespace': cluster,
    'service.instance.id': String(node),
  }).merge(detectResources({ detectors: [envDetector] }));
  // The processor keeps 2,048 spans and drops further ones. It has one export under way at a time.
  const processor = new BatchSpanProcessor(reporting(new OTLPTraceExporter({ url }), url, log));
  const provider = new BasicTracerProvider({ resource, spanProcessors: [processor] });
  const tracer = provider.getTracer('wavetank', packageVersion());
  const propagator = new W3CTraceContextPropagator();
  const startSpan: StartSpan = (name, attributes, carrier) =>
    tracer.startSpan(
      name,
      { kind: SpanKind.SERVER, attributes },
      propagator.extract(ROOT_CONTEXT, carrier, defaultTextMapGetter),
    );
  log.info({ event: 'tracing' }, `traces of requests go to ${shown(url)}`);

  return {
    traceRest: (app) => traceRest(app, startSpan),
    traceCall: (route, headers) => beginRequest(startSpan, 'POST', route, headers),
    grpcInterceptor: traceGrpc(startSpan),
    close: () =>
      new Promise((resolve) => {
        const timeout = setTimeout(resolve, CLOSE_MS);
        const done = (): void => resolve(clearTimeout(timeout));
        provider.shutdown().then(done, done);
      }),
  };
}

function traceRest(app: FastifyInstance, startSpan: StartSpan): void {
  app.addHook('onRequest', ({ method, routeOptions: { url: route }, headers }, { raw: response }, done) => {
    if (route !== undefined && UNTRACED.has(route)) return done();
    const end = beginRequest(startSpan, method, route, headers);
    // `close` also fires when the client disconnects.
    response.once('close', () => end(response.headersSent ? response.statusCode : undefined));
    done();
  });
}

/** @returns a function that ends the span, with the status of the answer if there was one. */
function beginRequest(
  startSpan: StartSpan,
  method: string,
  route: string | undefined,
  headers: Readonly<Record<string, unknown>>,
): (code: number | undefined) => void {
  const attributes = { 'http.request.method': method, 'http.route': route };
  const span = startSpan(route === undefined ? method : `${method} ${route}`, attributes, headers);
  return (code) => {
    if (code !== undefined) span.setAttribute('http.response.status_code', code);
    if (code !== undefined && code >= 500) span.setStatus({ code: SpanStatusCode.ERROR });
    span.end();
  };
}

function traceGrpc(startSpan: StartSpan): ServerInterceptor {
  return ({ path }, call) => {
    const [, service = '', method = ''] = path.split('/');
    if (service === 'grpc.health.v1.Health') return new ServerInterceptingCall(call);
    let span: Span | undefined;
    const end = (code: status): void => {
      span?.setAttribute('rpc.grpc.status_code', code);
      if (SERVER_FAULTS.has(code)) span?.setStatus({ code: SpanStatusCode.ERROR });
      span?.end();
      span = undefined;
    };
    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata(metadata, pass) {
            const attributes = { 'rpc.system': 'grpc', 'rpc.service': service, 'rpc.method': method };
            span = startSpan(`${service}/${method}`, attributes, metadata.getMap());
            pass(metadata);
          },
          onCancel: () => end(status.CANCELLED),
        }),
      sendStatus(sent, pass) {
        end(sent.code);
        pass(sent);
      },
    });
  };
}

/** Logs failed exports, which the SDK would swallow. */
function reporting(exporter: SpanExporter, url: string, log: Log): SpanExporter {
  const complaints = saySeldom(COMPLAINT_INTERVAL_MS);
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        if (result.code === ExportResultCode.FAILED) {
          complaints.about('export', (repeats) =>
            log.warn(
              { event: 'traces-dropped', spans: spans.length, repeats },
              `the collector at ${shown(url)} did not take ${spans.length} spans (${result.error?.message ?? 'no reason'}). ` +
                'They are dropped; requests are not affected',
            ),
          );
        }
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}

/** The URL without its password and query, which may hold a token. */
function shown(url: string): string {
  const { origin, pathname } = new URL(url);
  return origin + pathname;
}
