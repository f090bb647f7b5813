import { QuorateError } from '@quorate/client';

/** By error code, the number of failed requests and one of the messages. */
export type RequestErrors = Readonly<Record<string, { readonly count: number; readonly example: string }>>;

/** Counts one failed request, because latencies do not include it. */
export function errorsOf(error: unknown): RequestErrors {
  const code = error instanceof QuorateError ? error.code : 'other';
  return { [code]: { count: 1, example: error instanceof Error ? error.message : String(error) } };
}

export function mergeErrors(all: readonly RequestErrors[]): RequestErrors {
  const merged: Record<string, RequestErrors[string]> = {};
  for (const [code, { count, example }] of all.flatMap((errors) => Object.entries(errors))) {
    merged[code] = { count: (merged[code]?.count ?? 0) + count, example };
  }
  return merged;
}
