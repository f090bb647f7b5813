import { health, healthService } from '@quorate/protocol';
import type { Clock } from '@quorate/replica';
import { followSignals } from '../calls/follow-signals.ts';
import { ApiError } from '../errors/api-error.ts';
import type { Member } from '../member.ts';
import { serverStream, unary, type Method } from '../method.ts';
import { describesMember, probe } from '../rules.ts';

type ServingStatus = health.HealthCheckResponse_ServingStatus;
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = health.HealthCheckResponse_ServingStatus;

export type HealthParts = {
  readonly member: Pick<Member, 'health' | 'clock'>;
  readonly serviceNames: ReadonlySet<string>;
  /** Aborted when the member begins to stop. */
  readonly stopping: AbortSignal;
};

const { methods } = healthService;

/** How often a health watch polls the status, in milliseconds. */
const watchIntervalMs = 1_000;

/**
 * gRPC's standard health check. A member without a leader is healthy, because it still answers serializable reads. A
 * member whose disk hangs is unhealthy.
 */
export const healthMethods: readonly Method<HealthParts>[] = [
  unary({
    rpc: methods.check,
    ...describesMember,
    access: probe,
    routes: [],
    handle: async (parts, { service }) => {
      const status = statusOf(parts, service);
      if (status === SERVICE_UNKNOWN) throw new ApiError('not-found', `unknown service ${service}`, 'none');
      return { status };
    },
  }),
  serverStream({
    rpc: methods.watch,
    ...describesMember,
    access: probe,
    pool: 'streams',
    routes: [],
    handle: async function* (parts, { service }, context) {
      let status = statusOf(parts, service);
      yield { status };
      if (status === SERVICE_UNKNOWN) return;
      const end = followSignals(parts.stopping, context.signal);
      try {
        while (await nextLook(parts.member.clock, end.signal)) {
          const before: ServingStatus = status;
          status = statusOf(parts, service);
          if (status !== before) yield { status };
        }
      } finally {
        end.abort();
      }
      if (!context.signal.aborted) yield { status: NOT_SERVING };
    },
  }),
];

/** The empty name means all services. */
function statusOf({ member, serviceNames, stopping }: HealthParts, service: string): ServingStatus {
  if (service !== '' && !serviceNames.has(service)) return SERVICE_UNKNOWN;
  return stopping.aborted || member.health.diskHungMs > 0 ? NOT_SERVING : SERVING;
}

/** Resolves with true after the interval, or with false as soon as `end` is aborted. */
async function nextLook(clock: Clock, end: AbortSignal): Promise<boolean> {
  if (end.aborted) return false;
  const { promise, resolve } = Promise.withResolvers<unknown>();
  const timer = clock.setTimer(watchIntervalMs, () => resolve(null));
  end.addEventListener('abort', resolve);
  await promise;
  timer.cancel();
  end.removeEventListener('abort', resolve);
  return !end.aborted;
}
