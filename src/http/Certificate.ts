import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Server } from 'node:https';
import { createSecureContext } from 'node:tls';
import { StartError, toError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';
import { TOKENS_POLL_MS } from '../limits/http';
import { WatchedFiles } from './access/WatchedFiles';

/**
 * A certificate that expires within this time, ms, is reported. Programs that renew certificates 30 days
 * before their end have failed by then.
 */
const CERTIFICATE_SOON_MS = 14 * 24 * 60 * 60 * 1000;

/** Paths of two PEM files: a certificate with the chain to its issuer, and its key. */
export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
}

interface TlsPair {
  readonly cert: Buffer;
  readonly key: Buffer;
}

/** Receives reports of a certificate that needs a person's attention. */
export interface CertificateListener {
  /** Called once for each change of the files that makes them unusable. */
  unusable(error: Error): void;
  /** Called with {@link Certificate.problem} when there is one, and then once a day. */
  expires(problem: string): void;
}

export const TLS_VERSION_MIN = 'TLSv1.2';

const DAY_MS = 24 * 60 * 60 * 1000;

/**
 * The certificate of the HTTP server. It is read again when its files change, so a renewed certificate is
 * served without a restart. If the new files cannot be used, the previous certificate stays: perhaps only one
 * of the two files is written yet.
 */
export class Certificate {
  /** The certificate and key for a new server. Only this class sets it. */
  options: TlsPair;
  private current: X509Certificate;
  private reported: string | null = null;
  private timer: NodeJS.Timeout | undefined;

  private constructor(
    private readonly files: TlsFiles,
    private readonly watched: WatchedFiles,
    private readonly listener: CertificateListener,
  ) {
    this.options = readPair(files);
    this.current = new X509Certificate(this.options.cert);
  }

  /** @throws StartError BAD_CONFIG when the files cannot be used */
  static open(files: TlsFiles, listener: CertificateListener): Promise<Certificate> {
    const watched = new WatchedFiles([files.cert, files.key]);
    return watched.open(() => new Certificate(files, watched, listener));
  }

  /** When the certificate expires, ms since 1970. */
  get expiresAt(): number {
    return Date.parse(this.current.validTo);
  }

  /** A warning that the certificate has expired or soon will, with advice; otherwise null. */
  get problem(): string | null {
    const { expiresAt } = this;
    const leftMs = expiresAt - Date.now();
    // Some certificates are valid for a few days only. They are reported in the last quarter of that time.
    const soonMs = Math.min(CERTIFICATE_SOON_MS, (expiresAt - Date.parse(this.current.validFrom)) / 4);
    if (leftMs > soonMs) return null;
    const days = Math.floor(Math.abs(leftMs) / DAY_MS);
    const when = leftMs < 0 ? `expired ${days} days ago` : `expires in ${days} days`;
    return `The HTTPS certificate, ${escapeControls(this.files.cert)}, ${when}: renew it there, and the node serves the new one by itself.`;
  }

  /** A warning that the certificate's files have changed and cannot be used; otherwise null. */
  get filesProblem(): string | null {
    const { failure } = this.watched;
    if (failure === null) return null;
    return `This node still serves the certificate that it read last: ${failure.message}. Remove the cause before a restart. The node then reads the files by itself.`;
  }

  /** Gives the server each new certificate, until {@link close}. */
  watch(server: Server): void {
    this.timer = setInterval(() => void this.poll(server), TOKENS_POLL_MS).unref();
  }

  close(): void {
    clearInterval(this.timer);
  }

  private async poll(server: Server): Promise<void> {
    const renew = (): void => {
      this.options = readPair(this.files);
      this.current = new X509Certificate(this.options.cert);
      server.setSecureContext({ ...this.options, minVersion: TLS_VERSION_MIN });
    };
    await this.watched.poll(renew, (error) => this.listener.unusable(error));
    const { problem } = this;
    if (problem !== null && problem !== this.reported) this.listener.expires(problem);
    this.reported = problem;
  }
}

/** @throws StartError BAD_CONFIG */
function readPair({ cert, key }: TlsFiles): TlsPair {
  let pair: TlsPair | null = null;
  try {
    pair = { cert: readFileSync(cert), key: readFileSync(key) };
    createSecureContext(pair);
    // OpenSSL checks that key and certificate match only if they have the same algorithm. Without this check,
    // a certificate for EC with a key of RSA would fail at each handshake.
    if (!new X509Certificate(pair.cert).checkPrivateKey(createPrivateKey(pair.key)))
      throw new Error('key values mismatch');
    return pair;
  } catch (thrown) {
    const advice = pair === null ? '' : adviceFor(pair, toError(thrown).message);
    throw new StartError(
      'BAD_CONFIG',
      escapeControls(
        `the certificate ${JSON.stringify(cert)} with its key ${JSON.stringify(key)} cannot be used for HTTP: ${toError(thrown).message}${advice}`,
      ),
      { cause: thrown },
    );
  }
}

/** Advice for files that OpenSSL refuses; '' if only its message says what is wrong. */
function adviceFor({ cert, key }: TlsPair, message: string): string {
  if (!/-----BEGIN ([A-Z0-9]+ )?CERTIFICATE-----/.test(cert.toString('latin1')))
    return '; the first file has no certificate in PEM, which is text with a line -----BEGIN CERTIFICATE-----';
  const text = key.toString('latin1');
  if (!/-----BEGIN ([A-Z]+ )?PRIVATE KEY-----/.test(text))
    return '; the second file has no key in PEM, which is text with a line -----BEGIN PRIVATE KEY-----';
  if (text.includes('ENCRYPTED'))
    return '; the key has a passphrase: remove it with  openssl pkey -in KEY -out NEW_KEY';
  return message.includes('key values mismatch')
    ? '; the key does not match the certificate: name the key that the certificate was made with'
    : '';
}
