import { X509Certificate } from 'node:crypto';
import type { SlowRequests } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import { SystemClock } from '../../../platform/system-clock.ts';
import { Listener } from '../../../network/listen/listener.ts';
import { TestFrontend } from '../../../testing/test-frontend.ts';
import { rememberCertificate } from '../../../network/tls/certified-name.ts';
import { testCa, validInTests } from '../../../network/tls/testing/test-credentials.ts';
import { RawClient } from './raw-client.ts';

/** memcached's protocol on a real port, in front of a member without consensus. */
export class TestCache implements AsyncDisposable {
  readonly frontend: TestFrontend;
  /** The name in the certificate of clients that connect from now on. */
  certifiedName: string | null = null;
  readonly #listener: Listener;
  readonly #clients: RawClient[] = [];

  static async open(clock?: Clock, slowRequests?: SlowRequests): Promise<TestCache> {
    const frontend = await TestFrontend.open(clock, undefined, slowRequests);
    const options = { option: 'test', connectionsMax: 100, clock: new SystemClock() };
    return new TestCache(frontend, await Listener.open({ urls: ['memcached://127.0.0.1:0'], ...options }));
  }

  private constructor(frontend: TestFrontend, listener: Listener) {
    this.frontend = frontend;
    this.#listener = listener;
    const front = frontend.clients.open('memcachedUrl');
    listener.serve((socket) => {
      if (this.certifiedName !== null) {
        const { certificate } = testCa.issueClient(this.certifiedName, validInTests());
        rememberCertificate(socket, new X509Certificate(certificate), true);
      }
      front.accept(frontend.disguise(socket));
    });
  }

  async connect(): Promise<RawClient> {
    const port = Number(/\d+$/.exec(this.#listener.urls[0] ?? '')?.[0]);
    const client = await RawClient.open({ port, host: '127.0.0.1' });
    this.#clients.push(client);
    return client;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients) client[Symbol.dispose]();
    // Otherwise the timers of short leases would keep the process of the test for a minute.
    await this.frontend.clients.drain(new SystemClock());
    await this.#listener.close(new SystemClock(), 0);
    await this.frontend[Symbol.asyncDispose]();
  }
}
