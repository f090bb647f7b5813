import { QuorateError, withUnknownOutcome } from '@quorate/client';

/** Awaits one write of a call that has several. */
export type Step = <Result>(write: Promise<Result>) => Promise<Result>;

/** Runs such a call. Once a write may have taken effect, its error has the outcome `unknown`. */
export async function inSteps<Result>(work: (step: Step) => Promise<Result>): Promise<Result> {
  let mayHaveWritten = false;
  const step: Step = async (write) => {
    try {
      const result = await write;
      mayHaveWritten = true;
      return result;
    } catch (error) {
      mayHaveWritten ||= error instanceof QuorateError && error.outcome === 'unknown';
      throw error;
    }
  };
  try {
    return await work(step);
  } catch (error) {
    if (!mayHaveWritten || !(error instanceof QuorateError)) throw error;
    // Keep the fields that say what the failed request was about.
    throw Object.assign(withUnknownOutcome(error) as QuorateError, error, { outcome: 'unknown' });
  }
}
