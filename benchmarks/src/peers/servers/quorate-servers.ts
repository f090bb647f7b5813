import assert from 'node:assert/strict';
import { buildQuorate, thisCheckout } from '../../comparison/built-quorate.ts';
import { withFlags } from '../../comparison/comparison-run.ts';
import { Deployment, type Run } from '../../comparison/deployment.ts';
import { switchProfiles } from '../../comparison/profiles.ts';
import type { Contender } from './contender.ts';

/** Long runs must not reach the quota, because nothing compacts the history meanwhile. */
const quotaFlag = `--quota-backend-bytes=${16 * 2 ** 30}`;

/** `version` is a checkout or a commit. Only this checkout is profiled. */
export async function prepareQuorate(run: Run, version: string): Promise<Contender> {
  const system = await buildQuorate(run, version);
  const { clientModule, commandUrl } = system;
  assert(clientModule !== undefined && commandUrl !== undefined);
  const { smallKeys: keys, valueSizeBytes, profile } = run.settings;
  const isOwn = version === thisCheckout;
  return {
    name: isOwn ? 'Quorate' : `Quorate ${version}`,
    start: async (stack, hasLease) => {
      const flags = [quotaFlag, ...(hasLease ? ['--reads=lease'] : [])];
      const deployment = stack.use(
        await Deployment.start(run, withFlags(system, flags), { keys, valueSizeBytes }),
      );
      const { cluster, endpoints } = deployment;
      const leader = await deployment.findLeader();
      return {
        // Like the clients of the peers, this one begins at the leader.
        target: {
          kind: 'quorate',
          clientModule,
          commandUrl,
          endpoints: [...endpoints.slice(leader), ...endpoints.slice(0, leader)],
        },
        pids: cluster.pids,
        assertRunning: () => cluster.assertRunning(),
        ...(isOwn &&
          profile !== undefined && {
            switchProfiles: (row: string | null) => switchProfiles([deployment], row),
          }),
      };
    },
  };
}
