/** Whether a text has a cluster secret or a part of one, so that it must not be taken for a path and get into a message. */
export function hasSecretText(text: string): boolean {
  return /quorate-secret-\d+-[\da-f]{16}/i.test(text.replaceAll('\0', ''));
}
