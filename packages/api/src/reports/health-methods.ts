import { once } from 'node:events';
import { health, healthService } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';
import { serverStream, unary, type Method } from '../method.ts';
import { describesMember, anybody } from '../rules.ts';

type ServingStatus = health.HealthCheckResponse_ServingStatus;
const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = health.HealthCheckResponse_ServingStatus;

export type HealthParts = {
  readonly serviceNames: ReadonlySet<string>;
  /** Aborted when the member begins to stop. */
  readonly stopping: AbortSignal;
};

const { methods } = healthService;

/** gRPC's standard health check. A member without a leader is healthy, because it still answers serializable reads. */
export const healthMethods: readonly Method<HealthParts>[] = [
  unary({
    rpc: methods.check,
    ...describesMember,
    access: anybody,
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
    access: anybody,
    pool: 'streams',
    routes: [],
    handle: async function* (parts, { service }, context) {
      const status = statusOf(parts, service);
      yield { status };
      if (status === SERVICE_UNKNOWN) return;
      const end = AbortSignal.any([parts.stopping, context.signal]);
      if (!end.aborted) await once(end, 'abort');
      if (!context.signal.aborted) yield { status: NOT_SERVING };
    },
  }),
];

/** The empty name means all services. */
function statusOf({ serviceNames, stopping }: HealthParts, service: string): ServingStatus {
  if (service !== '' && !serviceNames.has(service)) return SERVICE_UNKNOWN;
  return stopping.aborted ? NOT_SERVING : SERVING;
}
