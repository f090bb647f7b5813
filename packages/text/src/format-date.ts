/** A date for a message, in UTC and to the second. It reads no clock. */
export function formatDate(dateMs: number): string {
  return new Date(dateMs).toISOString().replace(/\.\d+Z$/, 'Z');
}
