import type { Diagnostician } from '../reports/diagnostics-methods.ts';

/** A member that finds nothing out: it has neither disk nor peers. */
export const noDiagnosis: Diagnostician = {
  version: 'test',
  make: async () => ({ memberId: 0n, version: 'test', disk: undefined, peers: [], plaintextUrls: [] }),
};
