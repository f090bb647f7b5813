// BullMQ passes on whatever a JavaScript program gives it, and Redis converts it. So must we, whatever the types say.

/** Takes a numeric option that may be the text of an environment variable. */
export function numberOf(given: number | string): number {
  return Number(given);
}

/** Takes a text that may be a number, such as a job id. */
export function textOf(given: string | number): string {
  return String(given);
}
