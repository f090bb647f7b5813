import { type Connection, type Credentials, QuorateError } from '@quorate/client';
import { ServerError } from '@quorate/server/errors';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { refuseSurplus } from './check-options.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import { MemberClient } from './member-client.ts';
import type { OpenMemberOptions } from './member-options.ts';
import type { Trouble } from './member-trouble.ts';
import { overdueIteration } from './overdue-iteration.ts';
import { saveMemberBackup } from './save-member-backup.ts';

/** A member in this process, or the one of a shared directory. */
export interface MemberSource {
  /** Stays pending if the member stops first. */
  readonly ready: Promise<void>;
  readonly failed: Promise<Error>;
  trouble(): Trouble | null;
  connect(credentials: Credentials): Connection;
  clientUrls(): readonly string[];
  isLeader(): boolean;
  /** Null while the start waits for other members. */
  metrics(): Promise<string | null>;
  close(): Promise<void>;
}

/** Makes the object to which `openMember` resolves, with its client. */
export function toHandle(
  source: MemberSource,
  options: OpenMemberOptions,
  configuration: ServerConfiguration,
): EmbeddedMember {
  const { name } = configuration;
  const ready = Promise.withResolvers<void>();
  // A program need not look at `ready`. It learns of a failure from `failed` and from its calls.
  ready.promise.catch(() => undefined);
  void source.ready.then(ready.resolve);
  const failed = source.failed.then((failure) => {
    ready.reject(failure);
    return failure;
  });
  const client = new MemberClient(
    { name, trouble: () => source.trouble(), connect: (credentials) => source.connect(credentials) },
    {
      ...options,
      clientUrls: configuration.advertiseClientUrls ?? source.clientUrls(),
      peerUrls: configuration.initialAdvertisePeerUrls,
    },
  );
  let isClosed = false;
  const metrics = async (surplus?: unknown): Promise<string> => {
    refuseSurplus('metrics', surplus);
    if (isClosed) throw new QuorateError('client-closed', `member ${name} is closed`);
    const text = source.trouble()?.hasStopped === true ? null : await source.metrics();
    await overdueIteration();
    if (text !== null) return text;
    const trouble = source.trouble();
    throw new QuorateError('unavailable', `member ${name} ${trouble?.cause ?? 'has not started yet'}`, {
      hasMemberStopped: trouble?.hasStopped,
    });
  };
  const close = async (): Promise<void> => {
    isClosed = true;
    const reason = source.trouble()?.cause;
    const message = `member ${name} was closed before it was ready${reason === undefined ? '' : `: it ${reason}`}`;
    ready.reject(new ServerError('start-cancelled', message));
    await client.close();
    await source.close();
  };
  return {
    client,
    ready: ready.promise,
    failed,
    get clientUrls() {
      return source.clientUrls();
    },
    get isLeader() {
      return source.isLeader();
    },
    saveBackup: async (file, surplus?: unknown) => {
      refuseSurplus('saveBackup', surplus);
      await saveMemberBackup(client, file, configuration);
    },
    metrics,
    close,
    [Symbol.asyncDispose]: close,
  };
}
