import {
  type ApiMethod,
  PasswordHashes,
  type SimulatedApiOptions,
  startSimulatedApi,
} from '@quorate/api/internal';
import { BcryptThreads } from './authentication/bcrypt-threads.ts';

export type InProcessApiOptions = SimulatedApiOptions & { readonly realWork: RealWork };

/** Tracks work that takes real time. The simulated clock must stand still until that work has settled. */
export interface RealWork {
  hold<Result>(work: Promise<Result>): Promise<Result>;
}

/** The binary logarithm of the cost of a password's hash. It is low, because the passwords protect nothing. */
const passwordCost = 2;

/**
 * Serves the API in the same process, for a member on a simulated host. There are no ports, metrics, diagnosis, reports
 * or audit log. The API uses only the given clock, and ends with that clock. Returns the API's methods by path.
 */
export function serveInProcess({
  realWork,
  ...options
}: InProcessApiOptions): ReadonlyMap<string, ApiMethod> {
  const hashes = new PasswordHashes({ cost: passwordCost, bcrypt: new BcryptThreads() });
  return startSimulatedApi(options, {
    passwords: {
      hash: async (password) => realWork.hold(hashes.hash(password)),
      verify: async (credentials) => realWork.hold(hashes.verify(credentials)),
    },
  }).methods;
}
