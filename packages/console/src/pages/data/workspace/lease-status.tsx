import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { addressOf } from '../../../navigation/location.ts';
import { hexOfLease, readLease } from '../store/leases.ts';

const intervalMs = 2_000;

/** A lease, and when it ends unless somebody renews it. */
export function LeaseStatus({ api, lease }: { readonly api: Api; readonly lease: string }) {
  const { value: time, error } = usePolled(
    async (signal) => ({ left: await readLease(api, lease, signal) }),
    intervalMs,
    [api, lease],
  );
  const shownTime =
    time === null
      ? (error?.message ?? '')
      : time.left === null
        ? '(which has ended)'
        : `${time.left.remainingSeconds} of ${time.left.grantedSeconds} s left`;
  return (
    <>
      <a href={addressOf('live', { view: 'leases' })}>{hexOfLease(lease)}</a> {shownTime}
    </>
  );
}
