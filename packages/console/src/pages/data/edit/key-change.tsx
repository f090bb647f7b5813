import type { Api } from '../../../api/api.ts';
import { LeaseStatus } from '../workspace/lease-status.tsx';
import type { Entry } from '../store/key-store.ts';
import type { Refusal, WantedEnd } from '../store/key-writer.ts';
import { DifferenceView } from '../value/difference-view.tsx';

type KeyChangeProps = {
  readonly api: Api;
  readonly label: string;
  readonly before: Entry | null;
  readonly value: Uint8Array;
  readonly end: WantedEnd | { readonly lease: string };
};

const noValue = new Uint8Array();

/** What a write makes of the value and the lease of a key. */
export function KeyChange({ api, label, before, value, end }: KeyChangeProps) {
  const old = before?.lease ?? null;
  const lease = typeof end === 'object' ? end.lease : end === 'lease' ? old : null;
  const status = (id: string) => <LeaseStatus key={id} api={api} lease={id} />;
  return (
    <>
      <DifferenceView label={label} before={before?.value ?? noValue} after={value} />
      {old !== null && (
        <p>
          The key <strong>{lease === old ? 'keeps' : 'loses'} its lease</strong> {status(old)}.
          {end === 'never' && ' It no longer ends by itself.'}
        </p>
      )}
      {lease !== null && lease !== old && (
        <p>
          The key <strong>gets a lease</strong>, and ends with it: {status(lease)}.
        </p>
      )}
      {typeof end === 'number' && (
        <p>
          The key <strong>gets a TTL</strong>, and ends after {end} s.
        </p>
      )}
    </>
  );
}

type TheirChangeProps = { readonly api: Api; readonly seen: Entry | null; readonly refusal: Refusal };

/** What others have made of a key since the user saw it. */
export function TheirChange({ api, seen, refusal: { theirs, isUnsure } }: TheirChangeProps) {
  return (
    <>
      <p>
        {theirs === null
          ? 'It does not exist any more.'
          : `It was ${seen === null ? 'created' : 'changed'}, and is at revision ${theirs.modRevision} now.`}{' '}
        {isUnsure
          ? 'Your attempt that got no answer may have been made before: see the history.'
          : 'Your attempt was refused for that reason.'}
      </p>
      {theirs !== null && (
        <KeyChange
          api={api}
          label="Their change"
          before={seen}
          value={theirs.value}
          end={theirs.lease === null ? 'never' : { lease: theirs.lease }}
        />
      )}
    </>
  );
}
