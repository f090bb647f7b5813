/**
 * How long before the client's timeout the server gives up. The margin lets the server's error, such as "no leader",
 * arrive in time.
 */
export function answerMarginMs(timeoutMs: number): number {
  return Math.min(timeoutMs / 10, 500);
}
