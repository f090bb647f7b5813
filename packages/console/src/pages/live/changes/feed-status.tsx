import type { Api } from '../../../api/api.ts';
import { usePolled } from '../../../api/use-polled.ts';
import { Button } from '../../../components/button.tsx';
import { Notice } from '../../../components/notice.tsx';
import { typedKey } from '../../data/store/key.ts';
import { singleKey } from '../../data/store/key-range.ts';
import { KeyStore } from '../../data/store/key-store.ts';
import { liveAddress } from '../live-address.ts';
import type { ChangeFeed, FeedState } from './change-feed.ts';

const texts: Readonly<Record<FeedState['kind'], string>> = {
  connecting: 'Connecting',
  watching: 'Live',
  lost: 'Connection lost',
  paused: 'Paused',
  compacted: 'Ended',
  failed: 'Ended',
};

/** Says whether changes arrive, and lets the user pause. */
export function FeedStatus({ api, feed }: { readonly api: Api; readonly feed: ChangeFeed }) {
  const { kind } = feed.state;
  const { storeRevision, target } = feed;
  const isWaiting = kind === 'watching' && storeRevision.value + 1 < (target.fromRevision ?? 0);
  // The watch does not report the changes that bring its start nearer.
  const refresh = async (signal: AbortSignal): Promise<void> => {
    const key = singleKey(typedKey(target.prefix) || '\0');
    if (isWaiting) storeRevision.value = (await new KeyStore(api).count(key, signal)).revision;
  };
  const { error } = usePolled(refresh, 1_000, [feed, isWaiting]);
  const now = error === null ? storeRevision.value : `unknown (${error.message})`;
  const isPaused = kind === 'paused';
  const isOver = kind === 'compacted' || kind === 'failed';
  return (
    <>
      {!isOver && (
        <Button onClick={() => (isPaused ? feed.start() : feed.pause())}>
          {isPaused ? 'Continue' : 'Pause'}
        </Button>
      )}
      <strong class={`feed ${isWaiting ? 'waiting' : kind}`} role="status">
        {isWaiting ? `Waiting for revision ${target.fromRevision}; the current one is ${now}` : texts[kind]}
      </strong>
    </>
  );
}

/** Explains what a user might wonder about: whether changes are missing, and why none arrive. */
export function FeedMessage({ feed }: { readonly feed: ChangeFeed }) {
  const { state, nextRevision } = feed;
  switch (state.kind) {
    case 'connecting':
      return null;
    case 'watching':
      if (state.resumedFrom === null) return null;
      return (
        <p class="muted">
          The connection was lost. The watch went on from revision {state.resumedFrom}, so no change is
          missing.
        </p>
      );
    case 'lost':
      return (
        <p class="muted">
          The watch goes on {nextRevision !== null && `from revision ${nextRevision} `}when the member answers
          again.
        </p>
      );
    case 'paused':
      return nextRevision !== null && <p class="muted">The watch will go on from revision {nextRevision}.</p>;
    case 'failed':
      return <Notice title="Cannot watch these keys" error={state.error} />;
    case 'compacted':
      return (
        <div class="notice" role="alert">
          <strong>The next changes are gone</strong>
          <p>
            The history before revision {state.oldest} was compacted.{' '}
            <a href={liveAddress({ from: String(state.oldest) })}>Watch from revision {state.oldest}</a>
          </p>
        </div>
      );
  }
}
