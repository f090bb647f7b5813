// The reasons, amendments and entries that accepted.ts uses for several tests or releases.
import { clusterVersionMax } from '@quorate/kv/internal';
import type { AcceptedDifference, Amendment } from './difference.ts';

export const dataBelowLock =
  'Any key below the name counted as a candidate, so data there blocked a lock for ever. ' +
  'The test makes its rival with a plain put, while every client names a candidate after its lease.';
export const wording =
  'The wording of a message has changed. The code of the error and the exit code are the same.';
export const unixEndpoint =
  'The test uses unix:// as its example of an unknown scheme. Clients now connect to Unix sockets.';

/** Makes the key that a test puts with `replace` a true candidate, which is named after its lease. */
export function candidate(replace: string, name: string, lease: number, value: string): Amendment {
  const granted = `(await client.grantLease({ id: ${lease}n, ttlSeconds: 3_600 })).id`;
  return { replace, with: `client.put('${name}/${lease}', '${value}', { lease: ${granted} })` };
}

export const rival = candidate("client.put('job/0', 'other')", 'job', 9, 'other');
export const withProgress: Amendment = {
  replace: "client.watch('a')",
  with: "client.watch('a', { progress: true })",
};

export const withVersions: Amendment = {
  replace: 'clientWrites, otherClientMethods]',
  with: "clientWrites, otherClientMethods + ' versions']",
};

export const inBatches: Amendment = { replace: '/in the options/', with: '/in the options|in batches/' };

export const offeredCommand: Amendment = {
  replace: 'cluster-version raise"/m',
  with: 'cluster-version raise --endpoints /m',
};

export function highestClusterVersion(
  release: string,
  version: number,
  ...others: Amendment[]
): AcceptedDifference {
  const texts = [
    ' # +yes',
    '; # is held',
    'from 1 to #',
    'version: #, previous: #',
    'ersion, #)',
    'version #,',
  ];
  const amendments = texts.map((text) => ({
    replace: text.replaceAll('#', String(version)),
    with: text.replaceAll('#', String(clusterVersionMax)),
  }));
  return {
    releases: [release],
    file: 'commands/cluster-version.test.ts',
    kind: 'no-promise',
    reason:
      'The test expects the highest cluster version of its own release, and the wording of its messages.',
    tests: {
      'a held cluster version is shown, and raised by the command': [
        ...amendments,
        offeredCommand,
        ...others,
      ],
    },
  };
}

export function outageMessage(release: string, owner: string): AcceptedDifference {
  return {
    releases: [release],
    file: 'client/src/coordination/ownership.test.ts',
    kind: 'no-promise',
    reason: wording,
    tests: {
      'a wait ends at its time limit during an outage': [
        {
          replace: `'no ownership within 50 ms: ${owner}, or the cluster could not be reached'`,
          with: '/^no ownership within 50 ms: the cluster could not be reached/',
        },
      ],
    },
  };
}

export const includedNote = '/Included: 1 key of granted leases/';

export function exportNote(release: string, replace: string): AcceptedDifference {
  return {
    releases: [release],
    file: 'commands/first-day.long.test.ts',
    kind: 'no-promise',
    reason: 'The note of `export` on the keys of granted leases says what happens to them today.',
    tests: { 'commands take a lease id in both printed forms': [{ replace, with: includedNote }] },
  };
}
