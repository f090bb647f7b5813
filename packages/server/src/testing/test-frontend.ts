import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { RecordingLogger, soloApiOptions, SoloMember, testClients } from '@quorate/api/testing';
import { type AuditEvent, CallStatistics, type ConnectedClients, type SlowRequests } from '@quorate/api';
import type { Clock } from '@quorate/replica';
import { divideBudget } from '../configuration/memory-budget.ts';
import type { StatedOptions } from '../configuration/options.ts';
import { completeConfiguration } from '../configuration/server-configuration.ts';
import { Fronts } from '../fronts/fronts.ts';
import type { WebAccessOptions } from '../fronts/http/web-access.ts';
import { Listener } from '../network/listen/listener.ts';
import { MemberRegistry } from '../observability/metrics/member-registry.ts';
import { SystemClock } from '../platform/system-clock.ts';
import { TestClient } from './test-client.ts';

const anyHost: WebAccessOptions = { allowedOrigins: [], allowedHosts: ['*'] };

/** What clients see of a member, on a real port, in front of a member without consensus. */
export class TestFrontend implements AsyncDisposable {
  readonly clock: Clock;
  readonly member: SoloMember;
  readonly clients: Fronts;
  readonly connected: ConnectedClients;
  readonly logger = new RecordingLogger();
  readonly listener: Listener;
  readonly client: TestClient;
  readonly statistics = new CallStatistics();
  readonly metrics = new MemberRegistry();
  /** What the audit log would have. */
  readonly audited: AuditEvent[] = [];
  /** The address that the member sees for clients that connect from now on. Null: their real one. */
  remoteAddress: string | null = null;
  readonly #sockets: Socket[] = [];

  static async open(
    clock: Clock = new SystemClock(),
    webAccess = anyHost,
    slowRequests?: SlowRequests,
  ): Promise<TestFrontend> {
    const frontend = await TestFrontend.starting(clock, webAccess, slowRequests);
    frontend.clients.api.caughtUp();
    return frontend;
  }

  /** One that is not ready before `clients.api.caughtUp` is called. */
  static async starting(
    clock: Clock,
    webAccess = anyHost,
    slowRequests?: SlowRequests,
    stated: StatedOptions = {},
  ): Promise<TestFrontend> {
    const urls = ['http://127.0.0.1:0'];
    const listener = await Listener.open({
      urls,
      option: 'test',
      connectionsMax: 100,
      clock: new SystemClock(),
    });
    return new TestFrontend(clock, listener, webAccess, slowRequests, stated);
  }

  private constructor(
    clock: Clock,
    listener: Listener,
    webAccess: WebAccessOptions,
    slowRequests: SlowRequests | undefined,
    stated: StatedOptions,
  ) {
    const { allowedOrigins, allowedHosts } = webAccess;
    this.clock = clock;
    this.listener = listener;
    this.member = new SoloMember(clock);
    this.connected = testClients(clock, this.logger);
    this.clients = new Fronts({
      ...soloApiOptions(this.member),
      logger: this.logger,
      statistics: this.statistics,
      slowRequests,
      clients: this.connected,
      metrics: async () => this.metrics.read(),
      budget: divideBudget(4 * 1024 ** 3),
      configuration: completeConfiguration({ ...stated, cors: allowedOrigins, hostWhitelist: allowedHosts }),
      audit: { record: (event) => this.audited.push(event) },
    });
    const front = this.clients.open('listenClientUrls');
    listener.serve((socket) => front.accept(this.disguise(socket)));
    this.client = new TestClient(this.url);
  }

  get url(): string {
    return this.listener.urls[0] ?? '';
  }

  /** Applies `remoteAddress` to a socket that the member has accepted. */
  disguise(socket: Socket): Socket {
    const value = this.remoteAddress;
    return value === null ? socket : Object.defineProperty(socket, 'remoteAddress', { value });
  }

  /** A bare connection. */
  async connect(): Promise<Socket> {
    const socket = connect(Number(new URL(this.url).port), '127.0.0.1');
    socket.on('error', () => undefined); // The server may reset it, which is what some tests wait for.
    this.#sockets.push(socket);
    await once(socket, 'connect');
    return socket;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    for (const socket of this.#sockets) socket.destroy();
    await this.listener.close(new SystemClock(), 0);
  }
}
