import { type ComponentChild, createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { ApiError } from '../api/api-error.ts';
import { Advice } from './advice.tsx';

type NoticeProps = {
  /** What was tried, such as "Cannot read the members". It is not shown if the outcome of a change is unknown. */
  readonly title: string;
  /** Null: there is none. */
  readonly error: Error | null;
};

/** Nothing was changed, because the store was no longer as the user saw it. The user may look, and go on. */
export class ConflictError extends Error {
  override readonly name = 'ConflictError';
}

/** Draws the usage and the limits of the quota that has the `quotaPrefix` of an error. */
export const quotaUsageContext = createContext<(prefix: string) => ComponentChild>(() => null);

/** Tells what went wrong, and what to do about it. Shows nothing if there is no error. */
export function Notice({ title, error }: NoticeProps) {
  const quotaUsage = useContext(quotaUsageContext);
  if (error === null) return null;
  const hint = error instanceof ApiError ? error.hint : null;
  const isUnknown = error instanceof ApiError && error.isOutcomeUnknown;
  return (
    <div class="notice" role="alert">
      <strong>{isUnknown ? 'It is unknown whether the change was made' : title}</strong>
      <p>
        <Advice text={error.message} />
      </p>
      {error instanceof ApiError && error.quotaPrefix !== null && quotaUsage(error.quotaPrefix)}
      {hint !== null && (
        <p class="muted">
          <Advice text={hint} />
        </p>
      )}
    </div>
  );
}
