import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { CertificateAuthority, type CertifiedKey, type ValidTime } from '@quorate/certificates';
import { ManualClock } from '@quorate/replica/testing';
import { NodeFileSystem } from '@quorate/storage/node';
import type { TransportSecurity } from '../../../configuration/transport-security.ts';
import { until } from '../../../testing/until.ts';
import { CurrentCredentials } from '../current-credentials.ts';

const clockStartMs = new ManualClock().wallMs();

/** From 1970 until so many days after a `ManualClock` starts. */
export function validInTests(days = 10_000): ValidTime {
  return { from: new Date(0), until: new Date(clockStartMs + days * 24 * 60 * 60 * 1000) };
}

export const testCa: CertificateAuthority = CertificateAuthority.create(validInTests());

/** A directory with the files of a member for TLS, and a clock that stands still. */
export class TestCredentials {
  readonly clock = new ManualClock();
  readonly logger = new RecordingLogger();
  readonly directory: string;

  static async create(context: TestContext): Promise<TestCredentials> {
    const directory = await mkdtemp(join(tmpdir(), 'quorate-tls-'));
    context.after(async () => rm(directory, { recursive: true }));
    return new TestCredentials(directory);
  }

  private constructor(directory: string) {
    this.directory = directory;
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  async write(name: string, content: string | Uint8Array): Promise<void> {
    await writeFile(this.path(name), content);
  }

  async writePair({ certificate, key }: CertifiedKey): Promise<void> {
    await this.write('own.crt', certificate);
    await this.write('own.key', key);
  }

  /** How connections are secured by the files `own.crt` and `own.key`, and others if they are named. */
  security(names: { authorities?: string; revocations?: string } = {}): TransportSecurity {
    return {
      own: { certificate: this.path('own.crt'), key: this.path('own.key') },
      calling: null,
      authorities: names.authorities === undefined ? null : this.path(names.authorities),
      revocations: names.revocations === undefined ? null : this.path(names.revocations),
      allowedHosts: ['*'],
      allowedNames: null,
    };
  }

  async open(names: { authorities?: string; revocations?: string } = {}): Promise<CurrentCredentials> {
    const { clock, logger } = this;
    const security = this.security(names);
    return CurrentCredentials.open({
      security,
      selfSigned: null,
      fileSystem: new NodeFileSystem(),
      clock,
      logger,
    });
  }

  /** Lets the time pass until the files have been read once more. */
  async look(): Promise<void> {
    await this.pass(10_000);
  }

  /** Lets so much time pass, and waits until no file is being read. */
  async pass(ms: number): Promise<void> {
    await this.clock.advance(ms);
    await until('the next look is planned', () => this.clock.pendingTimers === 1);
  }
}
