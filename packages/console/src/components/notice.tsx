import { ApiError } from '../api/api-error.ts';
import { Advice } from './advice.tsx';

type NoticeProps = {
  /** What was tried, such as "Cannot read the members". */
  readonly title: string;
  /** Null: there is none. */
  readonly error: Error | null;
};

/** Tells what went wrong, and what to do about it. Shows nothing if there is no error. */
export function Notice({ title, error }: NoticeProps) {
  if (error === null) return null;
  const hint = error instanceof ApiError ? error.hint : null;
  return (
    <div class="notice" role="alert">
      <strong>{title}</strong>
      <p>
        <Advice text={error.message} />
      </p>
      {hint !== null && (
        <p class="muted">
          <Advice text={hint} />
        </p>
      )}
    </div>
  );
}
