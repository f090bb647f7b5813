// `@quorate/protocol/pages`: what all loops over pages share.
import { codeOf } from './runtime/realms.ts';

/** A page, and the limit with which it was read. A loop goes on with that limit, so that it is not refused again. */
export type FittingPage<Page> = { readonly page: Page; readonly limit: number };

/**
 * Reads a page of at most `limit` entries, and halves the limit for as long as the answer is too large. Rejects with any
 * other error of `read`, and if a single entry is too large.
 *
 * By default, "too large" means the limit of the client (`response-too-large`) or that of the member (`answer-too-large`).
 */
export async function readFittingPage<Page>(
  limit: number,
  read: (limit: number) => Promise<Page>,
  isTooLarge: (error: unknown) => boolean = hasTooLargeCode,
): Promise<FittingPage<Page>> {
  for (let tried = limit; ; tried = Math.ceil(tried / 2)) {
    try {
      return { page: await read(tried), limit: tried };
    } catch (error) {
      if (tried <= 1 || !isTooLarge(error)) throw error;
    }
  }
}

/** Tests the code and not the class, because the store of a backup throws a `StoreError`. */
function hasTooLargeCode(error: unknown): boolean {
  const code = codeOf(error);
  return code === 'response-too-large' || code === 'answer-too-large';
}
