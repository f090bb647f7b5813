/**
 * How much earlier than the client the server gives up, so that its error, such as "no leader", arrives before the
 * client's own timeout.
 */
export function answerMarginMs(timeoutMs: number): number {
  return Math.min(timeoutMs / 10, 500);
}
