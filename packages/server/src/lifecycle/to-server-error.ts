import { EngineError, type EngineErrorCode } from '@quorate/kv';
import { ReplicaError } from '@quorate/replica';
import { StorageError } from '@quorate/storage';
import { ServerError, type ServerErrorCode } from '../server-error.ts';

/** Converts operating errors of the member's parts into ServerErrors. Returns any other error unchanged. */
export function toServerError(error: unknown): unknown {
  if (error instanceof StorageError) return new ServerError(error.code, error.message, error);
  if (error instanceof EngineError) return new ServerError(engineErrors[error.code], error.message, error);
  if (
    error instanceof ReplicaError &&
    (error.code === 'inconsistent-data' || error.code === 'removed' || error.code === 'other-history')
  ) {
    return new ServerError(error.code, error.message, error);
  }
  return error;
}

const engineErrors: Readonly<Record<EngineErrorCode, ServerErrorCode>> = {
  'disk-full': 'disk-full',
  'not-writable': 'not-writable',
  locked: 'locked',
  damaged: 'damaged',
  'newer-format': 'newer-format',
  failed: 'engine-failed',
};
