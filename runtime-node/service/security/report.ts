/** A node's report on its security: warnings for its log and status, and metrics. */

import type { X509Certificate } from 'node:crypto';

import { renderMetrics, type MetricFamily, type Sample } from '../../adapter/support/exposition.js';
import { commonNameOf } from '../../adapter/tls/certificates.js';
import { LACKS, lacksOf, warningAbout, type Port } from './exposure.js';
import type { JwksStatus } from './jwks-source.js';
import type { RefusalCode } from '../../adapter/support/refusal.js';

export interface SecurityState {
  readonly ports: readonly Port[];
  /** For each use of a certificate, such as the client port, the certificate in its chain that expires first. */
  readonly certificates: readonly (readonly [use: string, certificate: X509Certificate])[];
  readonly files: readonly (readonly [name: string, problem: string | undefined])[];
  readonly refusals: Readonly<Record<RefusalCode, number>> | undefined;
  readonly auditFailures: number;
  /** The state of fetching the JWT issuer's keys; undefined without `jwt.jwksUrl`. */
  readonly issuer: JwksStatus | undefined;
}

const WARN_BEFORE_MS = 14 * 86_400_000;

export function warningsOf(
  { ports, certificates, files, issuer }: SecurityState,
  now: number,
): readonly string[] {
  return [
    ...ports.flatMap((port) => warningAbout(port) ?? []),
    ...files.flatMap(([name, problem]) =>
      problem === undefined
        ? []
        : `the changed ${name} file is refused, and the old one stays in force: ${problem}`,
    ),
    ...(issuer?.problem === undefined ? [] : [warningAboutIssuer(issuer)]),
    ...certificates.flatMap(([use, certificate]) => {
      const { validFrom, validTo, ca } = certificate;
      const [from, to] = [Date.parse(validFrom), Date.parse(validTo)];
      // Short-lived certificates are renewed automatically and close to their expiry, so they warn only in their last quarter.
      if (to - now > Math.min(WARN_BEFORE_MS, (to - from) / 4)) return [];
      const whose = ca && use.endsWith('-port') ? `authority ${commonNameOf(certificate) ?? ''} of the ` : '';
      return `the ${whose}${use} certificate ${now > to ? 'expired' : 'expires'} on ${validTo}: replace its file`;
    }),
  ];
}

function warningAboutIssuer({ problem, keptUntil }: JwksStatus): string {
  const effect =
    keptUntil === undefined
      ? 'requests with a JWT get 503'
      : `the known keys stay in use until ${new Date(keptUntil).toISOString()} (jwt.keepKeysMs)`;
  return `the keys of JWTs cannot be fetched from jwt.jwksUrl (${problem}), and ${effect}: check the issuer and the URL`;
}

export function metricsOf({
  ports,
  certificates,
  files,
  refusals,
  auditFailures,
  issuer,
}: SecurityState): string {
  const family = (name: string, help: string, samples: readonly Sample[]): MetricFamily => ({
    name,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    samples,
  });
  return renderMetrics(
    [
      family(
        'wavetank_insecure',
        '1 for a port that is not on loopback, and lacks TLS or authentication.',
        ports.flatMap((port) =>
          LACKS.map((lacks) => ({
            labels: { port: port.name, lacks },
            value: Number(lacksOf(port).includes(lacks)),
          })),
        ),
      ),
      family(
        'wavetank_certificate_expiry_timestamp_seconds',
        'Time at which the first certificate of a chain expires: client-port, peer-port, client-ca or node-ca.',
        certificates.map(([use, { validTo }]) => ({ labels: { use }, value: Date.parse(validTo) / 1_000 })),
      ),
      family(
        'wavetank_certificate_lifetime_seconds',
        'Validity period of the certificate of a chain that expires first.',
        certificates.map(([use, { validFrom, validTo }]) => ({
          labels: { use },
          value: (Date.parse(validTo) - Date.parse(validFrom)) / 1_000,
        })),
      ),
      family(
        'wavetank_security_file_invalid',
        '1 while a changed file is refused, and its old content stays in force.',
        files.map(([file, problem]) => ({ labels: { file }, value: Number(problem !== undefined) })),
      ),
      family(
        'wavetank_access_refused_total',
        'Requests that were refused for their credentials or permissions.',
        [
          { labels: { reason: 'unauthenticated' }, value: refusals?.unauthenticated ?? 0 },
          { labels: { reason: 'denied' }, value: refusals?.permissionDenied ?? 0 },
        ],
      ),
      family(
        'wavetank_jwt_key_fetch_failures_total',
        'Failed fetches of the keys of JWTs from jwt.jwksUrl.',
        [{ value: issuer?.failures ?? 0 }],
      ),
      family(
        'wavetank_jwt_keys_missing',
        '1 while the node has no keys from jwt.jwksUrl, and accepts no JWT.',
        [{ value: Number(issuer !== undefined && issuer.keptUntil === undefined) }],
      ),
      family('wavetank_audit_write_failures_total', 'Entries that could not be written to the audit file.', [
        { value: auditFailures },
      ]),
    ].filter(({ samples }) => samples.length > 0),
  );
}
