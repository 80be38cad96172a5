import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { checkServerIdentity, connect, createSecureContext, type SecureContext } from 'node:tls';
import { credentials, Metadata, type ChannelCredentials } from '@grpc/grpc-js';
import { hostOf } from './channel.js';
import { BalsaError } from './errors.js';
import { checkType, checkTypes, type OptionTypes, type SecurityOptions } from './options.js';
import { now } from './sync.js';
import { redact } from './urls.js';

const RELOAD_INTERVAL_MS = 5_000;
const PROBE_TIMEOUT_MS = 2_000;
const PROBE_MAX_AGE_MS = 1_000;
/** RFC 6750, section 2.1 */
const TOKEN = /^[\w.~+/-]+=*$/;

const TYPES: OptionTypes<SecurityOptions> = {
  caFile: 'string',
  certificateFile: 'string',
  keyFile: 'string',
  user: 'string',
  password: 'string',
  token: 'any',
  tokenFile: 'string',
  tls: 'boolean',
};

interface Pem {
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

/** The credentials that the options name, with the current content of their files. */
export class Credentials {
  readonly #options: SecurityOptions;
  readonly #warn: (warning: BalsaError) => void;
  readonly #probes = new Map<string, BalsaError | undefined>();
  #pem: Pem;
  #context: SecureContext;
  #fileToken: string | undefined;
  #reloadAt = now() + RELOAD_INTERVAL_MS;

  constructor(options: SecurityOptions, warn: (warning: BalsaError) => void) {
    this.#options = checked(options);
    this.#warn = warn;
    this.#pem = this.#readPem();
    this.#context = this.#createContext(this.#pem);
    this.#fileToken = read(options.tokenFile);
  }

  forChannel(endpoint: string): ChannelCredentials {
    if (this.#options.tls === false) return credentials.createInsecure();
    return credentials.createFromSecureContext(this.#context, {
      // Not the name that gRPC passes, which is a placeholder for an IP address.
      checkServerIdentity: (_, certificate) => checkServerIdentity(hostOf(endpoint), certificate),
    });
  }

  /** Reads the files again if that is due. Returns whether connections need the new certificates. */
  reload(): boolean {
    if (now() < this.#reloadAt) return false;
    this.#reloadAt = now() + RELOAD_INTERVAL_MS;
    try {
      this.#fileToken = read(this.#options.tokenFile) || this.#fileToken;
      const pem = this.#readPem();
      if (pem.ca === this.#pem.ca && pem.cert === this.#pem.cert && pem.key === this.#pem.key) return false;
      this.#context = this.#createContext(pem);
      this.#pem = pem;
      return true;
    } catch (cause) {
      this.#warn(new BalsaError('CREDENTIALS_INVALID', `Keeping the previous credentials: ${cause}`, { cause }));
      return false;
    }
  }

  /** Returns the headers of one request. */
  async metadata(): Promise<Metadata> {
    const { user, password } = this.#options;
    const token = this.#options.token ?? this.#fileToken;
    const metadata = new Metadata();
    if (user != null) metadata.set('authorization', `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`);
    if (token == null) return metadata;
    let text: string;
    try {
      text = (typeof token === 'string' ? token : await token()).trim();
    } catch (cause) {
      // The error may quote the URL of a token endpoint, and printing the cause would show it again.
      const shown = redact(`${cause}`);
      throw new BalsaError(
        'CREDENTIALS_MISSING',
        `The token function failed with ${shown}`,
        shown === `${cause}` ? { cause } : {},
      );
    }
    if (!TOKEN.test(text)) {
      throw new BalsaError('CREDENTIALS_INVALID', "The token is empty or malformed. Give a JWT without 'Bearer'.");
    }
    metadata.set('authorization', `Bearer ${text}`);
    return metadata;
  }

  /**
   * Returns why a handshake with an unreachable broker cannot succeed, once a probe has found out. A gRPC channel
   * reports only that it failed, as it does for a broker that is down.
   */
  handshakeFailure(endpoint: string): BalsaError | undefined {
    if (this.#options.tls === false) return undefined;
    if (this.#probes.has(endpoint)) return this.#probes.get(endpoint);
    this.#probes.set(endpoint, undefined);
    void this.#probe(endpoint).then((cause) => {
      const message = `The TLS handshake with ${endpoint} failed: ${cause}`;
      if (cause) this.#probes.set(endpoint, new BalsaError('TLS_HANDSHAKE_FAILED', message));
      setTimeout(() => this.#probes.delete(endpoint), PROBE_MAX_AGE_MS).unref();
    });
    return undefined;
  }

  #probe(endpoint: string): Promise<string | undefined> {
    const colon = endpoint.lastIndexOf(':');
    const host = hostOf(endpoint);
    return new Promise<string | undefined>((resolve) => {
      const socket = connect({
        host,
        port: Number(endpoint.slice(colon + 1)),
        servername: isIP(host) ? '' : host,
        secureContext: this.#context,
        ALPNProtocols: ['h2'],
        timeout: PROBE_TIMEOUT_MS,
      });
      socket.unref();
      socket.on('secureConnect', () => socket.destroy()).on('timeout', () => socket.destroy());
      socket.on('close', () => resolve(undefined));
      socket.on('error', (error: NodeJS.ErrnoException) => {
        if (socket.authorizationError) {
          resolve(`${error.message}. Check caFile, the address and the broker's certificate.`);
        } else if (/^ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG)$/.test(error.code ?? '')) {
          resolve('the port does not use TLS. Remove the security option, or set tls: false for SASL_PLAINTEXT.');
        }
      });
    }).catch(() => undefined);
  }

  #readPem(): Pem {
    const { caFile, certificateFile, keyFile } = this.#options;
    return { ca: read(caFile), cert: read(certificateFile), key: read(keyFile) };
  }

  #createContext(pem: Pem): SecureContext {
    const { caFile, certificateFile, keyFile } = this.#options;
    try {
      // Node.js would ignore an invalid authority, and then trust no broker.
      if (pem.ca !== undefined) new X509Certificate(pem.ca);
    } catch (cause) {
      throw new RangeError(`caFile ${caFile} holds no PEM certificate`, { cause });
    }
    try {
      if (pem.cert === '' || pem.key === '') throw new Error('a file is empty');
      return createSecureContext(pem);
    } catch (cause) {
      const message = `${certificateFile} and ${keyFile} are not a PEM certificate and its unencrypted key: ${cause}`;
      throw new RangeError(message, { cause });
    }
  }
}

/** Returns a copy that also has the inherited options. */
function checked(given: SecurityOptions): SecurityOptions {
  // A Map or a Promise has no keys, and would pass for an object without credentials.
  if (given instanceof Map || given instanceof Promise) throw new RangeError('security must be a plain object');
  checkTypes(given, TYPES);
  const options: SecurityOptions = Object.fromEntries(
    Object.keys(TYPES).map((name) => [name, given[name as keyof SecurityOptions]]),
  );
  checkTypes(options, TYPES);
  if (options.token != null && typeof options.token !== 'function') checkType('token', options.token, 'string');
  for (const [name, value] of Object.entries(options)) {
    if (value === '') throw new RangeError(`${name} is empty. Set it, or leave it out.`);
  }
  const { certificateFile, keyFile, user, password, token, tokenFile } = options;
  if ((certificateFile == null) !== (keyFile == null)) throw new RangeError('Set both certificateFile and keyFile');
  if (options.tls === false && (options.caFile ?? certificateFile) != null) {
    throw new RangeError('caFile and certificateFile need TLS. Remove them, or tls: false.');
  }
  if ((user == null) !== (password == null)) throw new RangeError('Set both user and password');
  if (user?.includes(':')) throw new RangeError("user must not contain a colon; give the name without 'User:'");
  if ([password, token, tokenFile].filter((option) => option != null).length > 1) {
    throw new RangeError('Set only one of password, token and tokenFile');
  }
  if (options.tls === false && (user ?? token ?? tokenFile) == null) {
    throw new RangeError('tls: false needs a user or a token. For plaintext without a login, leave out security.');
  }
  return options;
}

function read(file: string | undefined): string | undefined {
  try {
    return file == null ? undefined : readFileSync(file, 'utf8');
  } catch (cause) {
    throw new RangeError(`Cannot read ${file}: ${(cause as NodeJS.ErrnoException).code}`, { cause });
  }
}
