import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { Button } from '../../../components/button.tsx';
import { CommandBlock } from '../../../components/command-block.tsx';
import { Dialog } from '../../../components/dialog.tsx';
import { Notice } from '../../../components/notice.tsx';
import { counted } from '../../../components/units.ts';
import { useNow } from '../../../components/use-now.ts';
import { durationText } from '../time-left.ts';
import { KeyList } from './key-list.tsx';
import { type Lease, readEndMs, readKeysOf } from './lease-api.ts';

type LeaseDetailsProps = { readonly api: Api; readonly lease: Lease; readonly onClose: () => void };

const intervalMs = 2_000;
const listedKeysMax = 200;

/** A lease with all of its keys. */
export function LeaseDetails({ api, lease, onClose }: LeaseDetailsProps) {
  const { id, ttlSeconds } = lease;
  const end = usePolled(async (signal) => readEndMs(api, id, signal), intervalMs, [id]);
  const endsMs = end.value ?? lease.endsMs;
  const { value: keys, error } = usePolled(async () => (await readKeysOf(api, id)) ?? [], null, [id]);
  const nowMs = useNow();
  return (
    <Dialog title={`Lease ${id}`} onClose={onClose}>
      <p>
        Granted for {durationText(ttlSeconds * 1_000)}.{' '}
        {endsMs === 0
          ? 'It has ended.'
          : `It ends in ${durationText(endsMs - nowMs)}, unless its client renews it.`}
      </p>
      <Notice title="Cannot read the time left" error={end.error} />
      <Notice title="Cannot list its keys" error={error} />
      {keys !== null && (
        <>
          <p>
            {keys.length === 0
              ? 'No key is attached to it.'
              : `${counted(keys.length, 'key')} ${endsMs === 0 ? 'had this lease' : 'will be deleted then'}:`}
          </p>
          <KeyList keys={keys} max={listedKeysMax} />
        </>
      )}
      <CommandBlock command={`quorate lease timetolive ${id} --keys`} />
      <div class="actions">
        <Button onClick={onClose}>Close</Button>
      </div>
    </Dialog>
  );
}
